package replica

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
)

func TestStepDropsForeignMessages(t *testing.T) {
	for name, c := range map[string]struct {
		node     env.NodeID
		kind     raftpb.MessageType
		from, to env.ReplicaID
	}{
		"for another replica":      {2, raftpb.MsgHeartbeat, 102, 103},
		"for nobody":               {2, raftpb.MsgHeartbeat, 102, 0},
		"from itself":              {1, raftpb.MsgHeartbeat, 101, 101},
		"from nobody":              {2, raftpb.MsgHeartbeat, 0, 101},
		"from no node":             {0, raftpb.MsgHeartbeat, 77, 101},
		"a member on another node": {3, raftpb.MsgHeartbeat, 102, 101},
		"no member":                {2, raftpb.MsgVote, 77, 101},
		"a local message":          {2, raftpb.MsgHup, 102, 101},
		"a storage response":       {2, raftpb.MsgStorageAppendResp, 102, 101},
		"a forwarded proposal":     {2, raftpb.MsgProp, 102, 101},
		"a forwarded read":         {2, raftpb.MsgReadIndex, 102, 101},
		"a snapshot of nothing":    {2, raftpb.MsgSnap, 102, 101},
	} {
		w := newWorld(t, 101)
		w.Do(func() {
			w.r.Step(c.node, 0, wire.Message{Group: 1, RetainFrom: 5, Raft: message(c.kind, c.from, c.to, 9)})
		})
		w.sent = slices.DeleteFunc(w.sent, func(m wire.Message) bool {
			o, ok := m.Control.(*wire.Removed)
			return ok && o.To == c.from
		})
		if w.r.Term() != 0 || len(w.sent) != 0 || w.fenced != nil || w.r.role != env.Follower {
			t.Errorf("%s: term %d, role %v, %d messages sent, fenced %v", name, w.r.Term(), w.r.role, len(w.sent), w.fenced)
		}
	}
	w := newWorld(t, 101)
	w.step(message(raftpb.MsgHeartbeat, 102, 101, 9))
	if w.r.Term() != 9 {
		t.Error("a correct heartbeat is dropped, so this test shows nothing")
	}
}

func TestAPanicOfRaftFencesTheReplica(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.step(message(raftpb.MsgHeartbeat, 102, 101, 5))
	w.Do(func() { w.r.guard(func() { panic("a bug in raft") }) })
	if w.fenced == nil || w.r.Fenced() == nil || !errors.Is(w.r.CheckLeader(), ErrFenced) {
		t.Fatalf("fenced %v", w.fenced)
	}
	w.Do(func() {
		w.r.Tick()
		w.r.PeerDown(2)
		w.r.Step(2, 0, wire.Message{Group: 1, Raft: message(raftpb.MsgHeartbeat, 102, 101, 6)})
		w.r.Flush()
	})
	if w.r.Term() != 5 || w.r.Leader() != 0 {
		t.Fatalf("a fenced replica continued: term %d, leader on node %d", w.r.Term(), w.r.Leader())
	}
}

// TestReplicaThatLacksAcknowledgedEntriesIsFenced checks that a replica is fenced if the commit
// index in a heartbeat is after the end of its log. The replica has then lost entries that it had
// acknowledged. The error must be ErrDamaged, so that the replica comes back under a new id. A
// panic of raft would not achieve that.
func TestReplicaThatLacksAcknowledgedEntriesIsFenced(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	m := message(raftpb.MsgHeartbeat, 102, 101, 5)
	*m.Commit = 1000
	w.step(m)
	if !errors.Is(w.r.Fenced(), ErrDamaged) {
		t.Fatalf("fenced %v", w.r.Fenced())
	}
}

