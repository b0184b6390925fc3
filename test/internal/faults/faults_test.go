package faults

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

const (
	s1      = `"nodes": [1]`
	clients = s1 + `, "clients": true`
	reboot  = `{"kind": "power-loss", "nodes": [1], "atNs": "3s", "mode": "all"}` // the page cache hides damage until then
)

var (
	peerWaits = []string{"s2: the answer is late"}
	bothWait  = []string{"s2: the answer is late", "client: the answer is late"}
	slowDisk  = []string{"s1: the disk is slow"}
	syncFails = []string{"s1: sync .*input/output error"}
	damaged   = []string{"s1: the log is damaged"}
	gone      = []string{"client: synced blocks are gone"}
	skew      = []string{"client: the clocks differ"}
)

// effects says what the probes print under each kind of fault. The engine's nodes cannot run them:
// see TestEveryKindOfFaultIsSurvived in sim/cluster.
var effects = map[string]struct {
	fields string   // of the fault
	then   string   // a further fault that brings the effect to light
	want   []string // regular expressions
	whole  []string // likewise, only for whole programs
	never  string   // what the fault must not cause
}{
	schedule.Crash:      {fields: s1, want: []string{"client: dial .*refused", "s1: finds 16 blocks"}},
	schedule.PowerLoss:  {fields: s1 + `, "mode": "all"`, want: []string{"s1: finds 15 blocks"}},
	schedule.Stop:       {fields: s1, want: []string{"s1: stops cleanly", "s1: finds"}},
	schedule.Pause:      {fields: s1, want: bothWait},
	schedule.Suspend:    {fields: s1, want: []string{"client: the answer is late", "client: the clocks differ"}},
	schedule.SlowPlaces: {fields: s1 + `, "slowPPM": 1000000, "latencyNs": "200ms"`, want: []string{"s1: a lock is slow"}},
	schedule.Upgrade:    {fields: s1 + `, "version": "new"`, want: []string{"s1: is the new version"}},
	schedule.KillChild:  {fields: s1, want: []string{"s1: the child exits with 137"}},

	schedule.Partition: {fields: clients, want: bothWait},
	schedule.OneWay:    {fields: clients, want: bothWait},
	schedule.ClientCut: {fields: s1, want: []string{"client: the answer is late"}},
	schedule.Ring:      {fields: `"role": "all", "direction": "out"`, want: peerWaits},
	schedule.Bridge:    {fields: `"nodes": [3]`, want: peerWaits},
	schedule.Flap:      {fields: clients + `, "periodNs": "900ms"`, want: bothWait},
	schedule.Reset:     {fields: clients, want: []string{"s2: .*reset by peer", "client: .*reset by peer"}},
	schedule.Silence:   {fields: clients, want: []string{"s2: read .*timeout", "client: read .*timeout"}},
	schedule.Clog:      {fields: clients, want: bothWait},
	schedule.Degrade:   {fields: clients + `, "latencyNs": "200ms"`, want: bothWait},

	schedule.DNSOutage: {
		fields: clients, then: `{"kind": "dns-outage", "answer": "none", "atNs": "3.2s", "forNs": "1s", ` + clients + `}`,
		want: []string{"s3: .*lookup s1.*misbehaving", "client: .*lookup s1.*misbehaving", "client: a lookup hangs"},
	},
	schedule.NewAddress: {fields: s1, want: []string{"s1: stops cleanly", "s3: s1 is at 10.0.101.1", "client: dial tcp 10.0.0.1:80.*no route to host"}},
	schedule.IdleTimeout: {
		fields: clients + `, "periodNs": "1.5s"`, never: "keep-alive: true|i/o timeout",
		want: []string{"s3: an idle connection is dead", "client: an idle connection is dead"},
	},

	schedule.SlowDisk:     {fields: s1 + `, "latencyNs": "400ms"`, want: slowDisk},
	schedule.ThrottleDisk: {fields: s1 + `, "bytesPerSecond": 1000`, want: slowDisk},
	schedule.StallDisk:    {fields: s1, want: slowDisk},
	schedule.FailSync:     {fields: s1, want: syncFails},
	schedule.SyncErrors:   {fields: s1, want: syncFails},
	schedule.FullDisk:     {fields: s1, want: []string{"s1: write .*no space left"}},
	schedule.SwapDisks:    {fields: `"nodes": [1, 3]`, want: gone},
	schedule.Shortage: {
		fields: s1 + `, "of": "descriptors"`, then: `{"kind": "reset", "nodes": [1], "atNs": "1.6s"}`,
		want:  []string{"s1: dial .*socket: too many open files", "s1: accept .*too many open files", "s2: the answer is late"},
		whole: []string{"s1: pipe2: too many open files"},
	},

	schedule.BadRead:          {fields: s1, then: reboot, want: []string{"s1: read .*input/output error"}},
	schedule.Rot:              {fields: s1, then: reboot, want: damaged},
	schedule.MisdirectedWrite: {fields: s1, then: reboot, want: damaged},
	schedule.LostWrite:        {fields: s1, then: reboot, want: damaged},
	schedule.LostEntry:        {fields: s1, want: gone},
	schedule.LostDisk:         {fields: s1, want: gone},
	schedule.LostEnd:          {fields: s1, want: gone},

	schedule.WallJump: {fields: s1 + `, "latencyNs": "1m"`, want: skew},
	schedule.Drift:    {fields: s1 + `, "driftPPM": 500000`, want: skew},
	schedule.Freeze:   {fields: s1, want: skew},
}

