// Table measures for how long Kafka's clients wait after each fault, on Lockstep and on Apache Kafka, and prints a table.
// It fails if a gap of Lockstep reaches its limit in any run. test/whole/gaps.sh prepares and starts it.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	folder     = "out/_gaps"
	lockstep   = "lockstep"
	tableSeeds = 3

	// feeder is the conductor's own producer, which tries all nodes. Its gap is that of the cluster alone.
	feeder = "feeder producer"
)

var (
	clients = []string{"librdkafka", "java", "franz-go"}
	roles   = []string{"producer", "consumer"}
	titles  = map[string]string{lockstep: "Lockstep", "kafka": "Kafka", "java": "Java"}
)

func main() {
	log.SetFlags(0)
	systems := flag.String("systems", "lockstep,kafka", "the systems in the table")
	reused := flag.String("reuse", "", "the systems whose runs are not repeated if they have left a complete log")
	names := flag.String("rows", "", "the rows to measure, such as kill,cut-off (default all)")
	seeds := flag.Int("seeds", tableSeeds, "the number of runs for each cell")
	flag.Parse()
	t := table{systems: strings.Split(*systems, ","), reused: strings.Split(*reused, ","), seeds: *seeds}
	chosen, err := chooseRows(*names)
	if err = errors.Join(err, os.MkdirAll(filepath.Join(folder, "runs"), 0o755)); err != nil {
		log.Fatal(err)
	}
	lines := t.header()
	for _, r := range chosen {
		lines = append(lines, t.measure(r)...)
	}
	fmt.Println(strings.Join(lines, "\n"))
	if err := errors.Join(t.failures...); err != nil {
		log.Fatal(err)
	}
}

func chooseRows(names string) ([]row, error) {
	if names == "" {
		return rows, nil
	}
	var chosen []row
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(rows, func(r row) bool { return r.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no row %q; test/whole/gaps/table/rows.go has the names", name)
		}
		chosen = append(chosen, rows[i])
	}
	return chosen, nil
}

// measured returns the names of the producers and consumers.
func measured() (names []string) {
	for _, role := range roles {
		for _, client := range clients {
			names = append(names, client+" "+role)
		}
	}
	return append(names, feeder)
}

type table struct {
	systems, reused []string
	seeds           int
	failures        []error
}

func (t *table) header() []string {
	cells := []string{"the leader's node", "longest gap, s"}
	for _, client := range clients {
		for _, system := range t.systems {
			cells = append(cells, cmp.Or(titles[client], client)+", "+titles[system])
		}
	}
	return []string{line(cells), strings.Repeat("|---", len(cells)) + "|"}
}

func line(cells []string) string {
	return strings.ReplaceAll("| "+strings.Join(cells, " | ")+" |", "|  |", "| |")
}

// measure makes the runs of a row, and returns a line for each role.
func (t *table) measure(r row) (lines []string) {
	results := map[string][]gaps{}
	for _, system := range t.systems {
		if r.onlyLockstep && system != lockstep {
			continue
		}
		results[system] = []gaps{}
		for seed := 1; seed <= t.seeds; seed++ {
			if found := t.obtain(run{system: system, row: r, seed: seed}); found != nil {
				results[system] = append(results[system], found)
			}
		}
	}
	title := r.title
	for _, role := range roles {
		cells := []string{title, role}
		for _, client := range clients {
			for _, system := range t.systems {
				cell := "-"
				if runs, ok := results[system]; ok {
					cell = t.cell(runs, client+" "+role)
				}
				cells = append(cells, cell)
			}
		}
		lines = append(lines, line(cells))
		title = ""
	}
	return lines
}

// obtain returns the results of a run, or nil if it has none. It notes what is wrong with them.
func (t *table) obtain(r run) gaps {
	start := time.Now()
	found, err := r.read()
	if err != nil || !slices.Contains(t.reused, r.system) {
		if err = r.simulate(); err == nil {
			found, err = r.read()
		}
	}
	if err != nil {
		t.failures = append(t.failures, fmt.Errorf("%s: %w", r.command(), err))
		return nil
	}
	log.Printf("%s, %s, seed %d, in %.0f s: %v", r.system, r.row.name, r.seed, time.Since(start).Seconds(), found)
	if late := found.beyond(r.row); r.system == lockstep && len(late) > 0 {
		t.failures = append(t.failures, fmt.Errorf("%s: these gaps are too long: %v; repeat the run with\n\t%s", r.row.name, late, r.command()))
	}
	return found
}

// cell returns the median of a client's gaps.
func (t *table) cell(results []gaps, name string) string {
	if len(results) == 0 || len(results) < t.seeds {
		return "failed"
	}
	var all []gap
	for _, found := range results {
		all = append(all, found[name])
	}
	return median(all).String()
}
