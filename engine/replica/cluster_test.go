package replica

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// cluster is one group on several nodes. Each node has a replica, a journal on a modelled disk,
// and only the parts of the engine that a replica needs.
type cluster struct {
	t          *testing.T
	k          *sim.Scheduler
	nodes      []*node
	genesis    []membership.Member
	lease      lease.Config
	ackedIndex uint64 // newest log index of an acknowledged command
	staleReads int    // number of reads that missed a command acknowledged before them
	stallAfter time.Duration
	delay      time.Duration // additional time that each message takes
	idle       quiet.Config
	tick       time.Duration
	ticks      int // number of ticks of raft on all nodes
	target     Targets
	minISR     int
	drop       func(from, to env.NodeID) bool
	// ticksWithMessages makes each replica call requestFlush before it receives a message, as if a
	// tick had come in the same turn of the event loop.
	ticksWithMessages bool
	acked             []uint64 // acknowledged commands
	command           uint64
	senders           map[env.ReplicaID]life    // disk from which each replica id has sent messages
	promises          map[env.ReplicaID]promise // newest vote or acknowledgement of each replica id
}

// promise is the newest term in which a replica acknowledged an append or granted a vote. If it
// granted a vote in that term, vote is the candidate.
type promise struct{ term, vote uint64 }

// life identifies a disk by its node and its own id. A node that is formatted again gets a disk
// with another id.
type life struct {
	node env.NodeID
	disk uint64
}

// node is a simulated computer with a disk, on which the journal and the state machine keep their
// data. It runs one process at a time.
type node struct {
	c       *cluster
	id      env.NodeID
	disk    *diskmodel.Disk
	clock   driftingClock
	ledgers *durableLedger
	loop    *eventloop.Loop // event loop of the newest process
	tasks   env.Tasks

	journal      *journal.Journal
	idle         *Idle
	r            *Replica
	opens        uint64
	woken        map[*Replica]bool
	offers       map[ship.Ref]machine.Manifest
	incarnations map[env.NodeID]uint64 // newest incarnation that this node knows of each node
	nonce        uint64                // id of the unanswered report of reportLost; 0 if there is none
	reportedAt   time.Duration
	adopting     bool // the journal is writing a new replica id, and still returns the old one
	full         bool
	stageStalls  bool // while this is true, Stage makes no progress
	events       map[env.EventKind]int
	onEvent      func(env.Event)
	beforeFlush  func()
	lastErr      error
}

const (
	clusterGroup = 1
	million      = 1_000_000
)

func newCluster(t *testing.T, size int) *cluster {
	t.Helper()
	return newClusterOf(t, size, 1)
}

func newClusterOf(t *testing.T, size int, seed uint64) *cluster {
	t.Helper()
	return newClusterOn(t, size, size, seed)
}

// newClusterOn makes a cluster with `size` nodes. The group starts with a replica on each of the
// first `begins` nodes. The other nodes have no replica at first.
func newClusterOn(t *testing.T, size, begins int, seed uint64, prepare ...func(*cluster)) *cluster {
	t.Helper()
	k := sim.New(seed)
	before := rand.Reader
	rand.Reader = k.Rand("raft", 0)
	t.Cleanup(func() { rand.Reader = before })
	c := &cluster{t: t, k: k, minISR: 2, tick: 50 * time.Millisecond, senders: map[env.ReplicaID]life{}, promises: map[env.ReplicaID]promise{}, drop: func(env.NodeID, env.NodeID) bool { return false }}
	for i := range size {
		id := env.NodeID(i + 1)
		if i < begins {
			c.genesis = append(c.genesis, membership.Member{ID: env.ReplicaID(100 + id), Node: id})
		}
		c.nodes = append(c.nodes, &node{c: c, id: id, disk: diskmodel.New(k, uint64(id), diskmodel.DefaultConfig()), events: map[env.EventKind]int{}})
	}
	for _, f := range prepare {
		f(c)
	}
	for _, n := range c.nodes {
		n.ledgers = &durableLedger{checkpoint: machine.Checkpoint{ID: 1, Meta: GenesisMeta(c.genesis)}}
		n.boot(true)
	}
	c.run(time.Second)
	return c
}

