package expect

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// stories has what the output must contain for each story. Nil means that the simulation passes.
var stories = map[string][]string{
	"fine":            nil,
	"own-crash":       nil,
	"always":          {"not true: the client is content", "client at story.go:", "mood: 7"},
	"crash":           {"a key has a value that no order of the operations explains", `client: put "key"`, `client: get "key" -> ""`},
	"long-log":        {"a log lacks a value whose append was acknowledged", "01099", "length 1099"},
	"write-skew":      {"transactions are not serializable: write skew (G2-item)", `T2 has found "y" missing, and T1 has put "1" there`},
	"lost-item":       {"an acknowledged item is lost", `client: add "job" -> ok`},
	"unread":          {`held in no run: "a transaction that reads has committed"`},
	"unreached":       {`a Sometimes held in no run: "the moon is blue"`},
	"eventually":      nil,
	"never":           {"not true: the moon turns blue", "client at story.go:", "it is white"},
	"misuse":          {`"sever" is not a machine that may fail; these are: server`},
	"sdk-always":      {"not true: the server is content", "server at story.go:", `{"mood":"bad"}`},
	"sdk-unreachable": {"reached, although it must not be: a dead end"},
	"sdk-sometimes":   {`a Sometimes held in no run: "the client is lucky"`},
}

// TestProgramsStory is a user's test. Other tests run it.
func TestProgramsStory(t *testing.T) {
	story := os.Getenv("STORY")
	if story == "" {
		t.Skip("most stories fail on purpose")
	}
	programs.Run(t, func(w *programs.World) {
		w.Duration(2 * time.Second)
		w.Faults("slow-disk")
		w.Machine("server", func(m *programs.Machine) error {
			l, err := m.Listen("tcp", ":80")
			if err != nil {
				return err
			}
			return Serve(l, story)
		})
		w.Client("client", func(m *programs.Machine) error {
			Visit(m.Dial, story)
			return nil
		})
		switch story {
		case "second-seed":
			second := expect.Sometimes("the seed is 2")
			w.Always("no invariant", func() error { second(w.Seed() == 2); return nil })
		case "prepared":
			expect.Sometimes("nobody looks")
		case "impatient":
			expect.DuringFaults()
		}
	})
}

// tell runs a test with a story, and compares the output. It must fail if and only if fails is set.
func tell(t *testing.T, test, story string, fails bool, want []string, args ...string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.short", "-test.run=^" + test + "$"}, args...)...)
	c.Env = append(os.Environ(), "STORY="+story, "SIM_SEEDS=", "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	if (err != nil) != fails {
		t.Fatalf("%s %v: %v\n%s", story, args, err, out)
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			t.Fatalf("%s %v: the output lacks %q:\n%s", story, args, text, out)
		}
	}
	t.Logf("%s", out)
}

func TestPrograms(t *testing.T) {
	for story, want := range stories {
		t.Run(story, func(t *testing.T) { tell(t, "TestProgramsStory", story, want != nil, want) })
	}
	tell(t, "TestProgramsStory", "prepared", true, []string{`held in no run: "nobody looks"`})
	tell(t, "TestProgramsStory", "impatient", true, []string{"only a program can wait"})
	t.Setenv("ANTITHESIS_OUTPUT_DIR", t.TempDir())
	tell(t, "TestProgramsStory", "sdk-always", true, stories["sdk-always"])
}

func TestSometimesIsDecidedByAllShards(t *testing.T) {
	dir := t.TempDir()
	sim := func(fails bool, want string, args ...string) {
		t.Helper()
		tell(t, "TestProgramsStory", "second-seed", fails, []string{want}, args...)
	}
	for name, c := range map[string]struct {
		seeds, want string
		fails       bool
	}{"with": {"1..2", "in 1 of 2 runs, first with seed 2", false}, "outside": {"3..4", "exited with code 4", true}} {
		for _, shard := range []string{"0", "1"} {
			sim(false, "PASS", "sweep", "--seeds", c.seeds, "--shard", shard+"/2", "--workers", "1", "--report", filepath.Join(dir, name+shard+".json"))
		}
		sim(c.fails, c.want, "merge", filepath.Join(dir, name+"*.json"), "--shards", "2")
	}
	sim(true, "NOTHING PROVEN", "sweep", "--seeds", "3..3")
	sim(false, "NEVER", "sweep", "--seeds", "3..3", "--probes", "off")
}

const module = "github.com/lockstep-log/lockstep/test/expect"

// writeOuterModule makes a module in dir that replaces this one by its folder.
func writeOuterModule(t *testing.T, dir string) {
	t.Helper()
	here, errHere := os.Getwd()
	mod, errMod := os.ReadFile("go.mod")
	sum, errSum := os.ReadFile("go.sum")
	outer := strings.NewReplacer("module "+module, "module outer", "=> ../..", "=> "+filepath.Join(here, "..", "..")).Replace(string(mod))
	outer += fmt.Sprintf("\nrequire %s v0.0.0\nreplace %[1]s => %s\n", module, here)
	if err := errors.Join(errHere, errMod, errSum,
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte(outer), 0o600), os.WriteFile(filepath.Join(dir, "go.sum"), sum, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestASometimesInAReplacedModuleIsDemanded(t *testing.T) {
	dir := t.TempDir()
	writeOuterModule(t, dir)
	const test = `package outer

import (
	"testing"

	"github.com/lockstep-log/lockstep/simtest/programs"
	"github.com/lockstep-log/lockstep/test/expect"
)

func Test(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("slow-disk")
		w.Machine("server", func(m *programs.Machine) error {
			l, _ := m.Listen("tcp", ":80")
			return expect.Serve(l, "sdk-sometimes")
		})
		w.Client("client", func(m *programs.Machine) error {
			expect.Visit(m.Dial, "sdk-sometimes")
			return nil
		})
	})
}`
	if err := os.WriteFile(filepath.Join(dir, "outer_test.go"), []byte(test), 0o600); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), "go", "test", "-trimpath", "-vet=off", "-short", ".")
	c.Dir, c.Env = dir, append(os.Environ(), "SIM_SEEDS=1..1", "TMPDIR="+t.TempDir())
	if out, err := c.CombinedOutput(); err == nil || !strings.Contains(string(out), stories["sdk-sometimes"][0]) {
		t.Errorf("%v\n%s", err, out)
	}
}
