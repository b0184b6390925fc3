package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// small has the flags that make a command of docs/reference/performance.md quick, by the beginning of the command.
var small = []struct{ command, flags string }{
	{"go build ", ""},
	{"mvn ", ""},
	{"GOBIN=", ""},
	{"out/adapter bench cluster ", "--rounds 1 --partitions 2 --turn 1048576 --warm 1048576 --singles 20"},
	{"out/adapter bench failover ", "--kills 1 --pauses 1"},
	{"out/adapter bench produce ", "--rounds 1 --in-flight 1 --turn 1048576"},
	{"out/adapter bench start ", "--starts 1 --log 10485760 --journal 536870912"},
	{"out/adapter bench groups ", "--groups 30 --idle 1s"},
	{"out/adapter bench consumers ", "--groups 3 --members 2 --rebalances 1 --turn 1s"},
	{"out/adapter bench tls ", "--rounds 1 --partitions 2 --turn 1048576 --warm 1048576"},
	{"GOMAXPROCS=1 go run ./cmd/sim bench", "--seeds 1"},
	{"go test ", "-benchtime 1x"},
	{"go run -C test/embedding ", "-rounds 1 -turn 20ms -warm 0"},
	{"go run ./test/rivals ", "-rounds 1 -records 2000 -singles 20 -warm 2000 -wide 200 -sustain 2s " +
		"-rows steady -length 2s -warm-up 1s -results= -plot="},
}

// TestCommandsOfThePage runs every command in the code blocks of docs/reference/performance.md, on a small load.
func TestCommandsOfThePage(t *testing.T) {
	if os.Getenv("LOCKSTEP_PERFORMANCE") == "" {
		t.Skip("set LOCKSTEP_PERFORMANCE=1 to run it; it needs Java 17 and Maven")
	}
	page, err := os.ReadFile("../../docs/reference/performance.md")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	places := strings.NewReplacer(" DIR", " "+dir, "=JARS", "="+filepath.Join(dir, "jars"), " JARS", " "+filepath.Join(dir, "jars"), "=BIN", "="+dir, " BIN", " "+dir)
	commands := 0
	for i, block := range strings.Split(string(page), "```\n") {
		if i%2 == 0 {
			continue // the text between two blocks
		}
		for line := range strings.Lines(block) {
			line, _, _ = strings.Cut(line, "#")
			commands++
			run(t, places, strings.TrimSpace(line))
		}
	}
	if commands < len(small) {
		t.Errorf("the page has only %d commands", commands)
	}
}

func run(t *testing.T, places *strings.Replacer, line string) {
	t.Run(line, func(t *testing.T) {
		for _, one := range small {
			if !strings.HasPrefix(line+" ", one.command) {
				continue
			}
			started := time.Now()
			cmd := exec.CommandContext(t.Context(), "sh", "-c", places.Replace(line)+" "+one.flags)
			cmd.Dir = "../.."
			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Errorf("%s: %v\n%s", cmd, err, out)
			}
			t.Logf("%v\n%s", time.Since(started).Round(time.Second), out)
			return
		}
		t.Error("this test does not know how to make the command quick")
	})
}
