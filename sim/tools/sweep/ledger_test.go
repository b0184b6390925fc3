package sweep

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
)

const ledgerDir = "../../../scenarios/ledger/"

// ledgerSweep is a report of the ledger, and a column of its table.
type ledgerSweep struct {
	*Report
	name, title string
}

func ledgerFile(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(ledgerDir + name)
	if err != nil {
		t.Fatal(err)
	}
	if len(b) > 400_000 {
		t.Errorf("%s has %d bytes: too many for a repository", name, len(b))
	}
	return string(b)
}

func readLedger(t *testing.T) []ledgerSweep {
	t.Helper()
	sweeps := []ledgerSweep{
		{name: "acceptance", title: "five acceptance scenarios"},
		{name: "mixed", title: "all faults at once"},
		{name: "drills", title: "drills"},
	}
	for i, s := range sweeps {
		r, err := ParseReport([]byte(ledgerFile(t, s.name+".json")))
		if err != nil {
			t.Fatalf("%s: %v", s.name, err)
		}
		sweeps[i].Report = r
	}
	return sweeps
}

func TestLedgerPagesMatchTheirReports(t *testing.T) {
	sweeps := readLedger(t)
	for _, s := range sweeps {
		if written(t, s.Report) != ledgerFile(t, s.name+".md") {
			t.Errorf("%[1]s.md is not what sim report %[1]s.json --markdown %[1]s.md writes", s.name)
		}
		if o := s.Origin; o.Commit == "" || o.Modified || o.Commit != sweeps[0].Origin.Commit {
			t.Errorf("%s: all reports must be of one commit, without changes: %+v", s.name, o)
		}
	}
}

func TestLedgerExplainsEachSlowRun(t *testing.T) {
	page := ledgerFile(t, "README.md")
	for _, s := range readLedger(t) {
		for _, slow := range slices.Concat(s.Metrics.ElectionMs.Slow, s.Metrics.FailoverMs.Slow) {
			if !strings.Contains(page, fmt.Sprint(slow.Seed)) {
				t.Errorf("the ledger's page does not name %+v", slow)
			}
		}
	}
}

func TestLedgerTableMatchesTheReports(t *testing.T) {
	if want := ledgerTable(t, readLedger(t)); !strings.Contains(ledgerFile(t, "README.md"), want) {
		t.Errorf("scenarios/ledger/README.md must have this table:\n%s", want)
	}
}

// TestLedgerVerdictsAreInTheReadme checks the verdict and the totals of each requirement that the sweeps measure.
func TestLedgerVerdictsAreInTheReadme(t *testing.T) {
	sweeps := readLedger(t)
	readme := ledgerFile(t, "../../README.md")
	check := func(requirement string, count func(ledgerSweep) (bad, all uint64)) {
		var bad, all uint64
		for _, s := range sweeps {
			b, a := count(s)
			bad += b
			all += a
		}
		verdict := "met"
		if bad > 0 {
			verdict = "missed"
		}
		want := fmt.Sprintf("| %s | %s | %s of %s ", requirement, verdict, thousands(bad), thousands(all))
		if !strings.Contains(readme, want) {
			t.Errorf("the README must have a row that begins with:\n%s", want)
		}
	}
	check("an election takes under 5 s", func(s ledgerSweep) (bad, all uint64) {
		return tooSlow(s.Metrics.ElectionMs), s.Metrics.ElectionMs.Samples
	})
	check("a failover takes under 5 s", func(s ledgerSweep) (bad, all uint64) {
		return tooSlow(s.Metrics.FailoverMs), s.Metrics.FailoverMs.Samples
	})
	check("no acknowledged record is lost", func(s ledgerSweep) (bad, all uint64) {
		return uint64(s.Metrics.DataLoss), s.verdict(checker.LostWrite).Checked
	})
	check("the reported in-sync replicas are exact", func(s ledgerSweep) (bad, all uint64) {
		v := s.verdict(checker.ISRAccuracy)
		return uint64(v.Violations), v.Checked
	})
	check("all seeds pass", func(s ledgerSweep) (bad, all uint64) { return s.Seeds - s.Passed, s.Seeds })
}

