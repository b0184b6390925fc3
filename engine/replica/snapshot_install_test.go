package replica

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// clusterBehindSnapshot returns a cluster whose third node is down. The node needs a snapshot,
// because the other journals have dropped entries that it lacks.
func clusterBehindSnapshot(t *testing.T) *cluster {
	c := newCluster(t, 3)
	c.produce(5)
	c.run(time.Second)
	c.crashUntilSnapshotNeeded(c.nodes[2])
	return c
}

// crashUntilSnapshotNeeded crashes a node and produces until the other journals have dropped
// entries that the node lacks.
func (c *cluster) crashUntilSnapshotNeeded(n *node) {
	c.t.Helper()
	n.crash(false)
	c.produce(200)
	c.run(time.Second)
	if first, _ := c.leader().r.view.FirstIndex(); first < 50 {
		c.t.Fatalf("the leader still has entries from %d on", first)
	}
}

func TestAMemberBelowTheJournalGetsASnapshot(t *testing.T) {
	c := clusterBehindSnapshot(t)
	c.nodes[2].boot(false)
	c.waitSettled()
	if n := c.nodes[2].events[env.EventSnapshot]; n != 1 {
		t.Fatalf("%d snapshots installed", n)
	}
	c.produce(5)
	c.nodes[2].crash(false)
	c.nodes[2].boot(false)
	c.waitSettled()
}

// atOperation calls the function `end` when the node does its nth disk operation after this call.
// It returns a pointer to the number of disk operations since this call.
func (n *node) atOperation(nth int, end func()) (count *int) {
	count = new(int)
	n.disk.Observe(func(diskmodel.Step) {
		if *count++; *count == nth {
			n.disk.Observe(nil)
			n.c.k.After(0, end)
		}
	})
	return count
}

// TestACrashAtEachOperationOfAnInstallation crashes a member that installs a snapshot. The crash
// comes at each disk operation in turn. The member must always come back, install the snapshot, and
// remember its votes and acknowledgements.
func TestACrashAtEachOperationOfAnInstallation(t *testing.T) {
	shorttest.Skip(t)
	c := clusterBehindSnapshot(t)
	total := c.nodes[2].atOperation(0, nil)
	c.nodes[2].boot(false)
	c.waitSettled()
	operations := *total
	if operations < 5 || operations > 500 {
		t.Fatalf("%d operations", operations)
	}
	installed := 0
	for nth := 1; nth <= operations; nth++ {
		for _, power := range []bool{false, true} {
			c := clusterBehindSnapshot(t)
			n := c.nodes[2]
			n.atOperation(nth, func() {
				n.crash(power)
				c.k.After(100*time.Millisecond, func() { n.boot(false) })
			})
			n.boot(false)
			c.run(2 * time.Second)
			c.waitSettled()
			c.produce(2)
			c.waitSettled()
			installed += n.events[env.EventSnapshot]
		}
	}
	if installed < operations {
		t.Errorf("%d installations in %d runs", installed, 2*operations)
	}
}

// TestACrashBetweenMachineAndJournal crashes the process during the installation of a snapshot. The
// state machine has installed the snapshot, but the journal still has the old log. Recovery must
// finish the installation and keep the term and the vote.
func TestACrashBetweenMachineAndJournal(t *testing.T) {
	c := newCluster(t, 3)
	c.produce(1)
	c.leader().crash(false) // causes an election, so that the term is not the first one
	c.produce(1)
	for _, n := range c.nodes {
		if !n.loop.Alive() {
			n.boot(false)
		}
	}
	c.waitSettled()
	c.crashUntilSnapshotNeeded(c.nodes[2])
	n := c.nodes[2]
	n.onEvent = func(e env.Event) {
		if e.Kind == env.EventRepaired { // the state machine has durably installed the snapshot
			n.onEvent = nil
			n.crash(true)
		}
	}
	n.boot(false)
	c.until(func() bool { return !n.loop.Alive() }, "crash")
	if at := n.ledgers.checkpoint; !at.Installed || at.Index == 0 {
		t.Fatalf("the machine is at %+v", at)
	}
	promised := n.journal.Group(clusterGroup).HardState
	// While deaf is true, no message reaches the node, so its state can only come from its disk.
	deaf := true
	c.drop = func(_, to env.NodeID) bool { return deaf && to == n.id }
	n.boot(false)
	c.run(100 * time.Millisecond)
	if n.r.Fenced() != nil || n.r.applied != n.ledgers.checkpoint.Index {
		t.Fatalf("applied %d: %v", n.r.applied, n.r.Fenced())
	}
	if got := n.journal.Group(clusterGroup).HardState; got.Term != promised.Term || got.Vote != promised.Vote || got.Term < 2 {
		t.Fatalf("it recovered %+v, but had promised %+v", got, promised)
	}
	deaf = false
	c.waitSettled()
}

