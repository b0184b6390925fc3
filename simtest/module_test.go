package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

// usersTest has two simulations of each kind. One fails if an input has its name.
const usersTest = `package counter

import (
	"context"
	"flag"
	"os"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/simtest"
)

var linked string

var flagged = flag.String("flagged", "", "")

func check(t *testing.T, name string) {
	file, _ := os.ReadFile("input")
	for _, input := range []string{os.Getenv("INPUT"), string(file), *flagged, linked} {
		if input == name {
			t.Errorf("the simulation %s has seen its name", name)
		}
	}
}

func TestPrograms(t *testing.T) {
	for _, name := range []string{"first", "second"} {
		simtest.Programs(t, func(w *simtest.World) {
			w.Duration(time.Second)
			w.Client(name, func(m *simtest.Machine) error {
				check(t, name)
				f, err := m.FS().OpenFile("file", os.O_CREATE|os.O_WRONLY, 0o644)
				if err != nil {
					return err
				}
				return f.Sync()
			})
		})
	}
}

type sum struct{ n int }

func (s *sum) Apply(n int) (int, error) { s.n += n; return s.n, nil }

func TestReplicated(t *testing.T) {
	for _, name := range []string{"first", "second"} {
		simtest.Replicated(t, func() *sum { return new(sum) }, func(run *simtest.Run[*sum, int, int]) {
			run.Program(func(ctx context.Context, node *lockstep.Node[*sum, int, int]) {
				check(t, name)
				node.Propose(ctx, "", 1)
			})
		})
	}
}
`

// TestGoTestSeesEveryInput runs go test as users do, with its cache.
func TestGoTestSeesEveryInput(t *testing.T) {
	dir := newModule(t, usersTest)
	input := func(text string) {
		file, old := filepath.Join(dir, "input"), time.Now().Add(-time.Hour) // with a new file, nothing would be cached
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(file, old, old); err != nil {
			t.Fatal(err)
		}
	}
	const seen = "the simulation second has seen its name"
	expect := func(want string, env []string, args ...string) {
		t.Helper()
		c := exec.CommandContext(t.Context(), "go", append([]string{"test", "-vet=off", "-short", "."}, args...)...)
		c.Dir, c.Env = dir, append(append(os.Environ(), "GOFLAGS=-mod=mod "+os.Getenv("GOFLAGS")), env...)
		out, err := c.CombinedOutput()
		if text := string(out); !strings.Contains(text, want) || (err == nil) != (want == "ok " || want == "(cached)") || want == "ok " && strings.Contains(text, "(cached)") {
			t.Errorf("%v go test %v: %v, want %q\n%s", env, args, err, want, out)
		}
	}
	const programs, replicated = "-run=TestPrograms", "-run=TestReplicated"
	input("nothing")
	expect("ok ", nil, programs)
	expect("(cached)", nil, programs)
	expect("ok ", []string{"SIM_SEEDS=1..2"}, programs)
	expect(seen, []string{"INPUT=second"}, programs)
	expect("SIM_CALL=TestPrograms:2 go test -v -short -run '^TestPrograms$' . -args -flagged second run", nil, programs, "-args", "-flagged", "second")
	expect("ok ", []string{"SIM_SEEDS=1..1"}, replicated)
	expect(seen, []string{"SIM_SEEDS=1..1", "INPUT=second"}, replicated)
	expect("the test has no such simulation", []string{"SIM_CALL=TestPrograms:3"}, programs)
	input("second")
	expect(seen, nil, programs)
	input("nothing")
	expect(seen, nil, programs, "-ldflags=-X example.com/counter.linked=second")
}

// TestTheSecondBuildEndsInTime lets the time of a test end while it is compiled with an empty cache.
func TestTheSecondBuildEndsInTime(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	cache := t.TempDir()
	out, err := rerun(t, []string{"XDG_CACHE_HOME=" + cache, "GOCACHE=" + cache}, "-test.run=^TestExitEndsOneProcess$", "-test.timeout=6s")
	if err == nil || !strings.Contains(out, "the time of go test -timeout is over while the test is compiled") {
		t.Errorf("%v\n%s", err, out)
	}
	compilers := func() (left []string) {
		all, _ := filepath.Glob("/proc/*/cmdline")
		for _, file := range all {
			if b, _ := os.ReadFile(file); strings.Contains(string(b), cache) {
				left = append(left, string(b))
			}
		}
		return left
	}
	if left := compilers(); len(left) > 0 {
		time.Sleep(200 * time.Millisecond) // a process that was killed takes a moment to end, but no package is compiled in this time
		if left = compilers(); len(left) > 0 {
			t.Errorf("these have outlived the test: %q", left)
		}
	}
}
