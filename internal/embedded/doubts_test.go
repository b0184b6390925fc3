package embedded

import (
	"fmt"
	"testing"

	"github.com/lockstep-log/lockstep/internal/replicated"
)

func TestCallsWithOneIDShareTheirAttempts(t *testing.T) {
	var d doubts
	id := doubtID{key: "invoice"}
	first := d.begin(id)
	second := d.begin(id)
	d.end(id, unknown)
	d.end(id, unknown)
	if later := d.begin(id); second != first || later != first {
		t.Error("a call does not know of the attempts of another one")
	}
	for i := range replicated.RememberedIDs + 1 {
		other := doubtID{key: fmt.Sprint(i)}
		d.begin(other)
		d.end(other, unknown)
	}
	d.end(id, succeeded) // it was pushed out while it ran
	if len(d.byID) != replicated.RememberedIDs || d.order.Len() != replicated.RememberedIDs {
		t.Errorf("%d ids are kept, and %d of them as unknown", len(d.byID), d.order.Len())
	}
}
