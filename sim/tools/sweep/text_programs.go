package sweep

import (
	"fmt"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// programs describes a run of programs.
func (p *page) programs(s *schedule.Schedule, o *Outcome, all bool) {
	x := story.Explanation{}
	if o.ran != nil {
		var none story.Recorder
		x.Story = o.story(&none)
	}
	p.section("Machines", func(row func(...string)) {
		if x.Story != nil {
			row("may fail", orNone(x.Story.Names.Machines))
			row("never fail", orNone(x.Story.Names.Clients))
			optional(row, "settings", x.Story.Settings)
		}
		p.hardware(s, row)
		row("time", fmt.Sprintf("%v with faults, then up to %v for the clients to exit and the final checks to finish", schedule.Rounded(s.DurationNs), schedule.Rounded(s.HealNs)))
	})
	p.failures(o, all)
	p.known(o)
	p.tolerated(o)
	if x.Story == nil {
		for _, n := range o.Timeline { // what a worker process has written before it died
			p.line("%s\n", strings.TrimSpace(n.Text))
		}
	} else {
		if len(x.Story.Violations) > 0 {
			x.Violation = x.Story.Violations[0]
		}
		if !o.Passed {
			story.WriteDecisive(&p.text, &x)
		}
		p.programTimeline(&x, all)
		p.section("What happened", func(row func(...string)) {
			row("faults", Counts(o.Faults))
			row("time", fmt.Sprintf("%v virtual, %v real, %d events recorded", schedule.Rounded(o.VirtualNs), schedule.Rounded(o.WallNs), o.Events))
		})
	}
}

// story returns the story of a run of programs that took place in this process.
func (o *Outcome) story(recorder *story.Recorder) *story.Story {
	s := recorder.Story(o.ran)
	if o.withoutFaults == nil || o.withoutFaults() == nil {
		return s
	}
	calm := o.withoutFaults()
	if calm.Passed && calm.ran != nil {
		story.CompareLogs(s, calm.ran.Timeline)
	}
	if len(calm.Faults) > 0 { // the programs have asked for them
		return s
	}
	for _, v := range o.Violations {
		if SignatureOf(v).fails(calm) {
			s.Faultless = append(s.Faultless, v.Message)
		}
	}
	return s
}

// withoutFaults runs a schedule without its faults. It returns nil if that is not possible.
func (r *Registry) withoutFaults(s schedule.Schedule) *Outcome {
	s.Faults = nil
	options := r.Options
	options.Sink, options.WithoutPorcupine, options.ForComparison = nil, true, true
	result, out, err := r.guarded(s, options)
	if err != nil {
		return nil
	}
	out.ran = result
	return out
}

// explanation returns what sim explain says about a run's first violation, without the parts that need further runs.
func explanation(s *story.Story) string {
	var b strings.Builder
	x := story.Explanation{Story: s, Violation: s.Main(), Others: len(s.Violations) - 1, Lines: shownOfPrograms}
	_ = x.Write(&b) // writing to memory cannot fail
	return b.String()
}

func orNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// shownOfPrograms is how many lines of the timeline are printed without --verbose.
const shownOfPrograms = 25

func (p *page) programTimeline(x *story.Explanation, all bool) {
	if all {
		p.line("Timeline")
		x.Timeline(&p.text, x.Story.Tell())
		return
	}
	lines, omitted := x.Story.Slice(&x.Violation, shownOfPrograms)
	if omitted > 0 {
		p.line("Timeline (--verbose shows all events, and every line of the logs)")
	} else {
		p.line("Timeline")
	}
	x.Timeline(&p.text, lines)
}

// failures prints what has failed, in the words of the test.
func (p *page) failures(o *Outcome, all bool) {
	if len(o.Violations) == 0 {
		return
	}
	p.section("Failures", func(row func(...string)) {
		for i, v := range o.Violations {
			if i == shownViolations && !all {
				row(fmt.Sprintf("and %d more", len(o.Violations)-i))
				return
			}
			at := ""
			if v.AtNs != 0 {
				at = "at " + instant(v.AtNs) + ": "
			}
			text := v.Message
			if !all {
				v.Details = story.CutDetails(v.Details, "--verbose")
			}
			if v.Details != "" {
				text += "\n" + v.Details
			}
			row(at + indented(text))
		}
	})
}
