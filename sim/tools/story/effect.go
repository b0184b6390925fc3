package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// effect is something that a fault did. Its text states only what was recorded, and not that it caused the violation.
type effect struct {
	text string
	harm harm
}

// harm says how likely an effect is to explain a violation.
type harm int

const (
	harmless    harm = iota
	delays           // something takes longer
	interrupts       // a process ends, or a message or an operation of a disk fails
	reverts          // a file is gone, or has an old size
	destroys         // data is gone or wrong
	destroysOwn      // and the violation names it
)

// span is a fault with the time in which it could have an effect on a violation.
type span struct {
	*runs.Strike
	s       *Story
	v       *checker.Violation
	untilNs int64
}

// telling returns the faults whose effects a story tells. If not all are known to be needed, that is only the most
// harmful, and among equals the last.
func (s *Story) telling(faults []*runs.Strike, v *checker.Violation) (all []span) {
	endNs := cmp.Or(v.AtNs, s.EndNs)
	var harms []harm
	for i, f := range faults {
		all = append(all, span{Strike: f, s: s, v: v, untilNs: min(cmp.Or(f.EndNs, endNs), endNs)})
		harms = append(harms, all[i].effect().harm)
	}
	most := 1
	if s.needsAll(v) {
		most = 3
	}
	for len(all) > most {
		at := slices.Index(harms, slices.Min(harms))
		all = slices.Delete(all, at, at+1)
		harms = slices.Delete(harms, at, at+1)
	}
	return all
}

// effects says what the telling ones of some faults did, or returns "".
func (s *Story) effects(faults []*runs.Strike, v *checker.Violation) string {
	endNs := cmp.Or(v.AtNs, s.EndNs)
	if len(faults) == 0 {
		if e := (span{&runs.Strike{}, s, v, endNs}).onMessages(); e.harm == interrupts {
			return "none, but even without faults " + e.text
		}
		return "none"
	}
	all := s.telling(faults, v)
	if len(faults) > 1 && !s.needsAll(v) && all[0].effect().harm < destroysOwn {
		return "" // nothing shows which of them matters
	}
	var texts []string
	for _, f := range all {
		texts = append(texts, f.effect().text)
	}
	text := strings.Join(texts, "; ")
	if len(all) < len(faults) {
		return "among others, " + text
	}
	return text
}

func (f span) effectOfKind() effect {
	if e := f.damage(); e.text != "" {
		return e
	}
	var e effect
	switch kind := schedule.KindOf(f.Kind); f.Kind {
	case schedule.PowerLoss, schedule.LostEntry, schedule.LostEnd:
		e = f.onUnsynced()
	case schedule.Crash:
		e = f.onProcess("is killed")
	case schedule.Stop, schedule.Upgrade, schedule.BatchLimit:
		e = f.onProcess("is asked to stop")
	case schedule.Suspend:
		e = effect{fmt.Sprintf("the process and the clocks of %s stand still for %v", f.s.machines(f.Nodes), schedule.Rounded(f.untilNs-f.AtNs)), delays}
	case schedule.Pause:
		e = f.onProcess(fmt.Sprintf("stands still for %v", schedule.Rounded(f.untilNs-f.AtNs)))
		e.harm = min(e.harm, delays)
	case schedule.LostDisk, schedule.SwapDisks, schedule.OldCopy:
		e = effect{f.Text, destroys}
	case schedule.KillChild:
		e = effect{f.Text, interrupts}
	case schedule.Silence: // what such a connection drops is not recorded
		e = effect{fmt.Sprintf("the connections that %s had at %s stay open, but carry nothing more", f.s.machines(f.Nodes), Moment(f.AtNs)), interrupts}
	case schedule.DNSOutage:
		e = f.firstMark(timeline.CannotLookUp)
	case schedule.IdleTimeout:
		e = f.firstMark(timeline.LosesIdle)
	case schedule.NewAddress:
		f.untilNs = cmp.Or(f.v.AtNs, f.s.EndNs) // a slow stop outlasts the fault
		e = cmp.Or(f.firstMark(timeline.ReturnsAt), f.onProcess("is asked to stop"))
	case schedule.Reset:
		f.untilNs = f.AtNs
		e = cmp.Or(f.onMessages(), effect{fmt.Sprintf("the connections that %s had at %s break", f.s.machines(f.Nodes), Moment(f.AtNs)), interrupts})
	case schedule.SlowPlaces:
		e = f.onPlaces()
	default:
		switch kind.Family {
		case schedule.KindOf(schedule.Partition).Family:
			e = f.onMessages()
		case schedule.KindOf(schedule.SlowDisk).Family:
			e = f.onDisk()
		case schedule.KindOf(schedule.Drift).Family:
			e = f.onClock()
		}
	}
	e.text = cmp.Or(e.text, f.s.title(f.Strike)+", of which nothing more was recorded")
	return e
}

func (f span) targets(node uint64) bool { return len(f.Nodes) == 0 || slices.Contains(f.Nodes, node) }

// damage returns the first damage to a target's disk, if the fault is of a kind that does such damage.
func (f span) damage() effect {
	if !schedule.KindOf(f.Kind).Damages {
		return effect{}
	}
	for _, n := range f.s.Timeline {
		if n.AtNs < f.AtNs || n.AtNs > f.untilNs || f.EndNs == 0 && n.AtNs > f.AtNs {
			continue
		}
		if slices.ContainsFunc(f.Nodes, func(node uint64) bool { return strings.HasPrefix(n.Text, "damage on "+f.s.name(node)+":") }) {
			return effect{n.Text, destroys}
		}
	}
	return effect{}
}

func (f span) onPlaces() effect {
	switch places := f.s.slowPlaces; len(places) {
	case 0:
		return effect{"no slow place delays anything", harmless}
	case 1:
		return effect{"the program is delayed at " + places[0], harmless}
	default:
		return effect{fmt.Sprintf("the program is delayed at %s and %s", places[0], Count(len(places)-1, "more place")), harmless}
	}
}

func (f span) onClock() (e effect) {
	var worst int64
	for _, node := range f.Nodes {
		monotonic, wall := f.s.ClockAt(node, f.untilNs)
		for _, ahead := range []int64{monotonic, wall} {
			if wrong := max(ahead, -ahead); wrong > worst {
				direction := "ahead"
				if ahead < 0 {
					direction = "behind"
				}
				worst = wrong
				e = effect{fmt.Sprintf("the clock of %s is %v %s at %s", f.s.name(node), schedule.Rounded(wrong), direction, Moment(f.untilNs)), delays}
			}
		}
	}
	return e
}