func (n *node) config() (journal.Config, journal.Identity) {
	cfg := journal.DefaultConfig()
	cfg.FileBytes, cfg.MaxBatchBytes, cfg.RetainBytes, cfg.MaxBytes = 16<<10, 4<<10, 0, 64*16<<10
	return cfg, journal.Identity{Cluster: 7, Node: n.id}
}

// boot starts a process on the node. If format is true, it formats the disk first.
func (n *node) boot(format bool) {
	n.loop, n.tasks = eventloop.New(n.c.k), env.Tasks{}
	n.r, n.opens, n.nonce, n.adopting, n.woken, n.idle = nil, 0, 0, false, map[*Replica]bool{}, nil
	n.offers, n.incarnations = map[ship.Ref]machine.Manifest{}, map[env.NodeID]uint64{}
	e := n.env()
	n.do(func() {
		n.tasks.Go("boot", func(t *env.Task) {
			cfg, id := n.config()
			if format {
				if err := journal.Format(t, e, cfg, id, []journal.Genesis{{Group: clusterGroup, Replica: n.c.began(n.id)}}); err != nil {
					n.c.t.Error(err)
					return
				}
			}
			j, err := journal.Open(t, e, cfg, id, nil, &n.tasks, func(err error) { n.c.t.Error(err) })
			if err != nil {
				n.c.t.Error(err)
				return
			}
			n.journal = j
			if cfg := n.c.idle; cfg.BeatEvery > 0 {
				cfg.Life = Life(j.Disk(), j.Incarnation())
				n.idle = NewIdle(e, cfg, func(env.GroupID) *Replica { return n.r }, n.Send)
			}
			n.open(t, e, j.Groups()[0])
			n.armTick(e)
		})
	})
}

// began returns the id of the replica that a node had when the group started, or 0 if it had none.
func (c *cluster) began(id env.NodeID) env.ReplicaID {
	m, _ := membership.Genesis(c.genesis).OnNode(id)
	return m.ID
}

func (n *node) accepts(bytes int64) (room int64, records bool) {
	if n.full {
		return SmallAppendBytes, true
	}
	return bytes, true
}

func (n *node) open(t *env.Task, e env.Env, rec journal.Recovered) {
	n.opens++
	n.c.checkPromises(rec)
	n.r = New(Config{
		Env: e, Host: n, Journal: n.journal, Machine: &ledger{n: n, clock: e.Clock, loop: n.loop},
		Group: clusterGroup, Self: rec.Replica, Genesis: n.c.genesis, MinISR: n.c.minISR, Disk: n.journal.Disk(), Opens: n.opens,
		ElectionTicks: 10, Tick: n.c.tick, ISRLag: time.Second,
		MaxInflight: 16, MaxInflightByte: 1 << 20, MaxUncommitted: 1 << 20, MaxWaiters: 100, CheckpointBytes: 2 << 10,
		SnapshotTimeout: 2 * time.Second, Space: func(int64) bool { return !n.full }, Accepts: n.accepts, MaxMessageBytes: 1 << 20,
		Recycle: overwrite,
		Targets: func() Targets { return n.c.target },
		Idle:    n.idle, Lease: n.c.lease, StallAfter: n.c.stallAfter,
	})
	if err := n.r.Recover(t, rec); err != nil {
		n.r.Fence(err)
	}
}

func (n *node) armTick(e env.Env) {
	e.Clock.AfterFunc(n.c.tick, func() {
		if n.r.Tick(); !n.r.Quiescent() {
			n.c.ticks++
		}
		if n.idle != nil {
			n.idle.Tick()
		}
		for range n.journal.Laggards(2) {
			n.r.Checkpoint(func(error) {})
		}
		n.reportLost(e)
		n.armTick(e)
	})
}

