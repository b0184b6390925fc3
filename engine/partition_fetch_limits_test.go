package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
)

// fetchBytesUsed returns how much of Config.FetchBytes is reserved.
func (h *host) fetchBytesUsed() int64 {
	all := h.node.Bounds()
	return all[slices.IndexFunc(all, func(b engine.Bound) bool { return b.Name == "FetchBytes" })].Used
}

func TestAFetchReservesWhatItReads(t *testing.T) {
	w, l := coldWorld(t, 1, nil)
	cold := l.poll(engine.FetchRequest{MaxBytes: 1 << 20})
	w.sleep(readTime / 2)
	used := l.fetchBytesUsed()
	w.sleep(time.Second)
	if read := int64(len(cold.response.Batches)); read < 40_000 || used != read {
		t.Errorf("%d bytes were reserved for a read of %d", used, read)
	}
}

// TestFetchesOfAGroupWaitForTheirTurn asks for much more than FetchBytes. All fetches must get their records, in
// the order in which they were made, and a read from memory must not wait for them.
func TestFetchesOfAGroupWaitForTheirTurn(t *testing.T) {
	const limit = 20_000
	w, l := coldWorld(t, 1, func(c *engine.Config) { c.FetchBytes = limit })
	var polls []*polled
	for range 30 {
		polls = append(polls, l.poll(engine.FetchRequest{MaxBytes: 9000, Group: new(engine.FetchGroup)}))
	}
	warm, single := l.poll(engine.FetchRequest{Offset: 9}), l.poll(engine.FetchRequest{MaxBytes: 9000})
	for range 200 {
		if w.sleep(readTime / 4); l.fetchBytesUsed() > limit {
			t.Fatalf("%d bytes are read at once", l.fetchBytesUsed())
		}
	}
	polls = append(polls, single)
	for i, p := range polls {
		if p.answers != 1 || p.response.Err != engine.None || len(values(t, p.response.Batches)) != 2 || i >= 2 && p.took <= polls[i-2].took {
			t.Fatalf("fetch %d: %d answers after %v, %v, %d bytes", i, p.answers, p.took, p.response.Err, len(p.response.Batches))
		}
	}
	if len(warm.response.Batches) == 0 || warm.took >= readTime {
		t.Errorf("a read from memory got %d bytes after %v", len(warm.response.Batches), warm.took)
	}
}

// TestAGroupReadsNoMoreThanItsResponseHolds checks that nothing is read only to be dropped.
func TestAGroupReadsNoMoreThanItsResponseHolds(t *testing.T) {
	w, l := coldWorld(t, 1, nil)
	g := &engine.FetchGroup{MaxBytes: 20_000}
	var polls []*polled
	for range 6 {
		polls = append(polls, l.poll(engine.FetchRequest{MaxBytes: 9000, MinBytes: 1, MaxWait: time.Hour, Group: g}))
	}
	w.sleep(time.Second)
	var got []int
	for _, p := range polls {
		if p.answers != 1 || p.response.Err != engine.None || p.response.HighWatermark != 10 {
			t.Fatalf("%d answers, %v, high watermark %d", p.answers, p.response.Err, p.response.HighWatermark)
		}
		got = append(got, len(values(t, p.response.Batches)))
	}
	if want := []int{2, 2, 1, 0, 0, 0}; !slices.Equal(got, want) {
		t.Errorf("the fetches got %v batches, want %v", got, want)
	}
}

// TestAResponseIsCompletedBeforeOthersBegin has a fetch that learns late that there is room for it in the response.
func TestAResponseIsCompletedBeforeOthersBegin(t *testing.T) {
	w, l := coldWorld(t, 1, func(c *engine.Config) { c.FetchBytes = 9000 })
	g := &engine.FetchGroup{MaxBytes: 18_000}
	var polls []*polled
	for i := range 10 {
		if i >= 3 {
			g = new(engine.FetchGroup)
		}
		polls = append(polls, l.poll(engine.FetchRequest{MaxBytes: 9000, Group: g}))
	}
	if w.sleep(time.Second); len(polls[2].response.Batches) == 0 || polls[2].took > polls[4].took {
		t.Errorf("the last part has %d bytes after %v; a later request took %v", len(polls[2].response.Batches), polls[2].took, polls[4].took)
	}
}

// TestWaitingFetchesKeepLittle lets fetches wait for more than the log has. Those for which there is no room must
// get what they have read, and the others when their group ends.
func TestWaitingFetchesKeepLittle(t *testing.T) {
	w, l := coldWorld(t, 1, func(c *engine.Config) { c.FetchBytes = 100_000 })
	groups := make([]engine.FetchGroup, 5)
	var polls []*polled
	for i := range groups {
		polls = append(polls, l.poll(engine.FetchRequest{MinBytes: 1 << 20, MaxWait: time.Hour, Group: &groups[i]}))
	}
	answered := func() (n int) {
		w.sleep(time.Second)
		for _, p := range polls {
			if p.answers == 1 && len(values(t, p.response.Batches)) == 10 {
				n++
			}
		}
		return n
	}
	if n := answered(); n != 3 {
		t.Errorf("%d of 5 fetches of 40 KB were answered, although there is room for two", n)
	}
	for i := range groups {
		l.do(groups[i].End)
	}
	if n := answered(); n != 5 {
		t.Errorf("%d of 5 fetches were answered after their groups had ended", n)
	}
}

// TestIdleConsumersStopNoReads fills the list of waiting fetches. A fetch for which there are records must get them.
func TestIdleConsumersStopNoReads(t *testing.T) {
	w, l := coldWorld(t, 1, func(c *engine.Config) { c.MaxWaiters = 3 })
	for range 3 {
		l.poll(engine.FetchRequest{Offset: 10, MinBytes: 1, MaxWait: time.Hour})
	}
	p := l.poll(engine.FetchRequest{MaxBytes: 100})
	if w.sleep(time.Second); p.response.Err != engine.None || !slices.Equal(values(t, p.response.Batches), []string{strings.Repeat("x", 4000)}) {
		t.Errorf("%v, %d bytes", p.response.Err, len(p.response.Batches))
	}
}
