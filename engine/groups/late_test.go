package groups_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// An entry whose replication has timed out may still be applied.

// subscribeLate lets the request to join fail, and applies its entry afterwards.
func (w *world) subscribeLate(topic string) {
	w.late = true
	w.subscribeOnce(topic)
	w.late = false
	w.apply()
}

func TestAReaderWhoseEntryIsAppliedLateLosesItsSession(t *testing.T) {
	w := newWorld(t)
	w.subscribeLate("t")
	if code := w.commitAsTool(); code != groups.UnknownMemberID {
		t.Errorf("during the session: %v", code)
	}
	w.sleep(time.Minute)
	if code := w.commitAsTool(); code != groups.OK {
		t.Errorf("after the session: %v", code)
	}
}

func TestAClassicMemberWaitsForALateReader(t *testing.T) {
	w := newWorld(t)
	w.late = true
	w.subscribeOnce("t")
	if a := w.joinOnce("", "t"); a.Code != groups.CoordinatorNotAvailable {
		t.Errorf("before the entry is applied: %v", a.Code)
	}
	w.late = false
	w.apply()
	epoch := w.state.Group("g").Generation
	if a := w.joinOnce("", "t"); a.Code != groups.InconsistentGroupProtocol {
		t.Errorf("during the reader's session: %v", a.Code)
	}
	w.sleep(time.Minute)
	a := w.joinOnce("", "t")
	if w.sleep(4 * time.Second); a.Code != groups.OK || a.Generation <= epoch {
		t.Errorf("after the session and the epoch %d, the answer is %+v", epoch, a)
	}
}

func TestLateEntriesDoNotLowerTheGeneration(t *testing.T) {
	w := newWorld(t)
	a := w.joinOnce("", "t")
	w.syncOnce(a)
	w.late = true
	w.c.Leave("g", a.Member, "", func(groups.Code) {})
	w.sleep(time.Millisecond)
	w.subscribeOnce("t")
	w.commitAsTool() // it would make the coordinator store the empty group again
	last := a.Generation
	for _, data := range w.delayed {
		w.index++
		w.state.Apply(machine.Entry{Index: w.index, Term: 1, Data: data})
		now := w.state.Group("g").Generation
		if now < last {
			t.Errorf("the generation goes back from %d to %d", last, now)
		}
		last = now
	}
	if last == a.Generation {
		t.Error("no entry was late")
	}
}

func TestALateReaderLetsNoOffsetExpire(t *testing.T) {
	w := newWorld(t)
	w.commitAsTool()
	w.sleep(8 * 24 * time.Hour)
	w.subscribeLate("t")
	w.c.Join(groups.JoinRequest{
		Group: "g", SessionMs: 10_000, KnowsIDs: true,
		ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range"}},
	}, func(groups.JoinResponse) {})
	w.c.Expire(w.k.Now() / int64(time.Millisecond))
	w.sleep(time.Millisecond)
	if g := w.state.Group("g"); g == nil || len(g.Offsets) == 0 {
		t.Errorf("the offset is gone: %v", g)
	}
}

func TestAToolDeletesNothingThatALateReaderNeeds(t *testing.T) {
	for _, applied := range []bool{false, true} {
		begin := func() *world {
			w := newWorld(t)
			w.commitAsTool()
			w.late = true
			w.subscribeOnce("t")
			if w.late = false; applied {
				w.apply()
			}
			return w
		}
		offset := begin()
		group := begin()
		offset.c.Forget("g", []groups.Offset{{Topic: "t"}}, func([]groups.Code, groups.Code) {})
		group.c.Delete("g", func(groups.Code) {})
		for _, w := range []*world{offset, group} {
			w.sleep(time.Millisecond)
			if g := w.state.Group("g"); g == nil || len(g.Offsets) == 0 {
				t.Errorf("the offset is gone; the reader's entry was applied before the request: %t", applied)
			}
		}
	}
}