// reportLost reports a fenced replica to the other nodes, so that the leader replaces it and sends
// this node a new replica id.
func (n *node) reportLost(e env.Env) {
	rec := n.journal.Group(clusterGroup)
	if rec.Fenced == nil || n.adopting || e.Clock.Monotonic() < n.reportedAt {
		return
	}
	if n.nonce == 0 {
		n.nonce = n.journal.Incarnation()<<32 | 1
	}
	n.reportedAt = e.Clock.Monotonic() + 200*time.Millisecond
	for _, other := range n.c.nodes {
		if other != n {
			n.Send(other.id, wire.Message{Group: clusterGroup, Control: &wire.Lost{
				Replica: rec.Replica, Nonce: n.nonce, Disk: n.journal.Disk(), Incarnation: n.journal.Incarnation(),
			}})
		}
	}
}

// handleGrant handles the leader's answer to reportLost: it starts a new replica with the id in the
// answer. If the report came from an earlier process of this node, handleGrant ignores the answer.
func (n *node) handleGrant(o *wire.Grant) {
	rec := n.journal.Group(clusterGroup)
	if n.nonce == 0 || o.Nonce != n.nonce || rec.Fenced == nil || o.New <= rec.Replica || n.r.Busy() {
		return
	}
	n.nonce, n.adopting = 0, true
	e := n.env()
	n.tasks.Go("adopt", func(t *env.Task) {
		at := n.ledgers.checkpoint
		t.Await(func(done func()) {
			if err := n.journal.Adopt(clusterGroup, o.New, at.ID, at.Index, at.Term, done); err != nil {
				n.c.t.Error(err)
			}
		})
		n.r.Kill()
		n.Trace(env.Event{Kind: env.EventReplica, Replica: o.New, Peer: o.Old, Index: at.Index})
		n.adopting = false
		n.open(t, e, n.journal.Group(clusterGroup))
	})
}

// Reopen replaces the replica by a new one within this process.
func (n *node) Reopen(r *Replica) {
	e := n.env()
	n.tasks.Go("reopen", func(t *env.Task) {
		t.Await(func(done func()) { n.journal.Drained(clusterGroup, done) })
		r.Kill()
		n.open(t, e, n.journal.View(clusterGroup).Reopen())
	})
}

// crash ends the process. If power is true, everything that was not synced is lost.
func (n *node) crash(power bool) {
	if !n.loop.Alive() {
		return
	}
	n.loop.End()
	n.tasks.Stop()
	if power {
		n.disk.PowerLoss(diskmodel.LoseAll)
	} else {
		n.disk.Crash()
	}
	n.disconnect()
}

// disconnect tells the other nodes that their connections to this node have closed.
func (n *node) disconnect() {
	for _, other := range n.c.nodes {
		n.c.k.After(time.Millisecond, func() {
			if other != n && other.loop.Alive() && other.r != nil {
				other.do(func() {
					if other.idle != nil {
						other.idle.PeerDown(n.id)
					}
					other.r.PeerDown(n.id)
				})
			}
		})
	}
}

// The following functions provide the env.Env of a node.

func (n *node) do(f func()) { n.loop.Do(f) }

func (n *node) env() env.Env {
	return env.Env{Clock: nodeClock{n.loop, n}, Disk: n.mount(), Tracer: n, Entropy: n.c.k.Rand("test", uint64(n.id))}
}

// mount mounts the disk for the journal, which a new process opens first. Later calls in this process
// return nil, because only the journal uses the disk.
func (n *node) mount() env.Disk {
	if n.opens > 0 {
		return nil
	}
	return n.disk.Mount(n.loop.Do)
}

