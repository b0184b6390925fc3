package cli_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// bank has programs on two machines, and a client that finds a mistake two seconds after the start. If the client is
// stuck, it does not end.
type bank struct {
	cluster.World
	stuck bool
}

func (b *bank) Names() timeline.Names {
	return timeline.Names{Machines: []string{"web", "db"}, Clients: []string{"customer"}}
}

func (b *bank) says(a netmodel.Addr, kind timeline.MarkKind, text string) {
	b.Mark(timeline.Mark{Kind: kind, Node: uint64(a), Text: text})
}

func (b *bank) Boot(node env.NodeID, _ env.Env) {
	b.says(netmodel.Addr(node), timeline.MarkLogged, "2000/01/01 00:00:00 ready\n")
}

func (b *bank) Start() {
	const customer = netmodel.ClientBase
	for range 3 {
		b.says(customer, timeline.MarkConnection, timeline.ConnectsTo+"web:80")
	}
	b.Scheduler().After(1100*time.Millisecond, func() {
		b.says(1, timeline.MarkConnection, "cannot connect to db:5432: connection refused")
	})
	b.Scheduler().After(2*time.Second, func() {
		if !b.stuck {
			b.Violate("program", "the balance is -5", "")
		}
		b.Exit(1, errors.New("no more money"))
	})
}

func (b *bank) Close()                   {}
func (b *bank) Kill(env.NodeID)          {}
func (b *bank) Stop(env.NodeID)          {}
func (b *bank) Tick(env.NodeID)          {}
func (b *bank) Stuck() string            { return "customer has not ended" }
func (b *bank) Goroutines() string       { return "customer: chan receive\n  bank.pay  bank.go:12" }
func (b *bank) Operations() []checker.Op { return nil }
func (b *bank) Counts() runs.OpCounts    { return runs.OpCounts{OK: 1} }

func (b *bank) Pending() int {
	if b.stuck {
		return 1
	}
	return 0
}

// ofPrograms runs a command for the programs of a bank.
func ofPrograms(t *testing.T, stuck bool, args ...string) string {
	t.Helper()
	schedule := func(seed uint64) cluster.Schedule {
		s := cluster.Defaults(seed)
		s.Scenario, s.Nodes, s.Partitions, s.Replication, s.MinISR, s.DurationNs = "faults", 2, 1, 1, 1, int64(3*time.Second)
		s.Faults = []cluster.Fault{{Kind: cluster.Crash, Nodes: []uint64{2}, AtNs: int64(time.Second), ForNs: int64(300 * time.Millisecond)}}
		return s
	}
	r := explore.Registry{
		Scenarios: []scenarios.Scenario{{Name: "faults", Schedule: schedule}},
		Options:   cluster.Options{NewGuests: func(w cluster.World) cluster.Guests { return &bank{w, stuck} }},
	}
	var out, errs strings.Builder
	if code := cli.Run(context.Background(), r, args, strings.NewReader(""), &out, &errs); code != cli.Violated || errs.Len() > 0 {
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
