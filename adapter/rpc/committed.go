package rpc

import (
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// CannotReadCommitted is the code of a fetch with ReadCommitted that has reached a transaction on a node
// that ignores this field. It is Kafka's UNSUPPORTED_VERSION.
const CannotReadCommitted engine.Code = 35

// keepCommitted turns the node's answer to a fetch with ReadCommitted into one for a client that knows
// nothing of transactions: the log ends at the last stable offset, and has no aborted records.
func keepCommitted(r *engine.FetchResponse) {
	if r.Err == engine.None {
		r.HighWatermark = r.LastStable
		r.Batches = wal.WithoutAborted(r.Batches, r.Aborted)
	}
}

// stopAtTransactions cuts the answer of a node that has ignored ReadCommitted, as those of 0.8.0 do. Only
// records outside transactions are then known to be committed.
func stopAtTransactions(r *engine.FetchResponse) {
	if r.Err != engine.None || len(r.Batches) == 0 {
		return
	}
	if r.Batches = wal.BeforeTransactions(r.Batches); len(r.Batches) == 0 {
		r.Err = CannotReadCommitted
	}
}
