package groups_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// resting is a coordinator of many groups without members. Group i has committed an offset of topic 1 + i%2, i ms
// after the first one. Offsets stay for an hour.
type resting struct {
	k       *sim.Scheduler
	state   *groups.State
	c       *groups.Coordinator
	nowMs   int64
	deleted uint64
	looks   int // calls of Host.Deleted, which come for each offset that is looked at
}

func newResting(count int) *resting {
	r := &resting{k: sim.New(1), state: groups.NewState()}
	host := groups.Host{
		Clock: eventloop.New(r.k), State: func() *groups.State { return r.state }, Retention: time.Hour,
		NowMs: func() int64 { return r.nowMs }, MaxBytes: func() int { return 1 << 20 },
		Deleted: func(topic uint64) bool { r.looks++; return topic == r.deleted },
		Propose: func(data []byte, done func(groups.Code)) { r.state.Apply(machine.Entry{Data: data}); done(groups.OK) },
	}
	r.c = groups.New(host)
	for i := range count {
		r.nowMs++
		offsets := []groups.Offset{{Topic: fmt.Sprint(i % 2), TopicID: uint64(1 + i%2)}}
		r.c.Commit(groups.CommitRequest{Group: fmt.Sprint(i), Generation: -1, Offsets: offsets}, func([]groups.Code) {})
	}
	r.k.Run(r.k.Now() + 1)
	r.c = groups.New(host)
	r.expire(2 + count/5000)
	return r
}

// expire calls Expire several times, a millisecond apart, and returns the most looks that one call has taken.
func (r *resting) expire(calls int) (most int) {
	for range calls {
		r.nowMs, r.looks = r.nowMs+1, 0
		r.c.Expire(r.nowMs)
		r.k.Run(r.k.Now() + 1)
		most = max(most, r.looks)
	}
	return most
}

func TestExpiryLooksOnlyAtWhatIsDue(t *testing.T) {
	const count, topics = 30_000, 2
	r := newResting(count)
	if looks := r.expire(1); looks != topics {
		t.Errorf("%d looks, although nothing is due", looks)
	}
	r.nowMs = time.Hour.Milliseconds() + 100
	if looks, left := r.expire(1), len(r.state.IDs()); looks != topics+100 || left != count-100 || r.state.Group("99") != nil {
		t.Errorf("%d looks have removed %d groups, want the first 100", looks, count-left)
	}
	r.nowMs *= 2
	if most := r.expire(20); most > 10_000 || len(r.state.IDs()) > 0 {
		t.Errorf("%d groups are left, and one call took %d looks", len(r.state.IDs()), most)
	}
}

func TestOffsetsOfADeletedTopicGoBeforeTheyAreDue(t *testing.T) {
	const count = 30_000
	r := newResting(count)
	r.deleted = 2
	if most := r.expire(30); most > 20_000 {
		t.Errorf("one call took %d looks", most)
	}
	for i := range count {
		if g := r.state.Group(fmt.Sprint(i)); len(g.Offsets) != 1-i%2 {
			t.Fatalf("group %d has %+v", i, g.Offsets)
		}
	}
	if looks := r.expire(1); looks != 1 {
		t.Errorf("%d looks, although nothing is due any more", looks)
	}
}

// BenchmarkExpire measures the periodic work of a coordinator at which nothing is due.
func BenchmarkExpire(b *testing.B) {
	for _, count := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(count, " groups"), func(b *testing.B) {
			r := newResting(count)
			for b.Loop() {
				r.c.Expire(r.nowMs)
			}
		})
	}
}
