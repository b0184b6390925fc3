package steps

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// pattern is a Fault.Where: the name of a step, from which the groups and any part of the call site may be left out.
type pattern struct {
	text  string
	known map[*step]bool
}

func parsePattern(where string) pattern {
	return pattern{text: normalized(where), known: map[*step]bool{}}
}

var spelling = strings.NewReplacer("->", " → ", "→", " → ")

func normalized(name string) string {
	return strings.Join(strings.Fields(strings.ToLower(spelling.Replace(name))), " ")
}

func (p pattern) matches(s *step) bool {
	matches, known := p.known[s]
	if !known {
		matches = p.names(s.Step)
		p.known[s] = matches
	}
	return matches
}

func (p pattern) names(s timeline.Step) bool {
	rest := strings.TrimSpace(strings.TrimPrefix(p.text, normalized(s.Who())+":"))
	action := normalized(s.Action())
	if file, grows := strings.CutPrefix(action, growVerb+" "); grows && s.OnDisk() &&
		strings.HasPrefix(rest, "write ") {
		action = "write " + file // growing is a kind of writing
	}
	rest, found := strings.CutPrefix(rest, action)
	site, hasSite := strings.CutPrefix(rest, " at ")
	return found && (rest == "" || (hasSite && world.NamesPlace(site, normalized(s.Site))))
}

// whyNoStep returns why a fault has not begun at a step.
func (t *Tracker) whyNoStep(f *schedule.Fault) string {
	i := slices.IndexFunc(t.waiting, func(w *waiting) bool { return w.Fault == f })
	if i < 0 {
		return "its step came, but the phase with faults ended during its delay"
	}
	w := t.waiting[i]
	first := slices.IndexFunc(t.steps, w.pattern.matches)
	switch {
	case f.HasDigest():
		return "no step with that digest occurred where the fault can strike"
	case f.Unpinned():
		return "the run chose no step for it"
	case len(t.steps) == 0:
		return fmt.Sprintf("no step is named %q; the programs have sent and written nothing", f.Where)
	case first < 0:
		return fmt.Sprintf("no step is named %q; the nearest are %s", f.Where, strings.Join(t.nearest(w.pattern.text), ", "))
	case w.count > 0:
		return fmt.Sprintf("it waits for occurrence %d of %q, and the phase with faults ended after occurrence %d", f.Nth, f.Where, w.count)
	case w.unfit && f.OnConnection() && t.steps[first].OnDisk():
		return fmt.Sprintf("%q is an operation of a disk, and a %s needs a message", f.Where, f.Kind)
	case w.unfit:
		return fmt.Sprintf("%q occurred, but not on a server or process that the fault can strike; check its nodes and its side", f.Where)
	}
	return fmt.Sprintf("%q occurred, but not while the fault was waiting", f.Where)
}

// nearest returns the quoted names of the three steps that are most like a text.
func (c *catalog) nearest(text string) (names []string) {
	score := map[string]int{}
	for _, s := range c.steps {
		name := s.Step
		if !strings.Contains(text, " at ") {
			name.Site = ""
		}
		quoted := fmt.Sprintf("%q", name)
		if _, has := score[quoted]; !has {
			score[quoted] = max(likeness(text, normalized(name.String())), likeness(text, normalized(name.Action())))
			names = append(names, quoted)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(score[b], score[a]) })
	return names[:min(len(names), 3)]
}

// likeness returns the share of the pairs of adjacent bytes that two texts have in common (Dice's coefficient), in
// thousandths.
func likeness(a, b string) int {
	pairs := map[string]int{}
	for i := range len(a) - 1 {
		pairs[a[i:i+2]]++
	}
	common := 0
	for i := range len(b) - 1 {
		if pair := b[i : i+2]; pairs[pair] > 0 {
			pairs[pair]--
			common++
		}
	}
	return 2000 * common / max(len(a)+len(b)-2, 1)
}
