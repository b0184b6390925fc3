package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// creation is a topic whose creation an operator has requested.
type creation struct {
	judge.Creation
	fault *Fault
	usual int // default replication factor at the time of the request; 0 if the factor is not checked

	nodeHasLeft bool // a node was removed after the request
}

func (op *operator) beginCreateTopic(f *Fault, _ []*host) {
	c := op.c
	made := &creation{fault: f, Creation: judge.Creation{Name: fmt.Sprintf("t%d", f.AtNs/million)}}
	command := metadata.CreateTopic{
		Name: made.Name, Partitions: int32(max(f.Count, 1)), Configs: op.loadSettings(), Given: op.loadTexts(),
		Token: uint64(f.AtNs) | 1, // a repeated request with this token gets the same answer
	}
	made.usual = c.UsualFactor()
	if f.Unreplicated {
		made.usual = 0
		command.Unreplicated, command.Factor = true, 1
		command.Configs[0] = metadata.Setting{Key: metadata.MinISR, Value: 1}
		command.Configs = command.Configs[:len(command.Configs)-len(compactionSettings(c.Schedule))]
	}
	op.run(command, func(r engine.AdminResponse) {
		answer, ok := r.Answer.(metadata.TopicCreated)
		if !ok {
			return
		}
		made.ID, made.Count = answer.ID, answer.Partitions
		for _, o := range op.created {
			if o.ID == made.ID {
				c.found.Violate(checker.TopicExists, fmt.Sprintf("topics %s and %s have the same id %d", o.Name, made.Name, made.ID))
			}
		}
		op.created = append(op.created, made)
		c.probes.Reach(probes.TopicCreated)
		if made.Leaving {
			op.deleteTopic(made)
			return
		}
		op.use(made)
	})
	op.making = append(op.making, made)
}

// managedTick is the pause before the simulator checks again whether the load can use a new topic.
const managedTick = 200 * time.Millisecond

// use makes the simulated clients write to a topic. If no serving node knows all partitions of the
// topic yet, it tries again later.
func (op *operator) use(made *creation) {
	c := op.c
	load, ok := c.load.(*clients.LogLoad)
	if !ok || made.Leaving {
		return
	}
	s := c.newest()
	if s == nil || s.TopicByID(made.ID) == nil || s.TopicByID(made.ID).Partitions() < made.Count {
		c.k.After(managedTick, func() { op.use(made) })
		return
	}
	c.judge.Placement.JudgeFactor(s.TopicByID(made.ID), made.usual, made.nodeHasLeft)
	made.usual = 0
	var parts []engine.Partition
	for p := range s.Partitions(s.TopicByID(made.ID)) {
		parts = append(parts, c.Groups[p.Group-1].Part)
	}
	load.Adopt(parts)
}

// endCreateTopic deletes the topic.
func (op *operator) endCreateTopic(f *Fault, _ []*host) {
	for _, made := range op.making {
		if made.fault == f {
			op.discard(made)
		}
	}
}

// discard deletes a topic that the operator has created. If the creation is not acknowledged yet, the
// topic is deleted after the acknowledgement.
func (op *operator) discard(made *creation) {
	if made.Leaving {
		return
	}
	made.Leaving = true
	if made.ID != 0 {
		op.deleteTopic(made)
	}
}

func (op *operator) deleteTopic(made *creation) {
	c := op.c
	if load, ok := c.load.(*clients.LogLoad); ok {
		load.Abandon(made.Name)
	}
	c.probes.ReachIf(slices.ContainsFunc(c.present(), func(h *host) bool { return h.process == nil }), probes.TopicDeletedWhileDown)
	op.run(metadata.DeleteTopic{Name: made.Name, ID: made.ID}, func(r engine.AdminResponse) {
		made.Gone = r.Err == engine.None
		if !made.Gone {
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s with id %d cannot be deleted: %v %s", made.Name, made.ID, r.Err, r.Text))
		}
	})
}

// beginAddPartitions adds partitions to the newest topic that an operator has
// created.
func (op *operator) beginAddPartitions(f *Fault, _ []*host) {
	c := op.c
	for _, made := range slices.Backward(op.created) {
		if made.Leaving {
			continue
		}
		total := made.Count + max(f.Count, 1)
		op.run(metadata.AddPartitions{Name: made.Name, ID: made.ID, Total: int32(total)}, func(r engine.AdminResponse) {
			if r.Err == engine.None {
				made.Count = max(made.Count, total)
				op.use(made)
				c.probes.Reach(probes.TopicGrown)
			}
		})
		return
	}
}

func (op *operator) beginAlterTopic(f *Fault, _ []*host) {
	op.alterTopic(clients.Topic, metadata.MinISR, int64(max(f.Count, 1)))
	if f.Bytes > 0 {
		op.alterSegments(f.Bytes)
	}
}

func (op *operator) endAlterTopic(f *Fault, _ []*host) {
	op.alterTopic(clients.Topic, metadata.MinISR, int64(op.c.Schedule.MinISR))
	if f.Bytes > 0 {
		op.alterSegments(op.c.engineConfig(1).Log.SegmentBytes)
	}
}

// alterSegments sets the size of segments in all topics to which clients write. Unlike min ISR, it is a setting that
// leaders have to replicate.
func (op *operator) alterSegments(bytes int64) {
	op.alterTopic(clients.Topic, metadata.SegmentBytes, bytes)
	for _, made := range op.created {
		if !made.Leaving {
			op.alterTopic(made.Name, metadata.SegmentBytes, bytes)
		}
	}
}

