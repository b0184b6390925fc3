// Command regressions is the simulator with one more scenario for each schedule below the folder regressions, under the
// path of its file. TestRegressionsFindTheirBugs builds it with planted bugs, and starts it in the folder scenarios.
//
// Seed 1 of such a scenario is the schedule as it was saved. The further seeds are the neighbours that sim verify runs.
package main

import (
	"log"
	"os"
	"path/filepath"

	"github.com/lockstep-log/lockstep/internal/sim/enginesim/enginetools"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

func main() {
	files, err := filepath.Glob("regressions/*.json")
	if err != nil {
		log.Fatal(err)
	}
	registry := explore.Standard()
	standard := enginetools.Registry(registry).Core()
	for _, file := range files {
		registry.Scenarios = append(registry.Scenarios, scenarios.Scenario{
			Name: filepath.ToSlash(file),
			Schedule: func(seed uint64) cluster.Schedule {
				s := read(file)
				if seed > 1 {
					return standard.Around(s).Neighbour(int(seed - 2))
				}
				return s
			},
		})
	}
	os.Exit(cli.Main(registry))
}

func read(file string) cluster.Schedule {
	b, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	s, err := cluster.ParseSchedule(b)
	if err != nil {
		log.Fatalf("%s: %v", file, err)
	}
	return s
}
