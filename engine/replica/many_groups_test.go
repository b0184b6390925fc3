package replica

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// crowd is many groups on the same three nodes. As in the engine, all messages that a node sends to
// another one in one turn of its event loop are in one frame.
type crowd struct {
	b          testing.TB
	k          *sim.Scheduler
	nodes      []*crowdNode
	leases     lease.Config
	heartbeats int // number of heartbeats that have arrived
}

type crowdNode struct {
	*eventloop.Loop
	c        *crowd
	id       env.NodeID
	journal  *journal.Journal
	replicas []*Replica // sorted by group; the first one is of group 1
	idle     *Idle
	tasks    env.Tasks
	woken    []*Replica
	outbox   [4][]wire.Message
	silent   bool // if true, all messages from this node are lost
}

// newCrowd starts the groups. The parameter `idle` configures when they quiesce. If it has the zero
// value, they never quiesce.
func newCrowd(b testing.TB, groups int, idle quiet.Config, leases lease.Config) *crowd {
	c := &crowd{b: b, k: sim.New(1), leases: leases}
	for id := env.NodeID(1); id <= 3; id++ {
		n := &crowdNode{Loop: eventloop.New(c.k), c: c, id: id}
		n.After = n.send
		c.nodes = append(c.nodes, n)
		disk := diskmodel.New(c.k, uint64(id), diskmodel.DefaultConfig())
		e := env.Env{Clock: n, Disk: disk.Mount(n.Do), Tracer: env.Discard, Entropy: c.k.Rand("test", uint64(id))}
		n.Do(func() { n.tasks.Go("boot", func(t *env.Task) { n.boot(t, e, groups, idle) }) })
	}
	return c
}

func (n *crowdNode) boot(t *env.Task, e env.Env, groups int, q quiet.Config) {
	cfg, id := journal.DefaultConfig(), journal.Identity{Cluster: 7, Node: n.id}
	var genesis []journal.Genesis
	for g := 1; g <= groups; g++ {
		genesis = append(genesis, journal.Genesis{Group: env.GroupID(g), Replica: members[n.id-1].ID})
	}
	if err := journal.Format(t, e, cfg, id, genesis); err != nil {
		n.c.b.Fatal(err)
	}
	var err error
	if n.journal, err = journal.Open(t, e, cfg, id, nil, &n.tasks, func(err error) { n.c.b.Error(err) }); err != nil {
		n.c.b.Fatal(err)
	}
	if q != (quiet.Config{}) {
		q.Life = Life(n.journal.Disk(), n.journal.Incarnation())
		n.idle = NewIdle(e, q, func(g env.GroupID) *Replica { return n.replicas[g-1] }, n.Send)
	}
	for _, rec := range n.journal.Groups() {
		r := New(Config{
			Env: e, Host: n, Journal: n.journal, Machine: &counter{}, Group: rec.Group, Self: rec.Replica, Genesis: members, MinISR: 2,
			ElectionTicks: 10, Tick: 50 * time.Millisecond, ISRLag: 10 * time.Second,
			MaxInflight: 256, MaxInflightByte: 8 << 20, MaxUncommitted: 1 << 20, MaxWaiters: 100, CheckpointBytes: 1 << 30,
			SnapshotTimeout: 10 * time.Second, Space: func(int64) bool { return true }, Accepts: func(n int64) (int64, bool) { return n, true }, MaxMessageBytes: 1 << 20,
			Idle: n.idle, Lease: n.c.leases,
		})
		if err := r.Recover(t, rec); err != nil {
			n.c.b.Fatal(err)
		}
		n.replicas = append(n.replicas, r)
	}
	n.tick()
}

func (n *crowdNode) tick() {
	for _, r := range n.replicas {
		r.Tick()
	}
	if n.idle != nil {
		n.idle.Tick()
	}
	n.AfterFunc(50*time.Millisecond, n.tick)
}

// flush does what a node does at the end of a turn of its event loop.
func (n *crowdNode) flush() {
	for len(n.woken) > 0 {
		woken := n.woken
		n.woken = nil
		for _, r := range woken {
			r.Flush()
		}
	}
}

// send sends one frame to each node for which there are messages.
func (n *crowdNode) send() {
	for to, messages := range n.outbox {
		if len(messages) > 0 {
			frame := wire.AppendFrame(nil, &wire.Frame{Cluster: 7, From: n.id, To: env.NodeID(to), Incarnation: n.journal.Incarnation(), Disk: n.journal.Disk(), Messages: messages})
			n.outbox[to] = messages[:0]
			if n.silent {
				continue
			}
			n.c.k.After(time.Millisecond, func() { n.c.nodes[to-1].receive(frame) })
		}
	}
}

