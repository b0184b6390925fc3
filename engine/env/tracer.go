package env

// Tracer receives the events of one node. The oracles, the metrics and the debug log all use these
// events. A Tracer must never call the engine.
type Tracer interface {
	// Trace receives one event. Slices in it are shared, so the tracer must copy those that it
	// keeps.
	Trace(e Event)
}

// EventKind is the kind of an event. The comment of each constant ends with the fields and methods
// of Event that have a value for this kind. Group and Replica are not listed. They have a value if
// the event is about a replica.
//
// An unreplicated log (package direct) has records, but no entries. Where other events have the
// index of an entry, the events of an unreplicated log have the number of a record. The first
// record has the number 1. The term is always 0. For EventRecovered, EventWritten and
// EventPersisted, Offsets returns the range of records. For EventProduceAcked, EndOffset returns
// the end of the batch, and for EventCheckpoint the end of the log.
type EventKind uint8

// The kinds of events.
const (
	EventNone EventKind = iota
	// EventBooted: the process has recovered and serves requests. Fields: Incarnation.
	EventBooted
	// EventRecovered: a replica has read its state from the disk. Fields: Term, Vote, First and
	// Last (the entries of its log, which is empty if Last < First), Index (commit index),
	// CheckpointIndex.
	EventRecovered
	// EventRole: the replica's role, its term, or its leader has changed. Fields: Role, Term, Peer
	// (the leader's replica, or 0 if unknown), Index (the last entry of the log).
	EventRole
	// EventEntry: an entry was put into this replica's log, and all entries after it were removed.
	// Fields: Index, Term (the entry's), Sum (CRC32C of its data), Length (bytes).
	EventEntry
	// EventWritten: bytes were passed to the disk and are not yet durable. Fields: File, Offset,
	// Length, Index (the written commit index), and either First and Last (the written entries) or
	// Term and Vote (the written hard state).
	EventWritten
	// EventPersisted: the engine considers the bytes of an EventWritten durable. Fields: the same
	// as in the EventWritten.
	EventPersisted
	// EventVoteSent: a granted vote is sent to Peer. Fields: Term.
	EventVoteSent
	// EventAckSent: an acknowledgement of all entries up to Index is sent to Peer, in Term. The
	// leader also acknowledges its own entries; Peer is then its own replica.
	EventAckSent
	// EventCommit: the commit index rose to Index, in Term.
	EventCommit
	// EventApply: an entry was applied. Fields: Index, Term (the entry's), Sum, Data, Offset (the log
	// end offset after it, or -1 if the state machine has none).
	EventApply
	// EventProduceAcked: a produce request is answered with success. Fields: Index, Term (of its
	// entry), Offset (base offset), Records, MinISR.
	EventProduceAcked
	// EventISR: the in-sync set that the leader uses has changed. Fields: Set, Term, ISRVersion.
	EventISR
	// EventCheckpoint: a checkpoint is durable. Fields: Index, Term.
	EventCheckpoint
	// EventRecycled: a journal file was given back for reuse. Fields: File.
	EventRecycled
	// EventTornTail: recovery has removed an incomplete write from the end of a file. Fields: File,
	// Offset.
	EventTornTail
	// EventResynced: recovery rewrote and synced data that might have been in the page cache only.
	// Fields: Length (bytes).
	EventResynced
	// EventReadBack: entries First to Last were read back from the journal into memory.
	EventReadBack
	// EventFenced: the replica stops serving. Text says why. If a panic is the reason, Stack is a
	// part of the panic's stack trace: the frames of the program that uses the engine or, if there
	// are none, the engine's own frames.
	EventFenced
	// EventStopped: the node stopped itself after a failure. Text says why.
	EventStopped
	// EventSnapshotSent: a leader offers Peer a snapshot, because its journal no longer has the
	// entries that Peer needs. Fields: Index, Term (of the checkpoint).
	EventSnapshotSent
	// EventSnapshotResumed: a follower has staged a snapshot, and did not have to fetch all of the
	// staged bytes. Some were left on the disk by an earlier transfer, or were copied from files of
	// the state machine. Fields: Index, Length (number of bytes that were not fetched).
	EventSnapshotResumed
	// EventSnapshotStaged: all files of a snapshot are on the disk, verified and synced. Fields:
	// Index, Length (bytes).
	EventSnapshotStaged
	// EventSnapshot: a snapshot is installed, and the log continues after it. Fields: Index, Term,
	// and File, Offset and Length (the journal's record of the snapshot).
	EventSnapshot
	// EventSnapshotFailed: a leader has stopped sending a snapshot, or a follower could not stage
	// or install it. Fields: Index, Peer (the follower; 0 if the follower itself reports the
	// failure). Text says why.
	EventSnapshotFailed
	// EventMembers: the replica uses a new configuration of its group. Fields: Index (of the entry
	// with the configuration, or 0 for the first configuration), Term, Voters, Outgoing (the voters
	// before a joint configuration, or empty if the configuration is not joint), Learners.
	EventMembers
	// EventReplica: this node's replica continues under the new id Replica, from its own checkpoint
	// at Index. Replaced is the id that it had before.
	EventReplica
	// EventDamaged: bytes on the disk failed verification. Fields: File, Offset, Length, Text.
	EventDamaged
	// EventRepaired: damaged bytes were replaced by intact ones, or a damaged file of the journal is
	// no longer needed. Fields: File, Length, Text (kind of the file: segment, index, checkpoint or
	// journal).
	EventRepaired
	// EventUnrepairable: no replica has intact bytes for a range of records. Fields: Offset (of the
	// first record), Length (number of offsets, not of bytes).
	EventUnrepairable
	// EventTrim: the log start offset becomes Offset. Fields: Index (of the command).
	EventTrim
	// EventFull: the disk is full, and the node accepts no more records.
	EventFull
	// EventSpace: the disk has room again.
	EventSpace
	// EventScrubbed: the node has read all of its files once more, to find damage. Fields: Length
	// (bytes).
	EventScrubbed
	// EventLostReported: this node has lost its replica, and reports this to another member of the
	// group, so that the group replaces the replica. Fields: AskedNode.
	EventLostReported
	// EventRetention: the leader proposes Offset as the new log start offset, because of the
	// retention settings. Fields: Text (which limit is exceeded: size or time).
	EventRetention
	// EventDurableEnd: an unreplicated log has saved its durable end. All records before this offset
	// are durable. Fields: Offset.
	EventDurableEnd
	// EventLeaseRead: a leader answers a linearizable read under its lease, without a round of
	// messages. Fields: Term, Index (commit index).
	EventLeaseRead
	// EventLeaseRevoked: a leader gives up its leases for the rest of the term. Fields: Term, Text
	// (why).
	EventLeaseRevoked
	// EventTransfer: a leader transfers its leadership to Peer. Fields: Term, Text (why).
	EventTransfer
	// EventQuiet: the replica of an idle group has become quiescent, so it does not tick. Fields:
	// Term, Peer (the leader's replica), Index (of the last entry, which is committed and applied).
	EventQuiet
	// EventWoken: a quiescent replica ticks again. Fields: Term, Text (why).
	EventWoken
	// EventClock: the node's wall clock disagrees with the clocks of a majority, or agrees with
	// them again. Fields: ClockAhead.
	EventClock
	// EventCompacted: the log has replaced the segments below Offset by compacted ones. Fields:
	// Index (of the command), Length (bytes saved).
	EventCompacted
	// EventTimeTold: an unreplicated log has got the time by which its producers expire. Fields: Data
	// (the command that a replicated log would get). The Length of the log's EventRecovered says how
	// many of these events have lasted.
	EventTimeTold
	// EventDiffers: the replica has stopped because the replicas of its group differ, or a leader has
	// found that other replicas differ from its own. Fields: Term, Index (applied), Text (how they
	// differ; empty if they are equal again).
	EventDiffers
	// EventPanicked: the node has recovered from a panic, and fences no replica for it. Fields: Text, Stack, Cause.
	EventPanicked
	// EventSurvives: the other one of two voters is lost, and the replica commits its removal alone. Fields: Term
	// (the new one), Index (the end of the log before that), Peer (the lost voter).
	EventSurvives
	// EventTakesOver: an operator lets a partition that cannot elect a leader continue with this node's copy. Fields:
	// Group.
	EventTakesOver
	// EventKinds is the number of kinds.
	EventKinds
)

