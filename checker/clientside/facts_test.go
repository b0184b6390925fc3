package clientside

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// TestLateChange checks that a request without an answer may replace what a later one has changed, and that
// this stays possible until a change after its time is acknowledged.
func TestLateChange(t *testing.T) {
	f := Facts{}.Of("a thing")
	second := sim.Time(time.Second)
	f.Change("unanswered", Uncertain, second)
	f.Change("acknowledged", CarriedOut, 2*second)
	for _, value := range []string{"unanswered", "acknowledged"} {
		if !f.MayBe(value) {
			t.Errorf("the value cannot be %q: %+v", value, f)
		}
	}
	if value, ok := f.Known(); ok || f.MayBe("") {
		t.Errorf("the value is known to be %q, or may be the first one: %+v", value, f)
	}
	f.Change("newest", CarriedOut, 2*second+lateEffect.Limit(0))
	if value, ok := f.Known(); !ok || value != "newest" {
		t.Errorf("the value may be another one than the newest: %+v", f)
	}
}