// TestReplicaThatContradictsItsLeaderIsFenced checks that a replica is fenced if a leader's log has an
// entry of another term at the index that this replica has committed. Otherwise the leader would send
// the same append again and again. A leader of an older term may have such an entry.
func TestReplicaThatContradictsItsLeaderIsFenced(t *testing.T) {
	for name, c := range map[string]struct {
		leaderTerm, entryTerm uint64
		fenced                bool
	}{
		"the same entry":                     {6, 5, false},
		"another entry":                      {6, 6, true},
		"another entry, in the present term": {5, 4, true},
		"another entry, in an older term":    {4, 4, false},
	} {
		w := newWorld(t, 101)
		w.followLeader(102)
		m := message(raftpb.MsgApp, 102, 101, 5)
		m.Commit = new(uint64(1))
		m.Entries = []*raftpb.Entry{{Index: new(uint64(1)), Term: new(uint64(5))}}
		w.step(m)
		w.run(time.Second)
		if w.r.commit != 1 {
			t.Fatalf("commit index %d, not 1", w.r.commit)
		}
		m = message(raftpb.MsgApp, 102, 101, c.leaderTerm)
		m.Index, m.LogTerm = new(uint64(1)), new(c.entryTerm)
		w.step(m)
		if errors.Is(w.r.Fenced(), ErrContradiction) != c.fenced {
			t.Errorf("%s: fenced %v", name, w.r.Fenced())
		}
	}
}

// TestAnAppendDuringAnInstallationIsNoContradiction installs a snapshot that replaces entries which were
// not committed. Until the installation ends, the commit index belongs to the snapshot, while the log
// still has the old entries.
func TestAnAppendDuringAnInstallationIsNoContradiction(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	m := message(raftpb.MsgApp, 102, 101, 5)
	for i := range uint64(60) {
		m.Entries = append(m.Entries, &raftpb.Entry{Index: new(i + 1), Term: new(uint64(5))})
	}
	w.step(m)
	w.run(time.Second)
	w.step(message(raftpb.MsgHeartbeat, 103, 101, 6))
	w.machine.restore = func() {} // the installation does not end
	snapshot := snapshotMessage(w, 50, 6, 6)
	snapshot.From = new(uint64(103))
	w.step(snapshot)
	at := machine.Checkpoint{Index: 50, Term: 6, Meta: GenesisMeta(members)}
	w.Do(func() { w.stages[0].done(&Staged{Manifest: machine.Manifest{Checkpoint: at}, Discard: func() {}}, nil) })
	w.run(time.Second)
	if w.r.install.phase != installing {
		t.Fatalf("phase %v of the installation", w.r.install.phase)
	}
	m = message(raftpb.MsgApp, 102, 101, 7)
	m.Index, m.LogTerm = new(uint64(50)), new(uint64(6))
	w.step(m)
	if err := w.r.Fenced(); err != nil {
		t.Error(err)
	}
}

// TestProposalsAreAnsweredOnceWhateverEndsTheService checks that every proposal is answered exactly
// once when the replica stops serving, for any reason.
func TestProposalsAreAnsweredOnceWhateverEndsTheService(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(w *world)
		answers int
	}{
		"deposed": {func(w *world) { w.step(message(raftpb.MsgHeartbeat, 103, 101, w.r.Term()+1)) }, 1},
		"retired": {func(w *world) { w.Do(w.r.Retire) }, 1},
		"fenced":  {func(w *world) { w.Do(func() { w.r.Fence(ErrDamaged) }) }, 1},
		"killed":  {func(w *world) { w.Do(w.r.Kill) }, 0},
	} {
		w := ledWorld(t)
		var got []Outcome
		propose := func() { w.r.Propose(AppendCommand(nil, []byte("x")), 1e9, func(o Outcome) { got = append(got, o) }) }
		w.Do(propose)
		c.end(w)
		if len(got) != c.answers || len(got) > 0 && (got[0].Err == nil || !got[0].Unknown) {
			t.Errorf("%s: proposed before: %+v; want %d, unknown", name, got, c.answers)
		}
		got = nil
		w.Do(propose)
		if len(got) != 1 || got[0].Err == nil || got[0].Unknown {
			t.Errorf("%s: proposed after: %+v; want one refusal", name, got)
		}
	}
}

