package clients

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// TestLateChange checks that a request without an answer may replace what a later one has changed, and that
// this stays possible until a change after its time is acknowledged.
func TestLateChange(t *testing.T) {
	f, second := facts{}.of("a thing"), sim.Time(time.Second)
	f.change("unanswered", uncertain, second)
	f.change("acknowledged", carriedOut, 2*second)
	for _, value := range []string{"unanswered", "acknowledged"} {
		if !f.mayBe(value) {
			t.Errorf("the value cannot be %q: %+v", value, f)
		}
	}
	if value, ok := f.known(); ok || f.mayBe("") {
		t.Errorf("the value is known to be %q, or may be the first one: %+v", value, f)
	}
	f.change("newest", carriedOut, 2*second+lateEffect.Limit(0))
	if value, ok := f.known(); !ok || value != "newest" {
		t.Errorf("the value may be another one than the newest: %+v", f)
	}
}

// timed is a Cluster with a clock.
type timed struct {
	watched
	k *sim.Scheduler
}

func (c *timed) Scheduler() *sim.Scheduler { return c.k }

// TestSettingsOfTwoTopics checks that a topic has no settings of a deleted one with the same name.
func TestSettingsOfTwoTopics(t *testing.T) {
	c := &timed{k: sim.New(1)}
	a := NewAdministrator(c, 1, 1)
	a.changeAll("t", []string{"flush.messages"}, []string{"7"}, carriedOut)
	a.changeAll("t", []string{"segment.ms"}, []string{"60000"}, carriedOut)
	a.sees(settingName("t", "flush.messages"), "", false)
	a.sees(settingName("t", "segment.ms"), own("60000"), false)
	if len(c.found) > 0 {
		t.Errorf("found %v", c.found)
	}
}
