// Package drops lists the reasons for which a node drops something, and counts them. The engine and the ports of a
// node each have their own Counts. Package adapter turns them into metrics and log lines.
//
// A repeated or overtaken message that a protocol ignores, such as one of an earlier Raft term, is not a drop.
package drops

// Count is how much was dropped for one reason.
type Count struct {
	Total uint64
	Peer  uint64 // the other node of the latest drop; 0 if it is unknown, or a client
}

// Counts has a Count for each Reason. It has no lock.
type Counts [Reasons]Count

// Add counts one drop. It does nothing if c is nil.
func (c *Counts) Add(r Reason, peer uint64) {
	if c != nil {
		c[r].Total++
		c[r].Peer = peer
	}
}

// Merge adds other to c.
func (c *Counts) Merge(other Counts) {
	for r, one := range other {
		c[r].Total += one.Total
		if one.Peer != 0 {
			c[r].Peer = one.Peer
		}
	}
}
