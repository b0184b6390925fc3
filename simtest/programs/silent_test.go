package programs_test

import (
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// visit adds a server, and a client that connects to it ten times a second, so that a run proves something.
func visit(w *programs.World, serve func()) {
	w.Duration(3 * time.Second)
	w.Machine("server", func(m *programs.Machine) error {
		l, err := m.Listen("tcp", ":80")
		for err == nil {
			if _, err = l.Accept(); err == nil {
				go serve()
			}
		}
		return err
	})
	w.Client("visitor", func(m *programs.Machine) error {
		for ; m.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			for range 2 {
				if c, err := m.Dial("tcp", "server:80"); err == nil {
					_ = c.Close()
				}
			}
		}
		return nil
	})
}

// later adds a machine that calls f a second after each start.
func later(w *programs.World, f func()) {
	w.Machine("other", func(m *programs.Machine) error {
		time.Sleep(time.Second)
		f()
		<-m.Context().Done()
		return nil
	})
}

// silent has mistakes with which a test could pass without testing, and what the message about each must match. The
// folder `dir` is real, and so is the server at `address`.
var silent = map[string]struct {
	prepare func(t *testing.T, w *programs.World, dir, address string)
	want    string
}{
	"Errorf in a client": {func(t *testing.T, w *programs.World, _, _ string) {
		w.Client("client", func(*programs.Machine) error { t.Errorf("my assertion\nhas two lines"); return nil })
	}, `seed \d+ fails:\s+client: silent_test.go:\d+: my assertion\n(.*\n){2}\s+got +has two lines`},
	"Errorf in a final check": {func(t *testing.T, w *programs.World, _, _ string) {
		w.Finally("check", func(*programs.Machine) error { t.Errorf("my assertion"); return nil })
	}, `final check: silent_test.go:\d+: my assertion`},
	"Fatal in a machine": {func(t *testing.T, w *programs.World, _, _ string) {
		later(w, func() { t.Fatal("my assertion") })
	}, `other: silent_test.go:\d+: my assertion`},
	"Fatal in an invariant": {func(t *testing.T, w *programs.World, _, _ string) {
		w.Always("all is well", func() error { t.Fatal("my assertion"); return nil })
	}, `all is well: silent_test.go:\d+: my assertion`},
	"Errorf in a subtest that goes on": {func(t *testing.T, w *programs.World, _, _ string) {
		w.Finally("check", func(*programs.Machine) error {
			t.Run("row", func(t *testing.T) {
				t.Errorf("my assertion")
				time.Sleep(time.Second)
			})
			return nil
		})
	}, `(?s)silent_test.go:\d+: my assertion.*final check: .*a subtest has failed.*and 1 further failure`},
	"Skip in a machine": {func(t *testing.T, w *programs.World, _, _ string) {
		later(w, func() { t.Skip("no database") })
	}, `other: a run cannot skip the test.*no database`},

	"Dial": {func(_ *testing.T, w *programs.World, _, address string) {
		later(w, func() { _, _ = net.Dial("tcp", address) })
	}, `other dials 127.0.0.1:\d+ on the real network, with net.Dial at silent_test.go:\d+`},
	"Get": {func(_ *testing.T, w *programs.World, _, address string) {
		later(w, func() { _, _ = http.Get("http://" + address) })
	}, `other dials 127.0.0.1:\d+ on the real network, with http.Get at silent_test.go:\d+`},
	"ListenUDP": {func(_ *testing.T, w *programs.World, _, _ string) {
		later(w, func() { _, _ = net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}) })
	}, `other listens at 127.0.0.1:0 on the real network, with net.ListenUDP at silent_test.go:\d+`},
	"WriteFile": {func(_ *testing.T, w *programs.World, dir, _ string) {
		w.AllowReal(filepath.Join(dir, "sto"))
		later(w, func() { _ = os.WriteFile(filepath.Join(dir, "store"), nil, 0o600) })
	}, `other writes to the real file \S+store, with os.WriteFile at silent_test.go:\d+`},
	"WriteFile in a subtest": {func(t *testing.T, w *programs.World, dir, _ string) {
		later(w, func() {
			t.Run("row", func(*testing.T) { _ = os.WriteFile(filepath.Join(dir, "store"), []byte("record"), 0o600) })
		})
	}, `other writes to the real file \S+store, with os.WriteFile at silent_test.go:\d+`},
	"a file that could be a log": {func(_ *testing.T, w *programs.World, dir, _ string) {
		later(w, func() {
			f, _ := os.OpenFile(filepath.Join(dir, "store"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
			_, _ = f.WriteString("record")
		})
	}, `other writes to the real file \S+store \(opened with os.OpenFile at silent_test.go:\d+\), with os.\(\*File\).WriteString at`},
	"a file that is open": {func(t *testing.T, w *programs.World, dir, _ string) {
		f, err := os.Create(filepath.Join(dir, "store"))
		if err != nil {
			t.Fatal(err)
		}
		later(w, func() { _, _ = f.WriteString("record") })
	}, `other writes to the real file \S+store, with os.\(\*File\).WriteString at silent_test.go:\d+`},

	"log.Fatal in a machine": {func(_ *testing.T, w *programs.World, _, _ string) {
		later(w, func() { log.Fatal("cannot open my database") })
	}, `other exits again and again, although the faults are over: exit code 1, after it has logged: .*cannot open my database`},
	"Exit in a client": {func(_ *testing.T, w *programs.World, _, _ string) {
		w.Client("client", func(*programs.Machine) error {
			fmt.Fprintln(os.Stderr, "usage: client SERVER")
			os.Exit(2)
			return nil
		})
	}, `client has failed: exit code 2, after it has logged: usage: client SERVER`},

	"a line that differs": {func(_ *testing.T, w *programs.World, _, _ string) {
		later(w, func() {
			log.Print("my process is ", os.Getpid())
			w.Errorf("my assertion")
		})
	}, `(?s)the first run failed with "my assertion".*other logs a line.*my process is \d+.*other uses the id of the real process, with os.Getpid at silent_test.go`},

	"an update between two locks": {func(_ *testing.T, w *programs.World, _, _ string) {
		w.Faults("clog")
		var mu sync.Mutex
		count, added := 0, 0
		get := func() int { mu.Lock(); defer mu.Unlock(); return count }
		set := func(n int) { mu.Lock(); defer mu.Unlock(); count = n }
		visit(w, func() { set(get() + 1); added++ })
		w.Always("no update is lost", func() error {
			if count != added {
				return fmt.Errorf("the count is %d after %d updates", count, added)
			}
			return nil
		})
	}, `no update is lost: the count is.*\s+needs +slow places.*\s+effect .*\s+got +At .*, a goroutine of server was delayed for .* before the lock at silent_test.go:\d+`},
}

// TestSilent is the test of a user who has made a mistake. It only runs for TestNothingPassesInSilence.
func TestSilent(t *testing.T) {
	mistake, chosen := silent[os.Getenv(flaw)]
	if !chosen {
		t.Skip("this test has a mistake on purpose")
	}
	programs.Run(t, func(w *programs.World) {
		if os.Getenv(flaw) != "an update between two locks" {
			visit(w, func() {})
		}
		mistake.prepare(t, w, os.Getenv("REAL_DIR"), os.Getenv("REAL_ADDRESS"))
	})
}

// rerun runs a test of this binary in another process.
func rerun(t *testing.T, env []string, args ...string) (string, error) {
	c := exec.CommandContext(t.Context(), os.Args[0], args...)
	c.Env = append(append(os.Environ(), "TMPDIR="+t.TempDir()), env...)
	out, err := c.CombinedOutput()
	return string(out), err
}

func TestNothingPassesInSilence(t *testing.T) {
	shorttest.Skip(t)
	if !programs.Simulated(t) {
		return
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for name, mistake := range silent {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			out, err := rerun(t, []string{flaw + "=" + name, "REAL_DIR=" + dir, "REAL_ADDRESS=" + l.Addr().String()}, "-test.run=^TestSilent$")
			if err == nil || !regexp.MustCompile(mistake.want).MatchString(out) {
				t.Errorf("the message does not match %q: %v", mistake.want, err)
			}
			if b, _ := os.ReadFile(filepath.Join(dir, "store")); len(b) > 0 {
				t.Errorf("the real file has %q", b)
			}
			t.Log(out)
		})
	}
}
