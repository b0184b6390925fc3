package expect

import (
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
	"unreached":       {`a Sometimes held in no run: "the moon is blue"`},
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
	}{"with": {"1..2", "in 1 of 2 runs, first with seed 2", false}, "outside": {"3..4", "exit code 4", true}} {
		for _, shard := range []string{"0", "1"} {
			sim(false, "PASS", "sweep", "--seeds", c.seeds, "--shard", shard+"/2", "--workers", "1", "--report", filepath.Join(dir, name+shard+".json"))
		}
		sim(c.fails, c.want, "merge", filepath.Join(dir, name+"*.json"), "--shards", "2")
	}
	sim(true, "NOTHING PROVEN", "sweep", "--seeds", "3..3")
	sim(false, "NEVER", "sweep", "--seeds", "3..3", "--probes", "off")
}
