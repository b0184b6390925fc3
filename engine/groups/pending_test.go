package groups_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// offsetRequest returns a commit of partition t/0 for the group "g", from a consumer that is no member.
func offsetRequest(offset int64) groups.CommitRequest {
	return groups.CommitRequest{Group: "g", Generation: -1, Offsets: []groups.Offset{{Topic: "t", Offset: offset}}}
}

// heldRequest is like offsetRequest, within a transaction.
func heldRequest(producerID int64, permit uint64, offset int64) groups.CommitRequest {
	r := offsetRequest(offset)
	r.Transaction = &groups.Transactional{ProducerID: producerID, Permit: producer.Permit{Coordinator: 9, Index: permit}}
	return r
}

func (w *world) commits(r groups.CommitRequest, want groups.Code) {
	w.t.Helper()
	var got []groups.Code
	w.c.Commit(r, func(codes []groups.Code) { got = append(got, codes...) })
	if w.sleep(time.Millisecond); !slices.Equal(got, []groups.Code{want}) {
		w.t.Fatalf("codes %v, want %v", got, want)
	}
}

func (w *world) mark(producerID int64, index uint64, commit bool) {
	m := producer.Marker{Coordinator: 9, Index: index, ProducerID: producerID, Commit: commit, TimeMs: w.k.Now() / 1e6}
	w.delayed = append(w.delayed, groups.MarkerEntry(m))
	w.apply()
}

// hasOffset checks the offset of t/0 on a new coordinator. -1 stands for none.
func (w *world) hasOffset(want int64, unstable bool) {
	w.t.Helper()
	w.elect()
	got := int64(-1)
	if g := w.c.Committed("g"); g != nil && g.Find("t", 0) != nil {
		got = g.Find("t", 0).Offset
	}
	if got != want || w.c.Unstable("g", "t", 0) != unstable || w.c.Unstable("g", "t", 1) || w.c.Unstable("h", "t", 0) {
		w.t.Fatalf("offset %d, pending %+v; want %d, unstable %t", got, w.state.AllPending(), want, unstable)
	}
}

func TestOffsetsBecomeVisibleWithTheirMarker(t *testing.T) {
	w := newWorld(t)
	w.commits(heldRequest(1, 1, 10), groups.OK)
	w.commits(heldRequest(1, 2, 11), groups.OK)
	w.hasOffset(-1, true)
	w.mark(1, 3, true)
	w.hasOffset(11, false)
	w.commits(heldRequest(1, 4, 20), groups.OK)
	w.mark(1, 3, true) // a late copy
	w.mark(2, 5, true) // another producer
	w.hasOffset(11, true)
	w.mark(1, 6, false)
	w.hasOffset(11, false)
}

func TestACommitAfterItsMarkerIsRefused(t *testing.T) {
	w := newWorld(t)
	w.mark(1, 3, false)
	w.elect()
	w.commits(heldRequest(1, 2, 10), groups.CoordinatorLoadInProgress)
	w.hasOffset(-1, false)
}

func TestTheLaterCommitWins(t *testing.T) {
	for name, finish := range map[string]func(*world){
		"a plain commit": func(w *world) {
			w.commits(offsetRequest(20), groups.OK)
			w.mark(1, 3, true)
		},
		"markers in the same order": func(w *world) {
			w.commits(heldRequest(2, 2, 20), groups.OK)
			w.mark(1, 3, true)
			w.hasOffset(10, true)
			w.mark(2, 4, true)
		},
		"markers in the other order": func(w *world) {
			w.commits(heldRequest(2, 2, 20), groups.OK)
			w.mark(2, 3, true)
			w.mark(1, 4, true)
		},
		"unless it is aborted": func(w *world) {
			w.commits(heldRequest(1, 2, 20), groups.OK)
			w.commits(heldRequest(2, 2, 30), groups.OK)
			w.mark(2, 3, false)
			w.mark(1, 4, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.commits(heldRequest(1, 1, 10), groups.OK)
			finish(w)
			w.hasOffset(20, false)
		})
	}
}

func TestAMarkerDoesNotBringBackADeletedGroup(t *testing.T) {
	w := newWorld(t)
	w.commits(offsetRequest(5), groups.OK)
	w.commits(heldRequest(1, 1, 10), groups.OK)
	w.c.Delete("g", func(groups.Code) {})
	w.sleep(time.Millisecond)
	w.mark(1, 2, true)
	w.hasOffset(-1, false)
}

func TestAGroupDoesNotExpireDuringATransaction(t *testing.T) {
	w := newWorld(t)
	w.commits(offsetRequest(5), groups.OK)
	w.commits(heldRequest(1, 1, 10), groups.OK)
	for _, want := range []int64{5, -1} {
		w.c.Expire(1 << 40)
		w.sleep(time.Millisecond)
		w.hasOffset(want, want == 5)
		w.mark(1, 2, false)
	}
}

func TestOnlyCurrentMembersCommitInTransactions(t *testing.T) {
	by := func(member string, generation int32) groups.CommitRequest {
		r := heldRequest(1, 1, 10)
		r.Member, r.Generation = member, generation
		return r
	}
	w := newWorld(t)
	w.commits(by("nobody", 1), groups.GroupIDNotFound)
	c := w.consumer("")
	w.sleep(10 * time.Second)
	w.commits(by(c.id, c.generation-1), groups.IllegalGeneration)
	w.commits(by("nobody", c.generation), groups.UnknownMemberID)
	if len(w.state.AllPending()) > 0 {
		t.Fatalf("refused commits have left %+v", w.state.AllPending())
	}
	w.commits(by(c.id, c.generation), groups.OK)
	w.commits(by("", -1), groups.OK) // a producer before KIP-447
}

func TestOnlyStatesWithTransactionsHaveTheNewFormat(t *testing.T) {
	init := transactions.Command{Kind: transactions.Init, ID: "x", Producer: transactions.Nobody, Spare: 7}
	for name, use := range map[string]func(*world){
		"an offset":          func(w *world) { w.commits(heldRequest(1, 1, 10), groups.OK) },
		"a marker":           func(w *world) { w.mark(1, 1, true) },
		"a transactional id": func(w *world) { w.delayed = append(w.delayed, init.Encode()) },
	} {
		w := newWorld(t)
		w.commits(offsetRequest(5), groups.OK)
		before, sum := w.state.Save(nil), w.state.Fingerprint()
		use(w)
		w.elect()
		after := w.state.Save(nil)
		if before[0] != 1 || after[0] != 3 || w.state.Fingerprint() == sum {
			t.Errorf("%s: version %d, then %d; fingerprint %x, then %x", name, before[0], after[0], sum, w.state.Fingerprint())
		}
		for n := range after {
			if groups.NewState().Load(after[:n]) == nil {
				t.Errorf("%s: the first %d of %d bytes were loaded", name, n, len(after))
			}
		}
	}
}

func TestHalfAMarkerIsRefused(t *testing.T) {
	entry := groups.MarkerEntry(producer.Marker{Coordinator: 9, Index: 1})
	for n := 2; n < len(entry); n++ {
		if groups.NewState().Apply(machine.Entry{Index: 1, Data: entry[:n]}).Err == nil {
			t.Errorf("the first %d bytes were applied", n)
		}
	}
}
