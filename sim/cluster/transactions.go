package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
)

// createTransacted creates the topic to which transactions write, if the load has some, and waits until its
// partitions work.
func (c *Cluster) createTransacted() bool {
	if c.schedule.Workload.TransactionalIDs == 0 {
		return true
	}
	c.operator.run(metadata.CreateTopic{
		Name: clients.TransactionTopic, Partitions: int32(c.schedule.Partitions), Factor: c.factor(),
		Configs: c.loadSettings(), Given: c.loadTexts(), Token: 2,
	}, func(engine.AdminResponse) {})
	works := c.until(bootBudget, func() bool {
		c.newest()
		all := c.transacted()
		return len(all) > 0 && !slices.ContainsFunc(all, func(g *group) bool { return !c.working(g) })
	})
	if !works {
		c.found.Violate(checker.Convergence, fmt.Sprintf("the topic for transactions did not work within %v of its creation", bootBudget))
	}
	return works
}

// transacted returns the groups of the topic to which transactions write, in the order of their partitions.
func (c *Cluster) transacted() (all []*group) {
	for _, g := range c.groups {
		if g.part.Topic == clients.TransactionTopic {
			all = append(all, g)
		}
	}
	return all
}

// transactionsKept reports whether the cluster still has everything that it knew about transactions.
func (c *Cluster) transactionsKept() bool {
	return c.takenNs == 0 && !slices.ContainsFunc(c.groups, func(g *group) bool {
		return g.coordinates && g.deleted || g.part.Topic == clients.TransactionTopic && (g.deleted || g.model.Partition == nil)
	})
}

// settleTransactions is called when the cluster has recovered. It waits until all transactions have ended,
// unless some partition has too few replicas left to accept a marker.
func (c *Cluster) settleTransactions() {
	short := func(g *group) bool {
		return (g.coordinates || g.part.Topic == clients.TransactionTopic) && !c.acknowledgeable(g)
	}
	if !c.transactionsKept() || slices.ContainsFunc(c.groups, short) {
		return
	}
	c.transactions.Settle(c.openTransaction)
	var logs []*logmodel.Partition
	for _, g := range c.transacted() {
		logs = append(logs, g.model.Partition)
	}
	c.transactions.Judge(logs)
	c.lookAtClocks()
	var aheadNs, behindNs int64
	for _, h := range c.hosts {
		aheadNs, behindNs = max(aheadNs, h.aheadNs), max(behindNs, h.behindNs)
	}
	c.transactions.JudgeFreshIDs(time.Duration(aheadNs + behindNs + c.slackNs()))
}

// openTransaction describes a transaction that is open in some partition, or returns "".
func (c *Cluster) openTransaction() string {
	for _, g := range c.transacted() {
		if mark, _ := g.model.At(g.model.Index()); g.model.Decided() < mark.End {
			return fmt.Sprintf("group %d: the transaction at offset %d is still open", g.id, g.model.Decided())
		}
	}
	for _, g := range c.groups {
		if leader := g.leaderHost(); g.coordinates && leader != nil {
			if s := c.groupsOn(leader.id, g.part.Partition); s != nil && len(s.AllPending()) > 0 {
				return fmt.Sprintf("group %d: a transaction of producer %d still holds offsets", g.id, s.AllPending()[0].ProducerID)
			}
		}
	}
	return ""
}

// Straggle implements clients.Cluster.
func (s clientView) Straggle(client int, partition int32, r engine.PermitRequest, batch []byte, delay time.Duration) {
	c := s.c
	g := c.transacted()[partition]
	onLeader := func(f func(*engine.Node)) {
		if leader := g.leaderHost(); leader != nil && !c.healed {
			c.call(client, leader.id, clients.OverheadBytes, func(n *engine.Node, _ func(int, func())) { f(n) }, func(error) {})
		}
	}
	r.Partition.Topic, r.Partition.Group = uint64(g.topic), g.id
	onLeader(func(n *engine.Node) {
		n.Permit(r, func(permit producer.Permit, _ engine.TransactionCode) {
			if delay%4 == 0 {
				permit = producer.Permit{} // the leader believes that the transaction is open
			}
			command := wal.AppendTransactionalCommand(nil, permit, batch)
			c.k.After(delay, func() {
				onLeader(func(n *engine.Node) { n.Propose(g.id, command, 0, func(engine.ProposeResponse) {}) })
			})
		})
	})
}
