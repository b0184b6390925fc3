package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Exploration says how many behaviours the runs of a sweep have reached, and estimates how many are
// missing. The comment of the package defines behaviour, and explains the estimates and their assumptions.
type Exploration struct {
	Behaviours uint64 `json:"behaviours"` // number of behaviours that at least one run reached
	Once       uint64 `json:"once"`       // number of behaviours that exactly one run reached
	Twice      uint64 `json:"twice"`      // number of behaviours that exactly two runs reached
	// NovelRuns is the number of runs that reached a behaviour which no other run reached.
	NovelRuns uint64 `json:"novelRuns"`
	// NextIsNew is the estimated probability that the next run shows new behaviour, from 0 to 1.
	NextIsNew float64 `json:"nextIsNew"`
	// Unseen estimates how many behaviours no run has reached so far. It is a lower bound.
	Unseen float64 `json:"unseen"`
	// Curve says how many behaviours the first 1, 2, 5, 10, 20, ... runs reached together. The runs
	// are in the order of their seeds. The last point stands for all runs.
	Curve []CurvePoint `json:"curve"`
}

// CurvePoint is a point of Exploration.Curve. For example, if Runs is 100 and Behaviours is 40, the
// first 100 runs of the sweep reached 40 different behaviours together.
type CurvePoint struct {
	Runs       uint64 `json:"runs"`
	Behaviours uint64 `json:"behaviours"`
}

// Discovery is a behaviour, such as a fault during an election (see Exploration), with the first run
// that reached it.
type Discovery struct {
	Behaviour string
	ProbeCount
	Number uint64 // position of the behaviour's first run in the order of the seeds, from 1
}

// struckOf counts the faults of a run by kind and protocol phase.
func struckOf(strikes []*runs.Strike) map[string]map[string]uint64 {
	struck := map[string]map[string]uint64{}
	for _, s := range strikes {
		for _, phase := range s.Phases.Names() {
			if struck[s.Kind] == nil {
				struck[s.Kind] = map[string]uint64{}
			}
			struck[s.Kind][phase]++
		}
	}
	return struck
}

// sum adds two counts of the same behaviour (see Exploration). No run is part of both counts.
func (r *Report) sum(a, b ProbeCount) ProbeCount {
	first := a.First
	if a.Runs == 0 || b.Runs > 0 && r.compareJobs(Job(b.First), Job(a.First)) < 0 {
		first = b.First
	}
	return ProbeCount{Runs: a.Runs + b.Runs, Times: a.Times + b.Times, First: first}
}

func (r *Report) addStruck(kind, phase string, n ProbeCount) {
	if r.Struck[kind] == nil {
		r.Struck[kind] = map[string]ProbeCount{}
	}
	r.Struck[kind][phase] = r.sum(r.Struck[kind][phase], n)
}

// includeStruck adds the counts in o.Struck to r.Struck.
func (r *Report) includeStruck(o *Report) {
	for kind, phases := range o.Struck {
		for phase, n := range phases {
			r.addStruck(kind, phase, n)
		}
	}
}

// checkExplored checks the behaviours in a report that was read from a file. For each behaviour,
// the first run that reached it must be one of the report's runs. Otherwise checkExplored returns
// an error.
func (r *Report) checkExplored() error {
	for name, n := range r.reached() {
		if n.Runs > r.Seeds || !r.covers(Job(n.First)) || !r.Done.has(r.number(Job(n.First))) {
			return fmt.Errorf("%s: %d runs, the first is seed %d of %q, which contradicts the rest of the report", name, n.Runs, n.First.Seed, n.First.Scenario)
		}
	}
	if r.Explored != nil && len(r.Explored.Curve) == 0 {
		return errors.New("the curve of explored behaviour is empty")
	}
	return nil
}

// reached returns all behaviours (see Exploration) that at least one run reached.
func (r *Report) reached() map[string]ProbeCount {
	all := map[string]ProbeCount{}
	for name, n := range r.Probes {
		if n.Runs > 0 {
			all[name] = n
		}
	}
	for kind, phases := range r.Struck {
		for phase, n := range phases {
			all[kind+" in phase "+phase] = n
		}
	}
	return all
}