// nodeClock is the clock of the event loop, made faster or slower by the drift of the node.
type nodeClock struct {
	*eventloop.Loop
	n *node
}

func (c nodeClock) Monotonic() time.Duration { return c.n.clock.at(c.n.c.k.Now()) }
func (c nodeClock) AfterFunc(d time.Duration, f func()) env.Timer {
	if ppm := c.n.clock.ppm; ppm != 0 {
		d = d*million/time.Duration(million+ppm) + 1 // rounded up: a timer must not be early
	}
	return c.Loop.AfterFunc(d, f)
}

// driftingClock is a clock that runs too fast by ppm millionths. At the real time `since`, it
// showed the time `reading`.
type driftingClock struct{ ppm, since, reading int64 }

func (d driftingClock) at(now int64) time.Duration {
	return time.Duration(d.reading + (now-d.since)*(million+d.ppm)/million)
}

// drift changes the speed of a node's clock. The clock does not jump.
func (n *node) drift(ppm int64) {
	now := n.c.k.Now()
	n.clock = driftingClock{ppm: ppm, since: now, reading: int64(n.clock.at(now))}
}

func (n *node) Trace(e env.Event) {
	n.events[e.Kind]++
	if e.Kind == env.EventFenced {
		n.lastErr = errors.New(e.Text)
	}
	if n.onEvent != nil {
		n.onEvent(e)
	}
}

// The following methods implement Host.

func (n *node) Applied(*Replica)             {}
func (n *node) Fenced(_ *Replica, err error) { n.lastErr = err }
func (n *node) StageProgress(*Replica) int64 {
	if n.stageStalls {
		return 0
	}
	return n.c.k.Now()
}

func (n *node) Withdraw(ref ship.Ref) { delete(n.offers, ref) }
func (n *node) Offer(_ *Replica, m machine.Manifest) (ship.Ref, error) {
	ref := ship.Ref{Group: clusterGroup, Index: m.Checkpoint.Index, Term: m.Checkpoint.Term, Bytes: 1}
	n.offers[ref] = m
	return ref, nil
}

func (n *node) Wake(r *Replica) {
	if n.woken[r] {
		n.c.t.Error("a replica asked for Flush twice in a turn")
	}
	n.woken[r] = true
	n.loop.Post(func() {
		n.woken[r] = false
		if n.beforeFlush != nil {
			n.beforeFlush()
		}
		r.Flush()
	})
}

// Stage gets the manifest from the node that offers it, after a delay. No files are transferred.
func (n *node) Stage(r *Replica, ref ship.Ref, from env.NodeID, done func(*Staged, error)) {
	loop := n.loop
	if n.stageStalls {
		n.c.k.After(50*time.Millisecond, func() { n.Stage(r, ref, from, done) })
		return
	}
	n.c.k.After(30*time.Millisecond, func() {
		loop.Do(func() {
			source := n.c.nodes[from-1]
			m, ok := source.offers[ref]
			if !ok || !source.loop.Alive() {
				done(nil, ship.ErrSources)
				return
			}
			n.Trace(env.Event{Kind: env.EventSnapshotStaged, Index: ref.Index})
			done(&Staged{Manifest: m, Discard: func() {}}, nil)
		})
	})
}

func (n *node) Send(to env.NodeID, m wire.Message) {
	if m.Raft != nil {
		n.c.checkSender(n, m.Raft)
	}
	frame := wire.AppendFrame(nil, &wire.Frame{
		Cluster: 7, From: n.id, To: to, Incarnation: n.journal.Incarnation(), Disk: n.journal.Disk(), Messages: []wire.Message{m},
	})
	from := n.id
	n.c.k.After(time.Millisecond+n.c.delay, func() {
		other := n.c.nodes[to-1]
		if !n.c.drop(from, to) && other.loop.Alive() && other.r != nil {
			other.do(func() {
				if n.c.ticksWithMessages && other.r.rn != nil {
					other.r.requestFlush()
				}
				other.receive(frame)
			})
		}
	})
}

