package sweep

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

// excusedSweep returns a report in which every second seed compacts. The oracle compaction makes a check if the seed is a
// multiple of `every`, and an excuse applies in each run that compacts.
func excusedSweep(seeds uint64, shard Shard, scenario string, every uint64, backwards bool) *Report {
	r := newReport("build", 1, seeds, shard, []string{scenario})
	for n := range r.total() {
		if backwards {
			n = r.total() - 1 - n
		}
		job := r.job(n)
		o := passed(job.Seed)
		o.Concerned = []string{"lost-write"}
		if job.Seed%2 == 0 {
			o.Concerned = append(o.Concerned, "compaction")
			o.Excused = []excuse.Cost{{Oracle: "compaction", Excuse: "full", Checks: 2}, {Oracle: "lost-write", Excuse: "deleted", Checks: 50}}
		}
		if job.Seed%every == 0 {
			o.Oracles = append(o.Oracles, Verdict{Name: "compaction", Checked: 1})
		}
		r.add(job, o, Failure{})
	}
	r.Complete = true
	return r
}

func TestSharesAddUpInAnyOrder(t *testing.T) {
	want := []Share{
		{"compaction", Chances{100, 20}, Chances{100, 20}, []ExcuseCost{{"full", 80, 200}}},
		{"lost-write", Chances{200, 200}, Chances{200, 200}, []ExcuseCost{{"deleted", 0, 5000}}},
	}
	whole := excusedSweep(200, Shard{}, "mixed", 5, false)
	merged, err := Merge(excusedSweep(200, Shard{Index: 1, Of: 2}, "mixed", 5, true), excusedSweep(200, Shard{Index: 0, Of: 2}, "mixed", 5, true))
	if err != nil {
		t.Fatal(err)
	}
	read, err := ParseReport(encode(t, whole))
	if err != nil {
		t.Fatal(err)
	}
	for name, r := range map[string]*Report{"whole": whole, "merged": merged, "read": read} {
		if !reflect.DeepEqual(r.Shares, want) {
			t.Errorf("%s: %+v, want %+v", name, r.Shares, want)
		}
	}
	whole.Shares[0].CouldFail = 101
	if _, err := ParseReport(encode(t, whole)); !errors.Is(err, ErrReport) {
		t.Errorf("a share above 100%% is read with the error %v", err)
	}
}

func TestOnlyAClearlyWeakOracleFailsASweep(t *testing.T) {
	for name, c := range map[string]struct {
		r    *Report
		want []string
	}{
		"a fifth":          {excusedSweep(200, Shard{}, "mixed", 5, false), []string{"compaction (20% of 100 runs)"}},
		"never a check":    {excusedSweep(200, Shard{}, "mixed", 1000, false), []string{"compaction (0% of 100 runs)"}},
		"just below half":  {excusedSweep(202, Shard{}, "mixed", 4, false), nil},
		"a small sweep":    {excusedSweep(199, Shard{}, "mixed", 5, false), nil},
		"another scenario": {excusedSweep(200, Shard{}, "other", 5, false), nil},
	} {
		if got := c.r.Weak(); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if (Chances{Runs: 9}).clearlyBelowHalf() || !(Chances{Runs: 10}).clearlyBelowHalf() {
		t.Error("ten runs without a check must be the least that is clear")
	}
}

func TestPagesShowSharesAndCosts(t *testing.T) {
	r := excusedSweep(200, Shard{}, "mixed", 1000, false)
	r.addVerdict(Verdict{Name: "rest"})
	r.addVerdict(Verdict{Name: checker.Memory})
	var pages bytes.Buffer
	if err := errors.Join(r.WriteMarkdown(&pages), r.WriteHTML(&pages)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| compaction | 0 | 0 | 0% of 100 runs |", "| rest | 0 | 0 | no run with its subject |", "| memory | 0 | 0 | any run |",
		"| full | compaction | 100 | 200 |\n| deleted | lost-write | 0 | 5,000 |",
		"<td>lost-write<td>1,000<td>0<td>100% of 200 runs", "<td>full<td>compaction<td>100<td>200",
	} {
		if !strings.Contains(pages.String(), want) {
			t.Errorf("the pages lack %q", want)
		}
	}
}
