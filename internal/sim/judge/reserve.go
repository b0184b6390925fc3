package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/sim"
)

// oracleReserve is the oracle for what must go on while all disks are full. The end of a transaction needs an
// entry of its coordinator, as each change of a consumer group does, and a marker in each log.
var oracleReserve = checker.Declare(checker.Oracle{
	Name: "reserve", About: "transactions end soon after their timeout even while all disks are full",
	Meaning: "Full disks have stopped the coordinators or the markers, so consumers cannot read what is there.",
	Unless:  "a node has used up its reserve, or has another fault",
})

// Reserve is the state of the oracle reserve.
type Reserve struct {
	*Judge
	onlyFullNs perProcess[sim.Time] // since when nothing is wrong but that all disks are full
}

// endsWithin is how long it may take to abort a transaction after its timeout.
const endsWithin = sim.Time(8 * time.Second)

// judgeReserve is called regularly. No transaction can begin in a log while all disks are full.
func (c *Reserve) judgeReserve() {
	if c.Schedule.Workload.TransactionalIDs == 0 {
		return
	}
	now, onlyFull := c.Now(), c.onlyFull()
	limit := cmp.Or(c.Schedule.Workload.TransactionTimeoutNs, sim.Time(3*time.Second)) + endsWithin
	for _, h := range c.Present() {
		switch p := h.Process; {
		case p == nil:
		case !onlyFull || *c.onlyFullNs.of(p) == 0:
			*c.onlyFullNs.of(p) = now
		case now-*c.onlyFullNs.of(p) >= limit:
			*c.onlyFullNs.of(p) = now
			c.found.Rule(oracleReserve, c.unendedTransaction(h, limit))
		}
	}
}

// unendedTransaction describes a transaction that is open in a log that the host leads, or returns "".
func (c *Reserve) unendedTransaction(h *view.Host, full sim.Time) string {
	for _, g := range c.Groups {
		if log, ok := h.Process.Node.Log(g.ID); ok && !g.Deleted && g.LeaderHost() == h && log.StableOffset() < log.EndOffset() {
			return fmt.Sprintf("group %d: the transaction at offset %d is still open after %v with full disks", g.ID, log.StableOffset(), schedule.Rounded(full))
		}
	}
	return ""
}

// onlyFull reports whether all disks are full, all nodes have some reserve, and nothing else is wrong.
func (c *Reserve) onlyFull() bool {
	return !slices.ContainsFunc(c.Present(), func(h *view.Host) bool {
		return !h.Awake() || !h.Process.Full || c.Clocks.clockOff(h) || h.Damage.Any() || h.Process.Node.Storage().ReserveBytes < c.Journals.FileBytes/8
	}) &&
		!c.InForce(func(f *schedule.Fault) bool { return f.Kind != schedule.FullDisk }) &&
		!slices.ContainsFunc(c.Groups, func(g *view.Group) bool { return !g.Deleted && g.Unreplicated == nil && !c.Working(g) })
}
