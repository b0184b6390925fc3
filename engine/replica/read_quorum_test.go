package replica

import (
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// readWith carries out one read. Those of the given followers that get its heartbeat answer, in this order. It
// returns who got one, and the list for the read's answer.
func (w *world) readWith(followers ...uint64) (asked []uint64, answer *[]error) {
	answer = w.read(time.Second)
	return w.answerHeartbeats(followers...), answer
}

func (w *world) answerHeartbeats(followers ...uint64) (asked []uint64) {
	sent := w.takeSent(raftpb.MsgHeartbeat)
	for _, m := range sent {
		asked = append(asked, m.GetTo())
	}
	for _, id := range followers {
		if i := slices.Index(asked, id); i >= 0 {
			w.step(reply(sent[i]))
		}
	}
	return asked
}

// expectReads checks that some reads go to the wanted followers, and are answered.
func (w *world) expectReads(count int, followers, want []uint64) {
	w.t.Helper()
	for i := range count {
		if asked, answer := w.readWith(followers...); !slices.Equal(asked, want) || !slices.Equal(*answer, []error{nil}) {
			w.t.Fatalf("read %d went to %v instead of %v, and got %v", i, asked, want, *answer)
		}
	}
}

var bothFollowers = []uint64{102, 103}

func TestAStreamOfReadsGoesToTheQuickestFollower(t *testing.T) {
	w := ledWorld(t)
	for _, order := range [][]uint64{{103, 102}, {102, 103}} {
		w.expectReads(openRounds, order, bothFollowers)
		w.expectReads(20, order, order[:1])
		w.tick()
		if asked := w.answerHeartbeats(order...); !slices.Equal(asked, bothFollowers) {
			t.Fatalf("the heartbeats of a tick went to %v", asked)
		}
	}
}

func TestAReadOutlivesTheQuickestFollower(t *testing.T) {
	for name, wait := range map[string]func(*world){
		"the timer": func(w *world) { w.run(2 * hedgeAfter) },
		"a tick":    func(w *world) { w.Do(w.r.Tick) },
	} {
		t.Run(name, func(t *testing.T) {
			w := ledWorld(t)
			w.expectReads(openRounds, []uint64{103, 102}, bothFollowers)
			w.expectReads(1, []uint64{103}, []uint64{103}) // the timer is set for this round, and must follow the next
			asked, answer := w.readWith(102)
			if !slices.Equal(asked, []uint64{103}) || len(*answer) != 0 {
				t.Fatalf("the read went to %v, and got %v", asked, *answer)
			}
			wait(w)
			if asked := w.answerHeartbeats(102); !slices.Equal(*answer, []error{nil}) {
				t.Fatalf("heartbeats went to %v, and the read got %v", asked, *answer)
			}
			w.expectReads(openRounds, []uint64{102}, bothFollowers)
		})
	}
}

func TestNoHeartbeatFollowsAConfirmedRound(t *testing.T) {
	w := ledWorld(t)
	w.expectReads(openRounds, bothFollowers, bothFollowers)
	w.expectReads(1, bothFollowers, bothFollowers[:1])
	w.run(10 * hedgeAfter)
	if asked := w.answerHeartbeats(); len(asked) != 0 {
		t.Fatalf("heartbeats went to %v", asked)
	}
}
