// Embedding compares Lockstep with other Go libraries that replicate a program's own state: dragonboat and
// hashicorp/raft. Each of them runs three nodes in a process of its own, on loopback, with one Raft group.
// The program measures them in turn, and prints medians. docs/reference/performance.md has the results.
//
// It is a module of its own, so that programs that use Lockstep do not depend on the other libraries.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lockstep-log/lockstep/adapter/bench"
)

// systems has the functions that start a cluster, in the order of the table.
var systems = []struct {
	name  string
	start func(dir string) (cluster, error)
}{
	{"lockstep", startLockstep},
	{"dragonboat", startDragonboat},
	{"raft-wal", startRaftWAL},
	{"raft-boltdb", startRaftBoltDB},
}

func main() {
	dir := flag.String("dir", "", "create the temporary data in this `directory`")
	rounds := flag.Int("rounds", 7, "`number` of rounds")
	turn := flag.Duration("turn", 300*time.Millisecond, "how `long` a system is measured before the next one has its turn")
	warm := flag.Duration("warm", 10*time.Second, "how `long` to wait before the first turn. Lockstep prepares its journal files in this time")
	only := flag.String("only", "", "measure these `systems` instead of all, separated by commas; the others are compared with the first one")
	loads := flag.String("loads", "write 1,write 16,write 256,read 1,read 16,read 256", "what to measure: `requests` and the number of callers")
	serve := flag.String("serve", "", "the program uses this flag itself, to run a `system`")
	profile := flag.String("cpuprofile", "", "write a profile of each system to this `file` and the name of the system")
	flag.Parse()
	if *serve != "" {
		if err := serveTurns(*serve, *dir, *profile); err != nil {
			log.Fatalf("%s: %v", *serve, err)
		}
		return
	}
	if err := compare(*dir, *only, strings.Split(*loads, ","), *rounds, *warm, *turn, *profile); err != nil {
		log.Fatal(err)
	}
}

// compare measures each load with all systems in turn, and prints the results.
func compare(parent, only string, loads []string, rounds int, warm, turn time.Duration, profile string) (err error) {
	dir, err := os.MkdirTemp(parent, "embedding-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	var all []*process
	defer func() {
		for _, p := range all {
			err = errors.Join(err, p.stop())
		}
	}()
	for _, s := range systems {
		if only != "" && !slices.Contains(strings.Split(only, ","), s.name) {
			continue
		}
		p, err := startProcess(s.name, dir, profile)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		all = append(all, p)
	}
	time.Sleep(warm)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(table, "REQUESTS A SECOND\t")
	for i, p := range all {
		fmt.Fprint(table, p.name, "\t")
		if i > 0 {
			fmt.Fprint(table, "RATIO\t")
		}
	}
	fmt.Fprintln(table)
	for _, load := range loads {
		speeds := make([][]float64, len(all))
		for round := range rounds {
			for i := range all {
				i := (i + round) % len(all) // nobody always comes after the same one
				speed, err := all[i].measure(load, turn)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", all[i].name, load, err)
				}
				speeds[i] = append(speeds[i], speed)
			}
		}
		printRow(table, load, speeds)
	}
	return table.Flush()
}

// printRow prints the median speed of each system, and the median ratio of the first system to each other
// one. A ratio compares two turns of the same round.
func printRow(table *tabwriter.Writer, load string, speeds [][]float64) {
	fmt.Fprint(table, load, "\t")
	for i, of := range speeds {
		fmt.Fprintf(table, "%.0f\t", bench.SpreadOf(of).Median)
		if i > 0 {
			ratios := make([]float64, len(of))
			for round := range of {
				ratios[round] = speeds[0][round] / of[round]
			}
			fmt.Fprintf(table, "%.2f\t", bench.SpreadOf(ratios).Median)
		}
	}
	fmt.Fprintln(table)
}
