package replica

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// TestNoChangeBeforeACommitInTheTerm checks that a leader does not change the configuration before
// it has committed an entry in its term. Until then, the leader may not know the newest
// configuration.
func TestNoChangeBeforeACommitInTheTerm(t *testing.T) {
	w := newWorld(t, 101)
	for range 30 {
		if w.r.role == env.Leader {
			break
		}
		w.tick()
		for _, m := range w.sent {
			if kind := m.Raft.GetType(); kind == raftpb.MsgPreVote || kind == raftpb.MsgVote {
				w.step(reply(m.Raft))
			}
		}
		w.run(5 * 1e6)
	}
	if w.r.role != env.Leader || w.r.Leading() {
		t.Fatalf("role %v, ready %v", w.r.role, w.r.Leading())
	}
	report := Lost{Group: 1, Node: 3, Replica: 103, Disk: 9, Incarnation: 1}
	if _, ok := w.r.Lost(report); ok || len(w.r.changes.reports) != 0 {
		t.Error("a leader that is not ready accepted a report")
	}
	report.At = w.Monotonic()
	w.r.changes.addReport(report)
	last := w.r.lastIndex
	w.tick()
	w.tick()
	if w.r.lastIndex != last {
		t.Errorf("%d entries were proposed", w.r.lastIndex-last)
	}
	w.answerAll()
	w.tick()
	w.answerAll()
	if w.r.lastIndex == last || !w.r.members.Joint() && w.r.members.Index == 0 {
		t.Errorf("the membership did not change after the commit: %+v, last %d", w.r.members, w.r.lastIndex)
	}
}

// TestInSyncSetContainsOnlyVoters checks that a removed replica does not return to the in-sync set.
// In this test, a set that contains the replica was proposed before the removal and is applied
// after it.
func TestInSyncSetContainsOnlyVoters(t *testing.T) {
	s := membership.Genesis(members)
	cc, err := s.Replace(103, membership.Member{Node: 3, Disk: 9, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	if s, err = s.Apply(7, cc); err != nil {
		t.Fatal(err)
	}
	got := keepVoters(isr.State{Version: 9, Members: []env.ReplicaID{101, 102, 103, 104}}, s)
	if got.Version != 9 || len(got.Members) != 2 || got.Members[0] != 101 || got.Members[1] != 102 {
		t.Fatalf("in sync: %+v", got)
	}
}

// TestUnfitMembershipChangeIsSkipped checks that a replica skips a configuration change that does
// not fit the present membership, and does not pass it to raft.
func TestUnfitMembershipChangeIsSkipped(t *testing.T) {
	w := ledWorld(t)
	before, last := w.r.members, w.r.applied
	kind := raftpb.EntryConfChangeV2
	_, data, err := raftpb.MarshalConfChange(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{
		{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: new(uint64(200))},
	}})
	if err != nil {
		t.Fatal(err)
	}
	w.Do(func() {
		rd, err := w.r.proposeEntries([]*raftpb.Entry{{Type: &kind, Data: data}})
		if err != nil {
			t.Fatal(err)
		}
		w.r.ready(rd)
	})
	w.answerAll()
	if w.r.applied != last+1 || w.r.members.Index != before.Index || w.fenced != nil {
		t.Fatalf("applied %d after %d, membership %+v, fenced %v", w.r.applied, last, w.r.members, w.fenced)
	}
}

// TestLeaderAcknowledgesAfterItsRemoval elects a replica whose log has the change that removes it.
// The others commit that change before the leader's first entry is on its own disk. Raft then refuses
// the leader's acknowledgement to itself, which must not fence the replica.
func TestLeaderAcknowledgesAfterItsRemoval(t *testing.T) {
	w := newWorld(t, 101)
	swap, err := w.r.members.Swap(nil, []env.ReplicaID{101})
	if err != nil {
		t.Fatal(err)
	}
	app := message(raftpb.MsgApp, 102, 101, 5)
	app.Commit = new(uint64(1)) // the configuration is joint, and its end is not committed yet
	for i, cc := range []*raftpb.ConfChangeV2{swap, w.r.members.Leave()} {
		kind, data, err := raftpb.MarshalConfChange(cc)
		if err != nil {
			t.Fatal(err)
		}
		app.Entries = append(app.Entries, &raftpb.Entry{Type: &kind, Term: app.Term, Index: new(uint64(i + 1)), Data: data})
	}
	w.step(app)
	w.answerAll()
	w.Do(w.r.campaignNow)
	// The others answer at once, so they are faster than the replica's disk.
	for !w.r.removed() && w.k.Step() {
		sent := w.sent
		w.sent = nil
		for _, m := range sent {
			if _, asks := responseTo[m.Raft.GetType()]; asks {
				w.step(reply(m.Raft))
			}
		}
	}
	if !w.r.removed() {
		t.Fatalf("the replica has not applied its removal: %v, %+v", w.r.role, w.r.members)
	}
	w.run(time.Second)
	if w.fenced != nil || w.r.life.stage != leaving {
		t.Errorf("stage %v, fenced: %v", w.r.life.stage, w.fenced)
	}
}
