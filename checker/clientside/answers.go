package clientside

import (
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// OracleKafka is the oracle for the bytes that nodes and Kafka clients exchange. Nodes must be able
// to read every request, and clients every response.
var OracleKafka = runs.Declare(runs.KafkaClients, checker.Oracle{
	Name: "kafka-protocol", About: "nodes and Kafka clients can read what they send each other",
	Meaning: "A node and a Kafka client could not read what the other sent.",
})

// oracleFetchLimit is the oracle for the size of fetched records. They may exceed the limit of the
// request only if they are a single batch, because nodes do not divide batches.
var oracleFetchLimit = checker.Declare(checker.Oracle{
	Name: "fetch-limit", About: "a fetch returns no more bytes than the client asked for, unless they are a single batch",
	Meaning: "A node answered a fetch with more data than the client had asked for.",
	Minor:   true,
})

// JudgeFetch reports a violation if the records that a client has received exceed the limit of its
// request and are more than one batch. An answer within the limit counts as a check only if the log had `more`.
func JudgeFetch(found *runs.Findings, r *engine.FetchRequest, batches []byte, more bool) {
	if more || len(batches) > r.MaxBytes {
		found.Count(oracleFetchLimit, 1)
	}
	if len(batches) <= r.MaxBytes {
		return
	}
	if h, err := record.ParseHeader(batches); err == nil && h.Bytes < len(batches) {
		found.Violate(oracleFetchLimit, fmt.Sprintf(
			"a fetch of %s/%d at offset %d got %d bytes in several batches, although it asked for at most %d",
			r.Topic, r.Partition, r.Offset, len(batches), r.MaxBytes))
	}
}
