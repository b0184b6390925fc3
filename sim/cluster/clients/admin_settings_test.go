package clients

import (
	"testing"

	"github.com/lockstep-log/lockstep/checker/clientside"
)

// TestSettingsOfTwoTopics checks that a topic has no settings of a deleted one with the same name.
func TestSettingsOfTwoTopics(t *testing.T) {
	c := newWatched()
	a := NewAdministrator(c, 1, 1)
	a.changeAll("t", []string{"flush.messages"}, []string{"7"}, clientside.CarriedOut)
	a.changeAll("t", []string{"segment.ms"}, []string{"60000"}, clientside.CarriedOut)
	a.sees(settingName("t", "flush.messages"), "", false)
	a.sees(settingName("t", "segment.ms"), own("60000"), false)
	if c.found.Failed() {
		t.Errorf("found %v", c.found.Violations())
	}
}