// Discoveries returns the behaviours (see Exploration) that the sweep reached. They are sorted by
// the seed of the first run that reached them.
func (r *Report) Discoveries() []Discovery {
	var all []Discovery
	for name, n := range r.reached() {
		all = append(all, Discovery{Behaviour: name, ProbeCount: n, Number: r.number(Job(n.First))})
	}
	slices.SortFunc(all, func(a, b Discovery) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Behaviour, b.Behaviour))
	})
	// So far, the field Number of each discovery is a position in the list of all jobs. Some of
	// these jobs have not run. Replace Number by the position among the runs that were made.
	at, before := 0, uint64(0)
	for _, span := range r.Done {
		for ; at < len(all) && all[at].Number < span[1]; at++ {
			all[at].Number = before + all[at].Number - span[0] + 1
		}
		before += span[1] - span[0]
	}
	return all
}

// explore computes the statistics of the behaviours that the sweep has reached so far (see
// Exploration). It returns nil if there are none.
func (r *Report) explore() *Exploration {
	all := r.Discoveries()
	if len(all) == 0 {
		return nil
	}
	e := &Exploration{Behaviours: uint64(len(all)), Curve: curveOf(all, r.Seeds)}
	novel := map[RunName]bool{}
	for i := range all {
		switch all[i].Runs {
		case 1:
			e.Once++
			novel[all[i].First] = true
		case 2:
			e.Twice++
		}
	}
	e.NovelRuns = uint64(len(novel))
	runs, once, twice := float64(r.Seeds), float64(e.Once), float64(e.Twice)
	e.NextIsNew = float64(e.NovelRuns) / runs
	if e.Once > 0 {
		e.Unseen = (runs - 1) / runs * once * (once - 1) / (2 * (twice + 1))
	}
	return e
}

// curveOf returns the points of Exploration.Curve.
func curveOf(all []Discovery, runs uint64) []CurvePoint {
	var curve []CurvePoint
	at := 0
	point := func(n uint64) {
		for at < len(all) && all[at].Number <= n {
			at++
		}
		curve = append(curve, CurvePoint{n, uint64(at)})
	}
	for ten := uint64(1); ten < runs; ten *= 10 {
		for _, n := range []uint64{ten, 2 * ten, 5 * ten} {
			if n < runs {
				point(n)
			}
		}
	}
	point(runs)
	return curve
}

// Matrix shows how often each kind of fault struck groups in each protocol phase.
type Matrix struct {
	Phases []string
	Rows   []MatrixRow
}

// MatrixRow has the counts of a kind of fault, in the order of Matrix.Phases.
type MatrixRow struct {
	Family string // group of similar kinds of faults; empty if this binary does not know the kind
	Kind   string
	Counts []ProbeCount
}

// Matrix returns a table that shows how often each kind of fault struck groups in each protocol
// phase.
func (r *Report) Matrix() Matrix {
	var m Matrix
	for _, p := range runs.GroupPhases() {
		m.Phases = append(m.Phases, p.Name)
	}
	left := maps.Clone(r.Struck)
	for _, kind := range slices.Sorted(maps.Keys(left)) {
		for _, phase := range slices.Sorted(maps.Keys(left[kind])) {
			if !slices.Contains(m.Phases, phase) {
				m.Phases = append(m.Phases, phase) // the report has a phase that this build does not know
			}
		}
	}
	add := func(family, kind string) {
		phases, struck := left[kind]
		if !struck {
			return
		}
		row := MatrixRow{Family: family, Kind: kind}
		for _, phase := range m.Phases {
			row.Counts = append(row.Counts, phases[phase])
		}
		m.Rows = append(m.Rows, row)
		delete(left, kind)
	}
	for _, kind := range schedule.Kinds() {
		add(kind.Family, kind.Name)
	}
	for _, kind := range slices.Sorted(maps.Keys(left)) {
		add("", kind)
	}
	return m
}
