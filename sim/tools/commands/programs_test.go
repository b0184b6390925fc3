package commands_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
	"github.com/lockstep-log/lockstep/sim/world"
)

// bank has programs on two machines, and a client that finds a mistake two seconds after the start. If the client is
// stuck, it does not end.
type bank struct {
	*world.World
	stuck bool
}

func newBank(w *world.World, stuck bool) *bank {
	b := &bank{w, stuck}
	w.Load.Begin = b.begin
	w.Load.Counts = func() runs.OpCounts { return runs.OpCounts{OK: 1} }
	w.Load.Names = func() timeline.Names {
		return timeline.Names{Machines: []string{"web", "db"}, Clients: []string{"customer"}}
	}
	if stuck {
		w.Load.Unsettled = func() string { return "customer has not ended" }
		w.Load.Stacks = func() string { return "customer: chan receive\n  bank.pay  bank.go:12" }
	}
	return b
}

func (b *bank) says(a netmodel.Addr, kind timeline.MarkKind, text string) {
	b.Log(timeline.Mark{Kind: kind, Node: uint64(a), Text: text})
}

func (b *bank) Start(p *world.Process) {
	p.Serve()
	b.says(p.Machine.Addr(), timeline.MarkLogged, "2000/01/01 00:00:00 ready\n")
}

func (b *bank) Stop(*world.Process) {}
func (b *bank) Kill(*world.Process) {}

func (b *bank) begin() {
	const customer = netmodel.ClientBase
	for range 3 {
		b.says(customer, timeline.MarkConnection, timeline.ConnectsTo+"web:80")
	}
	b.Scheduler.After(1100*time.Millisecond, func() {
		b.says(1, timeline.MarkConnection, "cannot connect to db:5432: connection refused")
	})
	b.Scheduler.After(2*time.Second, func() {
		if !b.stuck {
			b.Found.Violate("program", "the balance is -5")
		}
		b.Machines[0].Process().Exit(errors.New("no more money"))
	})
}

func crashOfTheDatabase(seed uint64) schedule.Schedule {
	s := schedule.Defaults(seed)
	s.Scenario = "faults"
	s.Nodes = 2
	s.Partitions = 1
	s.Replication = 1
	s.MinISR = 1
	s.DurationNs = 3 * second
	s.Faults = []schedule.Fault{{Kind: schedule.Crash, Nodes: []uint64{2}, AtNs: second, ForNs: 3 * second / 10}}
	return s
}

// ofPrograms runs a command for the programs of a bank.
func ofPrograms(t *testing.T, stuck bool, args ...string) string {
	t.Helper()
	r := sweep.Registry{
		Scenarios: []runs.Scenario{{Name: "faults", Schedule: crashOfTheDatabase}},
		Guest:     world.Func(func(w *world.World) world.Guest { return newBank(w, stuck) }),
	}
	var out, errs strings.Builder
	code := commands.Run(t.Context(), r, args, strings.NewReader(""), &out, &errs)
	if code != sweep.ExitViolated || errs.Len() > 0 {
		t.Fatalf("exit code %d\n%s%s", code, out.String(), errs.String())
	}
	return out.String()
}

func TestExplainPrograms(t *testing.T) {
	text, _, _ := strings.Cut(ofPrograms(t, false, "explain", "--seed", "1", "--pivot=false"), "\nReproduce\n")
	const want = `the balance is -5
  injected  crash of db, for 300ms, at 1.000000s
  effect    db is killed before it has written or sent anything
  at 2.000000s, in seed 1

What led there (--all shows 2 more events)
               web  db
    0.000000s  o    .   web: ready
    0.000000s  .    o   db: ready
    0.000000s  .    .   customer connects to web:80 (3 times, until 0.000000s)
    1.000000s  .    !   crash of db, for 300ms
    1.100000s  o    .   web cannot connect to db:5432: connection refused
    1.300000s  .    !   end of: crash of db, for 300ms
    1.300000s  .    o   db restarts (process 2)
    1.300000s  .    o   db: ready
    2.000000s  o    .   web exits: no more money
    2.000000s  -------- the failure
`
	if text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}

func TestExplainWhereProgramsWait(t *testing.T) {
	text := ofPrograms(t, true, "explain", "--seed", "1", "--pivot=false")
	for _, want := range []string{"customer has not ended, 30s after the faults\n", "Where the goroutines wait\n  customer: chan receive\n    bank.pay  bank.go:12\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

// TestRunPrograms checks that the output has each line of the logs, and nothing that only the engine has.
func TestRunPrograms(t *testing.T) {
	text := ofPrograms(t, false, "run", "--seed", "1", "--verbose")
	if n := strings.Count(text, ": ready\n"); n != 4 {
		t.Errorf("the programs have begun and logged 4 times, but the output shows %d", n)
	}
	for _, word := range []string{"node", "elect", "replic", "ISR", "not exercised", "operations", "engine"} {
		if strings.Contains(text, word) {
			t.Errorf("%q is in\n%s", word, text)
		}
	}
}
