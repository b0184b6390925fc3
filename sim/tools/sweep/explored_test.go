package sweep

import (
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// handMade is a sweep of five runs whose behaviours can be counted by hand. The behaviours a to d are
// rare situations (runs.Probe), and e is a crash during an election.
//
//	seed 1: a b
//	seed 2: a
//	seed 3: a b c e
//	seed 4: a
//	seed 5: a d
//
// Each of c, d and e was reached by exactly one run, and b by exactly two. Seeds 3 and 5 have behaviours
// that no other seed has.
func handMade() *Report {
	r := newReport("build", 1, 5, Shard{}, []string{"mixed"})
	r.Probes = map[string]ProbeCount{}
	for n, names := range []string{"ab", "a", "abc", "a", "ad"} {
		o := reaching(uint64(n+1), strings.Split(names, "")...)
		if n == 2 {
			o.Struck = map[string]map[string]uint64{"crash": {"electing": 3}}
		}
		r.add(r.job(uint64(n)), o, Failure{})
	}
	return r
}

func TestExplorationOfFiveRuns(t *testing.T) {
	want := &Exploration{
		Behaviours: 5, Once: 3, Twice: 1, NovelRuns: 2,
		NextIsNew: 0.4,                     // 2 of 5 runs
		Unseen:    4.0 / 5 * 3 * 2 / 2 / 2, // (runs-1)/runs * once*(once-1) / (2*(twice+1))
		Curve:     []CurvePoint{{1, 2}, {2, 2}, {5, 5}},
	}
	got := handMade().explore()
	if math.Abs(got.Unseen-want.Unseen) > 1e-9 {
		t.Errorf("unseen: %v, want %v", got.Unseen, want.Unseen)
	}
	got.Unseen = want.Unseen
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	var found []string
	for _, d := range handMade().Discoveries() {
		found = append(found, d.Behaviour+"@"+string(rune('0'+d.Number)))
	}
	if all := strings.Join(found, ", "); all != "a@1, b@1, c@3, crash in phase electing@3, d@5" {
		t.Errorf("discoveries: %s", all)
	}
}

// TestNumbersOfDiscoveriesSkipMissingRuns checks a sweep that was stopped before the run of seed 2
// had ended, while another worker had already finished a later seed. Discovery.Number must count
// only the runs that took place.
func TestNumbersOfDiscoveriesSkipMissingRuns(t *testing.T) {
	r := newReport("build", 1, 4, Shard{}, []string{"mixed"})
	for _, n := range []uint64{3, 0, 2} {
		r.add(r.job(n), reaching(n+1, string(rune('a'+n))), Failure{})
	}
	for i, d := range r.Discoveries() {
		if d.Number != uint64(i+1) {
			t.Errorf("%s of seed %d has number %d, want %d", d.Behaviour, d.First.Seed, d.Number, i+1)
		}
	}
}

func TestMatrixCountsRunsAndFaults(t *testing.T) {
	r := handMade()
	r.addStruck("of-another-build", "unheard-of", ProbeCount{Runs: 1, Times: 1, First: RunName{"mixed", 2}})
	r.addStruck(cluster.Crash, "steady", ProbeCount{Runs: 2, Times: 5, First: RunName{"mixed", 4}})
	m := r.Matrix()
	if len(m.Rows) != 2 || m.Rows[0].Kind != cluster.Crash || m.Rows[0].Family != "processes" || m.Rows[1].Family != "" {
		t.Fatalf("rows %+v", m.Rows)
	}
	got := map[string]uint64{}
	for i, phase := range m.Phases {
		if n := m.Rows[0].Counts[i]; n.Runs > 0 {
			got[phase] = n.Times
		}
	}
	if want := map[string]uint64{"electing": 3, "steady": 5}; !reflect.DeepEqual(got, want) {
		t.Errorf("crash: %v, want %v", got, want)
	}
	if last := m.Phases[len(m.Phases)-1]; last != "unheard-of" || m.Rows[1].Counts[len(m.Phases)-1].Runs != 1 {
		t.Errorf("the last phase is %s, row %+v", last, m.Rows[1])
	}
}

func TestReportWithForeignDiscoveriesIsRefused(t *testing.T) {
	for _, c := range []struct{ old, now string }{
		{`"mixed 3"`, `"mixed 6"`},
		{`"runs": 5`, `"runs": 6`},
		{`"mixed 3"`, `"other 3"`},
		{`"mixed 3"`, `"mixed"`},
	} {
		text := string(encode(t, handMade()))
		if !strings.Contains(text, c.old) {
			t.Fatalf("the report has no %s", c.old)
		}
		if _, err := ParseReport([]byte(strings.Replace(text, c.old, c.now, 1))); err == nil {
			t.Errorf("a report with %s was accepted", c.now)
		}
	}
}
