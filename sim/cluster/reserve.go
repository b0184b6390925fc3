package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
)

// oracleReserve is the oracle for what must go on while all disks are full. The end of a transaction needs an
// entry of its coordinator, as each change of a consumer group does, and a marker in each log.
var oracleReserve = checker.Declare(checker.Oracle{
	Name: "reserve", About: "transactions end soon after their timeout even while all disks are full",
	Meaning: "Full disks have stopped the coordinators or the markers, so consumers cannot read what is there.",
	Unless:  "a node has used up its reserve, or has another fault",
})

// endsWithin is how long it may take to abort a transaction after its timeout.
const endsWithin = sim.Time(8 * time.Second)

// judgeReserve is called regularly. No transaction can begin in a log while all disks are full.
func (c *Cluster) judgeReserve() {
	if c.transactions == nil {
		return
	}
	now, onlyFull := c.k.Now(), c.onlyFull()
	limit := cmp.Or(c.schedule.Workload.TransactionTimeoutNs, sim.Time(3*time.Second)) + endsWithin
	for _, h := range c.present() {
		switch p := h.process; {
		case p == nil:
		case !onlyFull || p.onlyFullNs == 0:
			p.onlyFullNs = now
		case now-p.onlyFullNs >= limit:
			p.onlyFullNs = now
			c.found.Rule(oracleReserve, c.unendedTransaction(h, limit))
		}
	}
}

// unendedTransaction describes a transaction that is open in a log that the host leads, or returns "".
func (c *Cluster) unendedTransaction(h *host, full sim.Time) string {
	for _, g := range c.groups {
		if log, ok := h.process.node.Machine(g.id).(*wal.Log); ok && !g.deleted && g.leaderHost() == h && log.StableOffset() < log.EndOffset() {
			return fmt.Sprintf("group %d: the transaction at offset %d is still open after %v with full disks", g.id, log.StableOffset(), Rounded(full))
		}
	}
	return ""
}

// onlyFull reports whether all disks are full, all nodes have some reserve, and nothing else is wrong.
func (c *Cluster) onlyFull() bool {
	return !slices.ContainsFunc(c.present(), func(h *host) bool {
		return !h.awake() || !h.process.full || h.clockOff() || h.damage.any() || h.process.node.Storage().ReserveBytes < c.journals.FileBytes/8
	}) &&
		!slices.ContainsFunc(c.active, func(a *activeFault) bool { return !a.over && a.fault.Kind != FullDisk }) &&
		!slices.ContainsFunc(c.groups, func(g *group) bool { return !g.deleted && g.unreplicated == nil && !c.working(g) })
}
