// Package wire encodes the messages between nodes. One frame carries messages from one node to
// another. The messages may belong to several groups. Each message is either a message of raft or a
// [Control] message of the engine itself. A frame consists of immutable bytes with a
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
//	2 bytes  mask of the slots that are present
//	uvarint  to, from, id, term, index, disk, incarnation, bytes, offset, count,
//	         sum, code (bits 0-11)
//	file     (bit 12) uvarint length, at most 128 bytes
//	data     (bit 13) uvarint length, bytes
//
// These slots are private to the package. Outside of it, each message is a struct with fields of its own,
// whose method layout says which slots it uses. Where several structs share a kind, the table says what
// tells them apart. The lane is the queue in which a message is sent (env.Lane).
//
//	kind  name         lane    struct
//	   1  fetch        urgent  DamageReport if the code is damaged, else Fetch
//	   2  chunk        bulk    Chunk
//	   3  snap-status  urgent  Unthrottle if count is 1, else SnapshotStatus
//	   4  node-status  urgent  NodeStatus
//	   5  lost         urgent  Lost
//	   6  grant        urgent  Grant
//	   7  removed      urgent  Removed
//	   8  leaving      urgent  Leaving
//	   9  command      urgent  Request; a large one takes the lane append
//	  10  answer       urgent  IncarnationReminder if it has a disk, else NodeHint if it has no id, else
//	                           Answer; a large one takes the lane append
//	  11  leads        append  Leads
//	  12  round        urgent  LeaseRound
//	  13  support      urgent  LeaseSupport
//	  14  beat         urgent  Beat
//	  15  start        urgent  LogStart
//	  16  compare      urgent  by count: 1 DigestRequest, 2 DigestAnswer, 3 Diverged, else UnknownComparison
//	  17  heartbeats   urgent  Heartbeats
//	  18  heard        urgent  Heard
//	  19  probe        any     Probe
//	  20  verify       urgent  Verify
//	  21  verified     urgent  Verified
//
// Packages ship, replica, lease and quiet document how a node handles each message.
//
// # Promises
//
//   - A frame has only one encoding: equal frames have equal bytes, and what AppendFrame has written
//     encodes to the same bytes again after Decode. Fields that are zero and data that is empty are left out.
//   - Decode ignores the slots that a control message does not use, so a later release may fill them.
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