// TestReplicaIsReopenedIfTheInstallationFails checks that a replica whose state machine cannot
// install a snapshot is replaced by a new one in the same process. This is necessary because raft
// cannot be told of the failure.
func TestReplicaIsReopenedIfTheInstallationFails(t *testing.T) {
	c := clusterBehindSnapshot(t)
	n := c.nodes[2]
	n.ledgers.refuse = errors.New("a file that the machine should have kept is missing")
	n.boot(false)
	c.waitSettled()
	if n.opens < 2 || n.events[env.EventSnapshotFailed] == 0 {
		t.Fatalf("opened %d times, %d snapshots failed", n.opens, n.events[env.EventSnapshotFailed])
	}
}

// TestTheLeaderDiesWhileAMemberStages crashes the leader as soon as a member has staged the files of a
// snapshot. The member must install a snapshot nevertheless.
func TestTheLeaderDiesWhileAMemberStages(t *testing.T) {
	c := clusterBehindSnapshot(t)
	n := c.nodes[2]
	// While the old leader is down, no other node can become the leader without the vote of n.
	old := c.leader()
	n.onEvent = func(e env.Event) {
		if e.Kind == env.EventSnapshotStaged {
			n.onEvent = nil
			c.k.After(0, func() { old.crash(false) })
			c.k.After(3*time.Second, func() { old.boot(false) })
		}
	}
	n.boot(false)
	c.run(5 * time.Second)
	c.waitSettled()
	if n.events[env.EventSnapshot] == 0 {
		t.Fatal("no snapshot was installed")
	}
}

// TestSnapshotThatCannotBeStagedIsSentAgain checks that the leader sends another snapshot if a
// member could not fetch the files.
func TestSnapshotThatCannotBeStagedIsSentAgain(t *testing.T) {
	c := clusterBehindSnapshot(t)
	l, n := c.leader(), c.nodes[2]
	failures := 0
	l.onEvent = func(e env.Event) {
		switch e.Kind {
		case env.EventSnapshotSent:
			if failures < 3 {
				clear(l.offers)
			}
		case env.EventSnapshotFailed:
			failures++
		default:
		}
	}
	n.boot(false)
	c.waitSettled()
	if failures < 3 || n.events[env.EventSnapshot] != 1 {
		t.Fatalf("%d failures, %d installations", failures, n.events[env.EventSnapshot])
	}
}

// TestAVoteDuringAnInstallationIsNotForgotten requests a vote while a snapshot is being installed.
// The replica must not vote before the installation has ended. If the node crashes after that, the
// vote must not be lost.
func TestAVoteDuringAnInstallationIsNotForgotten(t *testing.T) {
	for after := time.Duration(0); after < 3*time.Millisecond; after += 200 * time.Microsecond {
		c := clusterBehindSnapshot(t)
		n, l := c.nodes[2], c.leader()
		n.ledgers.slow = 300 * time.Millisecond
		n.boot(false)
		c.until(func() bool { return n.r != nil && n.r.install.phase == installing }, "installation")
		l.do(func() { l.r.TransferAway(func(env.NodeID) bool { return false }) })
		c.until(func() bool { return len(n.r.install.queue) > 0 }, "append that waits")
		c.until(func() bool { return n.events[env.EventSnapshot] > 0 }, "end of it")
		c.run(after)
		n.crash(true)
		n.ledgers.slow = 0
		n.boot(false)
		c.waitSettled()
	}
}