// reconnect tells this node and all other nodes that they can reach each other again.
func (n *node) reconnect() {
	for _, other := range n.c.nodes {
		n.c.k.After(time.Millisecond, func() {
			for _, pair := range [...][2]*node{{n, other}, {other, n}} {
				if to := pair[0]; n != other && to.loop.Alive() && to.r != nil {
					to.do(func() { to.r.PeerUp(pair[1].id) })
				}
			}
		})
	}
}

// checkSender checks that no two disks ever use the same replica id. It also records the vote or
// the acknowledgement that the message contains.
func (c *cluster) checkSender(n *node, m *raftpb.Message) {
	id := env.ReplicaID(m.GetFrom())
	now := life{n.id, n.journal.Disk()}
	if before, ok := c.senders[id]; ok && before != now {
		c.t.Errorf("replica %d sent messages from %+v and then from %+v", id, before, now)
	}
	c.senders[id] = now
	kind := m.GetType()
	if m.GetReject() || kind != raftpb.MsgVoteResp && kind != raftpb.MsgAppResp {
		return
	}
	said := c.promises[id]
	if m.GetTerm() > said.term {
		said = promise{term: m.GetTerm()}
	}
	if kind == raftpb.MsgVoteResp && m.GetTerm() == said.term {
		said.vote = m.GetTo()
	}
	c.promises[id] = said
}

// checkPromises checks that a restarted replica remembers the newest term in which it has voted or
// acknowledged entries, and its vote.
func (c *cluster) checkPromises(rec journal.Recovered) {
	said, hs := c.promises[rec.Replica], rec.HardState
	if rec.Fenced == nil && (hs.Term < said.term || hs.Term == said.term && said.vote != 0 && uint64(hs.Vote) != said.vote) {
		c.t.Errorf("replica %d recovered term %d, vote %d; it had promised term %d, vote %d", rec.Replica, hs.Term, hs.Vote, said.term, said.vote)
	}
}

func (n *node) receive(b []byte) {
	f, err := wire.Decode(b)
	if err != nil {
		n.c.t.Fatal(err)
	}
	if f.Incarnation > n.incarnations[f.From] {
		n.incarnations[f.From] = f.Incarnation
		n.r.PeerRestarted(f.From)
	}
	if f.Incarnation < n.incarnations[f.From] {
		return
	}
	m := f.Messages[0]
	if m.Raft != nil {
		n.r.Step(f.From, f.Disk, m)
		return
	}
	switch o := m.Control.(type) {
	case *wire.Beat:
		n.idle.Receive(f.From, f.Disk, f.Incarnation, o)
	case *wire.Grant:
		n.handleGrant(o)
	case *wire.Lost:
		g, ok := n.r.Lost(Lost{
			Group: clusterGroup, Node: f.From, Replica: o.Replica,
			Disk: o.Disk, Incarnation: o.Incarnation, Nonce: o.Nonce,
		})
		if ok {
			n.Send(f.From, g.Message())
		}
	default:
		n.r.ReceiveControl(f.From, o)
	}
}

// The following methods are called by the tests.

func (c *cluster) run(d time.Duration) { c.k.Run(c.k.Now() + int64(d)) }

func (c *cluster) until(done func() bool, what string) {
	c.t.Helper()
	for end := c.k.Now() + int64(time.Minute); !done(); {
		if c.k.Now() > end || !c.k.Step() {
			c.t.Fatalf("within a minute: no %s; %s", what, c)
		}
	}
}

// String describes the state of all nodes.
func (c *cluster) String() string {
	s := ""
	for _, n := range c.nodes {
		if n.r != nil {
			s += fmt.Sprintf("\nnode %d alive %v: replica %d %v term %d role %v applied %d commit %d members %+v fenced %v",
				n.id, n.loop.Alive(), n.r.Self(), n.r.State(), n.r.term, n.r.role, n.r.applied, n.r.commit, n.r.members, n.lastErr)
		}
	}
	return s
}

