package cluster

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// BatchLimit is a kind of fault. docs/schedule.md describes it.
const BatchLimit = schedule.BatchLimit

func init() {
	kinds[BatchLimit] = healed((*Cluster).beginBatchLimit, (*Cluster).release)
	kinds[FrameLimit] = stacked(func(*host) {})
}

// oracleBatchLimit is the oracle for batches that are too large for a member of their group. A
// leader that knows the member's limit must not acknowledge such a batch.
var oracleBatchLimit = checker.Declare(checker.Oracle{
	Name: "batch-limit", About: "no leader acknowledges a batch that it knows to be too large for a member of the group",
	Meaning: "A leader acknowledged a batch that is too large for another member of its group.",
})

// beginBatchLimit changes the batch size limit in the configuration of the targets and restarts
// them.
func (c *Cluster) beginBatchLimit(f *Fault, targets []*host) {
	for _, h := range targets {
		h.batchBytes = f.Bytes
	}
	c.beginStop(f, targets)
}

// largestBatch returns the batch size limit in the configuration of a node.
func (c *Cluster) largestBatch(node env.NodeID) int64 {
	if h := c.hosts[node-1]; h.batchBytes != 0 {
		return h.batchBytes
	}
	return c.schedule.Engine.MaxBatchBytes
}

// resetBatchLimit removes the node's own batch size limit. If there was one, the process ends, and
// the next process uses the limit of the schedule.
func (h *host) resetBatchLimit() {
	if h.batchBytes != 0 {
		h.batchBytes = 0
		h.crash()
	}
}

// settingsReport is the last report of a node about other nodes whose settings differ from its own.
type settingsReport struct {
	at      sim.Time
	differs []announce.Difference
}

// judgeBatch checks a batch that a leader has acknowledged. A leader must not acknowledge a batch that
// exceeds the batch size limit of a member, if the leader knew this limit before the client began to
// send the batch (at the time `sent`).
func (c *Cluster) judgeBatch(g *group, leader env.NodeID, bytes int, sent sim.Time) {
	c.found.Count(oracleBatchLimit, 1)
	p := c.hosts[leader-1].process
	if p == nil || p.settingsReport.at >= sent || g.membersChangedNs >= sent {
		return
	}
	for _, d := range p.settingsReport.differs {
		member := slices.ContainsFunc(g.members, func(r *replica) bool { return uint64(r.host.id) == d.Node })
		if d.Key != announce.MaxBatchBytes || !member {
			continue
		}
		c.probes.ReachIf(d.Its < d.Own, probes.SmallerLimitKnown)
		if uint64(bytes) > d.Its {
			c.found.Violate(oracleBatchLimit, fmt.Sprintf("node %d acknowledged a batch of %d bytes in group %d although it knew that member node %d accepts only %d", leader, bytes, g.id, d.Node, d.Its))
		}
	}
}

// FrameLimit is a kind of fault. docs/schedule.md describes it.
const FrameLimit = schedule.FrameLimit

// oracleSharedLink is the oracle for frames that are too large for their receiver. Such a frame must
// not contain messages of several groups. Otherwise a large message of one group would also cause
// the loss of other groups' messages.
var oracleSharedLink = checker.Declare(checker.Oracle{
	Name: "shared-link", About: "a frame that is too large for its receiver has messages of only one group",
	Meaning: "A message was too large for its receiver, because messages of several groups were sent together.",
})

// takes reports whether the host accepts a frame of the given size.
func (h *host) takes(bytes int) bool {
	return !slices.ContainsFunc(h.under(FrameLimit), func(f *Fault) bool { return int64(bytes) > f.Bytes })
}

// limited is a network in which receivers refuse frames above their size limit. As on real nodes
// (adapter/rpc), the first frame that is too large ends the connection. From then on the sender
// knows the receiver's limit, and drops larger frames to the same process.
type limited struct {
	env.Network
	p    *process
	know []*process // the processes whose frame limit this sender knows
}

func (l *limited) Send(to env.NodeID, lane env.Lane, frame []byte) {
	c := l.p.c
	h := c.hosts[to-1]
	if h.takes(len(frame)) {
		l.Network.Send(to, lane, frame)
		return
	}
	c.judgeRefused(h, frame)
	if h.process != nil && !slices.Contains(l.know, h.process) {
		l.know = append(l.know, h.process)
		c.k.After(0, func() { c.net.Reset(l.p.host.addr(), h.addr()) })
	}
}

// judgeRefused checks a frame that the host refuses because it is too large. All messages in the frame
// must be from the same group. Otherwise a large message of one group would also cause the loss of
// other groups' messages.
func (c *Cluster) judgeRefused(h *host, frame []byte) {
	f, err := wire.Decode(frame)
	if err != nil {
		panic("cluster: an engine sent what is no frame: " + err.Error())
	}
	c.found.Count(oracleSharedLink, 1)
	c.probes.Reach(probes.FrameRefused)
	if o := f.Messages[0].Own; o != nil && o.IsIncarnationReminder() {
		f.Messages = f.Messages[1:] // it only accompanies the others
	}
	for i := range f.Messages {
		if g := f.Messages[i].Group; g != f.Messages[0].Group {
			c.found.Violate(oracleSharedLink, fmt.Sprintf("node %d sent a frame of %d bytes, which is too large for node %d, with messages of groups %d and %d", f.From, len(frame), h.id, f.Messages[0].Group, g))
			return
		}
	}
}