// TestQueuedProposalIsDefinitelyRefused checks that a proposal gets a definite answer if the
// replica stops serving while the proposal is still queued. It was never written, so its outcome
// must not be unknown.
func TestQueuedProposalIsDefinitelyRefused(t *testing.T) {
	for name, end := range map[string]func(w *world){
		"retired": func(w *world) { w.r.Retire() },
		"fenced":  func(w *world) { w.r.Fence(ErrDamaged) },
	} {
		w := ledWorld(t)
		var got []Outcome
		w.Do(func() {
			w.r.Propose(AppendCommand(nil, []byte("x")), 1e9, func(o Outcome) { got = append(got, o) })
			end(w)
		})
		if len(got) != 1 || got[0].Err == nil || got[0].Unknown {
			t.Errorf("%s: %+v; want one definite refusal", name, got)
		}
	}
}

// TestAppendResponseWithIndexZeroIsDropped checks that raft does not get a late append response
// with index 0. Otherwise raft would conclude that the follower's log is empty, and would send the
// whole log.
func TestAppendResponseWithIndexZeroIsDropped(t *testing.T) {
	w := newWorld(t, 101)
	for range 60 { // replica 102 votes for this replica, but answers no other message
		if w.r.Leading() || w.r.role == env.Leader {
			break
		}
		w.tick()
		w.run(5 * time.Millisecond)
		sent := w.sent
		w.sent = nil
		for _, m := range sent {
			if m.Raft == nil || m.Raft.GetTo() != 102 {
				continue
			}
			if kind := m.Raft.GetType(); kind == raftpb.MsgPreVote {
				w.step(message(raftpb.MsgPreVoteResp, 102, 101, m.Raft.GetTerm()))
			} else if kind == raftpb.MsgVote {
				w.step(message(raftpb.MsgVoteResp, 102, 101, m.Raft.GetTerm()))
			}
		}
	}
	if w.r.role != env.Leader || w.r.rn.Status().Progress[102].RecentActive {
		t.Fatalf("role %v, progress %v", w.r.role, w.r.rn.Status().Progress)
	}
	w.step(message(raftpb.MsgAppResp, 102, 101, w.r.Term()))
	if p := w.r.rn.Status().Progress[102]; p.RecentActive {
		t.Errorf("raft got the response: %v", p)
	}
	w.step(message(raftpb.MsgHeartbeatResp, 102, 101, w.r.Term()))
	if p := w.r.rn.Status().Progress[102]; !p.RecentActive {
		t.Errorf("another response is dropped, too: %v", p)
	}
}

// TestFullDiskAcceptsEntriesThatMakeRoom checks that a follower with a full disk accepts entries
// that make room. It must not accept records, however small, because clients may send any number of
// them.
func TestFullDiskAcceptsEntriesThatMakeRoom(t *testing.T) {
	const record, trim = 1, 2
	r := &Replica{cfg: Config{
		Accepts: func(int64) (int64, bool) { return SmallAppendBytes, false },
		Fills:   func(command []byte) bool { return command[0] == record },
	}}
	for name, c := range map[string]struct {
		entries [][]byte
		taken   int
	}{
		"nothing":               {nil, 0},
		"a new leader's":        {[][]byte{nil}, 1},
		"a trim":                {[][]byte{{commandMachine, trim}}, 1},
		"an in-sync set":        {[][]byte{isrCommand([]env.ReplicaID{1, 2})}, 1},
		"a record":              {[][]byte{{commandMachine, record}}, 0},
		"a trim before records": {[][]byte{{commandMachine, trim}, {commandMachine, record}, {commandMachine, record}}, 1},
		"more than fits":        {[][]byte{make([]byte, SmallAppendBytes), make([]byte, 1)}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r.cfg.Journal = new(journal.Journal)
			m := &raftpb.Message{}
			for i, data := range c.entries {
				m.Entries = append(m.Entries, &raftpb.Entry{Index: new(uint64(i + 1)), Data: data})
			}
			if ok := r.cutToRoom(m); ok != (c.taken > 0 || len(c.entries) == 0) || ok && len(m.Entries) != c.taken {
				t.Errorf("accepted: %v, %d of %d entries", ok, len(m.Entries), len(c.entries))
			}
		})
	}
}

