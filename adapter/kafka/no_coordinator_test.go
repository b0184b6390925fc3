package kafka

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/kafka"
)

func TestALastingLackOfCoordinatorsIsLoggedOnceAMinute(t *testing.T) {
	var out strings.Builder
	var now time.Duration
	l := missingCoordinators{log: slog.New(slog.NewTextHandler(&out, nil)), now: func() time.Duration { return now }}
	var logged []int
	for _, second := range []int{1, 2, 100, 104, 105, 106, 150, 165, 300} {
		now = time.Duration(second) * time.Second
		out.Reset()
		l.add(kafka.MissingCoordinator{Key: "g", Reason: "why"})
		if strings.Contains(out.String(), "group=g reason=why") {
			logged = append(logged, second)
		}
	}
	if want := []int{105, 165}; !slices.Equal(logged, want) {
		t.Errorf("logged at the seconds %v, want %v", logged, want)
	}
}
