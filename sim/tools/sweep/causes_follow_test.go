package sweep

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/known"
)

// inTurn returns a violation for each word, one after the other.
func inTurn(words string) (all []known.Violation) {
	for i, word := range strings.Fields(words) {
		all = append(all, known.Violation{Oracle: "always", Message: word, AtNs: int64(i + 1), Stack: []string{"db.Open db.go:1"}})
	}
	return all
}

func outline(r *Report) string {
	var words []string
	for _, c := range r.Following(0) {
		words = append(words, c.Pattern.Promise.Words)
		for _, later := range r.Following(c.Number) {
			words = append(words, "+"+later.Message)
		}
	}
	return strings.Join(words, " ")
}

func TestConsequencesStandUnderTheirCause(t *testing.T) {
	r := reportWith(inTurn("torn stuck late"), inTurn("torn stuck stale panic"), inTurn("stale stuck"), inTurn("torn"))
	if got := outline(r); got != "panic stale torn +late +stuck" || !strings.HasPrefix(r.CausesTitle(), "3 causes") {
		t.Errorf("%s: %s", r.CausesTitle(), got)
	}
	r.Judge(known.List{{Name: "torn", Pattern: r.Causes[2].Pattern}})
	r.Conclude()
	if got := outline(r); r.Failed != 3 || got != "panic stale stuck +late" {
		t.Errorf("with a known cause, %d runs fail for %s", r.Failed, got)
	}
}

func TestShrinkingShowsThatAFailureIsNoConsequence(t *testing.T) {
	r := reportWith(inTurn("often rare"), inTurn("often"))
	r.setSample(&Sample{Job: r.job(0), Effort: Isolated, Run: known.Run{Violations: inTurn("rare")}})
	r.Conclude()
	if got := outline(r); got != "rare often" {
		t.Errorf("the causes are %s", got)
	}
}

func TestAFrequentFailureIsRepeatedAFewTimes(t *testing.T) {
	var r repetitions
	r.begin(&Report{})
	var repeated []int
	for run := 1; run <= 300; run++ {
		words := fmt.Sprintf("often %c", 'a'+run%26)
		if run == 7 {
			words = "rare"
		}
		if r.grant(&Outcome{shown: &known.Run{Violations: inTurn(words)}}) {
			repeated = append(repeated, run)
		}
	}
	if fmt.Sprint(repeated) != "[1 7 100 150]" {
		t.Errorf("the runs %v are repeated", repeated)
	}
}
