package steps

import (
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// These limits bound the names in a run, also if values slip into them.
const (
	mostSites   = 16   // of one operation on one kind of file
	mostActions = 128  // of one link or one group's disks
	mostSteps   = 2048 // beyond which each link and group gets only the name for all others
)

// step is the state of a timeline.Step in a run.
type step struct {
	runs.StepCount

	inRecovery, lengthAtRisk int // how many of its occurrences were such: see runs.StepCount
	number                   int // among the steps of the network
	digest                   string
	credits                  [moments]credit
	permitted                [moments]bool  // some kind of fault may be aimed at this moment
	faults                   map[string]int // how many have chosen it, by kind
}

// catalog has the steps of a run.
type catalog struct {
	steps  []*step
	byName map[timeline.Step]*step
	below  map[timeline.Step]int // the number of actions of each link or group, and that of sites of each action

	actions, messages int // the steps that differ in more than their sites, and those of the network among them
}

func newCatalog() catalog {
	return catalog{byName: map[timeline.Step]*step{}, below: map[timeline.Step]int{}}
}

func withoutSite(name timeline.Step) timeline.Step {
	name.Site = ""
	return name
}

// find returns the step with a name, or with a less exact name if there are too many.
func (c *catalog) find(name timeline.Step) *step {
	if s := c.byName[name]; s != nil {
		return s
	}
	who := timeline.Step{From: name.From, To: name.To}
	action := withoutSite(name)
	switch sites := c.below[action]; {
	case len(c.steps) >= mostSteps, sites == 0 && c.below[who] >= mostActions:
		name = action
		name.What = "something else"
	case sites >= mostSites:
		name = action
	default:
		if sites == 0 {
			c.below[who]++
			c.actions++
		}
		if !name.OnDisk() {
			c.messages++
		}
		c.below[action]++
	}
	s := c.byName[name]
	if s == nil {
		s = &step{StepCount: runs.StepCount{Step: name, Hits: map[string]int{}}, faults: map[string]int{}}
		s.number = c.messages
		s.digest = runs.DigestOf(name)
		c.byName[name] = s
		c.steps = append(c.steps, s)
	}
	return s
}
