package sweep

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/runs"
)

// remarked returns the report of a shard of two, in which the first runs have a remark.
func remarked(shard uint64, seeds, with int, remark *runs.Remark, accepted ...string) *Report {
	r := newReport("build", 1, 2*uint64(seeds), Shard{Index: shard, Of: 2}, []string{"whole"})
	r.OwnGuest = true
	r.Accepted = accepted
	for i := range seeds {
		o := &Outcome{Passed: true, Ops: Ops{OK: 1}, Probes: map[string]uint64{}}
		if i < with {
			remark.Note(o.Probes, "a detail")
		}
		r.add(r.job(uint64(i)), o, Failure{})
	}
	r.Complete = true
	return r
}

func wantCode(t *testing.T, code int, reports ...*Report) *Report {
	t.Helper()
	r := reports[0]
	var err error
	if len(reports) > 1 {
		if r, err = Merge(reports...); err != nil {
			t.Fatal(err)
		}
	}
	if r, err = ParseReport(encode(t, r)); err != nil {
		t.Fatal(err)
	}
	r.Decide(Demands{})
	var junit strings.Builder
	if err := r.WriteJUnit(&junit); err != nil {
		t.Fatal(err)
	}
	if r.Result.ExitCode != code || strings.Contains(junit.String(), "<failure") != (code != ExitPassed) {
		t.Errorf("got %+v, want the exit code %d\n%s", r.Result, code, &junit)
	}
	return r
}

func TestEachRemarkCountsUntilItIsAccepted(t *testing.T) {
	const n = runs.EnoughRuns / 2
	codeIf := map[bool]int{true: ExitNothingProven, false: ExitPassed}
	for _, remark := range runs.Remarks {
		t.Run(remark.Name, func(t *testing.T) {
			r := wantCode(t, ExitNothingProven, remarked(0, n, n, remark, "x"), remarked(1, n, n, remark, "x"))
			text := strings.Join(r.Result.Untested, "\n")
			order(t, text, remark.What, "a detail", remark.Remedy, "accept: [x, "+remark.Name+"]")

			accepting := remarked(0, n, n, remark, remark.Name)
			wantCode(t, ExitPassed, accepting, remarked(1, n, n, remark, remark.Name))
			wantCode(t, ExitNothingProven, accepting, remarked(1, n, n, remark))

			inOneRun := codeIf[remark.Scope == runs.OneRun || remark.Scope == runs.SomeRuns]
			wantCode(t, inOneRun, remarked(0, n, n, remark), remarked(1, n, n-1, remark))
			wantCode(t, inOneRun, remarked(0, 2*n, 2*n, remark))
			wantCode(t, codeIf[remark.Scope != runs.ManyRuns], remarked(0, 1, 1, remark), remarked(1, 1, 1, remark))

			o := &Outcome{Probes: map[string]uint64{}}
			remark.Note(o.Probes, "")
			if why := new(Registry).Unaccepted(o); (why != "") != (remark.Scope == runs.OneRun) {
				t.Errorf("a single run gets %q", why)
			}
		})
	}
}
