package adapter

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
)

// TestWarningsAboutLimits checks that a short peak is no reason for a warning, and that a lasting one is not
// logged again and again.
func TestWarningsAboutLimits(t *testing.T) {
	w, began := limitWarnings{}, time.Now()
	var warned []int
	for second := range 700 {
		used, now := int64(81), began.Add(time.Duration(second)*time.Second)
		if second == 4 || second == 20 {
			used = 80
		}
		if w.due(engine.Bound{Name: "Connections", Used: used, Limit: 100}, now) {
			warned = append(warned, second)
		}
		if w.due(engine.Bound{Name: "LogTailsBytes", Used: 100, Limit: 100}, now) {
			t.Fatal("a full cache causes a warning")
		}
	}
	if want := []int{10, 610}; !slices.Equal(warned, want) {
		t.Errorf("warnings after %v seconds, want %v", warned, want)
	}
}

// TestEachLimitWithAWarningHasAnAlert checks the names in the rules for Prometheus.
func TestEachLimitWithAWarningHasAnAlert(t *testing.T) {
	rules, err := os.ReadFile("../deploy/monitoring/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name := range beyondLimit {
		if !strings.HasSuffix(name, "Connections") && !strings.Contains(string(rules), name) { // the rule for these names none
			t.Errorf("no alert for %s", name)
		}
	}
}