func ledgerTable(t *testing.T, sweeps []ledgerSweep) string {
	t.Helper()
	var table Markdown
	row := func(title string, cell func(ledgerSweep) string) {
		cells := []string{title}
		for _, s := range sweeps {
			cells = append(cells, cell(s))
		}
		table.Row(cells...)
	}
	row("", func(s ledgerSweep) string { return fmt.Sprintf("%s, %s runs", s.title, thousands(s.Seeds)) })
	table.Line("|---|%s", strings.Repeat("---|", len(sweeps)))
	row("**leader election under 5 s**", func(s ledgerSweep) string { return timesCell(s.Metrics.ElectionMs) })
	row("**failover under 5 s**", func(s ledgerSweep) string { return timesCell(s.Metrics.FailoverMs) })
	row("**no acknowledged record lost**", func(s ledgerSweep) string {
		return countCell(uint64(s.Metrics.DataLoss), s.verdict(checker.LostWrite).Checked, "lost")
	})
	row("**in-sync replicas reported accurately**", func(s ledgerSweep) string {
		v := s.verdict(checker.ISRAccuracy)
		return countCell(uint64(v.Violations), v.Checked, "wrong")
	})
	row("**all runs pass**", func(s ledgerSweep) string { return failuresCell(t, s.Failures) })
	row("not counted: elections and failovers that injected delays made too slow", func(s ledgerSweep) string {
		d := s.Metrics.LeftOutMs
		if d == nil {
			return "0"
		}
		return fmt.Sprintf("%d, longest %.1f s", d.Samples, d.Max/1000)
	})
	const single = "unreplicatedRecordsLost"
	row("not counted: unreplicated records lost with their only disk", func(s ledgerSweep) string { return thousands(s.Counters[single]) })
	row("runs that destroyed a quorum", func(s ledgerSweep) string { return thousands(s.Counters["runsWithDestroyedQuorum"]) })
	row("not counted: replicated records lost in these runs", func(s ledgerSweep) string {
		return thousands(uint64(s.Metrics.ExcusedLoss) - s.Counters[single])
	})
	return table.Text.String()
}

func countCell(bad, all uint64, what string) string {
	verdict := "yes"
	if bad > 0 {
		verdict = "no"
	}
	return fmt.Sprintf("%s: %s of %s %s", verdict, thousands(bad), thousands(all), what)
}

func timesCell(d *Distribution) string {
	return countCell(tooSlow(d), d.Samples, fmt.Sprintf("slower; p99 %.1f s, longest %.1f s", d.P99/1000, d.Max/1000))
}

// tooSlow counts the samples that miss the required time.
func tooSlow(d *Distribution) uint64 {
	var slow uint64
	for ms, n := range d.Counts {
		if ms >= runs.RequiredRecovery.Milliseconds() {
			slow += n
		}
	}
	return slow
}

// failuresCell counts failed runs by their classes. These come from the ledger's page, because an oracle cannot tell
// whether something is late or will never happen.
func failuresCell(t *testing.T, failures []Failure) string {
	t.Helper()
	if len(failures) == 0 {
		return "yes"
	}
	page := ledgerFile(t, "README.md")
	counts := map[string]int{}
	for _, f := range failures {
		row := regexp.MustCompile(fmt.Sprintf(`\b%d\b[^|]*\| (safety|crash|stuck|late|false alarm) \|`, f.Seed)).FindStringSubmatch(page)
		if row == nil {
			t.Errorf("the ledger's page has no row with the class of %+v", f.Job)
			continue
		}
		counts[row[1]]++
	}
	return fmt.Sprintf("no: %d failed (safety %d, crash %d, stuck %d, late %d, false alarm %d)",
		len(failures), counts["safety"], counts["crash"], counts["stuck"], counts["late"], counts["false alarm"])
}
