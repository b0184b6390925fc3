package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// historyOracles judge the operations of clients by the logs that are read at the end of a run.
var historyOracles = []string{
	checker.LostWrite, checker.Duplicate, checker.InconsistentOffsets, checker.AbortedRead, checker.NonmonotonicPoll, checker.PollSkip,
	checker.MonotoneHighWatermark, checker.Linearizability, checker.ProducerOrder,
}

var (
	logsUnread = excuse.Declare(excuse.Excuse{
		Name:    "logs-unread",
		Oracles: append([]string{checker.GaplessOffsets, checker.ReplicasEqual, checker.Retention, checker.Compaction, checker.TopicExists}, historyOracles...),
		When:    "the log cannot be read at the end, because the run has failed or its group is proven unrecoverable",
		Until:   excuse.EndOfRun,
	})
	topicDeleted = excuse.Declare(excuse.Excuse{
		Name: "topic-deleted", Oracles: historyOracles, When: "the topic of the operation was deleted", Until: excuse.EndOfRun,
	})
	beforeLostDisk = excuse.Declare(excuse.Excuse{
		Name: "before-lost-disk", Oracles: historyOracles,
		When: "the operation began before the only copy of its partition was lost with a disk", Until: "a new log serves",
	})
	beforeTakeOver = excuse.Declare(excuse.Excuse{
		Name: "before-takeover", Oracles: historyOracles,
		When: "the last node has continued alone, and may lack what was read before, or was acknowledged by fewer than all replicas", Until: "the takeover",
	})
	damageUnfound = excuse.Declare(excuse.Excuse{
		Name: "damage-unfound", Oracles: []string{checker.ReplicasEqual},
		When: "the replica still has damaged files, in a run without scrubbing or with any damage", Until: "they are repaired or deleted",
	})
)

// Comparable reports whether the files of a replica must equal those of the others at the end of the run.
func (c *Logs) Comparable(r *view.Replica) bool {
	return c.MustKeepUp(r) && !c.found.Excuses(checker.ReplicasEqual, damageUnfound, c.Recovery.Hidden(r))
}

// Complete adds to a log that was read at the end of the run what may have been deleted from it.
func (c *Logs) Complete(g *view.Group, log *checker.Log) {
	trimmed, expired := c.monitor.TrimmedTo(uint64(g.ID)), c.groups.of(g).expired
	log.TrimmedTo = &trimmed
	switch {
	case g.Unreplicated == nil:
		log.Retention = &checker.LogRetention{Bytes: g.Part.RetentionBytes, Ms: g.Part.RetentionMs}
		log.Expired, log.CompactedTo, log.Tombstones = expired, g.CompactedTo, c.tombstoneLimits(g)
	case !g.Unreplicated.Lost: // after the loss of the disk, the expiries are about the lost log
		log.Expired = expired
	}
}

// tombstoneLimits returns which tombstones compaction may have removed from a log, and which it must
// have removed.
func (c *Logs) tombstoneLimits(g *view.Group) *checker.TombstoneLimits {
	if len(c.groups.of(g).compactionEnds) == 0 || c.Schedule.Engine.DeleteRetentionNs == 0 {
		return nil
	}
	c.Clocks.LookAtClocks()
	return c.groups.of(g).compactionEnds.Tombstones(c.Schedule.Engine.DeleteRetentionNs, c.Clocks.majority.aheadNs+c.Clocks.majority.behindNs+c.Clocks.slackNs(), c.Clocks.lateNs())
}

// unreplicatedOf returns the unreplicated log of a partition, or nil if the
// partition has none.
func (c *Logs) unreplicatedOf(topic string, partition int32) *view.Group {
	if topic == clients.Topic {
		if g := c.GroupOf(partition); g.Unreplicated != nil {
			return g
		}
		return nil
	}
	for _, g := range slices.Backward(c.Groups) {
		if g.Unreplicated != nil && g.Part.Topic == topic && g.Part.Partition == partition {
			return g
		}
	}
	return nil
}

