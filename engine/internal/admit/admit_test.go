package admit

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	windowBytes = 1 << 20
	timeout     = time.Minute
)

// rig is a window whose requests are names. It is also the window's clock.
type rig struct {
	env.Clock
	t        *testing.T
	window   *Window[string]
	queues   []*Queue[string]
	now      time.Duration
	posted   []func()
	lowRoom  bool // the journal is nearly full
	ended    bool // the node does not serve any more
	proposed []string
	tickets  map[string]*Ticket[string]
	timeouts map[string]time.Duration
	refused  map[string]error
}

func newRig(t *testing.T) *rig {
	r := &rig{
		t: t, tickets: map[string]*Ticket[string]{}, timeouts: map[string]time.Duration{}, refused: map[string]error{},
	}
	r.window = NewWindow[string](Config{
		WindowBytes: windowBytes, MaxWaiting: 3, Clock: r, Headroom: r.headroom, Ready: func() bool { return !r.ended },
	})
	return r
}

func (r *rig) Monotonic() time.Duration { return r.now }

func (r *rig) Post(f func()) { r.posted = append(r.posted, f) }

func (r *rig) headroom(most int64) int64 {
	if r.lowRoom {
		return 0
	}
	return most
}

func (r *rig) endTurn() {
	for len(r.posted) > 0 {
		f := r.posted[0]
		r.posted = r.posted[1:]
		f()
	}
}

func (r *rig) tickAfter(d time.Duration) {
	r.now += d
	for _, q := range r.queues {
		q.Tick(r.now)
	}
	r.endTurn()
}

func (r *rig) acknowledge(names ...string) {
	for _, name := range names {
		r.tickets[name].Answered(true)
		r.endTurn()
	}
}

// wantProposed checks the batches that were proposed since its last call.
func (r *rig) wantProposed(names string) {
	r.t.Helper()
	if !slices.Equal(r.proposed, strings.Fields(names)) {
		r.t.Fatalf("%v were proposed, want [%s]", r.proposed, names)
	}
	r.proposed = nil
}

type partition struct {
	*Queue[string]
	rig        *rig
	topic      string
	backlogged bool
	notLeader  error
	needsTicks bool
}

func (r *rig) partition(topic string, route uint64) *partition {
	p := &partition{rig: r, topic: topic}
	p.Queue = r.window.NewQueue(Partition[string]{
		Route:       func() uint64 { return route },
		Leads:       func() bool { return p.notLeader == nil },
		Backlogged:  func() bool { return p.backlogged },
		CheckLeader: func() error { return p.notLeader },
		Propose: func(name string, left time.Duration, t *Ticket[string]) {
			r.proposed = append(r.proposed, name)
			r.tickets[name] = t
			r.timeouts[name] = left
		},
		Refuse:    func(name string, err error) { r.refused[name] = err },
		NeedTicks: func() { p.needsTicks = true },
	})
	r.queues = append(r.queues, p.Queue)
	return p
}

func (p *partition) send(bytes int, names ...string) {
	for _, name := range names {
		p.Add(Batch[string]{Request: name, Bytes: bytes, Topic: p.topic, Timeout: timeout})
		p.rig.endTurn()
	}
}

func TestABatchTakesRoomUntilItsAnswer(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.send(100, "a", "b")
	r.wantProposed("a b")
	if used := r.window.UsedBytes(); used != 2*(100+batchCostBytes)+partitionCostBytes || p.Idle() || !p.needsTicks {
		t.Errorf("%d bytes are used; idle: %v; asked for ticks: %v", used, p.Idle(), p.needsTicks)
	}
	r.tickets["a"].Answered(false)
	r.acknowledge("b")
	if r.window.load != (load{}) || len(r.window.routes) > 0 || !p.Idle() {
		t.Errorf("the answers have left %+v in %d routes", r.window.load, len(r.window.routes))
	}
}

func TestTopicsAndTheirPartitionsTakeTurns(t *testing.T) {
	r := newRig(t)
	r.partition("a", 1).send(windowBytes, "a1", "a2", "a3")
	r.partition("a", 1).send(windowBytes, "a'")
	r.partition("b", 1).send(windowBytes, "b1", "b2")
	for _, name := range []string{"a1", "a2", "b1", "a'", "b2", "a3"} {
		r.wantProposed(name)
		r.acknowledge(name)
	}
}

