package view

import (
	"testing"
	"time"
)

func TestTruthKnowsWhenALogWasWhole(t *testing.T) {
	var l Entries
	l.Recovered(Instant{}, 10)
	for i := range int64(5) {
		// The host's clock advances by only 1 ns per second, so the test notices if the true time
		// and the clock's time are confused.
		l.Entry(Instant{(i + 1) * int64(time.Second), i}, uint64(11+i))
	}
	for _, c := range []struct {
		index uint64
		want  int64
	}{{15, 99}, {14, 5}, {11, 2}, {10, 1}, {9, -1}} {
		want := Instant{c.want * int64(time.Second), c.want - 1}
		if got, known := l.CaughtUpAt(Instant{99 * int64(time.Second), 98}, c.index); known != (c.want >= 0) || known && got != want {
			t.Errorf("a log up to %d was whole at %v, want %v, known %v", c.index, got, want, known)
		}
	}
	l.Persisted(13)
	l.Entry(Instant{int64(6 * time.Second), 5}, 12) // replaces entry 12 and removes the later ones
	if l.End != 12 || l.Durable != 11 {
		t.Errorf("the log ends at %d and is durable to %d", l.End, l.Durable)
	}
}
