package sweep

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// shownWith returns a run that has lost a note. Its words are kinds of faults, files that begin with /, places that have
// a colon, and settings.
func shownWith(words string) known.Run {
	r := known.Run{Violations: []known.Violation{{Oracle: "always", Message: "note 7 is gone"}}, Settings: map[string]string{}}
	for word := range strings.FieldsSeq(words) {
		name, value, setting := strings.Cut(word, "=")
		switch {
		case setting:
			r.Settings[name] = value
		case word[0] == '/':
			r.Files = append(r.Files, known.Fact{Text: word})
		case strings.Contains(word, ":"):
			r.Places = append(r.Places, known.Fact{Text: word})
		default:
			r.Faults = append(r.Faults, known.Fact{Text: word})
		}
	}
	return r
}

// reportOf returns a report with a failed run for each text. What follows "->" is what the run has after shrinking.
func reportOf(texts []string) *Report {
	r := newReport("b", 1, uint64(len(texts)), Shard{}, []string{"x"})
	for i, text := range texts {
		before, after, shrunk := strings.Cut(text, "->")
		job, run := r.job(uint64(i)), shownWith(before)
		out := died(job, "always", "note 7 is gone")
		out.shown, out.Faults = &run, map[string]int{}
		for _, f := range run.Faults {
			out.Faults[f.Text]++
		}
		r.add(job, out, failureOf(finished{job: job, out: out}, "dir"))
		if small := shownWith(after); shrunk {
			r.setSample(&Sample{Job: job, Signature: signatureOf(&small.Violations[0]), Effort: Isolated, Schedule: schedule.Defaults(job.Seed), Run: small, Needs: needsOf(&small, 0)})
		}
	}
	r.Conclude()
	return r
}

func TestAGroupIsSplitByWhatItsRunsNeed(t *testing.T) {
	for name, c := range map[string]struct {
		runs []string
		want [][]uint64 // the seeds of each cause
	}{
		"nothing is shrunk": {[]string{"crash pause", "power-loss"}, [][]uint64{{1, 2}}},
		"kinds of faults":   {[]string{"crash rot -> rot", "crash pause -> crash", "crash", "power-loss"}, [][]uint64{{1}, {2, 3, 4}}},
		"a special case": {
			[]string{"crash -> crash", "power-loss crash /d/log -> power-loss /d/log", "power-loss /d/index", "power-loss /d/log /d/index", "crash"},
			[][]uint64{{2, 4}, {1, 3, 5}},
		},
		"files":    {[]string{"rot /d/1.log -> rot /d/1.log", "rot /d/index -> rot /d/index", "rot /d/22.log"}, [][]uint64{{2}, {1, 3}}},
		"places":   {[]string{"crash a.go:1 -> crash a.go:1", "crash b.go:2 -> crash b.go:2", "crash b.go:2"}, [][]uint64{{1}, {2, 3}}},
		"settings": {[]string{"crash a=1 -> crash a=1", "crash b=1 -> crash b=1", "crash a=1"}, [][]uint64{{2}, {1, 3}}},
		"what only shifts the timing": {
			[]string{"crash pause a=1 -> crash pause a=1", "power-loss clog -> crash clog", "crash"}, [][]uint64{{1, 2, 3}},
		},
		"a run that nothing explains": {[]string{"crash -> crash", "crash", "pause clog"}, [][]uint64{{3}, {1, 2}}},
	} {
		r := reportOf(c.runs)
		var got [][]uint64
		for _, cause := range r.Causes {
			var seeds []uint64
			for _, job := range cause.Runs {
				seeds = append(seeds, job.Seed)
			}
			got = append(got, seeds)
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
			continue
		}
		for _, cause := range r.Causes { // naming a cause removes its runs, and no other cause
			again, err := ParseReport(encode(t, r))
			if err != nil {
				t.Fatal(err)
			}
			again.Judge(known.List{{Name: "n", Pattern: cause.Pattern}})
			again.Conclude()
			left := slices.ContainsFunc(again.Failures, func(f Failure) bool { return slices.Contains(cause.Runs, f.Job) })
			hidden := len(again.Causes) != len(r.Causes)-1
			if left || hidden || again.check() != nil {
				t.Errorf("%s: with %+v known, %d runs and %d causes are left: %v", name, cause.Pattern, again.Failed, len(again.Causes), again.check())
			}
		}
	}
}

