package steps

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func TestKindsOfFilesHaveNoValues(t *testing.T) {
	for path, want := range map[string]string{
		"data/000012.log": "*.log", "data/base/5/16384": "base/*/*", "db/MANIFEST-000004": "MANIFEST-*", "q/tmpab_cdxyz": "tmp*",
		"d/undo.data.117-3.tmp": "undo.data.*.tmp", "etc/sedAbCxyZ": "etc/*", "a/my [file]": "my??file]", "d/currentEpoch": "currentEpoch",
		"x/0f8fad5b-dcba-469f-a165-70867728950e.json": "*.json", "d/\xff\n": "d/??", "q/chunk007": "chunk*",
		"tmp/a1b2c_ks": "tmp/*", "tmp/qbdxlmoz": "tmp/*", "data/manifest": "manifest",
	} {
		f := schedule.Fault{File: kindOfFile(path)}
		if f.File != want || !f.FileMatcher()(path) {
			t.Errorf("%q is of the kind %q, want %q, which must match it", path, f.File, want)
		}
	}
}

func TestTheNumberOfNamesIsBounded(t *testing.T) {
	c := newCatalog()
	for i := range 10_000 {
		c.find(timeline.Step{From: "a", To: "b", What: fmt.Sprint("GET /", i)})
		c.find(timeline.Step{From: "a", What: "write log", Site: fmt.Sprint(i)})
	}
	if want := mostActions + 1 + mostSites + 1; len(c.steps) != want {
		t.Errorf("%d steps, want %d", len(c.steps), want)
	}
	if s := c.find(timeline.Step{From: "b", To: "c", What: "COMMIT"}); s.What != "COMMIT" {
		t.Errorf("another link has lost its names: %v", s)
	}
}

func TestFrequentStepsWeighLittleMoreThanRareOnes(t *testing.T) {
	const spanNs = 10e9
	total := func(occurrences int64) (sum int64) {
		var c credit
		for i := range occurrences {
			sum += c.spend(i*spanNs/occurrences, spanNs)
		}
		return sum
	}
	rare := total(4)
	if frequent := total(1_000_000); frequent < rare || frequent > 2*rare {
		t.Errorf("four occurrences weigh %d, and a million %d", rare, frequent)
	}
}

func TestAPinnedFaultCountsFromTheLastPause(t *testing.T) {
	for _, c := range []struct {
		times []int64
		atNs  int64
		nth   int
	}{
		{[]int64{500}, 0, 1},
		{[]int64{0, 0}, 0, 2},
		{[]int64{300, 200, 100}, 250, 1},
		{[]int64{302, 300, 300, 200, 198}, 250, 3},
	} {
		if atNs, nth := startOfBurst(c.times, 0); atNs != c.atNs || nth != c.nth {
			t.Errorf("%v: occurrence %d from %d", c.times, nth, atNs)
		}
	}
}

func TestABusyRunKeepsTheMessagesAroundItsFaults(t *testing.T) {
	var l messageLog
	for i := range int64(50_000) {
		l.add(timeline.Message{AtNs: i})
		if i == 1000 {
			l.keepAround()
		}
	}
	for atNs, want := range map[int64]bool{1: false, 990: true, 1010: true, 20_000: false, 49_999: true} {
		if slices.ContainsFunc(l.all(), func(m timeline.Message) bool { return m.AtNs == atNs }) != want {
			t.Errorf("message %d should be kept: %v", atNs, want)
		}
	}
}
