package sweep

import (
	"fmt"
	"strings"
)

// Cells returns the exploration in words, as table rows. Each row has a title and a text.
func (e *Exploration) Cells() [][]string {
	var curve []string
	for _, p := range e.Curve {
		curve = append(curve, fmt.Sprintf("%s after %s", thousands(p.Behaviours), thousands(p.Runs)))
	}
	curve[0] += " run"
	next := "too few runs for an estimate"
	if text := e.NextText(); text != "" {
		next = text + " likely to show new behaviour"
	}
	return [][]string{
		{"behaviours", fmt.Sprintf("%s reached, %s of them by one run only", thousands(e.Behaviours), thousands(e.Once))},
		{"discovery", strings.Join(curve, ", ")},
		{"next run", next},
		{"not seen yet", "probably at least " + thousands(e.missing()) + " behaviours"},
	}
}

// NextText estimates how probable it is that the next run shows new behaviour. The result is a text
// such as "1.5%", or "" if there are too few runs for an estimate.
func (e *Exploration) NextText() string {
	percent := 100 * e.NextIsNew
	switch runs := e.runs(); {
	case e.NovelRuns == 0 && runs <= 3:
		return ""
	case e.NovelRuns == 0:
		return "less than " + shortPercent(300/float64(runs))
	default:
		return shortPercent(percent)
	}
}

// shortPercent formats a percentage with about two digits.
func shortPercent(percent float64) string {
	if percent >= 10 {
		return fmt.Sprintf("%.0f%%", percent)
	}
	return fmt.Sprintf("%.2g%%", percent)
}

func (e *Exploration) runs() uint64 { return e.Curve[len(e.Curve)-1].Runs }

// missing returns Unseen, rounded to a whole number. Unseen estimates how many behaviours no run
// has reached.
func (e *Exploration) missing() uint64 { return uint64(max(e.Unseen, 0) + 0.5) }

// MatrixTitle is the title of the table that shows a Matrix.
const MatrixTitle = "Faults by protocol phase of the groups that they struck, in runs"
