//go:build linux && (amd64 || arm64)

package clusterfile

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// slides writes the cluster file for a bug of testdata/slides, and a schedule with a power loss and a needless partition.
func slides(t *testing.T, bug, keys string, settings map[string]string) {
	t.Helper()
	write(t, "c.yaml", fmt.Sprintf("servers:\n  db:\n    build: ./slides\n    args: [%q]\n%s", bug, keys))
	s := schedule.Defaults(1).ForPrograms()
	s.Scenario, s.Nodes, s.Workload.Clients, s.DurationNs, s.Settings = schedule.WholeScenario, 1, 0, int64(6*time.Second), settings
	s.Faults = []schedule.Fault{
		{Kind: schedule.Partition, Nodes: []uint64{1}, AtNs: int64(3 * time.Second), ForNs: int64(time.Second)},
		{Kind: schedule.PowerLoss, Mode: "all", Nodes: []uint64{1}, AtNs: int64(4150 * time.Millisecond), ForNs: int64(1500 * time.Millisecond)},
	}
	write(t, "big.json", string(s.JSON()))
}

// shrunk shrinks that schedule, and returns the only fault that is left.
func shrunk(t *testing.T, flags string, want ...string) schedule.Fault {
	t.Helper()
	sim(t, sweep.ExitPassed, "sim shrink c.yaml big.json --workers 1 -o small.json "+flags, want...)
	b, err := os.ReadFile("small.json")
	if err != nil {
		t.Fatal(err)
	}
	s, err := schedule.Parse(b)
	if err != nil || len(s.Faults) != 1 {
		t.Fatalf("%v\n%s", err, b)
	}
	return s.Faults[0]
}

// begins checks the first lines that a command prints, after those about its builds.
func begins(t *testing.T, line, want string) {
	t.Helper()
	if text := sim(t, sweep.ExitViolated, line); !regexp.MustCompile(`^(sim: .*\n)*` + want).MatchString(text) {
		t.Errorf("%s does not begin with\n%s\n%s", line, want, text)
	}
}

func TestShrinkingKeepsTheBug(t *testing.T) {
	inCopy(t)
	const old = int64(2 * time.Second) // from then on, the server is not young
	const explain = "sim explain c.yaml small.json --pivot=false"

	t.Run("a pause is enough", func(t *testing.T) {
		slides(t, "lease", "", nil)
		if f := shrunk(t, "--runs 10"); f.Kind != schedule.Pause {
			t.Errorf("got %+v", f)
		}
		begins(t, explain, `db has crashed: panic: the lease has run out\n  needs     pause of db, .*\n  effect    at the step "sync a", db stands still for \S+ between `)
	})
	t.Run("a kill is enough, and only its own run needs it", func(t *testing.T) {
		slides(t, "pair", "", nil)
		shrunk(t, "--runs 12")
		const promise = `db has crashed: panic: the files differ\n`
		const story = promise + `  needs     crash of db, at "db: sync a .*", for 1.5s, at 4.\d+s\n` +
			`  effect    at the step "sync a", db is killed between a sync of /a at 4.\d+s and a write to /b, which came next the time before\n`
		begins(t, explain, story)
		begins(t, "sim run c.yaml --schedule small.json", story)
		begins(t, "sim run c.yaml --schedule big.json", promise+`  injected  partition of db at 3.000000s; power loss of db at 4.150000s\n\n`)
		edited := saved(t, "small.json")
		edited.Faults[0].Kind = schedule.PowerLoss
		write(t, "small.json", string(edited.JSON()))
		begins(t, explain, promise+`  injected  power loss`)
	})
	t.Run("a limit ends the search before anything is shown to be needed", func(t *testing.T) {
		slides(t, "pair", "", nil)
		big := saved(t, "big.json")
		big.Faults[0].Kind = schedule.Pause // the partition has no effect, so it would go without a search
		big.Faults[0].ForNs = int64(time.Millisecond)
		write(t, "big.json", string(big.JSON()))
		sim(t, sweep.ExitPassed, "sim shrink c.yaml big.json --workers 1 -o small.json --runs 1", "\n  injected  pause")
	})
	t.Run("the whole stack stays", func(t *testing.T) {
		slides(t, "stacks", "", nil)
		if f := shrunk(t, ""); f.AtNs < old {
			t.Errorf("got %+v", f)
		}
		sim(t, sweep.ExitViolated, explain, "main.openOld")
	})
	t.Run("no fault moves into the warmup", func(t *testing.T) {
		slides(t, "restart", "warmup: 2500ms", nil)
		if f := shrunk(t, ""); f.AtNs < int64(2500*time.Millisecond) || f.AtNs > int64(3*time.Second) {
			t.Errorf("got %+v", f)
		}
	})
	t.Run("the violation does not become a known one, or follow one", func(t *testing.T) {
		for bug, pattern := range map[string]string{"restart": `message: cannot restart, log: "young: true"`, "two": "message: the header is missing"} {
			slides(t, bug, "", nil)
			if f := shrunk(t, "--message restart"); f.AtNs >= old {
				t.Errorf("%s: without a known failure, the fault stays at %d", bug, f.AtNs)
			}
			write(t, "c.known.yaml", "- {name: young, reason: planted, "+pattern+"}")
			if f := shrunk(t, "--message restart"); f.AtNs < old {
				t.Errorf("%s: got %+v", bug, f)
			}
			if err := os.Remove("c.known.yaml"); err != nil {
				t.Fatal(err)
			}
		}
	})
	t.Run("the second violation of an oracle", func(t *testing.T) {
		slides(t, "always two", "", nil)
		shrunk(t, "--runs 8 --message restart")
		begins(t, explain, `db has crashed: panic: cannot restart\n  needs `)
		begins(t, explain+" --message header", `db has crashed: panic: the header is missing\n  injected `)
		sim(t, sweep.ExitBadInput, "sim shrink c.yaml big.json --message nonsense", "the header is missing")
	})
	t.Run("settings", func(t *testing.T) {
		slides(t, "${bug}", "    env: {SIZE: '${size}'}\nsettings: {bug: [none, restart], size: [1, 2]}", map[string]string{"bug": "restart", "size": "2"})
		shrunk(t, "", "has changed settings: size=1 (was 2)\n", "fails only with settings that differ from their first values: bug=restart\n")
	})
}
