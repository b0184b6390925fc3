package transactions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// world has a coordinator whose node needs a millisecond for everything.
type world struct {
	t     *testing.T
	k     *sim.Scheduler
	loop  *eventloop.Loop
	state State
	c     *Coordinator
	index uint64

	lose    func() (applied, answered bool) // the fate of the next entry
	down    map[env.GroupID]bool            // partitions that accept no marker
	markers map[env.GroupID][]producer.Marker
	nextID  int64 // the next producer id, or -1 if there is none
	aheadMs int64 // error of the clock
	unsure  bool  // the node does not know the time
	maxIDs  int
}

func (w *world) earliestMs() int64 {
	if w.unsure {
		return 0
	}
	return w.k.Now()/1e6 + w.aheadMs
}

const (
	ownGroup = 9
	tick     = 100 * time.Millisecond
)

func newWorld(t *testing.T) *world {
	w := &world{t: t, k: sim.New(1), nextID: 7, down: map[env.GroupID]bool{}, markers: map[env.GroupID][]producer.Marker{}}
	w.loop = eventloop.New(w.k)
	w.entries(true, true)
	w.elect()
	return w
}

func (w *world) entries(applied, answered bool) {
	w.lose = func() (bool, bool) { return applied, answered }
}

func (w *world) later(f func()) { w.loop.AfterFunc(time.Millisecond, f) }

// elect makes another node the coordinator.
func (w *world) elect() {
	if w.c != nil {
		w.c.Close()
	}
	w.c = New(Host{
		Clock: w.loop, Group: ownGroup, Expiry: time.Hour, MaxIDs: w.maxIDs, EarliestMs: w.earliestMs,
		State: func() *State { return &w.state },
		NowMs: func() int64 { return w.k.Now()/1e6 + w.aheadMs },
		NewProducerID: func(done func(int64)) {
			id := w.nextID
			if id >= 0 {
				w.nextID++
			}
			w.later(func() { done(id) })
		},
		Mark: func(p Partition, m producer.Marker, done func(bool)) {
			w.later(func() {
				if !w.down[p.Group] {
					w.markers[p.Group] = append(w.markers[p.Group], m)
				}
				done(!w.down[p.Group])
			})
		},
		Propose: func(entry []byte, done func(Answer)) { w.later(func() { done(w.apply(entry)) }) },
	})
}

func (w *world) apply(entry []byte) Answer {
	var result machine.Result
	applied, answered := w.lose()
	if applied {
		w.index++
		result = w.state.Apply(machine.Entry{Index: w.index, Data: entry})
	}
	if !answered {
		result.Data = nil
	}
	return DecodeAnswer(result.Data)
}

func (w *world) sleep(d time.Duration) {
	for ; d > 0; d -= tick {
		w.k.Run(w.k.Now() + int64(min(d, tick)))
		w.c.Tick()
	}
}

// begin sends a command for "x", and returns the answers that it has got so far.
func (w *world) begin(c Command) *[]Answer {
	answers := new([]Answer)
	c.ID = "x"
	w.c.Do(c, func(a Answer) { *answers = append(*answers, a) })
	return answers
}

// do sends a command for "x", which must be answered without a tick.
func (w *world) do(c Command, want Code) Answer {
	w.t.Helper()
	answers := w.begin(c)
	for len(*answers) == 0 && w.k.Step() {
	}
	if len(*answers) != 1 || (*answers)[0].Code != want {
		w.t.Fatalf("%+v: %+v, want code %d", c, *answers, want)
	}
	return (*answers)[0]
}

// ongoing returns a world in which "x" has a transaction in the partitions 1 and 2, with a timeout of 10 s.
func ongoing(t *testing.T) *world {
	w := newWorld(t)
	w.do(initBy(Nobody), OK)
	w.do(add(epoch(0), 1, 2), OK)
	return w
}

func (w *world) is(want Phase) {
	w.t.Helper()
	if got := w.state.Find("x").Phase; got != want {
		w.t.Fatalf("the phase is %v, want %v", got, want)
	}
}

