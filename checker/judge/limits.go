package judge

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleBatchLimit is the oracle for batches that are too large for a member of their group. A
// leader that knows the member's limit must not acknowledge such a batch.
var oracleBatchLimit = runs.Declare(limitsBatches, checker.Oracle{
	Name: "batch-limit", About: "no leader acknowledges a batch that it knows to be too large for a member of the group",
	Meaning: "A leader acknowledged a batch that is too large for another member of its group.",
})

// oracleSharedLink is the oracle for frames that are too large for their receiver. Such a frame must
// not contain messages of several groups. Otherwise a large message of one group would also cause
// the loss of other groups' messages.
var oracleSharedLink = runs.Declare(limitsFrames, checker.Oracle{
	Name: "shared-link", About: "a frame that is too large for its receiver has messages of only one group",
	Meaning: "A message was too large for its receiver, because messages of several groups were sent together.",
})

var (
	limitsBatches = runs.Subject{Runs: "runs that give nodes a lower limit for batches", In: func(s *schedule.Schedule) bool {
		return s.Engine.SmallNodes > 0 || slices.ContainsFunc(s.Faults, func(f schedule.Fault) bool { return f.Kind == schedule.BatchLimit && f.Bytes > 0 })
	}}
	limitsFrames = runs.Subject{Runs: "runs that give nodes a lower limit for frames", In: func(s *schedule.Schedule) bool {
		return runs.HasFault(s, schedule.FrameLimit)
	}}
)

var limitIsNew = excuse.Declare(excuse.Excuse{
	Name: "limit-is-new", Oracles: []string{oracleBatchLimit},
	When: "the leader has learnt of other settings, or the members have changed, after the client began to send the batch", Until: "the next batch",
})

// Limits has the oracles for nodes whose size limits differ.
type Limits struct {
	*Judge
	reports perProcess[settingsReport]
}

// settingsReport is the last report of a node about other nodes whose settings differ from its own.
type settingsReport struct {
	at      sim.Time
	differs []announce.Difference
}

// Differs is called when a node reports which other nodes have other settings than its own.
func (c *Limits) Differs(p *view.Process, d []announce.Difference) {
	*c.reports.of(p) = settingsReport{c.Now(), d}
}

// judgeBatch is called when a produce has ended. A leader must not acknowledge a batch that exceeds the batch size limit
// of a member, if the leader knew this limit before the client began to send the batch.
func (c *Limits) judgeBatch(op *checker.Op, g *view.Group, bytes int) {
	acknowledged := op.Outcome == checker.OK
	if !acknowledged && engine.Code(op.Code) != engine.MessageTooLarge || op.Node == 0 || c.Hosts[op.Node-1].Process == nil {
		return
	}
	report := c.reports.of(c.Hosts[op.Node-1].Process)
	isNew := report.at >= op.CallNs || g.MembersChangedNs >= op.CallNs
	for _, d := range report.differs {
		member := slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return uint64(r.Host.ID) == d.Node })
		if d.Key != announce.MaxBatchBytes || !member {
			continue
		}
		c.probes.ReachIf(acknowledged && !isNew && d.Its < d.Own, probes.SmallerLimitKnown)
		if uint64(bytes) <= d.Its || c.found.Excuses(oracleBatchLimit, limitIsNew, isNew) {
			continue
		}
		switch {
		case acknowledged:
			c.found.Rule(oracleBatchLimit, fmt.Sprintf("node %d acknowledged a batch of %d bytes in group %d although it knew that member node %d accepts only %d", op.Node, bytes, g.ID, d.Node, d.Its))
		case uint64(bytes) <= d.Own: // otherwise its own limit was the reason
			c.found.Count(oracleBatchLimit, 1)
		}
	}
}

// JudgeRefused checks a frame that the host refuses because it is too large. All messages in the frame
// must be from the same group. Otherwise a large message of one group would also cause the loss of
// other groups' messages.
func (c *Limits) JudgeRefused(h *view.Host, frame []byte) {
	f, err := wire.Decode(frame)
	if err != nil {
		panic("cluster: an engine sent what is no frame: " + err.Error())
	}
	c.found.Count(oracleSharedLink, 1)
	c.probes.Reach(probes.FrameRefused)
	if _, ok := f.Messages[0].Control.(*wire.IncarnationReminder); ok {
		f.Messages = f.Messages[1:] // it only accompanies the others
	}
	if slices.ContainsFunc(f.Messages, isAppend) {
		c.Answers.appendRefused(h.Process, f.Messages[0].Group)
	}
	for i := range f.Messages {
		if g := f.Messages[i].Group; g != f.Messages[0].Group {
			c.found.Violate(oracleSharedLink, fmt.Sprintf("node %d sent a frame of %d bytes, which is too large for node %d, with messages of groups %d and %d", f.From, len(frame), h.ID, f.Messages[0].Group, g))
			return
		}
	}
}
