package register

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// few is an environment variable. If it is set, clients wait for the answer of a single server.
const few = "FEW_ANSWERS"

func quorum() int {
	if os.Getenv(few) != "" {
		return 1
	}
	return 2
}

// TestRegister checks that nobody gets an older value than one that somebody else had got before.
func TestRegister(t *testing.T) {
	servers := []string{"a", "b", "c"}
	programs.Run(t, func(w *programs.World) {
		w.Faults("partition", "one-way", "pause", "reset", "clog", "degrade") // a crash loses the value
		for _, name := range servers {
			w.Machine(name, func(m *programs.Machine) error {
				l, err := m.Listen("tcp", ":80")
				if err != nil {
					return err
				}
				return http.Serve(l, new(Server))
			})
		}
		var mu sync.Mutex
		var newest Version // that was read or written so far
		for i := range 3 {
			w.Client(fmt.Sprint("client", i), func(m *programs.Machine) error {
				c := &Client{Name: m.Name(), Servers: servers, HTTP: &http.Client{Transport: &http.Transport{DialContext: m.DialContext}}, Quorum: quorum(), Timeout: time.Second}
				for n := 0; m.Context().Err() == nil; n++ {
					mu.Lock()
					before := newest
					mu.Unlock()
					ctx, cancel := context.WithTimeout(m.Context(), 300*time.Millisecond)
					var v Version
					var err error
					if n%2 == 0 {
						v, err = c.Write(ctx, fmt.Sprint(n))
					} else {
						var value Value
						value, err = c.Read(ctx)
						v = value.Version
					}
					cancel()
					if err == nil {
						mu.Lock()
						if v.less(before) {
							w.Errorf("%s got version %v, although %v was known before", m.Name(), v, before)
						}
						if newest.less(v) {
							newest = v
						}
						mu.Unlock()
					}
					time.Sleep(100 * time.Millisecond)
				}
				return nil
			})
		}
	})
}

// TestTooFewAnswers checks that TestRegister fails if one answer is enough.
func TestTooFewAnswers(t *testing.T) {
	if testing.Short() {
		t.Skip("searches for the bug")
	}
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestRegister$")
	c.Env = append(os.Environ(), few+"=1")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "was known before") {
		t.Errorf("the simulation does not find that one answer is too few: %v\n%s", err, out)
	}
	t.Logf("%s", out)
}
