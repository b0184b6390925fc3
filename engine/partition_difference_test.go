package engine_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

func quiescing(c *engine.Config) { c.Idle = quiet.DefaultConfig() }

// topicT returns a running cluster of three nodes with the partition t/0, and its group.
func topicT(t *testing.T, managed bool, tune func(*engine.Config)) (*world, env.GroupID) {
	t.Helper()
	if !managed {
		w := newWorld(t, 3, tune)
		w.formatAndStart()
		w.leader()
		return w, 1
	}
	w := newManaged(t, 3, tune)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	w.sleep(time.Second)
	return w, w.nodes[0].statusOf("t", 0).Group
}

// forge produces the record "right", of which one follower gets the version "wrong". It returns that follower.
func (w *world) forge(g env.GroupID) (odd *host) {
	odd = w.nodes[int(w.leaderOf(g).id)%len(w.nodes)]
	before := w.rewrite
	w.rewrite = func(from env.NodeID, b []byte) []byte {
		if before != nil {
			b = before(from, b)
		}
		frame, err := wire.Decode(b)
		if err != nil || frame.To != odd.id {
			return b
		}
		for _, m := range frame.Messages {
			for _, e := range m.Raft.GetEntries() {
				e.Data = bytes.Replace(e.Data, batch("right"), batch("wrong"), 1)
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
	w.produce("t", 0, "right")
	return odd
}

func (w *world) awaitDiffers(hosts ...*host) {
	w.t.Helper()
	w.until(func() bool {
		return !slices.ContainsFunc(hosts, func(h *host) bool { return !h.node.Ready() || h.statusOf("t", 0).State != engine.StateDiffers })
	}, "stop of the replicas")
}

// stoppedRecords returns the records of a replica that has stopped.
func (h *host) stoppedRecords(g env.GroupID) (all []string) {
	log := h.node.StoppedLog(g)
	for next := log.StartOffset(); next < log.EndOffset(); next = log.StartOffset() + int64(len(all)) {
		read := false
		h.do(func() {
			log.Read(next, log.EndOffset(), 1<<20, func(b []byte, err error) {
				if read = true; err != nil {
					h.w.t.Fatal(err)
				}
				all = append(all, values(h.w.t, b)...)
			})
		})
		h.w.until(func() bool { return read }, "read")
	}
	return all
}

func (h *host) choose(g env.GroupID) (err error) {
	done := false
	h.do(func() { h.node.ChooseReplica(g, func(e error) { err, done = e, true }) })
	h.w.until(func() bool { return done }, "choice")
	return err
}

// allHave checks that the partition serves these records, from three replicas that stay equal.
func (w *world) allHave(g env.GroupID, want ...string) {
	w.t.Helper()
	w.until(w.isWhole, "whole partition")
	if got := w.records("t", 0); !slices.Equal(got, slices.Concat(want, []string{"end"})) {
		w.t.Errorf("the records are %.200q, want %.200q", got, want)
	}
	w.sleep(5 * time.Second)
	for _, h := range w.nodes {
		if h.node.Machine(g).Fingerprint() != w.nodes[0].node.Machine(g).Fingerprint() || h.node.Differences() != nil || !w.isWhole() {
			w.t.Errorf("node %d differs: %v; %s", h.id, h.node.Differences(), w.states())
		}
	}
}

func TestALogWhoseReplicasDifferStopsUntilOneIsChosen(t *testing.T) {
	for _, managed := range []bool{false, true} {
		w, g := topicT(t, managed, quiescing)
		w.produce("t", 0, "first")
		if err := w.nodes[0].choose(g); !errors.Is(err, engine.ErrNotStopped) {
			t.Fatalf("a replica that serves was chosen: %v", err)
		}
		odd, began := w.forge(g), w.k.Now()
		w.awaitDiffers(w.nodes...)
		if took := time.Duration(w.k.Now() - began); took > 1100*time.Millisecond {
			t.Errorf("the difference was noticed after %v", took)
		}
		for range 2 {
			w.sleep(20 * time.Second)
			for _, h := range w.nodes {
				s, d := h.statusOf("t", 0), h.node.Differences()
				if s.State != engine.StateDiffers || s.Leader != 0 || len(s.ISR) > 0 || !strings.Contains(s.Fenced, fmt.Sprintf("node %d has other content", odd.id)) {
					t.Fatalf("node %d: %+v", h.id, s)
				}
				if len(d) != 1 || d[0].Topic != "t" || !d[0].Stopped || h.node.Check() != nil {
					t.Errorf("node %d reports %+v; %v", h.id, d, h.node.Check())
				}
				if r := h.produceAt("t", 0, "refused"); r.Err != engine.NotLeaderOrFollower || r.Unknown {
					t.Errorf("node %d answers a produce with %+v", h.id, r)
				}
				if got, want := h.stoppedRecords(g), map[bool]string{true: "wrong", false: "right"}[h == odd]; !slices.Equal(got, []string{"first", want}) {
					t.Errorf("node %d has %q", h.id, got)
				}
			}
			// Nodes that cannot compare anything must know it from their own disks.
			w.rewrite = withoutComparisons(t)
			w.restartAll()
		}
		w.rewrite = nil
		w.awaitDiffers(w.nodes...)
		if err := odd.choose(g); err != nil {
			t.Fatal(err)
		}
		w.allHave(g, "first", "wrong")

		// The second difference is told apart from the first one.
		odd = w.forge(g)
		w.awaitDiffers(w.nodes...)
		w.rewrite = nil
		if err := w.nodes[int(odd.id)%3].choose(g); err != nil {
			t.Fatal(err)
		}
		w.allHave(g, "first", "wrong", "end", "right")
	}
}

func withoutComparisons(t *testing.T) func(env.NodeID, []byte) []byte {
	return func(_ env.NodeID, b []byte) []byte {
		frame, err := wire.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range frame.Messages {
			if isComparison(m) {
				frame.Messages[i].Control = &wire.UnknownComparison{}
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
}

// unrecognized drops the frames of a node on a snapshot to the node that would recognize it, and those with which it
// would become the leader. It also keeps that node from telling others what it has seen.
func unrecognized(snapshot, witness env.NodeID) func(env.NodeID, []byte) []byte {
	return func(from env.NodeID, b []byte) []byte {
		frame, _ := wire.Decode(b)
		campaigns := slices.ContainsFunc(frame.Messages, func(m wire.Message) bool { return m.Raft.GetType() == raftpb.MsgPreVote })
		if from == snapshot && (frame.To == witness || campaigns) {
			return b[:1]
		}
		if from != witness {
			return b
		}
		for _, m := range frame.Messages {
			if o, ok := m.Control.(*wire.NodeStatus); ok {
				note, _ := announce.Decode(o.Note)
				note.Progress = nil
				o.Note = note.Append(nil)
			}
		}
		return wire.AppendFrame(nil, &frame)
	}
}

// TestATermWithTwoLeadersIsNoticed sets a node back to a snapshot of its disk. It forms a majority with a node
// that was down, and they forget records that only the third node still has. Nothing is produced after that node
// has returned.
func TestATermWithTwoLeadersIsNoticed(t *testing.T) {
	shorttest.Skip(t)
	big := strings.Repeat("x", 30<<10)
	for name, c := range map[string]struct {
		lost, others int
		newTerm      bool
		value, why   string
	}{
		"as many entries":            {lost: 3, others: 3, why: "has other content"},
		"fewer entries were lost":    {lost: 1, others: 5, why: "has other content"},
		"the leader lacks entries":   {lost: 9, others: 1, why: "node 1 has committed entry"},
		"nothing else was produced":  {lost: 3, why: "node 1 has committed entry"},
		"entries of other terms":     {lost: 3, others: 5, newTerm: true, why: "but of term 3 in the leader's log"},
		"a snapshot would overwrite": {lost: 2, others: 300, value: big, why: "the snapshot has other records between"},
		"a snapshot of another term": {lost: 2, others: 300, newTerm: true, value: big, why: "but of term 3 in the snapshot"},
	} {
		t.Run(name, func(t *testing.T) {
			w, g := topicT(t, false, func(c *engine.Config) {
				quiescing(c)
				c.CheckpointBytes, c.Journal.RetainBytes = 256<<10, 1<<20
			})
			w.produce("t", 0, "first")
			w.sleep(time.Second)
			one, two, three := w.nodes[0], w.nodes[1], w.nodes[2]
			for _, h := range w.nodes {
				h.crash()
			}
			backup := two.disk.Backup()
			one.start()
			two.start()
			want := []string{"first"}
			for i := range c.lost {
				want = append(want, fmt.Sprint("lost ", i))
				w.produce("t", 0, want[i+1])
			}
			w.sleep(time.Second)
			two.crash() // first, or it would take over and give node 1 entries of a later term
			if err := one.stop().end(t, w); err != nil {
				t.Fatal(err)
			}
			one.crash()
			two.disk.Restore(backup)
			w.rewrite = unrecognized(two.id, one.id)
			two.start()
			three.start()
			w.leader()
			if c.newTerm {
				three.crash()
				three.start()
			}
			for range c.others {
				w.produce("t", 0, "other"+c.value)
			}
			w.sleep(5 * time.Second)
			one.start()
			w.awaitDiffers(w.nodes...)
			w.rewrite = nil
			got := one.stoppedRecords(g) // it may have appended newer entries before it was compared
			if len(got) < len(want) || !slices.Equal(got[:len(want)], want) || !strings.Contains(three.statusOf("t", 0).Fenced, c.why) {
				t.Errorf("node 1 has %.200q; %s", got, w.states())
			}
			two.crash()
			two.disk.Lose()
			two.disk.Replace()
			if err := errors.Join(two.formatAs(engine.FormatReplace), one.choose(g)); err != nil {
				t.Fatal(err)
			}
			two.start()
			w.allHave(g, got...)
		})
	}
}

// TestAChoiceSurvivesAKill kills the chosen node after each of its disk operations in turn. The choice
// is then either made or can be repeated.
func TestAChoiceSurvivesAKill(t *testing.T) {
	shorttest.Skip(t)
	for n, ended := 1, false; !ended; n++ {
		w, g := topicT(t, false, nil)
		odd := w.forge(g)
		w.awaitDiffers(w.nodes...)
		w.sleep(time.Second)
		w.rewrite = nil
		left := n
		odd.disk.Observe(func(diskmodel.Step) {
			if left--; left == 0 {
				odd.disk.Crash()
			}
		})
		odd.do(func() { odd.node.ChooseReplica(g, func(error) { ended = true }) })
		w.until(func() bool { return left <= 0 || ended }, "choice")
		odd.disk.Observe(nil)
		odd.crash()
		odd.start()
		w.sleep(time.Second)
		if odd.statusOf("t", 0).State == engine.StateDiffers {
			if err := odd.choose(g); err != nil || ended {
				t.Fatalf("after %d operations: %v, answered before: %v", n, err, ended)
			}
		}
		w.allHave(g, "wrong")
		if s := odd.statusOf("t", 0); s.LeaderEpoch < 1<<16 {
			t.Errorf("after %d operations, the term is %d", n, s.LeaderEpoch)
		}
	}
}

func TestAStoppedLogKeepsItsOldRecords(t *testing.T) {
	w, g := topicT(t, false, func(c *engine.Config) {
		smallFiles(c)
		c.Topology.Partitions[0].RetentionMs = 30_000
	})
	w.forge(g)
	w.awaitDiffers(w.nodes...)
	w.sleep(time.Minute)
	for _, h := range w.nodes {
		if got := h.stoppedRecords(g); len(got) != 1 {
			t.Errorf("node %d has %q", h.id, got)
		}
	}
	if err := w.nodes[0].choose(g); err != nil {
		t.Fatal(err)
	}
	w.until(func() bool { return w.nodes[0].statusOf("t", 0).LogStart == 1 }, "retention after the choice")
}

// goesOn is a log that does not stop when its replicas differ. Its digest takes some time, and adds `salt`.
type goesOn struct {
	*wal.Log
	clock   env.Clock
	salt    *machine.Digest
	digests *int
}

func (m goesOn) StopsOnDifference() bool { return false }

func (m goesOn) Digest(done func(machine.Digest)) {
	*m.digests++
	m.Log.Digest(func(d machine.Digest) {
		d.Version, d.Sum = d.Version+m.salt.Version, d.Sum+m.salt.Sum
		m.clock.AfterFunc(20*time.Millisecond, func() { done(d) })
	})
}

func TestAStateMachineMayGoOnWhileItsReplicasDiffer(t *testing.T) {
	var salts [4]machine.Digest
	var digests [4]int
	w, _ := topicT(t, false, func(c *engine.Config) {
		node, settings := c.Node, c.Log
		c.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
			return goesOn{wal.New(s.Env, s.Tasks, wal.Config{Dir: s.Dir, Genesis: settings}, s.Fail), s.Env.Clock, &salts[node], &digests[node]}
		}
	})
	leader := w.leader()
	expect := func(text string, inSync int) {
		t.Helper()
		before := digests[leader.id]
		for range 100 {
			w.produce("t", 0, "goes on")
			w.sleep(100 * time.Millisecond)
		}
		if n := digests[leader.id] - before; n < 2 || n > 7 {
			t.Errorf("%d digests of 20 ms in 11 s", n)
		}
		for _, h := range w.nodes {
			got := ""
			for _, d := range h.node.Differences() {
				got += d.Text
			}
			if s := h.statusOf("t", 0); got != text || len(s.ISR) != inSync || s.State != engine.StateServing {
				t.Errorf("node %d reports %q, want %q; %+v", h.id, got, text, s)
			}
		}
	}
	odd := leader.id%3 + 1
	salts[odd] = machine.Digest{Version: 1, Sum: 1}
	expect("", 3)
	salts[odd].Version = 0
	expect(fmt.Sprintf("the state on node %d is not that of the leader, node %d", odd, leader.id), 2)
	salts[odd], salts[leader.id].Sum = machine.Digest{}, 1
	others := slices.DeleteFunc([]env.NodeID{1, 2, 3}, func(n env.NodeID) bool { return n == leader.id })
	expect(fmt.Sprintf("the state on node %d and node %d is not that of the leader, node %d", others[0], others[1], leader.id), 1)
	salts[leader.id].Sum = 0
	expect("", 3)
}

func TestAStoppedLogHindersNoOther(t *testing.T) {
	w, g := topicT(t, false, func(c *engine.Config) {
		partitions(c, 2)
		c.Journal.RetainBytes = 1 << 20
	})
	w.forge(g)
	w.awaitDiffers(w.nodes...)
	for range 400 {
		w.produce("t", 1, strings.Repeat("x", 50<<10))
	}
	w.sleep(5 * time.Second)
	for _, h := range w.nodes {
		if files := h.journalFiles(); files > 8 || len(h.stoppedRecords(g)) != 1 {
			t.Errorf("node %d has %d journal files, and the records %q", h.id, files, h.stoppedRecords(g))
		}
	}
}

func isComparison(m wire.Message) bool {
	return carries[*wire.DigestRequest](m) || carries[*wire.DigestAnswer](m) || carries[*wire.Diverged](m)
}
