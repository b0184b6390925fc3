package cluster

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/world"
)

// clientView is the cluster as the clients of package clients see it.
type clientView struct{ World }

var _ clients.Cluster = clientView{}

func (s clientView) Clock() env.Clock { return s.c.world.TrueClock() }

func (s clientView) Findings() *runs.Findings { return s.c.found }

func (s clientView) Until(budget time.Duration, cond func() bool) bool {
	return s.c.world.Until(budget, cond)
}

func (s clientView) Schedule() *Schedule { return s.c.Schedule }

func (s clientView) Send(client int, node env.NodeID, bytes int, invoke func(to clients.Node, reply func(int, func())), failed func(error)) *runs.Attempt {
	return s.send(anyPort, client, node, bytes, invoke, failed)
}

func (s clientView) SendKafka(client int, node env.NodeID, bytes int, invoke func(to clients.Node, reply func(int, func())), failed func(error)) *runs.Attempt {
	return s.send((*engine.Node).KnowsCluster, client, node, bytes, invoke, failed)
}

func (s clientView) send(open func(*engine.Node) bool, client int, node env.NodeID, bytes int, invoke func(to clients.Node, reply func(int, func())), failed func(error)) *runs.Attempt {
	s.c.judge.Searches.Asks(client, node)
	return s.c.callAt(open, client, node, bytes, func(_ *engine.Node, reply func(int, func())) {
		invoke(s.c.host(node).process.watched(), reply)
	}, failed)
}

func (s clientView) Dial(client int, node env.NodeID, done func(error)) *netmodel.Conn {
	return s.c.world.Net.Dial(world.ClientAddr(client), netmodel.Endpoint{Addr: s.c.host(node).Addr(), Port: kafkaPortNumber}, done)
}

func (s clientView) Probes() *probes.Prober { return s.c.probes }

// Produced passes the result of a produce to the oracles and the prober. An acknowledgement may also
// end a failover.
func (s clientView) Produced(op *checker.Op, group env.GroupID, bytes int) {
	c, g := s.c, s.c.Groups[group-1]
	c.judge.Produced(op, g, bytes)
	if op.Outcome != checker.OK {
		return
	}
	c.judge.Outages.Acknowledged(g, env.NodeID(op.Node), c.load.Operations)
	if op.Client < c.Schedule.Workload.Producers {
		c.probes.Remembered(uint64(group), op.Client, c.Schedule.Engine.MaxProducers)
	}
}

func (s clientView) AllHealed() bool { return s.c.WholeCore() }

func (s clientView) MustAcknowledge(group env.GroupID) bool {
	return s.c.Acknowledgeable(s.c.Groups[group-1])
}

func (s clientView) KeepsProducers(group env.GroupID) bool {
	return s.c.judge.Logs.KeepsProducers(s.c.Groups[group-1])
}

// Straggle implements clients.Cluster.
func (s clientView) Straggle(client int, partition int32, r engine.PermitRequest, batch []byte, delay time.Duration) {
	c := s.c
	g := c.judge.Logs.Transacted()[partition]
	onLeader := func(f func(*engine.Node)) {
		if leader := g.LeaderHost(); leader != nil && !c.Healed() {
			c.call(client, leader.ID, clients.OverheadBytes, func(n *engine.Node, _ func(int, func())) { f(n) }, func(error) {})
		}
	}
	r.Partition.Topic, r.Partition.Group = uint64(g.Topic), g.ID
	onLeader(func(n *engine.Node) {
		n.Permit(r, func(permit producer.Permit, _ engine.TransactionCode) {
			if delay%4 == 0 {
				permit = producer.Permit{} // the leader believes that the transaction is open
			}
			command := wal.AppendTransactionalCommand(nil, permit, batch)
			c.k.After(delay, func() {
				onLeader(func(n *engine.Node) { n.Propose(g.ID, command, 0, func(engine.ProposeResponse) {}) })
			})
		})
	})
}
