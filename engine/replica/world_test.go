package replica

import (
	"crypto/rand"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// world has one replica of a group with three members. The replica has id 101 and is on node 1,
// which has a modelled disk. The other two members do not exist: messages to them are appended to
// the field `sent`, and the test answers in their place.
type world struct {
	*eventloop.Loop
	t       *testing.T
	k       *sim.Scheduler
	r       *Replica
	sent    []wire.Message
	woken   bool
	delays  []time.Duration // delays of the timers that were started
	fenced  error
	stages  []stageCall
	machine *counter
}

// stageCall is a call of Host.Stage.
type stageCall struct {
	ref  ship.Ref
	done func(*Staged, error)
}

var members = []membership.Member{{ID: 101, Node: 1}, {ID: 102, Node: 2}, {ID: 103, Node: 3}}

func newWorld(t *testing.T, self env.ReplicaID) *world {
	t.Helper()
	k := sim.New(1)
	w := &world{Loop: eventloop.New(k), t: t, k: k}
	before := rand.Reader
	rand.Reader = k.Rand("raft", 0) // raft draws its election timeouts from rand.Reader
	t.Cleanup(func() { rand.Reader = before })
	disk := diskmodel.New(w.k, 1, diskmodel.DefaultConfig())
	e := env.Env{Clock: w, Disk: disk.Mount(w.Do), Tracer: w, Entropy: w.k.Rand("test", 1)}
	cfg := journal.DefaultConfig()
	cfg.FileBytes, cfg.MaxBatchBytes = 1<<20, 256<<10
	id := journal.Identity{Cluster: 7, Node: members[self-101].Node}
	var tasks env.Tasks
	done := false
	w.Do(func() {
		tasks.Go("boot", func(task *env.Task) {
			if err := journal.Format(task, e, cfg, id, []journal.Genesis{{Group: 1, Replica: self}}); err != nil {
				t.Error(err)
				return
			}
			j, err := journal.Open(task, e, cfg, id, nil, &tasks, func(err error) { t.Error(err) })
			if err != nil {
				t.Error(err)
				return
			}
			w.machine = &counter{}
			w.r = New(Config{
				Env: e, Host: w, Journal: j, Machine: w.machine, Group: 1, Self: self, Genesis: members, MinISR: 2,
				ElectionTicks: 10, Tick: 50 * time.Millisecond, ISRLag: 10 * time.Second,
				MaxInflight: 256, MaxInflightByte: 8 << 20, MaxUncommitted: 1 << 20, MaxWaiters: 4, CheckpointBytes: 1 << 30,
				SnapshotTimeout: 10 * time.Second, Space: func(int64) bool { return true }, Accepts: func(n int64) (int64, bool) { return n, true }, MaxMessageBytes: 1 << 20,
				Recycle: overwrite,
			})
			if err := w.r.Recover(task, j.Groups()[0]); err != nil {
				t.Error(err)
				return
			}
			done = true
		})
	})
	w.run(time.Second)
	if !done {
		t.Fatal("the replica did not recover")
	}
	return w
}

// counter is a state machine that counts the applied entries.
type counter struct {
	applied uint64
	apply   func() // function that Apply calls; may be nil
	restore func() // called by Restore, which does nothing else
}

func (c *counter) Open(done func(machine.Checkpoint, error)) {
	done(machine.Checkpoint{Meta: GenesisMeta(members)}, nil)
}

func (c *counter) Apply(machine.Entry) machine.Result {
	c.applied++
	if c.apply != nil {
		c.apply()
	}
	return machine.Result{Offset: -1}
}

func (c *counter) Checkpoint([]byte, func(machine.Checkpoint, error)) {
	panic("the tests apply too little for one")
}
func (c *counter) Snapshot() (machine.Manifest, error) { return machine.Manifest{}, nil }
func (c *counter) Restore(machine.Manifest, machine.Source, func(machine.Checkpoint, error)) {
	c.restore()
}
func (c *counter) Fingerprint() uint64 { return c.applied }
func (c *counter) Close()              {}

func (w *world) run(d time.Duration) { w.k.Run(w.k.Now() + int64(d)) }

// The following methods implement env.Clock and env.Tracer.

func (w *world) AfterFunc(d time.Duration, f func()) env.Timer {
	w.delays = append(w.delays, d)
	return w.Loop.AfterFunc(d, f)
}

func (w *world) Trace(env.Event) {}

// The following methods implement Host.

func (w *world) Send(_ env.NodeID, m wire.Message) { w.sent = append(w.sent, m) }
func (w *world) Applied(*Replica)                  {}
func (w *world) Fenced(_ *Replica, err error)      { w.fenced = err }
func (w *world) Reopen(*Replica)                   {}
func (w *world) Stage(_ *Replica, ref ship.Ref, _ env.NodeID, done func(*Staged, error)) {
	w.stages = append(w.stages, stageCall{ref, done})
}

func (w *world) Offer(*Replica, machine.Manifest) (ship.Ref, error) { return ship.Ref{}, nil }
func (w *world) StageProgress(*Replica) int64                       { return 0 }
func (w *world) Withdraw(ship.Ref)                                  {}
func (w *world) Wake(r *Replica) {
	if w.woken {
		w.t.Error("the replica asked for Flush twice in a turn")
	}
	w.woken = true
	w.Post(func() {
		w.woken = false
		r.Flush()
	})
}

// The following functions act as the other two members.

// takeSent returns the sent messages of one type, and empties the list of all sent messages.
func (w *world) takeSent(kind raftpb.MessageType) []*raftpb.Message {
	var out []*raftpb.Message
	for _, m := range w.sent {
		if m.Raft.GetType() == kind {
			out = append(out, m.Raft)
		}
	}
	w.sent = nil
	return out
}

// responseTo maps the type of a message to the type with which a healthy member answers.
var responseTo = map[raftpb.MessageType]raftpb.MessageType{
	raftpb.MsgPreVote: raftpb.MsgPreVoteResp, raftpb.MsgVote: raftpb.MsgVoteResp,
	raftpb.MsgApp: raftpb.MsgAppResp, raftpb.MsgHeartbeat: raftpb.MsgHeartbeatResp,
}

// reply returns the answer of a healthy member to a message.
func reply(m *raftpb.Message) *raftpb.Message {
	kind, index := responseTo[m.GetType()], m.GetIndex()+uint64(len(m.Entries))
	term, to, from := m.GetTerm(), m.GetFrom(), m.GetTo()
	return &raftpb.Message{Type: &kind, Term: &term, To: &to, From: &from, Index: &index, Context: m.Context}
}

// step delivers a message to the replica, as if it came from the node of its sender.
func (w *world) step(m *raftpb.Message) {
	from := w.r.members.Node(env.ReplicaID(m.GetFrom()))
	w.Do(func() { w.r.Step(from, 0, wire.Message{Group: 1, Raft: m}) })
}

// answerAll answers the messages of the replica until it sends nothing more.
func (w *world) answerAll() {
	for range 100 {
		w.run(5 * time.Millisecond)
		sent := w.sent
		w.sent = nil
		if len(sent) == 0 {
			return
		}
		for _, m := range sent {
			if _, asks := responseTo[m.Raft.GetType()]; asks {
				w.step(reply(m.Raft))
			}
		}
	}
	w.t.Fatal("the replica does not stop sending messages")
}

// tick waits for the time of one tick, and then calls Tick.
func (w *world) tick() {
	w.run(50 * time.Millisecond)
	w.Do(w.r.Tick)
}

func (w *world) becomeLeader() {
	w.t.Helper()
	for range 30 {
		if w.r.Leading() {
			return
		}
		w.tick()
		w.answerAll()
	}
	w.t.Fatalf("no leader: term %d, role %v", w.r.Term(), w.r.role)
}

// followLeader makes the replica a follower of a member in term 5.
func (w *world) followLeader(leader env.ReplicaID) {
	w.t.Helper()
	w.step(message(raftpb.MsgHeartbeat, leader, w.r.Self(), 5))
	if w.r.leader != leader || w.r.Term() != 5 {
		w.t.Fatalf("follows %d in term %d", w.r.leader, w.r.Term())
	}
}

func message(kind raftpb.MessageType, from, to env.ReplicaID, term uint64) *raftpb.Message {
	f, t, none := uint64(from), uint64(to), uint64(0)
	return &raftpb.Message{Type: &kind, From: &f, To: &t, Term: &term, Commit: &none, Index: &none, LogTerm: &none}
}

// overwrite destroys the contents of a recycled buffer. If an entry still refers to the buffer, a
// later check of the log fails.
func overwrite(data []byte) {
	for i := range data {
		data[i] = 0xee
	}
}
