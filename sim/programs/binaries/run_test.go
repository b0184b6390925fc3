//go:build linux && (amd64 || arm64)

package binaries

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/test/simulated"
)

var binaries string // a folder

func TestMain(m *testing.M) {
	var err error
	if binaries, err = os.MkdirTemp("", "whole-"); err != nil {
		panic(err)
	}
	simulated.Main(m)
	_ = os.RemoveAll(binaries)
}

// program builds a main package, once for all tests.
func program(t testing.TB, pkg string, args ...string) Program {
	t.Helper()
	shorttest.Skip(t)
	name := filepath.Base(pkg)
	binary := filepath.Join(binaries, name)
	if _, err := os.Stat(binary); err != nil {
		if err := (native.Build{Dir: pkg, Package: ".", Output: binary}).Run(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	return Program{Binary: binary, Args: append([]string{name}, args...)}
}

// cluster has one server, named server, and the clients client-1 and so on.
func cluster(server Program, clients ...Program) *Cluster {
	c := &Cluster{Servers: []Machine{{Name: "server", Versions: []Program{server}}}}
	for i, p := range clients {
		c.Clients = append(c.Clients, Machine{Name: fmt.Sprint("client-", i+1), Versions: []Program{p}})
	}
	return c
}

// simulate runs a cluster with the given faults, which end after a time.
func simulate(t testing.TB, c *Cluster, seed uint64, lasts time.Duration, faults ...schedule.Fault) *runs.Result {
	t.Helper()
	s := schedule.Defaults(seed)
	s.Nodes, s.Replication, s.MinISR, s.DurationNs, s.HealNs, s.Faults = len(c.Servers), 1, 1, int64(lasts), int64(10*time.Minute), faults
	r, err := c.Run(s, runs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// printed returns the lines that a machine has printed.
func printed(r *runs.Result, machine string) string {
	var b strings.Builder
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkLogged && r.Names.Of(netmodel.Addr(m.Node)) == machine {
			b.WriteString(m.Text + "\n")
		}
	}
	return b.String()
}

// runProgram runs a program as a client, which must succeed, and returns what it has printed.
func runProgram(t testing.TB, pkg string, args ...string) string {
	t.Helper()
	r := simulate(t, cluster(program(t, "./testdata/process", "wait"), program(t, pkg, args...)), 1, time.Millisecond)
	if !r.Passed {
		t.Fatalf("%s\n%+v", printed(r, "client-1"), r.Violations)
	}
	return printed(r, "client-1")
}
