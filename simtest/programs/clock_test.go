package programs_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestClocksNeverGoBack restarts a program on a machine whose clock drifts.
func TestClocksNeverGoBack(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("drift", "crash", "power-loss")
		var last time.Time
		w.Machine("a", func(m *programs.Machine) error {
			if _, err := m.Listen("tcp", ":80"); err != nil {
				return err
			}
			for ; ; time.Sleep(time.Millisecond) {
				now := time.Now()
				if now.Before(last) {
					w.Errorf("a new process sees a time %v before that of an earlier one", last.Sub(now).Round(100*time.Millisecond))
				}
				last = now
			}
		})
		w.Client("client", func(m *programs.Machine) error {
			for m.Context().Err() == nil {
				if c, err := m.Dial("tcp", "a:80"); err == nil {
					return c.Close()
				}
			}
			return nil
		})
	})
}
