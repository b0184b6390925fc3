package sweep

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
)

// WriteMarkdown writes the report as a page for scenarios/ledger. All numbers on the page come from the
// report. So it does not matter which build of the simulator writes the page, with one exception:
// in the table of faults by protocol phase, the build decides the columns and the order of the rows
// (see Report.Matrix).
func (r *Report) WriteMarkdown(w io.Writer) error {
	p := &Markdown{}
	p.Line("# Sweep of %s: %s", orUnknown(r.Origin.Began.Format(time.DateOnly), r.Origin.Began.IsZero()), r.headline())
	p.Line("")
	for _, why := range r.result().Untested {
		p.Line("- %s\n", literally(why))
	}
	p.figures(r)
	p.targets(r)
	p.table(SlowTitle, []string{"run", "what", "longest"}, r.SlowRows())
	p.causes(r)
	p.excuses("Unrecoverable: the disks prove that no correct system could have recovered", "proof", &r.Unrecoverable)
	if !r.Programs {
		p.excuses(NothingDuringFaults, "reason", &r.Unproven)
	}
	p.table("Faults", []string{"kind", "times"}, countRows(r.Faults))
	p.tried(r.Tried)
	p.explored(r)
	p.oracles(r)
	p.probes(r)
	p.commands(r)
	_, err := io.WriteString(w, p.Text.String())
	return err
}

func orUnknown(s string, unknown bool) string {
	if unknown {
		return "an unknown day"
	}
	return s
}

// Markdown is a page with tables.
type Markdown struct{ Text strings.Builder }

// Line prints a line.
func (p *Markdown) Line(format string, args ...any) { fmt.Fprintf(&p.Text, format+"\n", args...) }

// Row prints a row of a table. It escapes bars, which would end a cell.
func (p *Markdown) Row(cells ...string) {
	for i, c := range cells {
		cells[i] = strings.NewReplacer("|", "\\|", "\n", " ").Replace(c)
	}
	p.Line("| %s |", strings.Join(cells, " | "))
}

// table prints a table under a title, or nothing if there are no rows.
func (p *Markdown) table(title string, head []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	p.Line("\n## %s\n", title)
	p.textRow(head...)
	p.Line("|%s", strings.Repeat("---|", len(head)))
	for _, cells := range rows {
		p.textRow(cells...)
	}
}

func (p *Markdown) figures(r *Report) {
	p.textRow("what", "figure")
	p.Line("|---|---|")
	o := &r.Origin
	if !o.Began.IsZero() {
		p.textRow("begun", o.Began.Format("2006-01-02 15:04 MST"))
		p.textRow("version", o.version())
		p.textRow("built with", fmt.Sprintf("%s for %s, %d cores; binary %s", o.Go, o.Platform, o.Cores, r.Build))
	}
	for _, command := range o.Commands {
		p.Row("command", codeSpan(command))
	}
	for _, part := range r.Parts {
		p.textRow("part", part.String())
	}
	shard := ""
	if r.Shard != (Shard{}) {
		shard = fmt.Sprintf(", shard %v", r.Shard)
	}
	p.textRow("seeds", fmt.Sprintf("%d to %d%s, each over %s", r.From, r.To, shard, strings.Join(r.Scenarios, ", ")))
	p.textRow("runs", r.RunsText())
	if text := r.SeverityText(); text != "" {
		p.textRow("failures", text)
	}
	virtual := time.Duration(r.VirtualNs).Round(time.Second)
	p.textRow("virtual time", fmt.Sprintf("%v in all clusters together, %s events recorded", virtual, thousands(r.Events)))
	p.textRow("real time", fmt.Sprintf("%v: %.1f runs and %.0f virtual seconds per second",
		time.Duration(r.ElapsedNs).Round(time.Second), r.SeedsPerSecond, r.VirtualPerReal))
	p.textRow("operations", r.OpsText())
	if text := r.UnprovenText(); text != "" {
		p.textRow("availability", text)
	}
	if !r.Programs {
		p.textRow("elections", fmt.Sprintf("%d; %s", r.Elections, DistributionText(r.Metrics.ElectionMs)))
		p.textRow("failover", DistributionText(r.Metrics.FailoverMs))
		p.textRow("left out", r.LeftOutText())
		p.textRow("data loss", LossText(r.Metrics.DataLoss, r.Metrics.ExcusedLoss))
		if limits := r.EngineLimits(); limits != "" {
			p.textRow(LimitsTitle, limits)
		}
	}
	p.textRow("audit of determinism", fmt.Sprintf("%s runs repeated, %d of them with another hash", thousands(r.Audited), r.Nondeterministic()))
	if r.PeakWorkerBytes > 0 {
		p.textRow("memory", fmt.Sprintf("at most %d MiB in a worker process", r.PeakWorkerBytes>>20))
	}
	p.textRow("hashes", r.Hashes.String())
}