// ToldEnd is called when a node tells a client the end offset of a partition. If the partition is
// unreplicated, the method reports this offset to the oracles, which check that all records before
// it are durable.
func (c *Logs) ToldEnd(node env.NodeID, topic string, partition int32, code engine.Code, end int64) {
	g := c.unreplicatedOf(topic, partition)
	if code != engine.None || g == nil {
		return
	}
	c.Feed(checker.Event{Kind: checker.EventServed, Node: uint64(node), Group: uint64(g.ID), Replica: uint64(g.Members[0].ID), Offset: end})
}

// JudgedOps returns the clients' operations that the oracles can judge. It omits operations on
// deleted topics and unrecoverable groups, whose logs are gone.
//
// If the disk of an unreplicated log was lost, a new and empty log has replaced the old one. Of the
// operations that began before the loss, JudgedOps keeps only the writes, and sets their outcome to
// unknown. Most of these writes are lost, but a write that was still unanswered may have been
// stored in the new log.
func (c *Logs) JudgedOps(all []checker.Op, abandoned func(topic string) bool) []checker.Op {
	ops := c.sinceTakeOver(all)
	if c.Schedule.Managed {
		ops = slices.DeleteFunc(slices.Clone(ops), func(o checker.Op) bool { return c.excusesAll(topicDeleted, abandoned(o.Topic)) })
	}
	for _, g := range c.Groups {
		if g.Unrecoverable != "" {
			ops = slices.DeleteFunc(slices.Clone(ops), func(o checker.Op) bool {
				return c.excusesAll(logsUnread, o.Topic == g.Part.Topic && o.Partition == g.Part.Partition)
			})
		}
	}
	if !slices.ContainsFunc(c.Groups, func(g *view.Group) bool { return g.Unreplicated != nil && g.Unreplicated.Lost }) {
		return ops
	}
	var judged []checker.Op
	for _, o := range ops {
		g := c.unreplicatedOf(o.Topic, o.Partition)
		lost := g != nil && g.Unreplicated.Lost
		if lost && c.excusesAll(beforeLostDisk, o.CallNs <= g.Unreplicated.LostNs) {
			if o.Kind != checker.Produce {
				continue
			}
			forget(&o)
		}
		if o.Idempotent && lost && c.found.Excuses(checker.ProducerOrder, beforeLostDisk, g.Unreplicated.NewNs == 0 || o.CallNs <= g.Unreplicated.NewNs) {
			// The new log does not know this idempotent producer, and accepts its pending batches in
			// any order. So the oracles must not judge their order.
			o.Idempotent, o.ProducerID = false, 0
		}
		judged = append(judged, o)
	}
	return judged
}

// sinceTakeOver is for runs in which an operator has let the last node continue alone. It returns
// the operations that the oracles can still judge: all operations after this takeover, and the
// produce operations before it. Other earlier operations are left out. For example, a read may have
// returned a committed record that the last node does not have. If min ISR is less than the number
// of replicas, the last node may even lack acknowledged records. In this case, the outcome of each
// earlier produce operation is changed to unknown.
func (c *Logs) sinceTakeOver(ops []checker.Op) []checker.Op {
	if c.TakenNs == 0 {
		return ops
	}
	var judged []checker.Op
	for _, o := range ops {
		switch {
		case o.CallNs > c.TakenNs:
		case c.excusesAll(beforeTakeOver, o.Kind != checker.Produce):
			continue
		case c.excusesAll(beforeTakeOver, c.Schedule.MinISR < c.Schedule.Replication):
			forget(&o)
		}
		judged = append(judged, o)
	}
	return judged
}

// forget makes the outcome of a produce operation unknown.
func forget(o *checker.Op) {
	o.Outcome, o.Offset, o.Return, o.ReturnNs = checker.Unknown, -1, 0, 0
	o.UnknownAttempts = max(o.UnknownAttempts, o.Attempts, 1)
	o.Idempotent, o.ProducerID = false, 0
}
