package sweep

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/runs"
)

func TestEachFormHasTheVerdictOfTheExitCode(t *testing.T) {
	never := func(r *Report) { r.Probes[runs.Sometimes+"a retry"] = ProbeCount{} }
	stop := func(r *Report) { r.Complete = false }
	for name, c := range map[string]struct {
		change   func(*Report)
		demands  Demands
		code     int
		headline string
	}{
		"no operation":       {change: func(r *Report) { r.Ops.OK = 0 }, code: 4, headline: "no operation succeeded"},
		"no contact":         {change: func(r *Report) { r.Counters[runs.WithClients] = 1 }, code: 4, headline: "no client reached"},
		"never held":         {change: never, code: 4, headline: "held in no run"},
		"need not hold":      {change: never, demands: Demands{SometimesOptional: true}, headline: "all passed"},
		"a shard is missing": {change: stop, demands: Demands{Complete: true}, code: 130, headline: "then stopped"},
		"may be incomplete":  {change: stop, headline: "then stopped"},
	} {
		r := newReport("build", 1, 1, Shard{}, []string{"whole"})
		r.add(Job{Scenario: "whole", Seed: 1}, &Outcome{Passed: true, Ops: Ops{OK: 1}}, Failure{})
		r.Complete = true
		c.change(r)
		r.Decide(c.demands)
		var json, junit, markdown, html strings.Builder
		if err := errors.Join(r.Write(&json), r.WriteJUnit(&junit), r.WriteMarkdown(&markdown), r.WriteHTML(&html)); err != nil {
			t.Fatal(err)
		}
		has := func(form *strings.Builder, words string, want bool) {
			if strings.Contains(form.String(), words) != want {
				t.Errorf("%s: want %q: %v, in\n%s", name, words, want, form)
			}
		}
		has(&json, fmt.Sprint(`"exitCode": `, c.code), true)
		has(&junit, "<failure", c.code != 0)
		has(&junit, `failures="1" time=`, c.code != 0)
		has(&markdown, c.headline, true)
		has(&html, c.headline, true)
		has(&html, `<h1 class="failed"`, c.code != 0)
	}
}

func TestTheTextOfUsersStaysText(t *testing.T) {
	const text = "<b> [a](b) *c* __d__ e_f &lt; ~g~ $h$ ``` \\| \x1b[2J\u202e"
	const escaped = "\\<b> \\[a](b) \\*c\\* \\_\\_d\\_\\_ e_f \\&lt; \\~g\\~ \\$h\\$ \\`\\`\\` \\\\\\| \\\\x1b\\[2J\\\\u202e"
	r := sampleReport()
	r.Programs = true
	r.Probes[runs.Sometimes+text] = ProbeCount{}
	r.Unrecoverable.add(r, r.job(0), text)
	r.FailedRuns[0].Violations[0].Message = text
	r.Conclude()
	r.Origin = Origin{Commit: "c0ffee", Commands: []string{text}}
	var markdown, html strings.Builder
	if err := errors.Join(r.WriteMarkdown(&markdown), r.WriteHTML(&html)); err != nil {
		t.Fatal(err)
	}
	page := markdown.String()
	if strings.Count(page, escaped) != 2 || strings.Count(page, "````") != 6 ||
		strings.ContainsAny(page, "\x1b\u202e") {
		t.Error(page)
	}
	if page = html.String(); !strings.Contains(page, "&lt;b&gt; [a]") || strings.ContainsAny(page, "\x1b\u202e") {
		t.Error(page)
	}
}