// TestKnownEntriesNeedNoRoom checks that a follower without any room answers an append whose entries it
// has already. The leader sends them again if the first answer was lost. Without another answer, it
// might never commit them, nor the later entries that make room.
func TestKnownEntriesNeedNoRoom(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	sendEntries := func(term, last uint64) (acknowledged uint64) {
		m := message(raftpb.MsgApp, 102, 101, term)
		for i := range last {
			m.Entries = append(m.Entries, &raftpb.Entry{Index: new(i + 1), Term: &term, Data: isrCommand([]env.ReplicaID{101, 102})})
		}
		w.sent = nil
		w.step(m)
		w.run(time.Second)
		for _, answer := range w.takeSent(raftpb.MsgAppResp) {
			acknowledged = max(acknowledged, answer.GetIndex())
		}
		return acknowledged
	}
	if got := sendEntries(5, 3); got != 3 {
		t.Fatalf("acknowledged up to %d with enough room", got)
	}
	w.r.cfg.Accepts = func(int64) (int64, bool) { return 0, true }
	if got := sendEntries(5, 5); got != 3 {
		t.Errorf("acknowledged up to %d, and the log ends at 3", got)
	}
	if got := sendEntries(6, 3); got != 0 {
		t.Errorf("acknowledged up to %d, but there is no room for other entries with the same indexes", got)
	}
}

// TestCommitIndexNeedsNoRoom checks that a follower without room takes the commit index from an append. It cannot
// apply its entries without it, so its journal would stay full. It answers only once, or the leader would repeat the
// append at once.
func TestCommitIndexNeedsNoRoom(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	term := uint64(5)
	sendEntry := func(index, commit uint64) (answers int) {
		m := message(raftpb.MsgApp, 102, 101, term)
		m.Index = new(index - 1)
		m.Commit = &commit
		if index > 1 {
			m.LogTerm = &term
		}
		m.Entries = []*raftpb.Entry{{Index: &index, Term: &term, Data: isrCommand([]env.ReplicaID{101, 102})}}
		w.sent = nil
		w.step(m)
		w.run(time.Second)
		return len(w.takeSent(raftpb.MsgAppResp))
	}
	sendEntry(1, 0)
	w.r.cfg.Accepts = func(int64) (int64, bool) { return 0, true }
	if answers := sendEntry(2, 2); answers == 0 || w.r.commit != 1 || w.r.lastIndex != 1 {
		t.Errorf("%d answers, commit index %d, last index %d", answers, w.r.commit, w.r.lastIndex)
	}
	if answers := sendEntry(2, 2); answers != 0 {
		t.Errorf("%d answers to the repeated append", answers)
	}
}

// TestInSyncSetWithBytesLeftOver checks the error for an entry that has more bytes than its in-sync
// set. The error must match isr.ErrMalformed, as for an entry that has too few bytes.
func TestInSyncSetWithBytesLeftOver(t *testing.T) {
	command := isrCommand([]env.ReplicaID{101, 102})
	for bytes, data := range map[string][]byte{"too few": command[:len(command)-1], "too many": append(command, 1)} {
		w := newWorld(t, 101)
		err := w.r.applyISR(&raftpb.Entry{Index: new(uint64(1)), Data: data})
		if !errors.Is(err, isr.ErrMalformed) || strings.Contains(err.Error(), "%!") {
			t.Errorf("%s bytes: %v", bytes, err)
		}
	}
}

// TestAFormerLeaderThatCampaignsCountsAsSilent checks the time by which a learner notices that it has no leader.
func TestAFormerLeaderThatCampaignsCountsAsSilent(t *testing.T) {
	w := newWorld(t, 101)
	w.followLeader(102)
	w.step(message(raftpb.MsgHeartbeat, 102, 101, 5))
	w.run(time.Minute) // without ticks, a voter keeps its leader as a learner does
	w.step(message(raftpb.MsgPreVote, 102, 101, 6))
	if silent := w.r.LeaderSilentFor(); w.r.Leader() != 2 || silent < time.Minute {
		t.Errorf("the leader on node %d has been silent for %v", w.r.Leader(), silent)
	}
}
