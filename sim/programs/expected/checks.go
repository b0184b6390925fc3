package expected

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/linearizable"
	"github.com/lockstep-log/lockstep/checker/userprograms"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Device is the file through which a whole program reaches the checks.
const Device = "/dev/lockstep"

// mostFailures limits the failed assertions and misuses that are reported for one run.
const mostFailures = 20

// Checks has what the programs of one run expect.
type Checks struct {
	// Holds, unless it is nil, is told whenever a program says that the condition of a Sometimes holds.
	Holds func(who netmodel.Addr, name string)

	w        *world.World
	possible func(*schedule.Kind) bool
	history  linearizable.History
	reported map[string]bool
	titles   map[string]bool // see Asserted
	over     bool            // the faults
	overNs   int64           // since when
	waiting  []func()        // for the end of the faults
	faults   uint64          // how many the programs have asked for
	skips    int             // how many operations were reported as skipped

	databases map[string]*database
	queues    map[string]*queue // and sets
	outages   *outages

	owners     map[operationID]*device // see device.owner
	unfinished []*device               // those that have written a part of a line at some time
}

// Watch returns the checks of a run. Call it after the guest has set World.Load and World.Watch, because it adds
// to them. Once a program has recorded an operation, only such operations are counted.
// Programs may ask for the kinds of faults that are possible.
func Watch(w *world.World, possible func(*schedule.Kind) bool) *Checks {
	c := &Checks{w: w, possible: possible, reported: map[string]bool{}, owners: map[operationID]*device{}}
	c.databases, c.queues = map[string]*database{}, map[string]*queue{}
	c.titles = map[string]bool{}
	c.outages = watchOutages(w)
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
		c.judgeUnfinished()
		w.Unrecorded = c.history.Empty()
		names := w.Load.Names()
		c.history.Judge(w.Found, func(a netmodel.Addr) string { return nameOf(names, a) })
		c.judgeDatabases()
		c.judgeQueues()
	}
	w.Load.Counts = func() runs.OpCounts {
		if c.history.Empty() {
			return guest.Counts()
		}
		return c.history.Counts
	}
	return c
}

// Succeeded reports whether a recorded operation has succeeded.
func (c *Checks) Succeeded() bool { return c.history.Counts.OK > 0 }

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

// include reports a failure that was found at the end of the run. The first of its lines is the title.
func (c *Checks) include(oracle string, atNs int64, lines ...string) {
	c.w.Found.Include(checker.Violation{Oracle: oracle, AtNs: atNs, Message: strings.Join(lines, "\n")})
}

// sorted yields the elements of a map in the order of their names.
func sorted[T any](byName map[string]T) iter.Seq2[string, T] {
	return func(yield func(string, T) bool) {
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			if !yield(name, byName[name]) {
				return
			}
		}
	}
}

// notTrue and the name of an assertion make the title of its violation.
const notTrue = "not true: "

// mostAsserted limits the result of Asserted, because names may contain values.
const mostAsserted = 10_000

// asserted counts an assertion, whether or not it holds.
func (c *Checks) asserted(title string) {
	c.w.Found.Count(userprograms.Always, 1)
	if c.w.Schedule.Failure.Oracle == userprograms.Always && len(c.titles) < mostAsserted {
		c.titles[strings.TrimSpace(title)] = true
	}
}

// Asserted returns the value of runs.Result.Asserted.
func (c *Checks) Asserted() []string { return slices.Sorted(maps.Keys(c.titles)) }

// broken reports an assertion that does not hold.
func (d *device) broken(title, place, details string) {
	d.w.Record(d.addr, Traced, []byte(title))
	d.asserted(title)
	text := d.who()
	if place != "" {
		text += " at " + place
	}
	if details != "" {
		text += ": " + details
	}
	d.fail(userprograms.Always, title, text)
}

// mostSkipped limits the different operations that are reported as skipped for one run.
const mostSkipped = 50

// skipped carries out "skipped NAME [REASON]".
func (d *device) skipped(words []string) error {
	text := strings.TrimSuffix(words[0]+": "+words[1], ": ")
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	name := runs.Skipped + strings.ToValidUTF8(text[:min(len(text), 200)], "?")
	if d.w.Probes[name] == 0 && d.skips < mostSkipped {
		d.skips++
		d.w.Probes[name] = 1
	}
	return nil
}

// sometimes notes that a condition must hold in some run of a sweep, and whether it does now.
func (d *device) sometimes(name string, holds bool) {
	if holds && d.Holds != nil {
		d.Holds(d.addr, name)
	}
	d.require(name, holds)
}

// require makes a sweep prove nothing unless a condition holds in one of its runs.
func (c *Checks) require(name string, holds bool) {
	name = runs.Sometimes + strings.ToValidUTF8(name, "?") // it becomes a key in JSON
	n := c.w.Probes[name]
	if holds {
		n++
	}
	c.w.Probes[name] = n
}
