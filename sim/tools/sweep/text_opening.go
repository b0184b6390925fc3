package sweep

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// RunForText is like Run, and gives a failed run its Openings.
func (r *Registry) RunForText(s schedule.Schedule, rec Recording) (*Outcome, error) {
	if !r.Partitions || r.StartsProcesses() { // watching costs less than another run
		_, out, err := r.Watch(s, rec)
		return out, err
	}
	out, err := r.Run(s, rec)
	if err != nil || out.Passed || out.Events == 0 {
		return out, err
	}
	if _, again, err := r.Watch(s, Recording{}); err == nil && again.Hash == out.Hash {
		out.Openings = again.Openings
	}
	return out, nil
}

// open tells the story of a run whether its schedule was shrunk, and then sets Openings.
func (o *Outcome) open(s *schedule.Schedule, told *story.Story) {
	all := slices.Concat(o.Violations, o.Known)
	if i := slices.IndexFunc(all, func(v Violation) bool { return s.Shrunk == shrunkMark(o, v) }); i >= 0 {
		told.ShrunkFor = all[i].Message
	}
	for _, v := range slices.Concat(told.Violations, told.Expected) {
		if o.Openings == nil {
			o.Openings = map[string]story.Opening{}
		}
		if _, known := o.Openings[v.Message]; !known {
			o.Openings[v.Message] = story.OpeningOf(told, &v)
		}
	}
}

// shrunkMark returns the value of Schedule.Shrunk for a violation of a run.
func shrunkMark(o *Outcome, v Violation) string {
	first, _, _ := strings.Cut(v.Message, "\n")
	sum := sha256.Sum256(fmt.Appendf(nil, "%v %s %s", o.Hash, v.Oracle, first))
	return fmt.Sprintf("%x", sum[:8])
}

// Opening returns the first three lines of a violation's story. They say less if the run was neither watched nor
// recorded, or did not end.
func (o *Outcome) Opening(v Violation) story.Opening {
	if known, ok := o.Openings[v.Message]; ok {
		return known
	}
	first, _, _ := strings.Cut(v.Message, "\n")
	opening := story.Opening{Promise: timeline.Printable(first) + " (" + v.Oracle + ")"}
	if o.Events == 0 {
		opening.Faults, opening.Effect = "not known, because the run did not end; its schedule lists the faults", "not known"
	} else {
		opening.Faults, opening.Effect = story.CountFaults(o.Faults), "not recorded"
	}
	return opening
}

// opening prints the opening of the violation for which the schedule was shrunk, or else of the first.
func (p *page) opening(o *Outcome) {
	if len(o.Violations) > 0 {
		needed := slices.IndexFunc(o.Violations, func(v Violation) bool { return o.Openings[v.Message].Needed })
		p.line("%s", o.Opening(o.Violations[max(needed, 0)]))
	}
}
