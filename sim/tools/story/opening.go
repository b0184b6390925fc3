package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Opening is the first three lines of a story. Each text is a single line.
type Opening struct {
	Promise string `json:"promise"` // the promise that broke
	// Faults names the faults that were injected before the violation. It is empty if they are not known, as in the
	// history of a live cluster.
	Faults string `json:"faults,omitempty"`
	// Needed means that shrinking has shown that the violation needs each of these faults.
	Needed bool   `json:"needed,omitempty"`
	Effect string `json:"effect,omitempty"` // what the faults did; empty if nothing shows which of them matter
	// Faultless means that the violation also occurs without any fault.
	Faultless bool `json:"faultless,omitempty"`
}

// Lines returns the lines without their ends. All but the first are indented, and begin with a label.
func (o Opening) Lines() []string {
	if o.Faults == "" {
		return []string{o.Promise}
	}
	label := "injected"
	if o.Needed || o.Faultless {
		label = "needs"
	}
	lines := []string{o.Promise, Labelled(label, o.Faults)}
	if o.Effect != "" {
		lines = append(lines, Labelled("effect", o.Effect))
	}
	return lines
}

func (o Opening) String() string { return strings.Join(o.Lines(), "\n") + "\n" }

// Labelled returns a line for the head of an explanation, without its end.
func Labelled(label, text string) string { return fmt.Sprintf("  %-8s  %s", label, text) }

// OpeningOf returns the opening for a violation of a story.
func OpeningOf(s *Story, v *checker.Violation) Opening {
	o := Opening{Promise: timeline.Printable(s.narrator().Promise(s, v))}
	if slices.Contains(s.Faultless, v.Message) {
		return Opening{
			Promise: "it also fails without faults: " + o.Promise, Faultless: true,
			Faults: "no fault", Effect: "none that matters, so look at the programs and their set-up",
		}
	}
	if !s.watched {
		return o
	}
	faults := s.faultsBefore(v)
	o.Needed = s.needsAll(v)
	o.Faults = oneLine(s.listFaults(faults))
	if len(faults) == 0 && slices.ContainsFunc(s.Events, func(e Event) bool { return e.Kind == FaultBegan }) {
		o.Faults += " until then"
	}
	o.Effect = oneLine(s.effects(faults, v))
	return o
}

func (s *Story) faultsBefore(v *checker.Violation) (faults []*runs.Strike) {
	for i := range s.Events[:s.upTo(v)] {
		if e := &s.Events[i]; e.Kind == FaultBegan {
			faults = append(faults, e.Fault)
		}
	}
	return faults
}

// needsAll reports whether shrinking has shown that a violation needs each fault of the run.
func (s *Story) needsAll(v *checker.Violation) bool {
	return s.ShrunkFor != "" && s.ShrunkFor == v.Message
}

func oneLine(text string) string { return timeline.Printable(strings.ReplaceAll(text, "\n", " ")) }

// mostNamed is how many faults an opening names one by one. More are counted by kind.
const mostNamed = 4

func (s *Story) listFaults(faults []*runs.Strike) string {
	switch {
	case len(faults) == 1:
		return faults[0].Text + ", at " + Moment(faults[0].AtNs)
	case len(faults) == 0 || len(faults) > mostNamed:
		kinds := map[string]int{}
		for _, f := range faults {
			kinds[f.Kind]++
		}
		return CountFaults(kinds)
	}
	var named []string
	for _, f := range faults {
		named = append(named, s.titleWithStep(f)+" at "+Moment(f.AtNs))
	}
	return strings.Join(named, "; ")
}

// CountFaults returns a text such as "5 faults: crash 3, partition 2", with the most frequent kinds first.
func CountFaults(kinds map[string]int) string {
	const mostKinds = 6
	total := 0
	var parts []string
	for i, kind := range slices.SortedFunc(maps.Keys(kinds), func(a, b string) int { return cmp.Or(kinds[b]-kinds[a], cmp.Compare(a, b)) }) {
		total += kinds[kind]
		if i < mostKinds {
			parts = append(parts, fmt.Sprintf("%s %d", kind, kinds[kind]))
		} else if i == mostKinds {
			parts = append(parts, "and "+Count(len(kinds)-mostKinds, "more kind"))
		}
	}
	if total == 0 {
		return "no fault"
	}
	return Count(total, "fault") + ": " + strings.Join(parts, ", ")
}

func (s *Story) title(f *runs.Strike) string {
	return schedule.Title(&schedule.Fault{Kind: f.Kind}, s.machines(f.Nodes))
}

// titleWithStep is title with the step at which the fault was aimed, if any.
func (s *Story) titleWithStep(f *runs.Strike) string {
	if f.Step == nil {
		return s.title(f)
	}
	if aimed := (schedule.Fault{Kind: f.Kind, On: schedule.OnStep}); aimed.OnConnection() {
		return f.Text + ","
	}
	return fmt.Sprintf(`%s at "%s",`, s.title(f), f.Step.Action())
}

// machines names the targets of a fault.
func (s *Story) machines(nodes []uint64) string {
	switch {
	case len(nodes) == 0:
		return ""
	case s.OfPrograms():
		return s.Names.List(nodes)
	}
	return NodeList(nodes)
}

func (s *Story) name(node uint64) string { return s.Names.Of(netmodel.Addr(node)) }

// Main returns the violation that a story is about unless its reader chooses another: the one for which its schedule was
// shrunk, or else the first. ToExplain must not be empty.
func (s *Story) Main() checker.Violation {
	all := s.ToExplain()
	return all[max(0, slices.IndexFunc(all, func(v checker.Violation) bool { return v.Message == s.ShrunkFor }))]
}
