package live

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/processes"
)

// TestProcessThatEndsByItself checks that a node that ends without being killed counts as ended, that its output is
// reported, and that it can be started again.
func TestProcessThatEndsByItself(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	if err := processes.WriteProgram(program, []byte("#!/bin/sh\necho no memory >&2\nexit 3\n")); err != nil {
		t.Fatal(err)
	}
	n := &Node{Dir: dir, Program: program, Config: adapter.Config{Node: 3}}
	for starts := range 2 {
		if err := n.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := n.Process().Wait(); err == nil || n.Process().Running() {
			t.Errorf("the process ended with %v, and counts as running: %v", err, n.Process().Running())
		}
		if got := (Cluster{n}).Output(); strings.Count(got, "no memory") != starts+1 || !strings.HasPrefix(got, "node 3: ") {
			t.Errorf("output %q", got)
		}
		if err := n.Stop(t.Context()); err == nil {
			t.Error("a node that has ended by itself can be stopped")
		}
		n.Kill()
	}
}