func TestInvalidRequestsAreNotReplicated(t *testing.T) {
	w := newWorld(t)
	w.c.Do(initBy(Nobody), func(a Answer) {
		if a != Refused(InvalidRequest) {
			t.Errorf("an empty id: %+v", a)
		}
	})
	for _, ms := range []int32{-1, 0, 900_001} {
		w.do(Command{Kind: Init, Producer: Nobody, TimeoutMs: ms}, InvalidTransactionTimeout)
	}
	w.nextID = -1
	if w.do(initBy(Nobody), CoordinatorNotAvailable); w.index != 0 {
		t.Errorf("%d entries", w.index)
	}
	w.nextID = 7
	w.do(Command{Kind: Init, Producer: Nobody, TimeoutMs: 900_000}, OK)
}

func TestTheNextTransactionCanFollowACommitAtOnce(t *testing.T) {
	w := ongoing(t)
	a := w.do(commit2(epoch(0)), OK)
	want := []producer.Marker{{Coordinator: ownGroup, Index: 3, ProducerID: 7, Commit: true, TimeMs: w.state.Find("x").SinceMs}}
	if !slices.Equal(w.markers[1], want) || !slices.Equal(w.markers[2], want) {
		t.Errorf("the markers are %+v, want %+v", w.markers, want)
	}
	w.do(add(a.Producer, 1), OK)
}

func TestMarkersAreSentUntilTheyArrive(t *testing.T) {
	w := ongoing(t)
	w.down[2] = true
	answers := w.begin(commit(epoch(0)))
	if w.sleep(markerWait - tick); len(*answers) != 0 {
		t.Errorf("the answer does not wait for the markers: %+v", *answers)
	}
	w.sleep(time.Minute) // the timeout does not change the decision
	w.is(PrepareCommit)
	if len(*answers) != 1 || (*answers)[0].Code != OK || len(w.markers[1]) != 1 {
		t.Errorf("answers %+v, markers %+v", *answers, w.markers)
	}
	w.elect()
	w.sleep(tick)
	w.down[2] = false
	w.sleep(2 * tick)
	w.is(CompleteCommit)
	if m := w.markers[1][0]; !slices.Equal(w.markers[1], []producer.Marker{m, m}) || !slices.Equal(w.markers[2], []producer.Marker{m}) {
		t.Errorf("the coordinators have sent %+v", w.markers)
	}
}

func TestADeposedCoordinatorAnswersAndRests(t *testing.T) {
	w := ongoing(t)
	w.down[2] = true
	answers := w.begin(commit(epoch(0)))
	w.sleep(tick)
	w.c.Close()
	if len(*answers) != 1 || (*answers)[0].Code != OK {
		t.Errorf("the decision is final, and the answers are %+v", *answers)
	}
	w.down[2] = false
	w.sleep(time.Second)
	w.is(PrepareCommit)
	w.do(commit(epoch(0)), NotCoordinator)
}

func TestADecisionWithoutAnAnswerIsCarriedOut(t *testing.T) {
	w := ongoing(t)
	w.entries(true, false)
	w.do(commit(epoch(0)), CoordinatorNotAvailable)
	w.sleep(3 * tick)
	if w.is(CompleteCommit); len(w.c.jobs) > 0 {
		t.Error("a job is left")
	}
}

func TestTimeout(t *testing.T) {
	for name, one := range map[string]struct {
		after4s func(*world)
		left    time.Duration
	}{
		"one coordinator":           {func(w *world) { w.do(add(epoch(0), 3), OK) }, 6 * time.Second},
		"its clock jumps":           {func(w *world) { w.aheadMs = 1e9 }, 6 * time.Second},
		"a new coordinator":         {(*world).elect, 6 * time.Second},
		"whose clock is far behind": {func(w *world) { w.aheadMs = -1e9; w.elect() }, 10 * time.Second},
		"the next transaction":      {func(w *world) { w.do(commit(epoch(0)), OK); w.do(add(epoch(0), 1), OK) }, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			w := ongoing(t)
			w.sleep(4 * time.Second)
			one.after4s(w)
			w.sleep(one.left - tick)
			w.is(Ongoing)
			w.sleep(4 * tick)
			w.is(CompleteAbort)
			if m := w.markers[1][len(w.markers[1])-1]; m.Commit || m.Epoch != 0 {
				t.Errorf("the marker is %+v", m)
			}
		})
	}
}

