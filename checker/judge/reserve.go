package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleReserve is the oracle for what must go on while all disks are full. The end of a transaction needs an
// entry of its coordinator, as each change of a consumer group does, and a marker in each log.
var oracleReserve = runs.Declare(runs.Subject{Runs: "runs with transactions that fill all disks", In: func(s *schedule.Schedule) bool {
	fillsAll := func(f schedule.Fault) bool { return f.Kind == schedule.FullDisk && f.Role == schedule.RoleAll }
	return s.Workload.TransactionalIDs > 0 && slices.ContainsFunc(s.Faults, fillsAll)
}}, checker.Oracle{
	Name: "reserve", About: "transactions end soon after their timeout even while all disks are full",
	Meaning: "Full disks have stopped the coordinators or the markers, so consumers cannot read what is there.",
	Minor:   true,
})

var (
	abortTime = excuse.Declare(excuse.Excuse{
		Name: "abort-time", Oracles: []string{oracleReserve}, When: "the disks have only just become full",
		For: 8 * time.Second, Plus: "the timeout of transactions",
	})
	notOnlyFull = excuse.Declare(excuse.Excuse{
		Name: "more-than-full", Oracles: []string{oracleReserve},
		When: "a node has used up its reserve or has another fault, or a group has no leader", Until: "nothing is wrong but that the disks are full",
	})
)

// Reserve is the state of the oracle reserve.
type Reserve struct {
	*Judge
	logs perGroup[transacted]
}

// transacted is what the oracle knows about the transactions of a log.
type transacted struct {
	open timer
	end  int64 // where the log ended before the disks were filled
}

// judgeReserve is called regularly. No transaction can begin in a log while all disks are full.
func (c *Reserve) judgeReserve() {
	if c.Schedule.Workload.TransactionalIDs == 0 {
		return
	}
	hasRoom := func(h *view.Host) bool { return h.Process == nil || !h.Process.Full }
	filled := !slices.ContainsFunc(c.Present(), func(h *view.Host) bool { // a node may not have noticed yet
		return hasRoom(h) && !slices.ContainsFunc(h.Under(schedule.FullDisk), func(f *schedule.Fault) bool { return f.Bytes == 0 })
	})
	judged := !slices.ContainsFunc(c.Present(), hasRoom) && !c.found.Excuses(oracleReserve, notOnlyFull, c.otherTrouble())
	for _, g := range c.Groups {
		own, h := c.logs.of(g), g.LeaderHost()
		if !judged {
			own.open.Reset()
		}
		if h == nil || !h.RunsNode() || g.Deleted {
			continue
		}
		log, ok := h.Process.Node.Log(g.ID)
		if ok && !filled {
			own.end = log.EndOffset()
		}
		if !ok || !judged {
			continue
		}
		task := excuse.Task{NowNs: c.Now(), Due: true, PlusNs: cmp.Or(c.Schedule.Workload.TransactionTimeoutNs, sim.Time(3*time.Second))}
		t, open := &own.open, log.StableOffset() < log.EndOffset()
		if !open && g.Part.Topic == clients.TransactionTopic && log.EndOffset() > own.end {
			own.end = log.EndOffset()
			c.late(t, oracleReserve, abortTime, task) // a transaction has ended since the disks were filled
		}
		if task.Due = open; c.late(t, oracleReserve, abortTime, task) {
			c.found.Violate(oracleReserve, fmt.Sprintf("group %d: the transaction at offset %d is still open after %v with full disks",
				g.ID, log.StableOffset(), schedule.Rounded(int64(t.allowed()))))
		}
	}
}

// otherTrouble reports whether a node has hardly any reserve, or something else is wrong than that disks are full.
func (c *Reserve) otherTrouble() bool {
	return slices.ContainsFunc(c.Present(), func(h *view.Host) bool {
		return !h.Awake() || c.Clocks.clockOff(h) || h.Damage.LastsAnywhere() || h.Process.Node.Storage().ReserveBytes < c.Journals.FileBytes/8
	}) ||
		c.InForce(func(f *schedule.Fault) bool { return f.Kind != schedule.FullDisk }) ||
		slices.ContainsFunc(c.Groups, func(g *view.Group) bool { return !g.Deleted && g.Unreplicated == nil && !c.Working(g) })
}
