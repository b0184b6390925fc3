package world

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// TestSettleFailsOnlyWithAProblem gives the guest one second, and a problem that is there from the start.
func TestSettleFailsOnlyWithAProblem(t *testing.T) {
	const never = time.Hour
	for _, c := range []struct {
		name          string
		ends, returns time.Duration
		want          string
	}{
		{"ends early", 100 * time.Millisecond, never, ""},
		{"ends just before the deadline", time.Second - settleQuiet/2, never, ""},
		{"returns just after the deadline", time.Second - settleQuiet/2, time.Second + settleQuiet/4, "ill"},
		{"ends after the deadline", time.Second + settleQuiet/2, never, "ill"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := still(t, 1)
			begun := w.Now()
			problem, ok := w.Settle(func() string {
				if since := time.Duration(w.Now() - begun); since < c.ends || since >= c.returns {
					return "ill"
				}
				return ""
			}, func(begun sim.Time) sim.Time { return begun + sim.Time(time.Second) })
			if problem != c.want || ok != (c.want == "") {
				t.Errorf("Settle returns %q, %v; want the problem %q", problem, ok, c.want)
			}
		})
	}
}
