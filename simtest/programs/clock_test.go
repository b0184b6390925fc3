package programs_test

import (
	"fmt"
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

// TestASuspendedMachineNoticesNothing checks that each sleep takes its usual time by the clock of the machine, however long
// it takes in truth.
func TestASuspendedMachineNoticesNothing(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Faults("suspend")
		visit(w, func() {})
		var lost time.Duration
		w.Machine("sleeper", func(*programs.Machine) error {
			for {
				own, truth := time.Now(), w.Now()
				time.Sleep(10 * time.Millisecond)
				if slept := time.Since(own); slept > 11*time.Millisecond {
					w.Errorf("a sleep has taken %v by the clock of the machine", slept)
				}
				lost += w.Now().Sub(truth) - time.Since(own)
			}
		})
		w.Finally("the first seed suspends the machine", func(*programs.Machine) error {
			if w.Seed() == 1 && lost < 40*time.Millisecond {
				return fmt.Errorf("its clock has lost %v", lost)
			}
			return nil
		})
	})
}
