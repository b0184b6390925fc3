// Package producer remembers a partition's idempotent producers. If a client sends a batch twice,
// the batch is therefore appended only once. It also knows which transactions are open in the
// partition. The table of producers is part of the log's replicated state. The package does no I/O and
// uses no clock.
//
// # A guided tour
//
//	batch.go         the fields of a record batch that this package needs; computes sequence numbers
//	window.go        remembers the last batches of one producer
//	table.go         holds the windows and decides what to do with a batch
//	order.go         sorts the producers by their last append, and removes the oldest first
//	time.go          dates producers and transactions by the leader's time, and makes producers expire
//	permit.go        what coordinators send: permits and markers; the fence against late permits
//	transactions.go  the open transactions
//	errors.go        the reasons for refusing a batch
//	codec.go         encodes the table; codec_dated.go has version 3
//	fingerprint.go   computes the fingerprint of the table
//
// # How a log uses it
//
// The log calls [Table.Check] for each batch while it applies a committed entry, and at no other
// time. The result of Check decides what the log does:
//
//	append     it appends the batch and calls [Table.Appended]
//	duplicate  it appends nothing; the result of the entry is the base offset of
//	           the original
//	an error   it appends nothing; the error is the result, equal on all replicas
//
// The log makes the same calls for batches without a producer id. These batches are always
// appended, and they advance log time.
//
// The checkpoint of a log contains the table, and so does a snapshot. If a snapshot had no table,
// retries would be appended twice. The log encodes the table with [Table.AppendTo] when it captures
// the state for the checkpoint, before it waits for the disk. Open and Restore decode it with
// [Decode]. If the log start offset is increased, the table does not change: a producer is
// remembered longer than its batches, as in Kafka's producer snapshots.
//
// A duplicate is a separate entry of the raft log, after the entry of the original batch. The
// leader answers the duplicate when its entry is durable on min.insync.replicas members, because
// the original is then durable there, too. The leader must never answer a duplicate earlier,
// directly from the table.
//
// # Rules
//
// The rules are those of Kafka's ProducerStateManager and ProducerAppendInfo in version 4:
//
//   - The last 5 batches of a producer are remembered. A batch of the same epoch with the same
//     first and last sequence as one of them is a duplicate.
//   - Any other batch of the same epoch must begin with the sequence after the last one. Otherwise
//     the error is [ErrOutOfOrderSequence] (45). After 2147483647 comes 0, also within a batch.
//   - A later epoch must start at sequence 0, otherwise the error is 45. When a later epoch starts,
//     the batches of the previous epoch are forgotten.
//   - An earlier epoch is refused with [ErrInvalidProducerEpoch] (47).
//   - An unknown producer may start at any sequence in any epoch. With a permit for the first
//     transaction of an epoch ([Permit.Fresh]), it must start at 0.
//   - A producer id with a negative epoch or sequence is refused with [ErrInvalidBatch] (87).
//
// Two codes of the protocol are never used:
//
//   - DUPLICATE_SEQUENCE_NUMBER (46), because clients treat it as a success. If a batch is older
//     than the remembered ones, the table cannot know whether it was ever appended, because a
//     producer may start at any sequence. So the error is 45, as in Kafka since version 1.0.
//   - UNKNOWN_PRODUCER_ID (59), because unknown producers are accepted.
//
// # Transactions
//
// Package transactions describes the protocol. The table adds these rules:
//
//   - The first batch of a transaction needs a [Permit] that is newer than every marker of the same
//     coordinator ([Fence]). Otherwise the error is [ErrNoTransaction]. Later batches need no permit.
//   - While a producer's transaction is open, its batches of a later epoch get the same error, and
//     batches outside of the transaction get [ErrInTransaction] (48).
//   - A [Marker] ends the open transaction of its producer and epoch if it is newer than the permit that
//     opened it. Any other marker only raises the fence.
//
// For each marker, the log calls [Table.CheckMarker], appends a control batch if a transaction ends, and
// calls [Table.Marked].
//
// # When a producer is forgotten
//
// From time to time the leader writes its time of day into the log, and the log calls [Table.Tell]. A
// producer's date is the first such time after its last batch, so it is never too early, however rarely
// the time is told. The producer is forgotten by the first time that is at least ExpiryMs after its date.
// If there are more than MaxProducers, the producer that appended least recently is forgotten first.
// Both limits are settings of the log, which only commands change.
//
// Until the first call of Tell, a table has the rule of earlier releases: a producer is forgotten when
// log time is at least ExpiryMs later than at its last batch. Log time is the largest timestamp of any
// batch appended so far.
//
// If a forgotten producer sends a late retry, the batch is appended again. But an open
// transaction is never forgotten, and has its own copy of the producer's last batches.
//
// # Encoding
//
// All integers are little-endian. Equal tables have equal encodings: producers are sorted by id
// or by their last batch, and each has only one encoding.
//
//	offset  bytes  field
//	     0      4  format version: 1, or 2 if the partition has had a transaction, or 3 once it has
//	               been told the time
//	     4      4  number of producers
//	     8      8  log time in ms
//	    16      -  each producer:
//	     0      8    id
//	     8      8    log time when it last appended
//	    16      2    epoch
//	    18      2    number of batches, 1 to 5
//	    20     16    each batch, the oldest first: first sequence (4), last
//	                 sequence (4), base offset (8)
//
// In version 2, this follows the producers:
//
//	bytes  field
//	    4  number of coordinators
//	   16  each coordinator, by raft group: the group (8), index of its newest marker (8)
//	    4  number of open transactions
//	    -  each transaction, the oldest first: producer id (8), first offset (8), permit (17), then the
//	       epoch and the batches as in a producer
//
// Version 3 has the same first 16 bytes. Its other numbers are varints, and those with a star are the
// difference to the previous number of the same kind:
//
//	the number of calls of Tell
//	each producer, in the order of their last batches: id*, log time*, date* (0 if it has none), epoch,
//	    number of batches, first sequence, and for each batch its base offset* and number of records
//	0, or 1 and what follows the producers in version 2
//	the date of each open transaction
//
// A permit is: coordinator (8), index (8), fresh (1). A marker is: coordinator (8), index (8), producer
// id (8), time in ms (8), epoch (2), commit (1).
//
// There is no checksum, because the file that contains the table has one. The version is at offset
// 0 in every format. [Decode] returns [ErrVersion] for an unknown version, and [ErrMalformed] for
// any other bytes that [Table.AppendTo] cannot have written. In both cases the replica needs
// another copy of the checkpoint, or a newer program.
//
// # Promises
//
// The name behind a promise is the oracle of the simulator that checks it, see docs/reference/oracles.md.
// Unit tests check the others.
//
//   - Check changes nothing. Check and Appended do not allocate once the table has reached its
//     largest number of producers. Only the error for a refused batch, and a transaction that
//     begins, are allocated.
//   - A table depends only on its settings and the calls that change it. Equal
//     calls give equal encodings and fingerprints, even if a replica started from a decoded table.
//     [log-state]
//   - Once the marker of a transaction has arrived, no batch opens that transaction again, and no copy
//     of the marker ends a later one. [transactions-end, atomic-transactions]
//   - Decode checks everything, and allocates memory only in proportion to its input.
//   - A batch that is sent again while it is remembered is recognized, also if its sequence numbers
//     begin again at 0 within it. Other batches are accepted or refused by the rules above.
//     [log-state]
//   - A producer is forgotten exactly when the settings say so. [log-state]
//
// # Limits
//
// A producer takes 120 bytes of memory plus its place in a map, and about 10 to 25 bytes when encoded. A
// table without producers allocates no memory. MaxProducers does not limit the open transactions. Each
// transactional id has at most one, and coordinators limit these ids.
//
// # Known gaps
//
//   - Until the first call of Tell, one batch with a much later timestamp makes the other producers
//     expire, and their retries are appended twice.
//   - If the clocks of a majority jump ahead by ExpiryMs and the leader takes that for true, producers
//     expire early. Package wal says how long they stay at least.
//   - If there are more than MaxProducers, producers that are still active may be forgotten. Kafka
//     has no such limit.
//   - If the first batch of a producer is lost and the second arrives, the producer starts at the
//     second, and a retry of the first is refused with 45. Kafka has the same rule. A client with
//     one connection that sends in order is not affected, unless its first batch is refused for a
//     passing reason. A missing permit is such a reason, if the transaction is not the first of its
//     epoch. The client then has to abort the transaction.
package producer
