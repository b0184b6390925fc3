package expected

import (
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/netmodel"
)

// Device is the file through which a whole program reaches the checks.
const Device = "/dev/lockstep"

// The names under which failures are reported, beside checker.Linearizability.
const (
	Always = "always" // an assertion does not hold
	Misuse = "expect" // a program uses package expect or the device wrongly
)

// mostFailures limits the failed assertions and misuses that are reported for one run.
const mostFailures = 20

// Checks has what the programs of one run expect.
type Checks struct {
	// Holds, unless it is nil, is told whenever a program says that the condition of a Sometimes holds.
	Holds func(who netmodel.Addr, name string)

	w        *world.World
	possible func(*schedule.Kind) bool
	history  history
	reported map[string]bool
	over     bool     // the faults
	overNs   int64    // since when
	waiting  []func() // for the end of the faults
	faults   uint64   // how many the programs have asked for

	owners     map[operationID]*device // see device.owner
	unfinished []*device               // those that have written a part of a line at some time
}

// Watch returns the checks of a run. Call it after the guest has set World.Load, because it adds to Close, End and
// Counts. Once a program has recorded an operation, only such operations are counted.
// Programs may ask for the kinds of faults that are possible.
func Watch(w *world.World, possible func(*schedule.Kind) bool) *Checks {
	c := &Checks{w: w, possible: possible, reported: map[string]bool{}, owners: map[operationID]*device{}}
	guest := w.Load
	w.Load.Close = func() {
		if !c.over {
			c.over, c.overNs = true, w.Now()
		}
		for _, answer := range c.waiting {
			answer()
		}
		c.waiting = nil
		guest.Close()
	}
	w.Load.End = func() {
		guest.End()
		c.refuseUnfinished()
		w.Unrecorded = c.history.clock == 0
		c.history.judge(w.Found, w.Load.Names())
	}
	w.Load.Counts = func() runs.OpCounts {
		if c.history.clock == 0 {
			return guest.Counts()
		}
		return c.history.counts
	}
	return c
}

// Succeeded reports whether a recorded operation has succeeded.
func (c *Checks) Succeeded() bool { return c.history.counts.OK > 0 }

// fail reports a failure, once for each title. Failures with the same title are of one kind, for sweeps and for
// shrinking, so what differs between runs belongs into the text.
func (c *Checks) fail(oracle, title, text string) {
	message := strings.TrimSpace(title + "\n" + text)
	if !c.reported[title] && len(c.reported) < mostFailures {
		c.reported[title] = true
		c.w.Found.Violate(oracle, message)
	} else {
		c.w.Found.Again(oracle, message)
	}
}

// broken reports an assertion that does not hold.
func (d *device) broken(title, place, details string) {
	d.w.Record(d.addr, Traced, []byte(title))
	d.w.Found.Count(Always, 1)
	text := d.who()
	if place != "" {
		text += " at " + place
	}
	if details != "" {
		text += ": " + details
	}
	d.fail(Always, title, text)
}

// sometimes notes that a condition must hold in some run of a sweep, and whether it does now.
func (d *device) sometimes(name string, holds bool) {
	if holds && d.Holds != nil {
		d.Holds(d.addr, name)
	}
	name = runs.Sometimes + strings.ToValidUTF8(name, "?") // it becomes a key in JSON
	n := d.w.Probes[name]
	if holds {
		n++
	}
	d.w.Probes[name] = n
}