// leader waits until the group has a leader that serves, and returns its node.
func (c *cluster) leader() *node {
	c.t.Helper()
	var found *node
	c.until(func() bool {
		for _, n := range c.nodes {
			if n.loop.Alive() && n.r != nil && n.r.Leading() {
				found = n
			}
		}
		return found != nil
	}, "leader")
	return found
}

// produce proposes commands until count of them are acknowledged. The leader may change in the
// meantime.
func (c *cluster) produce(count int) {
	c.t.Helper()
	for range count {
		c.command++
		value, done := c.command, false
		for end := c.k.Now() + int64(time.Minute); !done; {
			if c.k.Now() > end {
				c.t.Fatalf("within a minute: no acknowledgement; %s", c)
			}
			var outcome *Outcome
			l := c.leader()
			l.do(func() {
				data := append(binary.LittleEndian.AppendUint64(nil, value), make([]byte, 200)...)
				l.r.Propose(AppendCommand(nil, data), time.Second, func(o Outcome) { outcome = &o })
			})
			c.until(func() bool { return outcome != nil || !l.loop.Alive() }, "answer")
			done = outcome != nil && c.recordOutcome(*outcome)
			if !done {
				c.run(50 * time.Millisecond)
			}
		}
		c.acked = append(c.acked, value)
	}
}

// recordOutcome records an outcome and reports whether it is an acknowledgement.
func (c *cluster) recordOutcome(o Outcome) bool {
	if o.Err == nil {
		c.ackedIndex = max(c.ackedIndex, o.Index)
	}
	return o.Err == nil
}

// read starts a linearizable read on a node. The read counts as stale if it succeeds, but misses a
// command that was acknowledged before the read began.
func (n *node) read(timeout time.Duration) (answer func() (done bool, err error)) {
	done, err, least, r := false, error(nil), n.c.ackedIndex, n.r
	n.do(func() {
		r.ReadBarrier(timeout, func(e error) {
			done, err = true, e
			if e == nil && r.applied < least {
				n.c.staleReads++
			}
		})
	})
	return func() (bool, error) { return done, err }
}

