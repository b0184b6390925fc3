//go:build linux

package binaries

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

func TestPrepareIsRepeatedOnlyIfItsInputsChange(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) func() {
		return func() {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	write("app.py", "1")()
	if err := os.Mkdir(filepath.Join(dir, "sql"), 0o755); err != nil {
		t.Fatal(err)
	}
	const show = "read made < /made; echo $made; exec sleep 9999"
	c := cluster(shell(show), shell("true"))
	c.Disks = buildcache.Cache(t.TempDir())
	db := &c.Servers[0]
	db.Mounts = []Mount{{At: "/src", From: dir}}
	db.Prepare = []string{"/bin/sh", "-c", "echo $(cat /src/sql/*)$MORE > /made"}
	for _, step := range []struct {
		name, want string
		change     func()
		runs       bool
	}{
		{name: "the first time", change: write("sql/1", "a"), runs: true, want: "a"},
		{name: "another machine", change: func() { c.Clients[0].Versions[0] = shell(":") }, want: "a"},
		{name: "its own program", change: func() { db.Versions[0] = shell(show + "9") }, want: "a"},
		{name: "a file that it does not read", change: write("app.py", "2"), want: "a"},
		{name: "a new checkout", change: write("sql/1", "a"), want: "a"},
		{name: "a file that it reads", change: write("sql/1", "b"), runs: true, want: "b"},
		{name: "a new file", change: write("sql/2", "c"), runs: true, want: "bc"},
		{name: "its environment", change: func() { db.Versions[0].Env = []string{"MORE=d"} }, runs: true, want: "bcd"},
	} {
		step.change()
		c.Cache = t.TempDir()
		ran := false
		if err := c.Prepare(func(string) { ran = true }); err != nil {
			t.Fatal(err)
		}
		if got := printed(simulate(t, c, 1, time.Second), "server"); ran != step.runs || got != step.want+"\n" {
			t.Errorf("%s: prepare has run: %v, and the disk has %q", step.name, ran, got)
		}
	}
}

// TestACalibrationInPrepareEnds doubles the work of a shell until it takes half a second.
func TestACalibrationInPrepareEnds(t *testing.T) {
	shorttest.Skip(t)
	const calibrate = `for ((n = 1; took < 500000; n *= 2)); do
			began=${EPOCHREALTIME/./}
			for ((i = 0; i < n; i++)); do :; done
			took=$((${EPOCHREALTIME/./} - began))
		done; echo calibrated > /made`
	c := cluster(shell("read made < /made; echo $made; exec sleep 9999"), shell("true"))
	c.Disks = buildcache.Cache(t.TempDir())
	c.Servers[0].Prepare = []string{"/bin/bash", "-c", calibrate}
	if got := printed(simulate(t, c, 1, time.Second), "server"); got != "calibrated\n" {
		t.Errorf("got %q", got)
	}
}
