//go:build linux && (amd64 || arm64)

package clusterfile

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func content(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// user stands for the keyboard. It calls a function when the command waits for Enter.
type user func()

func (u user) Read([]byte) (int, error) {
	u()
	return 0, io.EOF
}

func TestInspect(t *testing.T) {
	inCopy(t)
	const inspect = "sim inspect inspect/cluster.yaml --seed 1 "
	hash := regexp.MustCompile(`hash=\w+`)
	plain := hash.FindString(sim(t, sweep.ExitPassed, "sim run inspect/cluster.yaml --seed 1", "hash="))
	sim(t, sweep.ExitPassed, inspect+"--at 2.5s", plain)
	for path, want := range map[string]string{
		"server/files/var/lib/count": "\x02", // it was stored through a mapping, and never synced
		"server/files/tmp/link":      "symbolic link to /var/lib/count",
		"server/goroutines.txt":      "main.serve()",
		"client/files/tmp/note":      "hello",
		"client/goroutines.txt":      "main.client()",
	} {
		if got := content(t, "out/inspect/"+path); !strings.Contains(got, want) {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
	sim(t, sweep.ExitPassed, inspect+"--at 4.5s", "client  does not run", plain)
	if _, err := os.Stat("out/inspect/client/goroutines.txt"); err == nil {
		t.Error("the goroutines of the earlier stop have remained")
	}

	var out strings.Builder
	var programs []string
	look := user(func() {
		for _, m := range regexp.MustCompile(`dlv attach (\d+)`).FindAllStringSubmatch(out.String(), -1) {
			args, _ := os.ReadFile("/proc/" + m[1] + "/cmdline")
			_, role, _ := strings.Cut(strings.TrimRight(string(args), "\x00"), "\x00")
			programs = append(programs, role)
		}
	})
	tool().Run(t.Context(), strings.Fields(inspect + "--at 1s --attach")[1:], look, &out, &out)
	if fmt.Sprint(programs) != "[server client]" || !strings.Contains(out.String(), plain) {
		t.Errorf("the printed processes are %q, want server and client, and %s:\n%s", programs, plain, &out)
	}

	sim(t, sweep.ExitBadInput, inspect+"--at 1h", "give an earlier time")
	sim(t, sweep.ExitBadInput, inspect, "such as --at")
	sim(t, sweep.ExitBadInput, inspect+"--at 1s --out inspect", "choose another folder")
	sim(t, sweep.ExitBadInput, "sim inspect --seed 1 --at 1s", "needs a cluster file")

	// A stop may fall into any step of a fault.
	write(t, "inspect/faults.yaml", strings.Replace(content(t, "inspect/cluster.yaml"), "none", "[crash, power-loss]", 1))
	plain = hash.FindString(sim(t, sweep.ExitPassed, "sim run inspect/faults.yaml --seed 2", "hash="))
	for _, at := range []string{"0s", "3ms", "2s"} {
		sim(t, sweep.ExitPassed, "sim inspect inspect/faults.yaml --seed 2 --at "+at, plain)
	}
}

// TestOnlyTheFailingRunIsShown has a run that fails because of a fault. The report repeats it without faults, to compare the logs.
func TestOnlyTheFailingRunIsShown(t *testing.T) {
	inCopy(t)
	write(t, "inspect/once.yaml", strings.Replace(content(t, "inspect/cluster.yaml"), "args: server", "args: once", 1))
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR = 1, 1, 1
	s.Faults = []schedule.Fault{{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: 1e9, ForNs: 1e8}}
	write(t, "crash.json", string(s.JSON()))
	out := sim(t, sweep.ExitViolated, "sim inspect inspect/once.yaml --schedule crash.json --at 1s --cover cover.out",
		"file exists")
	if n := strings.Count(out, "The run has stopped"); n != 1 {
		t.Errorf("the command has stopped %d times:\n%s", n, out)
	}
	profile, err := goCommand(t.Context(), ".", alone, "tool", "cover", "-func", "cover.out")
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`serve\s+0.0%(?s:.*)once\s+100.0%`).Match(profile) {
		t.Errorf("the server was killed before it served, but the profile is\n%s", profile)
	}
}

// TestCover has a server that is only ever killed and a client that exits by itself, in two workers.
func TestCover(t *testing.T) {
	inCopy(t)
	sim(t, sweep.ExitPassed, "sim sweep inspect/cluster.yaml --seeds 1..4 --workers 2 --audit 100% --cover cover.out",
		"go tool cover")
	out, err := goCommand(t.Context(), ".", alone, "tool", "cover", "-func", "cover.out")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`serve\s+100.0%`, `client\s+100.0%`, `must\s+50.0%`, `unused\s+0.0%`} {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("no %s in\n%s", want, out)
		}
	}
	sim(t, sweep.ExitBadInput, "sim sweep --seeds 1..4 --cover cover.out", "needs a cluster file")
}