func TestTheBatchesThatHaveGatheredAreProposedTogether(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.send(windowBytes, "large")
	p.send(100, "a", "b", "c")
	r.wantProposed("large")
	r.now += 10 * time.Second
	r.acknowledge("large")
	r.wantProposed("a b c")
	if left := r.timeouts["a"]; left != timeout-10*time.Second {
		t.Errorf("%v are left of the timeout", left)
	}
}

func TestARouteGetsItsShareOfAFullWindow(t *testing.T) {
	r := newRig(t)
	r.partition("t", 1).send(2*windowBytes, "slow1", "slow2")
	r.partition("t", 2).send(windowBytes/5, "a", "b", "c")
	r.wantProposed("slow1 a b")
}

func TestAQuietTopicPassesAndNarrowsASlowRoute(t *testing.T) {
	for took, want := range map[time.Duration]string{quietDelay: "b1 b2", quietDelay + 1: "b1"} {
		r := newRig(t)
		busy := r.partition("busy", 1)
		busy.send(100, "fast")
		busy.send(windowBytes, "large")
		r.now += time.Millisecond
		r.acknowledge("fast")
		busy.send(windowBytes/3, "b1", "b2")
		r.partition("quiet", 1).send(100, "q")
		r.wantProposed("fast large q")
		r.now += took
		r.acknowledge("q", "large")
		r.wantProposed(want)
	}
}

func TestTheWindowShrinksWithTheRoomInTheJournal(t *testing.T) {
	r := newRig(t)
	r.lowRoom = true
	r.partition("t", 1).send(100, "a", "b")
	r.wantProposed("a")
}

func TestAStuckPartitionLeavesItsRoomUntilAnAcknowledgement(t *testing.T) {
	r := newRig(t)
	stuck := r.partition("t", 1)
	stuck.send(100, "s1", "s2")
	stuck.send(windowBytes, "s3", "s4")
	r.partition("t", 1).send(100, "other")
	r.tickAfter(stuckAfter - 1)
	r.wantProposed("s1 s2 s3")
	r.tickAfter(1)
	r.wantProposed("other")
	r.tickets["s3"].Answered(false)
	r.endTurn()
	r.wantProposed("")
	r.acknowledge("s1")
	r.wantProposed("s4")
}

func TestABackloggedPartitionWaitsAlthoughThereIsRoom(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.backlogged = true
	p.send(100, "a")
	r.tickAfter(time.Millisecond)
	r.wantProposed("")
	if p.Idle() || !p.needsTicks {
		t.Error("a waiting batch would get no ticks")
	}
	p.backlogged = false
	r.tickAfter(time.Millisecond)
	r.wantProposed("a")
}

func TestBatchesAreRefusedIfTooManyWaitOrTooLittleTimeIsLeft(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.backlogged = true
	p.Add(Batch[string]{Request: "short", Timeout: time.Second})
	p.send(100, "a", "b", "excess")
	for _, step := range []struct {
		at      time.Duration
		refused int
	}{
		{time.Second/2 - 1, 1}, {time.Second / 2, 2}, {timeout - time.Second - 1, 2}, {timeout - time.Second, 4},
	} {
		r.tickAfter(step.at - r.now)
		if len(r.refused) != step.refused {
			t.Errorf("refused after %v: %v", step.at, r.refused)
		}
	}
	if !errors.Is(r.refused["excess"], ErrOverloaded) || !errors.Is(r.refused["a"], ErrOverloaded) {
		t.Errorf("the reasons are %v", r.refused)
	}
}

func TestNoBatchWaitsForAFormerLeader(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.send(windowBytes, "a", "b")
	p.notLeader = errors.New("deposed")
	r.tickAfter(time.Millisecond)
	if len(r.refused) != 1 || !errors.Is(r.refused["b"], p.notLeader) {
		t.Errorf("refused: %v", r.refused)
	}
	p.send(windowBytes, "c")
	r.wantProposed("a c")
}

func TestReleasedRoomIsNotGivenBackTwice(t *testing.T) {
	r := newRig(t)
	p := r.partition("t", 1)
	p.send(windowBytes, "a")
	r.tickets["a"].Release()
	p.send(windowBytes, "b", "c")
	r.acknowledge("a")
	r.wantProposed("a b")
}

func TestANodeThatHasEndedGivesNoTurns(t *testing.T) {
	r := newRig(t)
	r.partition("t", 1).send(windowBytes, "a", "b")
	r.ended = true
	r.acknowledge("a")
	r.wantProposed("a")
}
