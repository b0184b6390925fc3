package transactions

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// withRoomFor returns a world whose coordinator keeps that many ids.
func withRoomFor(t *testing.T, ids int) *world {
	w := newWorld(t)
	w.maxIDs = ids
	w.elect()
	return w
}

// inits sends the command Init for all ids at once, and checks the answers.
func (w *world) inits(want Code, ids ...string) {
	w.t.Helper()
	answered := 0
	for _, id := range ids {
		c := initBy(Nobody)
		c.ID = id
		w.c.Do(c, func(a Answer) {
			if answered++; a.Code != want {
				w.t.Errorf("%s gets code %d, want %d", id, a.Code, want)
			}
		})
	}
	if w.sleep(tick); answered != len(ids) {
		w.t.Fatalf("%d answers for %q", answered, ids)
	}
}

func (w *world) has(needed int, ids ...string) {
	w.t.Helper()
	if got := w.state.IDs(); !slices.Equal(got, ids) || w.c.Needed() != needed {
		w.t.Fatalf("%d of the ids %q are needed, want %d of %q", w.c.Needed(), got, needed, ids)
	}
}

func TestTheOldestIDsMakeRoom(t *testing.T) {
	w := withRoomFor(t, 4)
	for _, id := range []string{"b", "d", "c", "a", "b"} {
		w.inits(OK, id)
	}
	w.sleep(UsualMaxTimeout - time.Second)
	w.inits(PolicyViolation, "e")
	w.has(4, "a", "b", "c", "d")

	saved := w.state.Save(nil)
	w.state = State{}
	if err := w.state.Load(saved); err != nil {
		t.Fatal(err)
	}
	w.elect()
	w.sleep(time.Second)
	w.has(0, "a", "b", "c", "d")
	w.inits(OK, "e", "f")
	w.has(2, "a", "b", "e", "f")
	w.inits(OK, "a") // a known id needs no room
	w.inits(OK, "g")
	w.inits(PolicyViolation, "h")
	w.has(4, "a", "e", "f", "g")
}

func TestATransactionMakesRoomOnlyLongAfterItsEnd(t *testing.T) {
	w := withRoomFor(t, 1)
	w.do(initBy(Nobody), OK)
	w.do(add(epoch(0), 1), OK)
	w.down[1] = true
	w.begin(commit2(epoch(0)))
	w.sleep(2 * UsualMaxTimeout)
	w.inits(PolicyViolation, "y") // a marker is missing
	w.down[1] = false
	w.sleep(UsualMaxTimeout - time.Second)
	w.inits(PolicyViolation, "y")
	w.do(commit2(epoch(0)), OK)
	w.sleep(2 * time.Second)
	w.inits(OK, "y")
	w.do(commit2(epoch(0)), InvalidProducerIDMapping)
}

func TestRoomIsMadeAtTheNextAttempt(t *testing.T) {
	w := withRoomFor(t, 1)
	w.inits(OK, "a")
	w.sleep(2 * UsualMaxTimeout)
	w.unsure = true
	w.inits(ConcurrentTransactions, "b")
	w.unsure = false
	w.entries(false, false)
	w.inits(CoordinatorNotAvailable, "b")
	w.has(0, "a")
	w.entries(true, true)
	w.inits(OK, "b")
	w.has(1, "b")
}

// TestAnIDThatIsUsedAgainStays lets a request for the oldest id get into the log just before its removal.
func TestAnIDThatIsUsedAgainStays(t *testing.T) {
	w := withRoomFor(t, 1)
	w.do(initBy(Nobody), OK)
	w.sleep(2 * UsualMaxTimeout)
	w.begin(add(epoch(0), 1))
	w.inits(OK, "y")
	w.is(Ongoing)
}

// BenchmarkFullCoordinator measures the work on the event loop of a coordinator with few and with all ids: the
// periodic look for expired ids, a new id that displaces the oldest, a checkpoint, and the gauge.
func BenchmarkFullCoordinator(b *testing.B) {
	for _, ids := range []int{1024, MostIDs} {
		var s State
		nowMs := int64(1)
		c := New(Host{
			MaxIDs: ids, MaxTimeout: time.Second, State: func() *State { return &s },
			NowMs: func() int64 { return nowMs }, EarliestMs: func() int64 { return nowMs },
			NewProducerID: func(done func(int64)) { done(nowMs) },
			Propose: func(entry []byte, done func(Answer)) {
				nowMs++
				done(DecodeAnswer(s.Apply(machine.Entry{Index: uint64(nowMs), Data: entry}).Data))
			},
		})
		fresh := func() {
			c.propose(Command{Kind: Init, ID: fmt.Sprint("job-", nowMs), Producer: Nobody}, func(a Answer) {
				if a.Code != OK {
					b.Fatal(a)
				}
			})
		}
		for range ids {
			fresh()
		}
		for _, step := range []struct {
			name string
			do   func()
		}{
			{"expire", func() { c.Expire(nowMs) }},
			{"new id", fresh},
			{"save", func() { fresh(); s.Save(nil) }},
			{"needed", func() { c.Needed() }},
		} {
			b.Run(fmt.Sprintf("%s/%d", step.name, ids), func(b *testing.B) {
				for b.Loop() {
					step.do()
				}
			})
		}
	}
}
