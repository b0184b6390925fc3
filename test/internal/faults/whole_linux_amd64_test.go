package faults

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func TestEffectsOnWholeGoPrograms(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "probe")
	if err := (native.Build{Dir: "testdata/probe", Package: ".", Output: binary}).Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	childless := func(k *schedule.Kind) bool { return k.ForWhole() && k.Name != schedule.KillChild }
	guest{has: childless, whole: true, run: runner(binaries.Program{Binary: binary})}.check(t)
}

func TestEffectsOnTracedPrograms(t *testing.T) {
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip(err)
	}
	binary := filepath.Join(t.TempDir(), "probe")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-tags", "traced", "-o", binary, "./testdata/probe").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	guest{has: (*schedule.Kind).ForWhole, whole: true, run: runner(binaries.Program{Binary: binary, Traced: true})}.check(t)
}

func runner(probe binaries.Program) func(*testing.T, string) string {
	machine := func(name string) binaries.Machine {
		old := probe
		next := probe
		old.Args = []string{"probe", name}
		next.Args = []string{"probe", name, "is the new version"}
		next.Version = "new"
		return binaries.Machine{Name: name, Versions: []binaries.Program{old, next}}
	}
	return func(t *testing.T, text string) string {
		s, err := schedule.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		c := binaries.Cluster{Servers: []binaries.Machine{machine("s1"), machine("s2"), machine("s3")}, Clients: []binaries.Machine{machine("client")}}
		if strings.Contains(text, schedule.KillChild) { // the probe has no child
			c.Servers[0].Versions[0] = binaries.Program{Traced: true, Args: []string{"/bin/sh", "-c", "sleep 99; echo the child exits with $?"}}
		}
		r, err := c.Run(s, runs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !r.Passed {
			t.Errorf("%+v", r.Violations)
		}
		lines := r.Missed
		for _, m := range r.Timeline {
			if m.Kind == timeline.MarkLogged {
				lines = append(lines, r.Names.Of(netmodel.Addr(m.Node))+": "+m.Text)
			}
		}
		return strings.Join(lines, "\n")
	}
}
