package groups_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestNoPartitionHasTwoReaders starts, crashes and stops readers at random. Meanwhile topics
// change, other nodes become the coordinator, and entries of the log are lost. No partition may
// ever have two readers. When the faults are over, each partition must have a reader, and all
// readers must have the same number of partitions.
func TestNoPartitionHasTwoReaders(t *testing.T) {
	runs := shorttest.Choose(30, 200)
	if os.Getenv("LOCKSTEP_LONG") != "" {
		runs = 5_000
	}
	for seed := range runs {
		if t.Run(fmt.Sprint(seed), func(t *testing.T) { turmoil(t, rand.New(rand.NewPCG(uint64(seed), 0))) }); t.Failed() {
			return
		}
	}
}

func turmoil(t *testing.T, random *rand.Rand) {
	w := newWorld(t)
	chance := func(percent int) bool { return random.IntN(100) < percent }
	var all []*reader
	add := func() {
		r := w.reader(fmt.Sprintf("reader-%d", len(all)), "a", "b")
		r.slow = time.Duration(random.IntN(5000)) * time.Millisecond
		if chance(20) {
			r.assignor = new("range")
		}
		r.adopted = func(p groups.Partition) {
			for _, other := range all {
				if other != r && other.owned.Has(p) {
					t.Fatalf("after %v, %s and %s read partition %v", time.Duration(w.k.Now()), r.id, other.id, p)
				}
			}
		}
		all = append(all, r)
		r.start()
	}
	for range 40 {
		switch r := random.IntN(12); {
		case r < 4 && len(all) < 8:
			add()
		case r == 5:
			w.topics.put("a", int32(random.IntN(9)))
		case r == 6:
			w.topics.put("b", int32(random.IntN(5)))
		case r == 7:
			w.elect()
		case r < 11 && len(all) > 0:
			one := all[random.IntN(len(all))]
			switch {
			case one.stopped:
				one.start()
			case chance(50):
				one.crash()
			default:
				one.leave(-1)
			}
		}
		w.late = chance(20)
		w.refuse = groups.OK
		if chance(10) {
			w.refuse = groups.CoordinatorNotAvailable
		}
		w.sleep(time.Duration(random.IntN(12_000)) * time.Millisecond)
	}
	w.late, w.refuse = false, groups.OK
	w.topics.put("a", 6)
	w.topics.put("b", 3)
	add()
	w.sleep(3 * time.Minute)
	var loads []int
	sum := 0
	for _, r := range all {
		if !r.stopped {
			loads = append(loads, len(r.owned))
			sum += len(r.owned)
		}
	}
	if even := slices.Max(loads)-slices.Min(loads) <= 1 || w.state.Group("g").Consumers.Assignor() == "range"; sum != 9 || !even {
		t.Errorf("the readers have %v partitions: %+v", loads, w.c.Describe("g"))
	}
}
