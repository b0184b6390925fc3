package sweep

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

//go:embed sweep.html
var sweepHTML string

var sweepPage = template.Must(template.New("sweep").Parse(sweepHTML))

// WriteHTML writes the report as one HTML page, which needs no other file and no network.
func (r *Report) WriteHTML(w io.Writer) error {
	p := &sweepView{
		Title: r.headline(), Failed: r.result().ExitCode != ExitPassed, Untested: r.result().Untested,
		Programs: r.Programs, Several: len(r.Scenarios) > 1, About: r.about(),
		Tiles:         r.tiles(),
		TargetColumns: TargetColumns(), Probes: r.probeGroups(), Legend: heatLegend, Tried: r.triedView(),
	}
	if len(r.Causes) > 0 {
		p.CausesTitle = r.CausesTitle()
		p.Causes = r.causeViews(0)
	}
	p.Failures = []plainTable{{Title: "Known failures"}, {Title: "Failed runs"}}
	p.Failures[0].Head, p.Failures[0].Rows = r.knownTable()
	if len(r.FailedRuns) > 0 {
		p.Failures[1].Head, p.Failures[1].Rows = r.failedTable()
	}
	for _, target := range r.shownTargets() {
		cells := target.Cells()
		p.Targets = append(p.Targets, append(cells, make([]string, len(p.TargetColumns)-len(cells))...))
	}
	if r.Explored != nil && !r.Programs {
		p.Explored, p.Phases = r.Explored, runs.GroupPhases()
		p.Columns, p.Families = r.heatmap()
		p.Curve = newCurve(r.Discoveries(), r.Seeds)
	}
	if len(r.Shares) > 0 {
		oracles, excuses := plainTable{Title: "Oracles"}, plainTable{Title: CostliestTitle}
		oracles.Head, oracles.Rows = r.oracleTable()
		excuses.Head, excuses.Rows = r.Costliest()
		p.Tables = []plainTable{oracles, excuses}
	}
	var page strings.Builder
	if err := sweepPage.Execute(&page, p); err != nil {
		return err
	}
	_, err := io.WriteString(w, timeline.Printable(page.String())) // the template escapes markup, but no control characters
	return err
}

// sweepView has everything that sweep.html shows.
type sweepView struct {
	Title    string
	Failed   bool
	Untested []string
	Programs bool
	Several  bool // the sweep has several scenarios
	About    string
	Tiles    []tile

	CausesTitle string
	Causes      []causeView
	Failures    []plainTable

	Tried    *triedView
	Explored *Exploration // nil for programs, which have no Columns, Families and Curve either
	Phases   []runs.GroupPhase
	Columns  []string
	Families []heatFamily
	Curve    *curve
	Legend   []heatLevel

	Probes        []probeGroup
	TargetColumns []string
	Targets       [][]string
	Tables        []plainTable
}

// plainTable is a table of texts.
type plainTable struct {
	Title string
	Head  []string
	Rows  [][]string
}

// tile is a large number with an explanation.
type tile struct{ Number, Text string }

func (r *Report) about() string {
	words := []string{strings.Join(r.Scenarios, ", "), fmt.Sprintf("seeds %d to %d", r.From, r.To)}
	if r.Shard != (Shard{}) {
		words = append(words, "shard "+r.Shard.String())
	}
	if !r.Origin.Began.IsZero() {
		words = append(words, r.Origin.Began.Format(time.DateOnly))
	}
	if r.Origin.Commit != "" {
		words = append(words, r.Origin.version())
	}
	return strings.Join(words, " · ")
}

func (r *Report) tiles() []tile {
	var all []tile
	if t := r.Tried; t != nil {
		all = append(all, tile{fmt.Sprintf("%d of %d", t.Hit, t.Reachable), "steps were hit by faults"})
	}
	if e := r.Explored; e != nil && !r.Programs {
		if next := e.NextText(); next != "" {
			all = append(all, tile{next, "likely that the next run shows new behaviour"})
		}
		all = append(all, tile{thousands(e.Behaviours), fmt.Sprintf("behaviours seen, and probably at least %s not seen yet", thousands(e.missing()))})
	}
	if r.Programs {
		what := "operations"
		if r.UnrecordedOps > 0 {
			what = "operations, connections or syncs"
		}
		return append(all, tile{lifetime(r.VirtualNs), fmt.Sprintf("of virtual time, with %s %s", thousands(uint64(max(r.Ops.Total(), 0))), what)})
	}
	return append(all,
		tile{lifetime(r.VirtualNs), fmt.Sprintf("of cluster time, simulated in %v", time.Duration(r.ElapsedNs).Round(time.Second))},
		tile{thousands(uint64(max(r.Metrics.DataLoss, 0))), fmt.Sprintf("acknowledged records lost in %s operations%s", thousands(uint64(max(r.Ops.Total(), 0))), excusedLossText(r.Metrics.ExcusedLoss))})
}

