// Package logmodel is a simple model of one partition. It gets the commands of the partition's raft log
// in their order, and says what the log must contain after each of them, and what a node may answer. The
// simulator compares every replica and every answer with it.
//
// The model is written from Kafka's documentation and from the promises of the packages engine/wal,
// engine/producer and engine/record, and shares no code with them. It has neither segments nor files,
// keeps all records in one list, and searches it from the beginning. Batches are read by the library
// franz-go, as a consumer reads them.
//
//	batch.go       reads record batches
//	producers.go   idempotent producers (KIP-98, KIP-360)
//	partition.go   executes the commands of the log
//	transactions.go  open transactions, their markers and the last stable offset
//	unreplicated.go  a partition with a single copy, which has no raft log
//	compaction.go  which records compaction removes
//	answers.go     what a node may answer to ListOffsets, OffsetForLeaderEpoch and Fetch
//	excuses.go     what the model tolerates
//
// # What may differ
//
//   - A request takes some time, and the log may change meanwhile. An answer is right if it was right
//     at some moment between the request and the answer.
//   - A replica may serve the old segments until it has written the compacted ones. The caller says so
//     (Moment.Late), and removed records may then be in an answer.
//   - The engine divides a compaction into several plans if a log has more than a million keys. The model
//     then only says what must stay.
//   - If a client sends records without a timestamp together with others, the engine may give their batch
//     a later largest timestamp than any record has.
//   - The model knows no segments. Retention and compaction work on whole segments, so the caller
//     decides which segments are due, and asks the model what is in them.
package logmodel