func TestAWidePatternIsReported(t *testing.T) {
	for condition, runs := range map[string][]string{
		"":      {"crash -> crash", "rot -> rot"},
		"crash": {"crash -> crash", "crash rot -> rot"},
		"pause": {"crash pause", "crash pause -> crash"}, // the shrunk run does without what the pattern asks for
	} {
		r, p := reportOf(runs), known.Pattern{Promise: known.Text{Words: "note * is gone"}}
		if condition != "" {
			p.Faults = [][]string{{condition}}
		}
		r.Judge(known.List{{Name: "wide", Pattern: p}})
		if r.Conclude(); r.Failed != 0 || !strings.HasPrefix(r.KnownMatches[0].Warning(), "matches 2 causes") {
			t.Errorf("%q: %d failed, %+v", runs, r.Failed, r.KnownMatches)
		}
	}
}

var anything = known.List{{Name: "any", Pattern: known.Pattern{Message: []known.Text{{Regexp: "."}}}}}

func TestAKnownFailureDoesNotHideNondeterminism(t *testing.T) {
	r, err := scriptedSweep(t, 2, "fickle").Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r.Judge(anything); r.Nondeterministic() != 2 {
		t.Errorf("%d of 2 runs count as different: %+v", r.Nondeterministic(), r.Failures)
	}
}

// reportWith returns a report with a failed run for each list of violations.
func reportWith(runs ...[]known.Violation) *Report {
	r := newReport("b", 1, uint64(len(runs)), Shard{}, []string{"x"})
	for i, all := range runs {
		job := r.job(uint64(i))
		out := died(job, all[0].Oracle, all[0].Message)
		out.shown = condensed(&known.Run{Violations: all})
		r.add(job, out, failureOf(finished{job: job, out: out}, "dir"))
	}
	r.Conclude()
	return r
}

func TestOneStackIsOneCause(t *testing.T) {
	const (
		again = "exits again and again, although the faults are over: it "
		text  = "has crashed: panic: runtime error: slice bounds out of range [24:0]"
		raw   = "has crashed: panic: (runtime.boundsError) 0xc0002f8d98"
	)
	crash := func(oracle, message, call string) known.Violation {
		return known.Violation{Oracle: oracle, Message: message, Stack: []string{call, "db.Open db.go:1"}}
	}
	const key, logger = "db.readKey key.go:9", "logger.Panic logger.go:3"
	r := reportWith(
		[]known.Violation{crash("crash", "db-1 "+text, key), crash("exit", "db-1 "+again+raw, key)},
		[]known.Violation{crash("crash", "db-2 "+raw, key)},
		[]known.Violation{crash("exit", "db-3 "+again+text, key)},
		[]known.Violation{crash("crash", "db-1 "+text, "db.readKey key.go:20")},
		[]known.Violation{crash("crash", "db has crashed: panic: no index", logger), crash("exit", "db "+again+"has crashed: panic: no index", logger)},
		[]known.Violation{crash("crash", "db has crashed: panic: no log", logger)},
	)
	if len(r.Causes) != 4 || len(r.Causes[3].Runs) != 3 {
		t.Fatalf("the causes are %+v", r.Causes)
	}
	for _, c := range r.Causes {
		if r.Judge(known.List{{Name: "n", Pattern: c.Pattern}}); int(r.Passed) != len(c.Runs) {
			t.Errorf("%+v lets %d runs pass, and its cause has %d", c.Pattern, r.Passed, len(c.Runs))
		}
	}
	if text := r.OutlookText(); !strings.HasPrefix(text, "3 of 6 runs") || !strings.Contains(text, " 50% ") {
		t.Errorf("the outlook is %q", text)
	}
}

func TestThePatternOfALongLineMatchesIt(t *testing.T) {
	long := []known.Violation{{Oracle: "always", Message: strings.Repeat("word ", keptMessage)}}
	if p := reportWith(long).Causes[0].Pattern; !p.Matches(&known.Run{Violations: long}, 0) {
		t.Errorf("%+v does not match", p)
	}
}

func TestAKnownFailureThatDoesNotRepeatIsNondeterminism(t *testing.T) {
	first := passed(1)
	first.Known = []Violation{{Oracle: "always", Known: "old"}}
	if first.Unlike(passed(1)) == "" || first.Unlike(first) != "" {
		t.Errorf("the difference is %q", first.Unlike(passed(1)))
	}
}

func TestAReportStaysValidWithoutItsKnownFailures(t *testing.T) {
	r, out, run := newReport("b", 1, 1, Shard{}, []string{"x"}), passed(1), shownWith("crash a=<!--")
	run.Violations[0].Known = "old"
	out.Known, out.Unproven, out.shown = []Violation{{Known: "old"}}, "no operation succeeded", &run
	r.add(r.job(0), out, Failure{})
	if r.Judge(nil); r.Failed != 1 || r.check() != nil {
		t.Errorf("%d runs have failed: %v", r.Failed, r.check())
	}
	var page strings.Builder
	if err := r.WriteMarkdown(&page); err != nil || !strings.Contains(page.String(), `a=\<!--`) {
		t.Errorf("a setting begins a comment: %v\n%s", err, &page)
	}
}
