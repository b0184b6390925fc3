package judge

import (
	"testing"
	"time"
)

func TestOnlyInjectedDelaysLeaveASampleOut(t *testing.T) {
	// Each letter is a second: d with an injected delay, w without one, and x while no election is possible.
	for seconds, want := range map[string]bool{
		"wwwwww":      false,
		"dddd":        false,
		"wwddww":      true,
		"wwdddd":      true,
		"wwddddwww":   false,
		"ddddxwwwwww": false,
	} {
		w := stopwatch{on: true, since: -1}
		for i, second := range seconds {
			w.look(int64(i)*int64(time.Second), func() bool { return second != 'x' }, func() bool { return second == 'd' })
		}
		if ns, ok := w.sample(int64(len(seconds)) * int64(time.Second)); !ok || w.leavesOut(ns) != want {
			t.Errorf("%s: sampled %v, left out %v", seconds, ok, w.leavesOut(ns))
		}
	}
}