// TestSnapshotReplacesAConflictingLog checks that the installation of a snapshot removes entries
// that a deposed leader has appended without a quorum. The last of these entries may be before or
// after the index of the snapshot, and the node may crash at any time.
func TestSnapshotReplacesAConflictingLog(t *testing.T) {
	diverged := func(theirs int) (*cluster, *node) {
		c := newCluster(t, 3)
		c.produce(5)
		old := c.leader()
		cut := true
		c.drop = func(from, to env.NodeID) bool { return cut && (from == old.id || to == old.id) }
		old.do(func() {
			for range 99 {
				old.r.Propose(AppendCommand(nil, make([]byte, 200)), time.Second, func(Outcome) {})
			}
		})
		c.until(func() bool { return !old.r.Leading() && c.leader() != old }, "other leader")
		c.produce(theirs)
		c.run(time.Second)
		c.leader().r.Checkpoint(func(error) {})
		c.run(time.Second)
		cut = false
		return c, old
	}
	for _, theirs := range []int{75, 250} {
		c, old := diverged(theirs)
		total, last, at := old.atOperation(0, nil), old.r.lastIndex, uint64(0)
		old.onEvent = func(e env.Event) {
			if e.Kind == env.EventSnapshot {
				at = e.Index
			}
		}
		c.waitSettled()
		if at == 0 || at < last != (theirs < 99) {
			t.Fatalf("%d entries of the new leader: a snapshot at %d over a log up to %d", theirs, at, last)
		}
		for nth := 1; nth <= *total; nth++ {
			c, old := diverged(theirs)
			old.atOperation(nth, func() {
				old.crash(nth%2 == 0)
				old.boot(false)
			})
			c.run(time.Second)
			c.waitSettled()
		}
	}
}

// snapshotMessage returns the message with which a leader sends a snapshot.
func snapshotMessage(w *world, index, term, messageTerm uint64) *raftpb.Message {
	m := message(raftpb.MsgSnap, 102, w.r.Self(), messageTerm)
	m.Snapshot = &raftpb.Snapshot{
		Data:     ship.Ref{Group: 1, Index: index, Term: term, Bytes: 1}.Append(nil),
		Metadata: &raftpb.SnapshotMetadata{Index: &index, Term: &term, ConfState: membership.Genesis(members).ConfState()},
	}
	return m
}

func TestNewerSnapshotReplacesAnOlderOne(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	for _, c := range []struct {
		what                     string
		index, term, messageTerm uint64
		staged                   int // number of calls of Host.Stage up to this message
	}{
		{"from a leader whose term is over", 50, 3, 4, 0},
		{"the first", 50, 5, 5, 1},
		{"the same again", 50, 5, 5, 1},
		{"an older one, late", 40, 5, 5, 1},
		{"a newer one", 60, 5, 5, 2},
		{"an older one of a later leader", 45, 5, 6, 3},
	} {
		w.step(snapshotMessage(w, c.index, c.term, c.messageTerm))
		if len(w.stages) != c.staged {
			t.Errorf("%s: %d staged in all, want %d", c.what, len(w.stages), c.staged)
		}
	}
	ended := w.stages
	w.Do(func() { ended[0].done(nil, ship.ErrSuperseded) })
	if w.r.State() != Installing {
		t.Error("the end of a replaced staging ended the present one")
	}
	w.Do(func() { ended[2].done(nil, ship.ErrSources) })
	if w.r.State() != Serving {
		t.Error("the failure did not end the staging")
	}
	last, ok := w.sent[len(w.sent)-1].Control.(*wire.SnapshotStatus)
	if !ok || last.Code != wire.Failed || last.Index != 45 {
		t.Errorf("the leader got %+v", last)
	}
}

// TestStagedFilesWaitForTheNextLeader checks that a replica keeps the files of a snapshot if a new
// term begins while they are being staged. It needs them when the next leader offers the same
// snapshot.
func TestStagedFilesWaitForTheNextLeader(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.step(snapshotMessage(w, 50, 5, 5))
	w.step(message(raftpb.MsgHeartbeat, 102, 101, 6)) // begins a later term
	files := &Staged{Manifest: machine.Manifest{Checkpoint: machine.Checkpoint{Index: 50, Term: 5, Meta: GenesisMeta(members)}}, Discard: func() {}}
	w.Do(func() { w.stages[0].done(files, nil) })
	if w.r.install.phase != staged || w.fenced != nil {
		t.Fatalf("phase %d, fenced %v", w.r.install.phase, w.fenced)
	}
	restored := false
	w.machine.restore = func() { restored = true }
	w.step(snapshotMessage(w, 50, 5, 6))
	if !restored || len(w.stages) != 1 {
		t.Fatalf("restored %v, staged %d times", restored, len(w.stages))
	}
}

