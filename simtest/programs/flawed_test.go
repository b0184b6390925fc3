package programs_test

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// flaw is an environment variable that selects a mistake.
const flaw = "FLAW"

// TestFlawedPrograms is the test of a user who has made a mistake. It only runs for TestMistakesInProgramsGetTheirName.
func TestFlawedPrograms(t *testing.T) {
	mistake := os.Getenv(flaw)
	if mistake == "" {
		t.Skip("this test has a mistake on purpose")
	}
	programs.Run(t, func(w *programs.World) {
		switch mistake {
		case "nothing":
			return
		case "names":
			w.Client("a", nil)
			w.Client("a", nil)
			return
		case "faults":
			w.Faults("partitions")
		case "server":
			w.Machine("server", func(*programs.Machine) error { panic("a mistake") })
		}
		w.Client("client", func(m *programs.Machine) error { return flawed(t, m, mistake) })
		w.Always("nothing is wrong", func() error {
			if mistake == "invariant" {
				return errors.New("something is wrong")
			}
			return nil
		})
		w.Finally("all is well", func(*programs.Machine) error {
			if mistake == "final" {
				return errors.New("all is not well")
			}
			return nil
		})
	})
}

func flawed(t *testing.T, m *programs.Machine, mistake string) error {
	switch mistake {
	case "panic":
		panic("a mistake")
	case "goroutine":
		go func() { panic("a mistake") }()
		time.Sleep(time.Second)
	case "loop":
		for i := 0; ; i++ {
			if i < 0 {
				return nil
			}
		}
	case "mutex":
		var mu sync.Mutex
		mu.Lock()
		mu.Lock()
	case "fatal":
		t.FailNow()
	case "error":
		return errors.New("it cannot work")
	case "chance":
		f, err := os.Open("/dev/urandom") // a simulation has no influence on it
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		b := make([]byte, 1)
		if _, err := io.ReadFull(f, b); err != nil {
			return err
		}
		time.Sleep(time.Duration(b[0]) * time.Millisecond)
		_, err = m.Listen("tcp", ":80")
		if err != nil {
			return err
		}
		c, err := m.Dial("tcp", ":80")
		if err != nil {
			return err
		}
		return c.Close()
	}
	return nil
}

func TestMistakesInProgramsGetTheirName(t *testing.T) {
	shorttest.Skip(t)
	if !programs.Simulated(t) {
		return
	}
	for name, want := range map[string]string{
		"nothing":   "there are no programs",
		"names":     "two machines with the name",
		"faults":    `no kind of fault "partitions" for programs; there are crash,`,
		"invariant": "nothing is wrong: something is wrong",
		"final":     "all is not well",
		"panic":     "programs_test.flawed",
		"server":    "fails:\n        server panicked: a mistake",
		"goroutine": "fails:\n        client panicked: a mistake",
		"loop":      "programs_test.flawed",
		"mutex":     "programs_test.flawed",
		"fatal":     "t.FailNow",
		"error":     "it cannot work",
		"chance":    "nondeterminism",
	} {
		t.Run(name, func(t *testing.T) {
			if name == "loop" && os.Getenv("LOCKSTEP_LONG") == "" {
				t.Skip("takes half a minute")
			}
			c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFlawedPrograms$", "-test.short")
			c.Env = append(os.Environ(), flaw+"="+name)
			out, err := c.CombinedOutput()
			if err == nil || !strings.Contains(string(out), want) {
				t.Errorf("the message does not say %q: %v\n%s", want, err, out)
			}
			t.Logf("%s", out)
		})
	}
}