// votingNodes returns the nodes that should have a voter when the group has settled.
func (c *cluster) votingNodes() (nodes []*node) {
	for _, n := range c.nodes {
		if c.target.none() || slices.Contains(c.target.Voters, n.id) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// waitSettled waits until each node that votingNodes returns has a voter that serves, and until all
// voters have applied the same entries. It then checks that their states are equal and that no
// acknowledged command is missing.
func (c *cluster) waitSettled() {
	c.t.Helper()
	nodes := c.votingNodes()
	same := func() bool {
		if !slices.ContainsFunc(nodes, func(n *node) bool { return n.r != nil && n.r.Leading() }) {
			return false // without a leader, replicas may not know which entries are committed
		}
		for _, n := range nodes {
			if !n.loop.Alive() || n.r == nil || n.r.State() != Serving || n.r.rn == nil || n.r.applied != nodes[0].r.applied || n.r.applied < n.r.commit ||
				n.r.members.Joint() || n.r.leader == 0 {
				return false
			}
			if voters, _ := splitIDs(n.r.members.Members); len(voters) != len(nodes) || len(n.r.members.Members) != len(nodes)+len(c.target.Learners) {
				return false
			}
			if m, ok := n.r.members.OnNode(n.id); !ok || m.ID != n.r.Self() || len(n.r.insync.state.Members) != len(nodes) {
				return false
			}
		}
		return true
	}
	c.until(same, "settled group")
	want := nodes[0].r.Machine().Fingerprint()
	for _, n := range nodes {
		if got := n.r.Machine().Fingerprint(); got != want {
			c.t.Fatalf("node %d has state %x, node %d %x", n.id, got, nodes[0].id, want)
		}
		seen := map[uint64]bool{}
		for _, v := range n.r.Machine().(*ledger).values {
			seen[v] = true
		}
		for _, v := range c.acked {
			if !seen[v] {
				c.t.Fatalf("node %d lost acknowledged command %d", n.id, v)
			}
		}
	}
}

// ledger is a state machine that keeps every command. After a crash it continues from its last
// checkpoint.
type ledger struct {
	n      *node
	clock  env.Clock
	loop   *eventloop.Loop
	values []uint64
	at     machine.Checkpoint
}

// durableLedger is the part of a ledger that is on a node's disk.
type durableLedger struct {
	checkpoint machine.Checkpoint
	values     []uint64
	refuse     error         // if not nil, the next Restore fails with this error
	slow       time.Duration // additional duration of a Restore
}

func (l *ledger) Open(done func(machine.Checkpoint, error)) {
	d := l.n.ledgers
	l.values, l.at = append([]uint64(nil), d.values...), d.checkpoint
	done(d.checkpoint, nil)
}

func (l *ledger) Borrows() {}

func (l *ledger) Apply(e machine.Entry) machine.Result {
	if e.Index != l.at.Index+1 {
		panic(fmt.Sprintf("entry %d applied after %d", e.Index, l.at.Index))
	}
	l.at.Index, l.at.Term = e.Index, e.Term
	if len(e.Data) >= 8 {
		l.values = append(l.values, binary.LittleEndian.Uint64(e.Data))
	}
	return machine.Result{Offset: -1}
}

// later calls f after the time that a write to the disk takes. If the process crashes before that,
// f is not called, and the disk keeps the old state.
func (l *ledger) later(f func()) { l.clock.AfterFunc(3*time.Millisecond, f) }

func (l *ledger) Checkpoint(meta []byte, done func(machine.Checkpoint, error)) {
	next := durableLedger{values: append([]uint64(nil), l.values...), checkpoint: l.at}
	next.checkpoint.Meta = append([]byte(nil), meta...)
	l.later(func() {
		next.checkpoint.ID = l.n.ledgers.checkpoint.ID + 1
		*l.n.ledgers = next
		done(next.checkpoint, nil)
	})
}

func (l *ledger) Snapshot() (machine.Manifest, error) {
	d := l.n.ledgers
	m := machine.Manifest{Checkpoint: d.checkpoint}
	m.Checkpoint.Installed = false
	for _, v := range d.values {
		m.Body = binary.LittleEndian.AppendUint64(m.Body, v)
	}
	return m, nil
}

func (l *ledger) Restore(m machine.Manifest, _ machine.Source, done func(machine.Checkpoint, error)) {
	l.clock.AfterFunc(3*time.Millisecond+l.n.ledgers.slow, func() {
		if err := l.n.ledgers.refuse; err != nil {
			l.n.ledgers.refuse = nil
			done(machine.Checkpoint{}, err)
			return
		}
		next := durableLedger{checkpoint: m.Checkpoint}
		next.checkpoint.ID, next.checkpoint.Installed = l.n.ledgers.checkpoint.ID+1, true
		for b := m.Body; len(b) > 0; b = b[8:] {
			next.values = append(next.values, binary.LittleEndian.Uint64(b))
		}
		*l.n.ledgers = next
		l.values, l.at = append([]uint64(nil), next.values...), next.checkpoint
		// Tests use this event to crash the node.
		l.n.Trace(env.Event{Kind: env.EventRepaired, Text: "restored"})
		if l.loop.Alive() {
			done(next.checkpoint, nil)
		}
	})
}

func (l *ledger) Fingerprint() uint64 {
	sum := uint64(14695981039346656037)
	for _, v := range l.values {
		sum = (sum ^ v) * 1099511628211
	}
	return sum
}
func (l *ledger) Close() {}
