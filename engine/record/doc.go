// Package record reads and writes record batches of format version 2 of the Kafka protocol. Records
// are sent, stored and fetched in such batches. The engine stores the records unchanged. In the
// header it sets the base offset and the partition leader epoch, which the checksum does not cover.
// If the client has set the timestamps of the header wrongly, the engine corrects them and the
// checksum.
//
// # Layout
//
// All integers are big-endian.
//
//	offset  bytes  field
//	     0      8  base offset
//	     8      4  batch length: bytes after this field
//	    12      4  partition leader epoch
//	    16      1  magic, 2
//	    17      4  CRC32C of everything from byte 21 to the end
//	    21      2  attributes: 0-2 codec, 3 timestamp type, 4 transactional, 5 control
//	    23      4  last offset delta
//	    27      8  base timestamp, ms since the Unix epoch
//	    35      8  max timestamp
//	    43      8  producer id
//	    51      2  producer epoch
//	    53      4  base sequence
//	    57      4  record count
//	    61      -  records, compressed as one unit if the codec says so
//
// A record is a zigzag varint length, an attributes byte (unused), varint timestamp delta,
// varint offset delta, key and value (varint length, or -1 for null, then the bytes), and a
// varint number of headers (key, value).
//
// # Markers
//
// A [Marker] ends a transaction. It is a batch with the attributes 4 and 5, the producer's id and epoch, the
// base sequence -1, and one record:
//
//	key     version, 0 (2 bytes); 0 for an abort or 1 for a commit (2)
//	value   version, 0 (2 bytes); epoch of the coordinator, 0 (4)
//	header  only in an abort: "first", with the offset at which the transaction begins (8 bytes)
//
// Kafka's clients get markers without the header ([PlainMarkers]).
//
// Only a log writes markers. So an [Opener] accepts batches of transactions but no markers, [ValidateStored]
// accepts both, and [Validate] neither.
//
// # Promises
//
// The name behind a promise is the oracle of the simulator that checks it, see docs/reference/oracles.md.
// Unit tests check the others.
//
//   - No function panics because of invalid bytes. A length in the bytes is checked before memory
//     is allocated for it. Some functions, such as [AppendStamped], do not check the batch that
//     they get. Validate must have accepted it.
//   - [Validate] accepts exactly one batch with the right checksum. If the batch is not compressed,
//     it must have Count well-formed records with the offset deltas 0, 1, 2, ..., and no bytes
//     after them.
//   - An [Opener] also checks that compressed records can be read, and that timestamps are in
//     range. Leaders use it for batches from clients. For committed batches, replicas use only
//     Validate, or ValidateStored within a transaction. Earlier versions of this program do the same,
//     so all replicas accept the same batches. [log-state]
//   - The results of [Split], [Batches] and [Records] share memory with the argument, except for
//     records that were compressed.
//   - The batches that a leader replicates have the largest timestamp of their records in the
//     header, and so do those that compaction has changed. [log-state]
//   - Compaction changes neither the offset nor the timestamp nor the content of a record that
//     stays. [compaction]
//
// The errors of Validate are of two classes. The first class means that the bytes are damaged:
// [ErrTruncated], [ErrTrailing], [ErrMagic], [ErrChecksum]. The second class means that the bytes
// are intact, but the batch cannot be accepted: [ErrCount], [ErrRecord], [ErrControl],
// [ErrTransactional], [ErrCodec], [ErrOffset], [ErrTooLarge]. An Opener adds [ErrDecompress],
// [ErrTimestamp] and [ErrLogAppendTime] to the second class. ErrTooLarge may also mean that the
// bytes are damaged, because Validate checks the size before the checksum.
//
// # Timestamps
//
// Retention deletes a batch by its largest timestamp. Some clients set that field of the header
// wrongly or not at all, so the leader determines the largest timestamp from the records
// ([Opened.At]) and writes it into the batch ([SetTimestamps]) before replicating it. A record
// without a timestamp ([NoTimestamp]) counts as written when it arrives. A batch from a client must
// not use log-append time.
//
// # Limits and known gaps
//
//   - Records are refused if their decompressed size is more than
//     [MaxDecompressedBytes] and more than 8 times the size of their batch.
//   - If only some records of a batch have no timestamp, they keep NoTimestamp, and
//     retention treats the batch as written when it arrived.
//   - Producer id, epoch and sequence are handled by package producer.
//   - Formats 0 and 1 are not supported ([ErrMagic]).
//   - [RecordsFrom] skips markers, but not the records of aborted transactions.
//   - In records, varints may be longer than necessary, as in Kafka.
package record
