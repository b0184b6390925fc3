package schedule

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/producer"
)

func TestLimitsAreThoseOfTheEngine(t *testing.T) {
	if mostProducers != producer.MostProducers || longestLease != int64(lease.MaxPromise) {
		t.Errorf("schedules allow %d producers and leases of %d ns, but the engine allows %d and %d", mostProducers, longestLease, producer.MostProducers, lease.MaxPromise)
	}
}
