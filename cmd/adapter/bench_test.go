package main

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/bench"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestBenchFailover runs the benchmark with few kills and pauses of the leader, and checks that
// no acknowledged record is lost.
func TestBenchFailover(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	r, err := bench.Failover(t.Context(), bench.FailoverConfig{
		Dir: t.TempDir(), Kills: 2, Pauses: 1, Program: program(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Killed.Times.Count != 2 || r.Paused.Times.Count != 1 || r.Killed.Times.P50 <= 0 || r.Lost != 0 || r.Acknowledged < 3*20 {
		b, _ := json.Marshal(r)
		t.Errorf("%s", b)
	}
}

// program returns the path of a script that runs this test's binary as the adapter command.
func program(t *testing.T) string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	name := t.TempDir() + "/adapter"
	script := "#!/bin/sh\n" + asCommand + "=1 exec '" + self + "' \"$@\"\n"
	if err := processes.WriteProgram(name, []byte(script)); err != nil {
		t.Fatal(err)
	}
	return name
}