// Role is the role of a replica in its group.
type Role uint8

// The roles, as in raft.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

// String names the role.
func (r Role) String() string {
	return [...]string{"follower", "pre-candidate", "candidate", "leader"}[r&3]
}

// Event is one thing that happened on a node. Kind determines which fields have a value. All kinds
// share this struct, so that tracing does not allocate memory.
type Event struct {
	Kind    EventKind
	Role    Role
	Sum     uint32
	Group   GroupID
	Replica ReplicaID
	Peer    ReplicaID
	Vote    ReplicaID
	Term    uint64
	Index   uint64
	First   uint64
	Last    uint64
	Offset  int64
	Length  int64
	File    string
	Text    string
	Set     []NodeID
	Data    []byte // the entry in EventApply, the batch in an unreplicated log's EventWritten; valid only during Trace

	// Stack is only for people. It differs between builds and machines, so traces, hashes and
	// messages must not contain it.
	Stack string
	// Cause is the error that Text describes, for errors.Is and errors.As. It is set in EventFenced,
	// EventStopped and EventPanicked, and in a follower's EventSnapshotFailed.
	Cause error

	// The members of the group; set only in EventMembers.
	Voters, Outgoing, Learners []ReplicaID
}

// Unsummed is implemented by a Tracer that does not use the checksums of entries. The engine
// then does not compute them, and Sum is 0 in EventEntry and EventApply.
type Unsummed interface {
	Tracer
	// Unsummed is never called. A Tracer has this method if it does not use the checksums in
	// events, so that nobody has to compute them.
	Unsummed()
}

// Summed reports whether a tracer uses the checksums of entries' data.
func Summed(t Tracer) bool {
	_, unsummed := t.(Unsummed)
	return !unsummed
}

// Discard is a Tracer that ignores all events.
var Discard Tracer = discard{}

type discard struct{}

func (discard) Trace(Event) {}
func (discard) Unsummed()   {}
