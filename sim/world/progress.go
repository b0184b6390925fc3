package world

// underFaults counts the operations that succeed while at least one fault is in force. If there are
// none, the run says nothing about what clients get during the faults, however much succeeds before
// and after them.
//
// A fault that is not undone, such as damage to a disk, is in force until the machines are healed.
type underFaults struct {
	spentNs int64 // how long faults were in force
	ok      int   // operations that succeeded in that time

	inForce int   // number of faults in force
	sinceNs int64 // when the first of them began
	before  int   // operations that had succeeded by then
}

// begin is called when a fault begins, with the number of operations that have succeeded so far.
func (u *underFaults) begin(nowNs int64, succeeded int) {
	if u.inForce == 0 {
		u.sinceNs, u.before = nowNs, succeeded
	}
	u.inForce++
}

// end is called when a fault ends.
func (u *underFaults) end(nowNs int64, succeeded int) {
	if u.inForce--; u.inForce == 0 {
		u.spentNs += nowNs - u.sinceNs
		u.ok += succeeded - u.before
	}
}

// endAll ends all faults that are still in force.
func (u *underFaults) endAll(nowNs int64, succeeded int) {
	if u.inForce > 0 {
		u.inForce = 1
		u.end(nowNs, succeeded)
	}
}