func (op *operator) alterTopic(name string, key metadata.Key, value int64) {
	op.run(metadata.AlterTopic{Name: name, Set: []metadata.Setting{{Key: key, Value: value}}}, func(engine.AdminResponse) {})
}

// beginReassign moves the replicas of a partition to the targets.
func (op *operator) beginReassign(f *Fault, targets []*host) {
	c := op.c
	g := c.groupOfFault(f)
	move := metadata.Move{Group: g.ID}
	for _, h := range targets {
		move.Nodes = append(move.Nodes, h.ID)
	}
	if !g.IsMetadata {
		op.run(metadata.Reassign{Moves: []metadata.Move{move}}, func(r engine.AdminResponse) {
			moved, ok := r.Answer.(metadata.Moved)
			c.probes.ReachIf(ok && moved.Partitions > 0, probes.Reassigned)
		})
	}
}

// endReassign cancels the reassignment if it has not finished.
func (op *operator) endReassign(f *Fault, _ []*host) {
	c := op.c
	if g := c.groupOfFault(f); !g.IsMetadata {
		op.run(metadata.CancelReassign{Groups: []env.GroupID{g.ID}}, func(r engine.AdminResponse) {
			moved, ok := r.Answer.(metadata.Moved)
			c.probes.ReachIf(ok && moved.Partitions > 0, probes.ReassignmentCancelled)
		})
	}
}

// beginTransferLeader asks the leader of a group to transfer its leadership to the first target. The
// leader may refuse.
func (op *operator) beginTransferLeader(f *Fault, targets []*host) {
	g := op.c.groupOfFault(f)
	if h := g.LeaderHost(); h != nil && !g.IsMetadata && h.Serves() {
		p := op.c.host(h.ID).process
		p.loop.Do(func() { p.node.TransferLeader(g.Part.Topic, g.Part.Partition, targets[0].ID, func(engine.Code) {}) })
	}
}

// deleteLeaderless lets the operator delete every topic with a partition that can never get a
// leader. If such a topic stores consumer groups, the cluster creates it again when a client needs
// it.
//
// A partition that can never get a leader was created soon after a node had lost its disk. The
// cluster did not know of the loss yet, and placed a replica on that node. The node must not use
// the replica id that was meant for the lost disk, and only a leader can grant a new id. A
// partition with two replicas needs both for its first election. So the partition never had a
// leader or a record. The rules in atlas.go, which limit the damage to disks, cannot prevent this,
// because the partition did not exist when the disk was lost.
//
// The other partitions of the topic may have records, which a real operator copies before the
// deletion. The simulated operator copies nothing. It only waits until the other partitions have
// leaders, from which their records could be read. deleteLeaderless returns false while it waits,
// and must be called again.
func (op *operator) deleteLeaderless(s *metadata.State) (done bool) {
	c := op.c
	done = true
	for _, g := range c.Groups[view.MetadataGroup:] {
		if g.Deleted || slices.Contains(op.leaderless, g.Topic) || !neverLed(g, s) {
			continue
		}
		if !op.othersLed(s, g.Topic) {
			done = false
			continue
		}
		op.leaderless = append(op.leaderless, g.Topic)
		c.probes.Reach(probes.TopicLeaderless)
		if g.Coordinates {
			op.run(metadata.DeleteTopic{Name: g.Part.Topic, ID: g.Topic}, func(engine.AdminResponse) {})
			continue
		}
		if c.admin.Loses(g.Part.Topic) {
			op.run(metadata.DeleteTopic{Name: g.Part.Topic, ID: g.Topic}, func(engine.AdminResponse) {})
			continue
		}
		for _, made := range op.making {
			if made.Name == g.Part.Topic {
				op.discard(made)
			}
		}
	}
	return done
}

// othersLed reports whether each partition of a topic has a working leader or can never get one.
func (op *operator) othersLed(s *metadata.State, topic metadata.TopicID) bool {
	return !slices.ContainsFunc(op.c.Groups[view.MetadataGroup:], func(g *view.Group) bool {
		return g.Topic == topic && !g.Deleted && !neverLed(g, s) && !op.c.Working(g)
	})
}

// neverLed reports whether the group never had a leader and can never get one. The reason is that
// too many of its voters were placed on lost disks, so the other voters are not a quorum.
func neverLed(g *view.Group, s *metadata.State) bool {
	p := s.Partition(g.ID)
	if p != nil && g.Unreplicated != nil {
		return g.Members[0].Host.LostNs() != 0
	}
	if p == nil || g.Elected != 0 {
		return false
	}
	able := 0
	for _, r := range g.Members {
		if !placedOnLostDisk(r, s, p) {
			able++
		}
	}
	return able < g.Quorum()
}

// placedOnLostDisk reports whether the node has lost the disk on which this replica was placed when
// the partition was created. A disk also counts as lost if damage has destroyed the journal's list
// of groups.
func placedOnLostDisk(r *view.Replica, s *metadata.State, p *metadata.Partition) bool {
	node, _ := s.Node(r.Host.ID)
	return r.Host.Damage.Node && slices.ContainsFunc(p.Genesis, func(o metadata.Origin) bool {
		return o.Node == r.Host.ID && o.Replica == r.ID && (o.Disk != node.Disk || r.Host.LostNs() != 0)
	})
}