func (n *crowdNode) receive(b []byte) {
	f, err := wire.Decode(b)
	if err != nil {
		n.c.b.Fatal(err)
	}
	n.Do(func() {
		for _, m := range f.Messages {
			switch {
			case m.Group == 0:
				n.idle.Receive(f.From, f.Disk, f.Incarnation, m.Control.(*wire.Beat))
			case m.Control != nil:
				n.replicas[m.Group-1].ReceiveControl(f.From, m.Control)
			default:
				if m.Raft.GetType() == raftpb.MsgHeartbeat {
					n.c.heartbeats++
				}
				n.replicas[m.Group-1].Step(f.From, f.Disk, m)
			}
		}
	})
}

func (n *crowdNode) Wake(r *Replica) {
	if len(n.woken) == 0 {
		n.Post(n.flush)
	}
	n.woken = append(n.woken, r)
}

func (n *crowdNode) Send(to env.NodeID, m wire.Message)                         { n.outbox[to] = append(n.outbox[to], m) }
func (n *crowdNode) Applied(*Replica)                                           {}
func (n *crowdNode) Fenced(_ *Replica, err error)                               { n.c.b.Error(err) }
func (n *crowdNode) Reopen(*Replica)                                            {}
func (n *crowdNode) StageProgress(*Replica) int64                               { return 0 }
func (n *crowdNode) Withdraw(ship.Ref)                                          {}
func (n *crowdNode) Stage(*Replica, ship.Ref, env.NodeID, func(*Staged, error)) {}
func (n *crowdNode) Offer(*Replica, machine.Manifest) (ship.Ref, error) {
	return ship.Ref{}, nil
}

func (c *crowd) run(d time.Duration) { c.k.Run(c.k.Now() + int64(d)) }

// BenchmarkIdleGroups measures how much CPU time idle groups need per virtual second. Each group
// has three replicas, and all three nodes are in this process.
func BenchmarkIdleGroups(b *testing.B) {
	for _, one := range []struct {
		groups int
		rests  bool
	}{{1000, false}, {1000, true}, {10_000, true}} {
		b.Run(fmt.Sprintf("%d rest=%v", one.groups, one.rests), func(b *testing.B) {
			before := heap()
			idle := quiet.Config{}
			if one.rests {
				idle = quiet.DefaultConfig()
			}
			c := newCrowd(b, one.groups, idle, lease.DefaultConfig())
			c.run(10 * time.Second)
			c.checkLeaders(one.groups, one.rests)
			bytes := heap() - before
			for b.Loop() {
				c.run(time.Second)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N)/10_000, "%core")
			b.ReportMetric(float64(bytes)/float64(3*one.groups), "B/replica")
		})
	}
}

func heap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// checkLeaders checks that every group has a leader. If rests is true, it also checks that all
// replicas are quiescent.
func (c *crowd) checkLeaders(groups int, rests bool) {
	led := 0
	for _, n := range c.nodes {
		if !n.Alive() {
			continue
		}
		for _, r := range n.replicas {
			if r.Leading() {
				led++
			}
		}
		if rests && n.idle.QuiescentCount() != groups {
			c.b.Errorf("%d of %d replicas are quiescent on node %d", n.idle.QuiescentCount(), groups, n.id)
		}
	}
	if led != groups {
		c.b.Errorf("%d of %d groups have a leader", led, groups)
	}
}

// BenchmarkLinearizableRead compares a read from a lease with one that waits for a ReadIndex round.
// It measures the CPU time, and also the virtual time, because a ReadIndex round needs a round trip
// to a quorum.
func BenchmarkLinearizableRead(b *testing.B) {
	for name, leases := range map[string]lease.Config{"lease": lease.DefaultConfig(), "ReadIndex": {}} {
		b.Run(name, func(b *testing.B) {
			c := newCrowd(b, 1, quiet.Config{}, leases)
			c.run(2 * time.Second)
			var n *crowdNode
			for _, one := range c.nodes {
				if one.replicas[0].Leading() {
					n = one
				}
			}
			r := n.replicas[0]
			waited := int64(0)
			for b.Loop() {
				done, asked := false, c.k.Now()
				n.Do(func() { r.ReadBarrier(time.Second, func(error) { done = true }) })
				for !done {
					c.k.Step()
				}
				waited += c.k.Now() - asked
			}
			b.ReportMetric(float64(waited)/float64(b.N)/1e6, "virtual-ms/read")
		})
	}
}
