//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const endCases = "./testdata/ends"

func TestAServerThatAlwaysGivesUpLateFails(t *testing.T) {
	for _, lasts := range []time.Duration{10 * time.Second, 13 * time.Second, 16 * time.Second} {
		wantFailure(t, simulate(t, cluster(program(t, endCases, "later")), 1, lasts), "exit", "exits again and again", "no peer has answered")
	}
	if r := simulate(t, cluster(program(t, endCases, "once")), 1, 17*time.Second); !r.Passed {
		t.Errorf("a server that has ended once fails: %+v", r.Violations)
	}
}

func TestAFatalSignalIsACrash(t *testing.T) {
	wantFailure(t, simulate(t, cluster(program(t, endCases, "trap")), 1, 2*time.Second), "crash", "has crashed: SIGTRAP", "ends/main.go:")
}

func TestPrintingTheWordPanicIsNoCrash(t *testing.T) { runProgram(t, endCases, "mention") }

func TestNoDiskExcusesAKillByTheRealMachine(t *testing.T) {
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR, s.DurationNs = 1, 1, 1, 10e9
	s.Faults = []schedule.Fault{{Kind: schedule.LostDisk, AtNs: 1e9, ForNs: 1e9, Nodes: []uint64{1}}}
	stop := &runs.Stop{AtNs: 5e9, Stopped: func(_ sim.Time, machines []runs.Stopped) {
		if id := machines[0].ProcessID; id <= 0 || syscall.Kill(id, syscall.SIGKILL) != nil {
			t.Errorf("process %d cannot be killed", id)
		}
	}}
	r, err := cluster(program(t, processCases, "update")).Run(s, runs.Options{Stop: stop})
	if err != nil {
		t.Fatal(err)
	}
	wantFailure(t, r, "crash", "killed by the real machine")
}

func TestAFullDiskExcusesAPanicButNoRuntimeError(t *testing.T) {
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR, s.DurationNs = 1, 1, 1, 3e9
	s.Faults = []schedule.Fault{{Kind: schedule.FullDisk, AtNs: 1e9, ForNs: 5e8, Nodes: []uint64{1}}}
	run := func(reaction string) *runs.Result {
		r, err := cluster(program(t, endCases, reaction)).Run(s, runs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	if r := run("quits"); !r.Passed {
		t.Errorf("a deliberate panic fails the run: %+v", r.Violations)
	}
	wantFailure(t, run("slips"), "crash", "nil pointer dereference")
}

func TestDamageIsLimited(t *testing.T) {
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR, s.DurationNs = 4, 1, 1, 2e9
	s.Faults = []schedule.Fault{
		{Kind: schedule.LostDisk, AtNs: 1e8, ForNs: 1e8, Nodes: []uint64{3}},
		{Kind: schedule.LostDisk, AtNs: 1e9, ForNs: 1e8, Role: schedule.RoleAll},
	}
	for damage, want := range map[Damage]int{DamageAny: 5, DamageMinority: 2, DamageNone: 0} {
		c := cluster(program(t, processCases, "update"))
		for i := range 3 {
			c.Servers = append(c.Servers, Machine{Name: fmt.Sprint("other-", i), Versions: c.Servers[0].Versions})
		}
		c.Damage = damage
		r, err := c.Run(s, runs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		lost := 0
		for _, strike := range r.Strikes {
			lost += strings.Count(strike.Text, "disk lost")
		}
		if lost != want {
			t.Errorf("with damage %d, %d disks are lost instead of %d", damage, lost, want)
		}
	}
}

func TestDamageSparesTheConfiguration(t *testing.T) {
	for _, kind := range []string{schedule.Rot, schedule.BadRead, schedule.LostEnd, schedule.LostEntry} {
		c := cluster(program(t, processCases, "append"))
		c.Servers[0].Files = []File{{Path: "/var/lib/data", Data: []byte("old")}}
		for i := range 9 {
			c.Servers[0].Files = append(c.Servers[0].Files, File{Path: fmt.Sprintf("/etc/%d.conf", i), Data: []byte("given")})
		}
		r := simulate(t, c, 1, 2*time.Second, schedule.Fault{Kind: kind, AtNs: 1e9, ForNs: 1e8, Nodes: []uint64{1}})
		if text := r.Strikes[0].Text; !strings.Contains(text, "var/lib/data") {
			t.Errorf("%s has not damaged the one file that the program has written: %s", kind, text)
		}
	}
}

func TestAddressesOutsideOfTheHeapRepeat(t *testing.T) {
	if a, b := runProgram(t, endCases, "table"), runProgram(t, endCases, "table"); a != b {
		t.Errorf("%s and then %s", a, b)
	}
}

func TestMappedMemoryIsLimited(t *testing.T) {
	shorttest.OnlyLong(t, "it needs 5 GiB of memory")
	c := cluster(program(t, processCases, "wait"), program(t, endCases, "mapping"))
	wantFailure(t, simulate(t, c, 1, time.Second), "exit", "client-1 has run out of memory")
}
