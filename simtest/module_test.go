package simtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// usersTest has two simulations of each kind, with the names of package simtest. One fails if an input has its name.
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
	shorttest.Skip(t)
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
	expect("ok ", nil, programs, "-args", "crashpoints", "--help") // under its old name, a test has the commands of the engine
	expect("ok ", nil, programs, "-args", "shrink", "--go-test=x", "--help")
	input("second")
	expect(seen, nil, programs)
	input("nothing")
	expect(seen, nil, programs, "-ldflags=-X example.com/counter.linked=second")
}
