package groups_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// TestTheFingerprintDoesNotEncodeTransactionalIDs guards the event loop, on which live replicas take the
// fingerprint every few seconds.
func TestTheFingerprintDoesNotEncodeTransactionalIDs(t *testing.T) {
	const ids = 20_000
	s, seen := groups.NewState(), map[uint64]bool{}
	for i := range int64(ids + 10) { // the last ones get a new epoch
		c := transactions.Command{Kind: transactions.Init, ID: fmt.Sprint("job-", i%ids), Producer: transactions.Nobody, Spare: i, TimeoutMs: 1000}
		s.Apply(machine.Entry{Index: uint64(i + 1), Data: c.Encode()})
		if i < 10 || i >= ids {
			seen[s.Fingerprint()] = true
		}
	}
	if len(seen) != 20 {
		t.Errorf("20 states have %d fingerprints", len(seen))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s.Fingerprint()
	runtime.ReadMemStats(&after)
	if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 10*ids {
		t.Errorf("the fingerprint of %d ids has allocated %d bytes", ids, bytes)
	}
}