func TestATimeoutInTheLastEpochWaitsForANewID(t *testing.T) {
	w := newWorld(t)
	w.do(initBy(Nobody), OK)
	w.state.Find("x").Producer.Epoch = lastEpoch
	w.do(add(epoch(lastEpoch), 1), OK)
	w.nextID = -1
	w.sleep(11 * time.Second)
	w.is(Ongoing)
	w.nextID = 8
	w.sleep(2 * tick)
	w.is(CompleteAbort)
	if m, p := w.markers[1][0], w.state.Find("x").Producer; m.ProducerID != 7 || m.Epoch != lastEpoch || p != (Producer{8, 0}) {
		t.Errorf("marker %+v, producer %+v", m, p)
	}
}

func TestRequestsInTheLastEpochGetANewID(t *testing.T) {
	for _, c := range []Command{initBy(Nobody), abort2(epoch(lastEpoch))} {
		w := newWorld(t)
		w.do(initBy(Nobody), OK)
		w.state.Find("x").Producer.Epoch = lastEpoch
		if a := w.do(c, OK); a.Producer != (Producer{8, 0}) {
			t.Errorf("%+v: %+v", c, a)
		}
	}
}

func TestUnusedIDsExpire(t *testing.T) {
	const hourMs = 3_600_000
	w := ongoing(t)
	for i := range mostExpired + 1 {
		w.state.put(&Transaction{ID: fmt.Sprint("idle ", i), SinceMs: 100})
	}
	for _, one := range []struct{ nowMs, left int64 }{{0, mostExpired + 2}, {hourMs + 100, mostExpired + 2}, {hourMs + 101, 2}, {9 * hourMs, 1}} {
		w.c.Expire(one.nowMs)
		if w.sleep(tick); int64(w.state.Len()) != one.left {
			t.Fatalf("at %d ms there are %d ids, want %d", one.nowMs, w.state.Len(), one.left)
		}
	}
	w.is(Ongoing)
}

func TestAnIDThatIsUsedAgainDoesNotExpire(t *testing.T) {
	w := newWorld(t)
	w.do(initBy(Nobody), OK)
	w.begin(initBy(Nobody))
	w.c.Expire(1e9)
	w.sleep(tick)
	w.is(Empty)
}

// TestEveryTransactionEndsInAllItsPartitions sends random requests while entries, answers and markers get lost
// and coordinators change.
func TestEveryTransactionEndsInAllItsPartitions(t *testing.T) {
	decided := 0
	for seed := range uint64(30) {
		w, rng := ongoing(t), rand.New(rand.NewPCG(seed, 1))
		x := w.state.Find("x")
		x.Producer.Epoch, x.Ran.Epoch = lastEpoch-3, lastEpoch-3
		decisions, faults := map[uint64]Transaction{}, true
		w.lose = func() (bool, bool) {
			if x.Phase.preparing() {
				decisions[x.Since] = *x
			}
			return !faults || rng.IntN(8) > 0, !faults || rng.IntN(8) > 0
		}
		var requests []*[]Answer
		for range 200 {
			p := x.Producer
			all := []Command{initBy(Nobody), initBy(p), add(p, 1), add(p, 2), add(p, 1, 3), commit(p), abort(p), commit2(p), abort2(p)}
			requests = append(requests, w.begin(all[rng.IntN(len(all))]))
			if w.down[env.GroupID(1+rng.IntN(3))] = rng.IntN(4) == 0; rng.IntN(20) == 0 {
				w.elect()
			}
			w.sleep(time.Duration(rng.IntN(3)*rng.IntN(200)) * time.Millisecond)
		}
		faults, w.down = false, nil
		if w.sleep(12 * time.Second); x.Phase.active() || len(w.c.jobs) > 0 {
			t.Fatalf("seed %d: %+v has not ended, or has a job", seed, x)
		}
		if slices.ContainsFunc(requests, func(answers *[]Answer) bool { return len(*answers) != 1 }) {
			t.Fatalf("seed %d: a request was not answered exactly once", seed)
		}
		for since, d := range decisions {
			want := producer.Marker{
				Coordinator: ownGroup, Index: since, ProducerID: d.Ran.ID, Epoch: d.Ran.Epoch, Commit: d.Phase == PrepareCommit, TimeMs: d.SinceMs,
			}
			for _, p := range d.Partitions {
				if !slices.Contains(w.markers[p.Group], want) {
					t.Fatalf("seed %d: partition %d lacks %+v", seed, p.Group, want)
				}
			}
		}
		decided += len(decisions)
	}
	if decided < 300 {
		t.Errorf("only %d decisions", decided)
	}
}
