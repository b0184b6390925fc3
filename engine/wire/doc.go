// Package wire encodes the messages between nodes. One frame carries messages from one node to
// another. The messages may belong to several groups. Each message is either a message of raft or a
// message of the engine itself, which has the type Control. A frame consists of immutable bytes with a
// checksum. The simulator sends the same frames, so simulated nodes never share memory.
//
// # Frame
//
// Fixed-width integers are little-endian. "uvarint" is the shortest form of the encoding in
// encoding/binary.
//
//	offset  bytes  field
//	     0      4  CRC32C of everything from byte 4 to the end
//	     4      4  length of the whole frame in bytes
//	     8      4  format version, 2
//	    12      4  number of messages
//	    16      8  cluster id
//	    24      8  sending node
//	    32      8  receiving node
//	    40      8  incarnation of the sender, which grows with each start of its process
//	    48      8  disk id of the sender, drawn when its data directory was formatted
//	    56      -  messages
//
// The first twelve bytes keep their meaning in every version.
//
// The first message may be the frame's [Stamp]. It is encoded as a control message of the kind lost for the
// group 0, which programs without stamps skip. Its fields are count: 83; term, index: era and position of the
// sender's journal; incarnation, id: what the sender has seen of the receiver; data: the journal's history.
//
// # Message
//
//	uvarint  group
//	uvarint  retain-from: all members have the entries below this index on disk; 0 if unknown
//	1 byte   type: below 0x80 a raft message, else 0x80 plus the kind of a control message
//
// A raft message continues with
//
//	2 bytes  mask of the fields that are present; bit 8 is the reject flag itself
//	uvarint  to, from, term, log term, index, commit, vote, reject hint (bits 0-7)
//	entries  (bit 9) uvarint count, then entries
//	snapshot (bit 10)
//	context  (bit 11) uvarint length, bytes
//
// An entry begins with a byte of flags: bits 0-1 are its type, bit 2 means that a term follows, and
// bit 3 that an index follows. After these uvarints come the uvarint length of the data, and the
// data. If the term is absent, the entry has the term of the previous entry. If the index is
// absent, the entry has the index after the previous entry. For the first entry of a message, the
// message's log term and index count as the previous entry.
//
// A snapshot begins with a byte of flags, which say whether it has data, metadata, a configuration,
// and auto-leave. Then come the uvarint length of the data and the data, the uvarints index and
// term, and the four lists of the configuration. Each list is a uvarint count and as many uvarints.
//
// # Control messages
//
// A control message continues with
//
//	2 bytes  mask of the fields that are present
//	uvarint  to, from, id, term, index, disk, incarnation, bytes, offset, count,
//	         sum, code (bits 0-11)
//	file     (bit 12) uvarint length, at most 128 bytes
//	data     (bit 13) uvarint length, bytes
//
// The kinds use these fields. The lane is the queue in which a message is sent (env.Lane).
//
//	kind  name         lane    fields
//	   1  fetch        urgent  a request for a piece of a manifest: id, offset, count, index, term, bytes, sum;
//	                             file is empty
//	                           a request for a piece of a file: id, offset, count, file, bytes, sum
//	                           both have disk 1 if commits wait for the transfer
//	                           a report of a damaged copy, which gets no answer: code damaged, file, bytes, sum
//	   2  chunk        bulk    id, code, file, offset, data; sum: CRC32C of file, offset (8 bytes) and data
//	   3  snap-status  urgent  from, to, term, index; code ok: bytes staged so far; failed, busy or full: given up
//	                           from a leader (HurryNotice): from, to, term; count 1; disk 1 if commits wait
//	   4  node-status  urgent  code ok or full; data: a note of package announce; the group is 0
//	   5  lost         urgent  from: the lost replica, or 0; disk, incarnation of its node; id: a nonce
//	   6  grant        urgent  from: the old replica; to: the new one; disk, incarnation, id: those of the report;
//	                           index of the membership
//	   7  removed      urgent  to: the removed replica; index of the membership
//	   8  leaving      urgent  from: a replica that was removed, or that asks whether it was removed; index of the
//	                           newest membership that it has
//	   9  command      urgent  to the metadata group (1): id, or 0 if no answer is needed; data: a command of
//	                           package metadata, or empty for a read barrier
//	                           to the group of a partition, without id and data: its leader should hand over to
//	                           the preferred leader
//	                           to the group of a partition, with an id: a request that a node has passed on to the
//	                           leader: count: its kind (RequestKind); offset: how long it may take, in nanoseconds,
//	                           or the position of the next piece; data: a command, or empty for a read barrier
//	  10  answer       urgent  the answer to a command: id and code; the other fields depend on the code:
//	                             ok: index that the sender has applied; data: the answer of package metadata
//	                             failed: count: Kafka's error code; data: the text
//	                             not here: nothing, because the node does not lead the group or cannot answer now
//	                           the answer to a request of a node: id, term: the leader's node
//	                             ok: index; data: the result
//	                             failed: count: Kafka's error code; bytes: 1 if the outcome is unknown
//	                             failed, without count: index; data: the result, and from offset on its error
//	                             a piece of a large answer also has: bytes: length of the whole data;
//	                             incarnation: position of the piece
//	                           also used for two notices, which answer no command and have no id:
//	                             NodeHint: data: the registration of a node that can name the group's leader
//	                             IncarnationReminder: disk; incarnation: the latest known one of this disk;
//	                             term, index: if present, the era and a position that this process reported
//	  11  leads        append  data: the groups that the node leads, see package engine; the group is 0
//	  12  round        urgent  from: the leader; to, term; id: the round's number; count: for how many nanoseconds
//	                           the receiver must not help to elect another leader
//	  13  support      urgent  from; to: the leader; term, id: those of the round
//	  14  beat         urgent  data: a beat of package quiet; the group is 0
//	  15  start        urgent  offset: the log start offset of the group, after a committed trim
//	  16  compare      urgent  from, term; count says what it is:
//	                             1, the leader asks for a digest: to, index; data: the nodes that differ (uvarints)
//	                             2, the answer: to, index; data: version and sum (uvarints); code gone: the
//	                               replica had passed the index
//	                             3, the sender has stopped because the replicas differ: data: the reason
//	  17  heartbeats   urgent  data: for each [Heartbeat], its six fields as uvarints; the group is 0
//	  18  heard        urgent  data: those of the heartbeats whose receivers follow the leader; the group is 0
//	  19  probe        any     count: the [ProbeStep]; id: the round; term: a node; data: padding; the group is 0
//	  20  verify       urgent  from: the leader; to, term; id: the files are read once for each; index: what must be
//	                           applied first; count 1: the journal is read, too
//	  21  verified     urgent  from; to: the leader; id; code ok: the copy is good; busy: it is being read; damaged: it
//	                           is being repaired; gone: no node could repair the offsets from `offset` to below `bytes`
//
// Some kinds store a value in a field whose name does not fit. The functions in control_values.go set
// and return these values. Packages ship, replica, lease and quiet document how a node handles each
// message.
//
// # Promises
//
//   - A frame has only one encoding: equal frames have equal bytes, and a decoded frame encodes to
//     the same bytes again. Fields that are zero and data that is empty are left out.
//   - Decode never panics. The memory that it allocates is proportional to the length of its input,
//     even if the input has wrong counts. It allocates memory once for a frame with one message,
//     and twice for a frame with several messages. The entries of a message take two more
//     allocations, a control message takes one, and its file name another. A snapshot takes several.
//   - Entry data, snapshot data, contexts and the data of control messages share memory with the frame.
//     If one of them is kept, the whole frame stays in memory.
//
// # Limits and known gaps
//
//   - The format limits a frame to 4 GiB. The sender keeps its frames far smaller ([SizeHint]).
//   - Messages that raft uses locally, and responses inside messages to its storage threads, cannot
//     be encoded. Decode refuses them (ErrMalformed), and AppendFrame panics, because sending one
//     is a bug.
//   - The checksum detects damage, but not forged frames. The transport decides who may connect.
//     The engine decides whether a message is meant for this node (cluster, group, replica,
//     incarnation).
package wire