// guest is a way to run the probes.
type guest struct {
	has   func(*schedule.Kind) bool
	whole bool
	// run returns what they have printed, and the warnings about the faults.
	run func(t *testing.T, schedule string) string
}

func scheduleWith(faults string) string {
	return `{"version": 1, "seed": 1, "programs": true, "nodes": 3, "durationNs": "5s", "healNs": "30s",
		"network": {"baseNs": "200us"}, "workload": {"clients": 1}, "faults": [` + faults + `]}`
}

var missed = regexp.MustCompile("had no effect|was never injected")

// check wants each effect with its fault, and none without it.
func (g guest) check(t *testing.T) {
	t.Helper()
	calm := g.run(t, scheduleWith(""))
	for _, k := range schedule.Kinds() {
		if !g.has(&k) {
			continue
		}
		t.Run(k.Name, func(t *testing.T) {
			e, listed := effects[k.Name]
			if !listed {
				t.Fatal("add its effect to the table")
			}
			faults := fmt.Sprintf(`{"kind": %q, "atNs": "1.58s", "forNs": "1s", %s}`, k.Name, e.fields)
			if e.then != "" {
				faults += "," + e.then
			}
			if g.whole {
				e.want = append(e.want, e.whole...)
			}
			out := g.run(t, scheduleWith(faults))
			for _, want := range e.want {
				if r := regexp.MustCompile(want); !r.MatchString(out) || r.MatchString(calm) {
					t.Fatalf("want %q only with the fault:\n%s\nWithout it:\n%s", want, out, calm)
				}
			}
			if e.never != "" && regexp.MustCompile(e.never).MatchString(out) {
				t.Errorf("want no %q:\n%s", e.never, out)
			}
			if missed.MatchString(out) {
				t.Errorf("the fault is not counted:\n%s", out)
			}
		})
	}
}

func TestProbesAsGoroutines(t *testing.T) {
	if flag.NArg() == 0 {
		t.Skip("TestEffectsOnGoroutines runs it with its schedules")
	}
	probe := func(m *programs.Machine) error {
		p := Probe{Disk: m.FS(), Listen: m.Listen, Dial: m.Dial}
		var mu sync.Mutex
		p.Lock = func() {
			mu.Lock()
			defer mu.Unlock()
		}
		p.Run(m.Name(), m.Context().Done())
		return nil
	}
	programs.Run(t, func(w *programs.World) {
		for _, name := range []string{"s1", "s2", "s3"} {
			w.Machine(name, probe)
		}
		w.Client("client", probe)
	})
}

func TestEffectsOnGoroutines(t *testing.T) {
	if !bubble.Built {
		harness.Call{T: t}.RunBuilt()
		return
	}
	guest{has: (*schedule.Kind).ForTests, run: func(t *testing.T, s string) string {
		file := filepath.Join(t.TempDir(), "schedule.json")
		if err := os.WriteFile(file, []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestProbesAsGoroutines$", "run", "--verbose", "--schedule", file).CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return string(out)
	}}.check(t)
}
