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

// usersTest returns a user's test with the given imports and simulations. One fails if an input has its name.
func usersTest(imports, simulations string) string {
	return `package counter

import (
	"flag"
	"os"
	"testing"
	` + imports + `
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

` + simulations
}

const usersPrograms = `func TestPrograms(t *testing.T) {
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
`

const usersReplicated = `type sum struct{ n int }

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

const seen = "the simulation second has seen its name"

// goTestIn returns a function that runs go test in a folder as users do, with its cache, and checks the output.
func goTestIn(t *testing.T, dir string) func(want string, env []string, args ...string) {
	return func(want string, env []string, args ...string) {
		t.Helper()
		c := exec.CommandContext(t.Context(), "go", append([]string{"test", "-vet=off", "-short", "."}, args...)...)
		c.Dir = dir
		c.Env = append(c.Environ(), env...)
		out, err := c.CombinedOutput()
		passes := want == "ok " || want == "(cached)"
		if text := string(out); !strings.Contains(text, want) || (err == nil) != passes || (want == "ok " && strings.Contains(text, "(cached)")) {
			t.Errorf("%v go test %v: %v, want %q\n%s", env, args, err, want, out)
		}
	}
}

func TestGoTestSeesEveryInput(t *testing.T) {
	shorttest.Skip(t)
	const imports = `"time"; simtest "github.com/lockstep-log/lockstep/simtest/programs"`
	dir := newModule(t, usersTest(imports, strings.Replace(usersPrograms, "simtest.Programs", "simtest.Run", 1)))
	input := func(text string) {
		file, old := filepath.Join(dir, "input"), time.Now().Add(-time.Hour) // with a new file, nothing would be cached
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(file, old, old); err != nil {
			t.Fatal(err)
		}
	}
	expect := goTestIn(t, dir)
	const programs = "-run=TestPrograms"
	input("nothing")
	expect("ok ", nil, programs)
	expect("(cached)", nil, programs)
	expect("ok ", []string{"SIM_SEEDS=1..2"}, programs)
	expect(seen, []string{"INPUT=second"}, programs)
	expect("SIM_CALL=TestPrograms:2 go test -v -short -run '^TestPrograms$' . -args -flagged second run", nil, programs, "-args", "-flagged", "second")
	expect("the test has no such simulation", []string{"SIM_CALL=TestPrograms:3"}, programs)
	input("second")
	expect(seen, nil, programs)
	input("nothing")
	expect(seen, nil, programs, "-ldflags=-X example.com/counter.linked=second")
}

func TestGoTestSeesTheInputsOfReplicated(t *testing.T) {
	shorttest.Skip(t)
	const imports = `"context"; "github.com/lockstep-log/lockstep"; "github.com/lockstep-log/lockstep/simtest"`
	expect := goTestIn(t, newModule(t, usersTest(imports, usersReplicated)))
	expect("ok ", []string{"SIM_SEEDS=1..1"})
	expect(seen, []string{"SIM_SEEDS=1..1", "INPUT=second"})
}

// TestProgramsRunInAUsersModule checks simtest.Programs, whose test binary also contains the engine.
func TestProgramsRunInAUsersModule(t *testing.T) {
	shorttest.OnlyLong(t, "it compiles the engine once more, for the simulation")
	expect := goTestIn(t, newModule(t, usersTest(`"time"; "github.com/lockstep-log/lockstep/simtest"`, usersPrograms)))
	expect("ok ", nil)
	expect(seen, []string{"INPUT=second"})
}