func (p *Markdown) targets(r *Report) {
	var rows [][]string
	for _, target := range r.shownTargets() {
		rows = append(rows, target.Cells())
	}
	p.table("Targets", TargetColumns(), rows)
}

// Limits of the page. The report itself contains everything.
const (
	shownKinds = 50  // maximum number of kinds of failures
	shownText  = 400 // maximum length of a message, in characters
)

func (p *Markdown) excuses(title, why string, u *Excuses) {
	var rows [][]string
	for _, e := range u.First {
		rows = append(rows, []string{fmt.Sprintf("%s %d", e.Scenario, e.Seed), Clip(e.Proof, shownText)})
	}
	if more := u.Count - uint64(len(u.First)); more > 0 {
		rows = append(rows, []string{"", fmt.Sprintf("and %d more", more)})
	}
	p.table(title, []string{"run", why}, rows)
}

// explored prints what the sweep has covered. It prints nothing for programs.
func (p *Markdown) explored(r *Report) {
	if r.Explored == nil || r.Programs {
		return
	}
	p.table("Explored", []string{"what", "figure"}, r.Explored.Cells())
	var rows [][]string
	m := r.Matrix()
	for _, row := range m.Rows {
		cells := []string{row.Kind}
		for _, n := range row.Counts {
			cells = append(cells, thousands(n.Runs))
		}
		rows = append(rows, cells)
	}
	p.table(MatrixTitle, append([]string{"fault"}, m.Phases...), rows)
}

func (p *Markdown) oracles(r *Report) {
	head, rows := r.oracleTable()
	p.table("Oracles", head, rows)
	head, rows = r.Costliest()
	p.table(CostliestTitle, head, rows)
}

func (p *Markdown) probes(r *Report) {
	var rows [][]string
	var reached, rare, never int
	order := func(a, b string) int {
		return cmp.Or(cmp.Compare(r.Probes[a].Runs, r.Probes[b].Runs), cmp.Compare(a, b))
	}
	for _, name := range slices.SortedFunc(maps.Keys(r.Probes), order) {
		n, word := r.Probes[name], ""
		switch {
		case n.Runs == 0:
			never, word = never+1, "never"
		case r.Rare(name):
			rare, word = rare+1, "rare"
		default:
			reached++
		}
		rows = append(rows, []string{name, thousands(n.Runs), thousands(n.Times), word})
	}
	p.table(fmt.Sprintf("Probes: %d reached, %d rare, %d never", reached, rare, never), []string{"probe", "runs", "times", ""}, rows)
}

// commands prints the command lines that repeat the sweep.
func (p *Markdown) commands(r *Report) {
	if r.Origin.Commit == "" || len(r.Origin.Commands) == 0 {
		return
	}
	p.Line("\n## Repeat this sweep\n")
	p.block("", "git checkout "+r.Origin.Commit+"\ngo build -buildvcs=true -o out/sim ./cmd/sim\n"+strings.Join(r.Origin.Commands, "\n"))
	p.Line("The line `hashes` is a digest of all runs. It is the same on every machine and with any number of workers.")
}

func countRows[N int | uint64](counts map[string]N) [][]string {
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		rows = append(rows, []string{name, thousands(uint64(counts[name]))})
	}
	return rows
}

// thousands formats 1234567 as 1,234,567.
func thousands(n uint64) string {
	s := fmt.Sprint(n)
	for at := len(s) - 3; at > 0; at -= 3 {
		s = s[:at] + "," + s[at:]
	}
	return s
}