func TestManifestMustMatchTheSnapshotMessage(t *testing.T) {
	others := membership.Genesis([]membership.Member{{ID: 101, Node: 1}, {ID: 102, Node: 2}})
	for name, at := range map[string]machine.Checkpoint{
		"another index":      {Index: 51, Term: 5, Meta: GenesisMeta(members)},
		"another term":       {Index: 50, Term: 4, Meta: GenesisMeta(members)},
		"another membership": {Index: 50, Term: 5, Meta: meta{members: others}.encode()},
		"no membership":      {Index: 50, Term: 5},
	} {
		w := newWorld(t, 101)
		w.followLeader(102)
		w.step(snapshotMessage(w, 50, 5, 5))
		discarded := 0
		w.Do(func() {
			w.stages[0].done(&Staged{Manifest: machine.Manifest{Checkpoint: at}, Discard: func() { discarded++ }}, nil)
		})
		if w.r.State() != Serving || w.fenced != nil || discarded != 1 {
			t.Errorf("%s: %v, fenced %v, discarded %d times", name, w.r.State(), w.fenced, discarded)
		}
	}
}

// TestASnapshotThatLacksAFileIsStagedAgain checks that raft does not get the message of a snapshot
// before all files of the snapshot exist. In this test, the snapshot uses one of the state
// machine's own files. This file disappears while the other files are fetched, so it must be
// fetched, too.
func TestASnapshotThatLacksAFileIsStagedAgain(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.step(snapshotMessage(w, 50, 5, 5))
	at := machine.Checkpoint{Index: 50, Term: 5, Meta: GenesisMeta(members)}
	restored := false
	w.machine.restore = func() { restored = true }
	for n, complete := range []bool{false, false, true} {
		if len(w.stages) != n+1 || restored {
			t.Fatalf("staged %d times, restored %v", len(w.stages), restored)
		}
		w.Do(func() {
			w.stages[n].done(&Staged{Manifest: machine.Manifest{Checkpoint: at}, Discard: func() {}, Complete: func() bool { return complete }}, nil)
		})
	}
	if len(w.stages) != 3 || !restored {
		t.Errorf("staged %d times, restored %v", len(w.stages), restored)
	}
}

// TestASnapshotWithoutProgressIsGivenUp checks that a leader gives up a snapshot and sends another
// one if the member reports no progress.
func TestASnapshotWithoutProgressIsGivenUp(t *testing.T) {
	c := clusterBehindSnapshot(t)
	l, n := c.leader(), c.nodes[2]
	var gaveUp []time.Duration
	var sent time.Duration
	l.onEvent = func(e env.Event) {
		switch e.Kind {
		case env.EventSnapshotSent:
			sent = time.Duration(c.k.Now())
		case env.EventSnapshotFailed:
			gaveUp = append(gaveUp, time.Duration(c.k.Now())-sent)
		default:
		}
	}
	n.stageStalls = true
	n.boot(false)
	c.until(func() bool { return len(gaveUp) == 3 }, "snapshots given up")
	for _, after := range gaveUp {
		if after < 2*time.Second || after > 2*time.Second+100*time.Millisecond {
			t.Errorf("given up after %v", after)
		}
	}
	n.stageStalls = false
	c.waitSettled()
	if len(l.offers) != 0 {
		t.Errorf("the files of %d snapshots are still offered", len(l.offers))
	}
}

// TestSecondSnapshotIfTheJournalMovesOn checks that a member gets a second snapshot if it needs
// entries that the leader's journal has dropped while the member installed the first one.
func TestSecondSnapshotIfTheJournalMovesOn(t *testing.T) {
	c := clusterBehindSnapshot(t)
	n := c.nodes[2]
	n.ledgers.slow = time.Second
	n.boot(false)
	c.until(func() bool { return n.r != nil && n.r.install.phase == installing }, "installation")
	at := n.r.install.ref.Index
	c.produce(200)
	if first, _ := c.leader().r.view.FirstIndex(); first <= at+1 {
		t.Fatalf("the leader still has entries from %d on", first)
	}
	c.waitSettled()
	if n.events[env.EventSnapshot] < 2 {
		t.Fatalf("%d snapshots installed", n.events[env.EventSnapshot])
	}
}
