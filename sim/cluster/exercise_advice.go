package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// tend does what the manual and the status advise.
func (x *exercise) tend() {
	x.tendNodes()
	x.tendDifferences()
	x.tendDroppedOut()
	x.tendUnreplicated()
	if x.saved {
		x.tendDamaged()
	}
	plan := x.plan()
	if !x.static() {
		x.tendMetadata(&plan)
	}
	for _, listed := range plan.Partitions {
		for _, r := range x.plan().Partitions { // the command makes a plan of its own
			if r.Group == listed.Group {
				x.recoverPartition(&r)
			}
		}
	}
}

// tendUnreplicated deletes the unreplicated topics that have lost a partition with its disk.
func (x *exercise) tendUnreplicated() {
	for _, p := range x.partitions() {
		s := x.sites[p.Targets[0]-1]
		lost := p.Unreplicated && s.used && (!s.member || (s.Damage.Node && s.Serves()))
		if b := x.book(p); lost && b != nil && x.leader(p.Group) == nil {
			x.ledger.DeletesTopic(b.Topic)
			x.administer(metadata.DeleteTopic{Name: b.Topic})
		}
	}
}

// tendDamaged deletes the damaged records that keep partitions from getting their replicas.
func (x *exercise) tendDamaged() {
	for _, p := range x.logs() {
		leader := x.leader(p.Group)
		b := x.book(p)
		if leader == nil || b == nil || x.incomplete(p) == "" {
			continue
		}
		status := leader.Status(p.Group)
		r := engine.DeleteRecordsRequest{Topic: b.Topic, Partition: b.Partition, LeaderEpoch: -1}
		if r.Offset = advisedStart(&status); r.Offset == 0 {
			continue
		}
		if len(status.ISR) < status.MinISR {
			x.lowerMinISR(b.Topic)
		}
		x.ledger.DeletesRecords(b, r.Offset)
		a, _ := ask(x, leader, func(n *engine.Node, done func(engine.DeleteRecordsResponse)) {
			n.DeleteRecords(r, done)
		})
		x.tell("has given up the records of %v before offset %d: %v", b, r.Offset, a.Err)
		if a.Err == engine.Code(metadata.PolicyViolation) {
			x.administer(metadata.AlterTopic{Name: b.Topic, Set: []metadata.Setting{
				{Key: metadata.RetentionMs, Value: metadata.Forever},
				{Key: metadata.CleanupPolicy, Value: metadata.PolicyCompact + metadata.PolicyDelete},
			}})
		}
	}
}

// advisedStart returns the offset of the "adapter delete-records" that the status of a leader advises, or 0.
func advisedStart(s *engine.PartitionStatus) (offset int64) {
	_, advice, _ := strings.Cut(s.MoveWaits, "give up all records ")
	if _, err := fmt.Sscanf(advice, "before offset %d", &offset); err == nil {
		return offset
	}
	for _, d := range s.Damaged {
		if d.Everywhere {
			offset = max(offset, d.End)
		}
	}
	return offset
}

// plan returns what "adapter status" advises now.
func (x *exercise) plan() engine.RecoveryPlan {
	var reports []engine.Report
	for _, s := range x.sites {
		if n, known := x.state.Node(s.ID); n.State == metadata.Gone || (!known && !s.member) {
			continue
		}
		r := engine.Report{Node: s.ID}
		if s.member && s.Awake() {
			r = s.process.node.Report()
		}
		reports = append(reports, r)
	}
	return engine.PlanRecovery(reports)
}

// leaderlessFor is how long the nodes that are not lost must run without a controller before the operator believes that
// there will be none.
const leaderlessFor = 6 * time.Second

// tendMetadata recovers the cluster if the status advises that. It must not, unless faults may have cost the metadata
// group its majority. The status cannot advise it if no node has the metadata or starts, so the operator then looks at
// the directories.
func (x *exercise) tendMetadata(plan *engine.RecoveryPlan) {
	away := func(s *site) bool { return !s.Awake() && s.stops == 0 }
	if x.leader(view.MetadataGroup) != nil || slices.ContainsFunc(x.members(), away) || x.InForce(separates) {
		x.ledNs = x.Now()
	}
	advised := plan.TakeOver != 0 && len(plan.Awaits) == 0
	switch {
	case !advised && x.Now()-x.ledNs < sim.Time(leaderlessFor):
	case !x.ledger.MajorityMayBeLost():
		if advised {
			x.found.Violate(checker.Convergence, fmt.Sprintf(
				"the status advises to give up all nodes but node %d, although no majority was lost", plan.TakeOver))
		}
	case plan.TakeOver != 0 && x.recoverCluster([]*site{x.sites[plan.TakeOver-1]}):
	case !x.recoverCluster(x.members()):
		x.proof = "faults have destroyed the metadata on all nodes that are left"
		x.world.Mark(timeline.Mark{Kind: timeline.MarkUnrecoverable, Text: x.proof})
	}
}

func separates(f *Fault) bool { return f.Kind == Partition || f.Kind == OneWay || f.Kind == Clog }

// recoverPartition follows the advice for a partition that cannot elect a leader, and sometimes does so twice.
func (x *exercise) recoverPartition(r *engine.Recovery) {
	p := x.state.Partition(r.Group)
	if p == nil || x.book(p) == nil || len(r.Awaits) > 0 || x.survives(p) {
		return
	}
	if r.Copy.Node == 0 {
		if len(x.activeNodes(len(p.Targets))) < len(p.Targets) {
			x.lowerMinISR(r.Topic)
		}
		x.administer(metadata.Reassign{Moves: []metadata.Move{{Group: r.Group, Nodes: x.activeNodes(len(p.Targets))}}})
		return
	}
	s := x.sites[r.Copy.Node-1]
	for range oneOf(x.draw, 1, 1, 2) {
		undo := x.ledger.Recovers(x.book(p), s.Host, r.Copy.End)
		x.tell("recovers %s/%d on node %d, up to offset %d", r.Topic, r.Partition, s.ID, r.Copy.End)
		err, _ := ask(x, s, func(n *engine.Node, done func(error)) { n.RecoverPartition(*r, done) })
		if err != nil {
			x.tell("is refused: %v", err)
		}
		if errors.Is(err, engine.ErrPlanOutdated) {
			undo()
		}
	}
}

// survives reports whether a partition must go on without a command. The replica that is left can only know that it is
// no old copy if another node has known it all along.
func (x *exercise) survives(p *metadata.Partition) bool {
	witness := func(s *site) bool {
		return !x.joined(s) && !s.wiped && !s.Damage.Node && !slices.Contains(p.Holders(), s.ID)
	}
	return x.book(p).Survives && slices.ContainsFunc(x.members(), witness)
}

// activeNodes returns up to n nodes that accept replicas, in a random order.
func (x *exercise) activeNodes(n int) []env.NodeID { return some(x.draw, x.activeMembers(), n) }

// activeMembers returns all nodes that accept replicas and are not lost.
func (x *exercise) activeMembers() (ids []env.NodeID) {
	for _, s := range x.members() {
		if one, _ := x.state.Node(s.ID); one.State == metadata.Active {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

func (x *exercise) lowerMinISR(topic string) {
	x.administer(metadata.AlterTopic{Name: topic, Set: []metadata.Setting{{Key: metadata.MinISR, Value: 1}}})
}