// lifetime formats a long time with its largest unit, such as "3.5 days".
func lifetime(ns int64) string {
	d := time.Duration(ns)
	for _, unit := range []struct {
		name string
		of   time.Duration
	}{{"days", 24 * time.Hour}, {"hours", time.Hour}, {"minutes", time.Minute}} {
		if d >= 2*unit.of {
			return fmt.Sprintf("%.1f %s", float64(d)/float64(unit.of), unit.name)
		}
	}
	return d.Round(time.Second).String()
}

// heatLevel is a colour of the heat map. Text says which numbers of runs have this colour, such as
// "2 to 9".
type heatLevel struct {
	Level int
	Text  string
}

var heatLegend = []heatLevel{{0, "never"}, {1, "1 run"}, {2, "2 to 9"}, {3, "10 to 99"}, {4, "100 to 999"}, {5, "1,000 or more"}}

// heatOf returns the colour for a number of runs.
func heatOf(runs uint64) int {
	level := 0
	for _, from := range []uint64{1, 2, 10, 100, 1000} {
		if runs >= from {
			level++
		}
	}
	return level
}

// heatCell is a coloured field of the page.
type heatCell struct {
	Name  string
	Level int
	Runs  string
	Hint  string // shown when the pointer is on the field
}

type (
	heatRow    struct{ Cells []heatCell } // the first cell only has the name of the row
	heatFamily struct {
		Name string
		Rows []heatRow
	}
)

// heatmap returns the table of faults by protocol phase, as coloured fields. The first value has the
// titles of the columns.
func (r *Report) heatmap() ([]string, []heatFamily) {
	m := r.Matrix()
	var all []heatFamily
	for _, row := range m.Rows {
		if len(all) == 0 || all[len(all)-1].Name != row.Family {
			all = append(all, heatFamily{Name: row.Family})
		}
		cells := []heatCell{{Name: row.Kind}}
		for i, n := range row.Counts {
			cells = append(cells, r.heatCell(row.Kind+" in phase "+m.Phases[i], n))
		}
		family := &all[len(all)-1]
		family.Rows = append(family.Rows, heatRow{cells})
	}
	var columns []string
	for _, phase := range m.Phases {
		columns = append(columns, strings.ReplaceAll(phase, "-", " "))
	}
	return columns, all
}

func (r *Report) heatCell(name string, n ProbeCount) heatCell {
	cell := heatCell{Name: name, Level: heatOf(n.Runs), Runs: thousands(n.Runs), Hint: name + ": never"}
	if n.Runs > 0 {
		cell.Hint = fmt.Sprintf("%s: in %s of %s runs, %s times", name, cell.Runs, thousands(r.Seeds), thousands(n.Times))
		cell.Hint += fmt.Sprintf("; first in seed %d of %s", n.First.Seed, n.First.Scenario)
	}
	return cell
}

// probeGroup has the rare situations (runs.Probe) about one subject, such as elections.
type probeGroup struct {
	Name   string
	Probes []heatCell
}

func (r *Report) probeGroups() []probeGroup {
	abouts := map[string]string{}
	for _, p := range DeclaredProbes() {
		abouts[p.Name] = p.About
	}
	var all []probeGroup
	for _, name := range slices.Sorted(maps.Keys(r.Probes)) {
		subject, short, _ := strings.Cut(name, "/")
		if len(all) == 0 || all[len(all)-1].Name != subject {
			all = append(all, probeGroup{Name: subject})
		}
		cell := r.heatCell(name, r.Probes[name])
		cell.Name = strings.ReplaceAll(short, "-", " ")
		if about := abouts[name]; about != "" {
			cell.Hint += ". " + strings.ToUpper(about[:1]) + about[1:] + "."
		}
		group := &all[len(all)-1]
		group.Probes = append(group.Probes, cell)
	}
	return all
}
