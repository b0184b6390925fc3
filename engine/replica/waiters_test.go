package replica

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/machine"
)

func addWaiter(t *testing.T, w *waiters, term, index uint64, deadline time.Duration) *[]Outcome {
	t.Helper()
	var got []Outcome
	w.add(&proposal{owner: &Replica{}, term: term, index: index, deadline: deadline, done: func(o Outcome) { got = append(got, o) }})
	return &got
}

func ignore(*proposal) {}

// TestEntryOfAnotherTermDoesNotAcknowledge checks that a proposal is not acknowledged if its index
// gets an entry of another term. The proposal was then not committed (planted bug B34).
func TestEntryOfAnotherTermDoesNotAcknowledge(t *testing.T) {
	var w waiters
	got := addWaiter(t, &w, 2, 10, time.Hour)
	w.apply(3, 10, machine.Result{Offset: 77}, 0)
	w.acknowledge(10, ignore)
	if len(*got) != 1 || (*got)[0].Err == nil || !(*got)[0].Unknown {
		t.Fatalf("outcome %+v; want one unknown failure", *got)
	}
}

func TestAnUnappliedEntryIsNotAcknowledged(t *testing.T) {
	var w waiters
	got := addWaiter(t, &w, 2, 10, time.Hour)
	w.acknowledge(10, ignore)
	if len(*got) != 0 {
		t.Fatalf("answered %+v before the entry was applied", *got)
	}
	w.apply(2, 10, machine.Result{Offset: 5}, 0)
	w.acknowledge(9, ignore)
	if len(*got) != 0 {
		t.Fatalf("answered %+v though durable up to 9 only", *got)
	}
	w.acknowledge(10, ignore)
	if len(*got) != 1 || (*got)[0].Err != nil || (*got)[0].Result.Offset != 5 {
		t.Fatalf("outcome %+v; want success at offset 5", *got)
	}
}

func TestOutcomeIsUnknownWhenLeadershipIsLost(t *testing.T) {
	var w waiters
	a, b := addWaiter(t, &w, 2, 10, time.Hour), addWaiter(t, &w, 2, 11, time.Hour)
	w.apply(2, 10, machine.Result{}, 0)
	w.failAll(ErrNotLeader)
	for _, got := range []*[]Outcome{a, b} {
		if len(*got) != 1 || !(*got)[0].Unknown || !errors.Is((*got)[0].Err, ErrNotLeader) {
			t.Fatalf("outcome %+v; want one unknown", *got)
		}
	}
}

// TestEveryWaiterIsAnsweredOnce checks that every proposal is answered exactly once, in any order
// of events.
func TestEveryWaiterIsAnsweredOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w waiters
		answers := map[uint64]int{}
		next, applied, now := uint64(1), uint64(0), time.Duration(0)
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				index := next
				next++
				answers[index] = 0
				w.add(&proposal{
					owner: &Replica{}, term: 1, index: index,
					deadline: now + time.Duration(rapid.IntRange(0, 20).Draw(t, "patience")),
					done:     func(Outcome) { answers[index]++ },
				})
			},
			"apply": func(t *rapid.T) {
				if applied+1 < next {
					applied++
					w.apply(1, applied, machine.Result{Offset: int64(applied)}, 0)
				}
			},
			"acknowledge": func(t *rapid.T) {
				w.acknowledge(rapid.Uint64Range(0, next).Draw(t, "index"), func(p *proposal) {
					if p.index > applied {
						t.Fatalf("index %d acknowledged, applied up to %d", p.index, applied)
					}
				})
			},
			"time": func(t *rapid.T) {
				now += time.Duration(rapid.IntRange(1, 10).Draw(t, "passes"))
				w.expire(now)
			},
			"": func(t *rapid.T) {
				for index, n := range answers {
					if n > 1 {
						t.Fatalf("waiter %d was answered %d times", index, n)
					}
				}
			},
		})
		w.failAll(ErrNotLeader)
		for index, n := range answers {
			if n != 1 {
				t.Fatalf("waiter %d was answered %d times", index, n)
			}
		}
	})
}

func TestMessageTypesThatPeersMayNotSend(t *testing.T) {
	for _, kind := range []raftpb.MessageType{
		raftpb.MsgHup, raftpb.MsgBeat, raftpb.MsgProp, raftpb.MsgUnreachable, raftpb.MsgCheckQuorum,
		raftpb.MsgStorageAppend, raftpb.MsgStorageAppendResp, raftpb.MsgStorageApply, raftpb.MsgStorageApplyResp, raftpb.MsgReadIndex,
	} {
		if acceptable(kind) {
			t.Errorf("%v is taken from a peer", kind)
		}
	}
	for _, kind := range []raftpb.MessageType{raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp, raftpb.MsgTimeoutNow, raftpb.MsgSnap} {
		if !acceptable(kind) {
			t.Errorf("%v is refused", kind)
		}
	}
}

// Below min ISR, the acknowledgement never comes, and a proposal in the queue keeps its group from becoming quiescent.
func TestAProposalThatHasTimedOutIsForgottenOnceItIsApplied(t *testing.T) {
	var w waiters
	got := addWaiter(t, &w, 2, 10, time.Second)
	w.expire(time.Minute)
	w.apply(2, 10, machine.Result{}, 0)
	w.acknowledge(9, ignore)
	if len(*got) != 1 || w.len() != 0 {
		t.Errorf("outcome %+v, and %d proposals wait; want one timeout, and none", *got, w.len())
	}
}
