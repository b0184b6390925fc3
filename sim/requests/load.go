package requests

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Load returns a function that makes a workload of requests to the service s. Use it as
// cluster.Options.NewWorkload.
func Load[S comparable, Q any](s Service[S, Q]) func(cluster.World) cluster.Workload {
	s = s.withDefaults()
	return func(w cluster.World) cluster.Workload { return newLoad(w, s) }
}

// load implements cluster.Workload for a Service.
type load[S comparable, Q any] struct {
	w       cluster.World
	service Service[S, Q]
	spec    schedule.WorkloadSpec
	parts   []engine.Partition // the replicated partitions
	pace    *clients.Pace

	draw        *sim.Rand
	clients     []*client[S, Q]
	calls       []*call[S, Q]
	stamp       int64
	pending     int
	finalClient *client[S, Q] // the client that sends the final requests after the cluster was healed

	searchUntil time.Time // real time at which porcupine's search must end
}

// client sends one request after another.
type client[S comparable, Q any] struct {
	load     *load[S, Q]
	id       int
	draw     *sim.Rand
	leaders  []env.NodeID // for each partition, the node believed to be the leader; 0 if unknown
	nextNode int          // picks the next node to try while no leader is known
}

func newLoad[S comparable, Q any](w cluster.World, s Service[S, Q]) *load[S, Q] {
	l := &load[S, Q]{w: w, service: s, spec: w.Spec(), draw: w.Scheduler().Rand("requests", 0)}
	for _, p := range w.Topology().Partitions {
		if !p.Unreplicated {
			l.parts = append(l.parts, p)
		}
	}
	l.pace = w.Pace(l.spec.ProducesPerMinute + l.spec.FetchesPerMinute + l.spec.ListsPerMinute)
	for id := range l.spec.Clients {
		l.clients = append(l.clients, l.newClient(id))
	}
	l.finalClient = l.newClient(l.spec.Clients)
	return l
}

func (l *load[S, Q]) newClient(id int) *client[S, Q] {
	return &client[S, Q]{
		load: l, id: id, nextNode: id, draw: l.w.Scheduler().Rand("client", uint64(id)),
		leaders: make([]env.NodeID, len(l.parts)),
	}
}

// Start begins the load.
func (l *load[S, Q]) Start() {
	for _, c := range l.clients {
		l.pace.Start(c.draw, func(then func()) { c.ask(l.service.Next(l.draw, len(l.calls)), false, then) })
	}
}

// Close sends the final requests, which prove that the healed cluster works and
// has lost nothing.
func (l *load[S, Q]) Close() {
	l.pace.Stop()
	if l.pace.Idle() {
		return
	}
	last := append(l.writes(), l.reads()...)
	l.pending += len(last)
	l.finalClient.askAll(last)
}

// askAll sends the requests one after another. Each is repeated until it is answered, except a
// write that may have been executed.
func (c *client[S, Q]) askAll(all []Q) {
	if len(all) == 0 {
		return
	}
	c.ask(all[0], true, func() {
		c.load.pending--
		c.askAll(all[1:])
	})
}

// drawsForWrite limits how many random requests are drawn in search of a write to a certain
// partition.
const drawsForWrite = 1000

// writes returns one random write request for each partition. It omits partitions in which writes
// need not succeed, for example because too few replicas are on healed nodes.
func (l *load[S, Q]) writes() (out []Q) {
	for i, p := range l.parts {
		for range drawsForWrite {
			q := l.service.Next(l.draw, len(l.calls)+len(out))
			if l.w.Acknowledgeable(p.Partition) && !l.service.ReadOnly(q) && l.service.Partition(q, len(l.parts)) == i {
				out = append(out, q)
				break
			}
		}
	}
	return out
}

// reads returns the last read request of each key.
func (l *load[S, Q]) reads() (out []Q) {
	seen := map[string]bool{}
	for _, c := range slices.Backward(l.calls) {
		q := c.request
		if key := l.service.Key(q); l.service.ReadOnly(q) && !seen[key] {
			seen[key] = true
			out = append(out, q)
		}
	}
	return out
}

// Pending returns the number of requests without an outcome.
func (l *load[S, Q]) Pending() int { return l.pending }

// Stuck describes the oldest request without an outcome.
func (l *load[S, Q]) Stuck() string {
	for _, c := range l.calls {
		if c.outcome == 0 {
			return fmt.Sprintf("%v of client %d", c.request, c.client.id)
		}
	}
	return "a request"
}

// Operations returns nil, because the requests are not operations on a log.
func (l *load[S, Q]) Operations() []checker.Op { return nil }

// Counts implements cluster.Counter.
func (l *load[S, Q]) Counts() (n runs.OpCounts) {
	for _, c := range l.calls {
		if c.outcome == 0 {
			n.Unanswered++
		}
		n.Add(cmp.Or(c.outcome, checker.Unknown))
	}
	return n
}

var (
	_ cluster.Judge   = (*load[int, int])(nil)
	_ cluster.Counter = (*load[int, int])(nil)
)
