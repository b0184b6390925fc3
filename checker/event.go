package checker

// EventKind is the kind of an event on a node. The kinds before EventCrashed are those of
// env.EventKind, with the same numbers and fields. Package env describes each of them.
type EventKind uint8

// The kinds of events.
const (
	EventNone EventKind = iota
	EventBooted
	EventRecovered
	EventRole
	EventEntry
	EventWritten
	EventPersisted
	EventVoteSent
	EventAckSent
	EventCommit
	EventApply
	EventProduceAcked
	EventISR
	EventCheckpoint
	EventRecycled
	EventTornTail
	EventResynced
	EventReadBack
	EventFenced
	EventStopped
	EventSnapshotSent
	EventSnapshotResumed
	EventSnapshotStaged
	EventSnapshot
	EventSnapshotFailed
	EventMembers
	EventReplica
	EventDamaged
	EventRepaired
	EventUnrepairable
	EventTrim
	EventFull
	EventSpace
	EventScrubbed
	EventLostReported
	EventRetention
	EventDurableEnd
	EventLeaseRead
	EventLeaseRevoked
	EventTransfer
	EventQuiet
	EventWoken
	EventClock
	EventCompacted
	EventTimeTold
	EventDiffers
	EventPanicked
	EventSurvives
	EventTakesOver
)

// An observer of the nodes adds events of these kinds, because a node cannot report them itself.
const (
	// EventCrashed: the node's process has ended, for whatever reason.
	EventCrashed EventKind = iota + 64
	// EventLost: a power loss destroyed bytes that were written but not durable. File, Offset and
	// Length describe the bytes.
	EventLost
	// EventDiskLost: the node has lost its disk and has an empty one from now on. It follows an
	// EventCrashed.
	EventDiskLost
	// EventServed: the node has answered a fetch of an unreplicated log. Offset is the high
	// watermark in the answer.
	EventServed
	// EventTakenOver: the group has lost a majority for good, and continues with only the copy on
	// this node. Replica is the new id of the copy. Offset is the log start offset.
	EventTakenOver
)

var eventKindNames = names{
	EventBooted: "booted", EventRecovered: "recovered", EventRole: "role", EventEntry: "entry",
	EventWritten: "written", EventPersisted: "persisted", EventVoteSent: "voteSent", EventAckSent: "ackSent",
	EventCommit: "commit", EventApply: "apply", EventProduceAcked: "produceAcked", EventISR: "isr",
	EventCheckpoint: "checkpoint", EventRecycled: "recycled", EventTornTail: "tornTail",
	EventResynced: "resynced", EventReadBack: "readBack", EventFenced: "fenced", EventStopped: "stopped",
	EventSnapshotSent: "snapshotSent", EventSnapshotResumed: "snapshotResumed", EventSnapshotStaged: "snapshotStaged",
	EventSnapshot: "snapshot", EventSnapshotFailed: "snapshotFailed", EventMembers: "members", EventReplica: "replica",
	EventDamaged: "damaged", EventRepaired: "repaired", EventUnrepairable: "unrepairable", EventTrim: "trim",
	EventFull: "full", EventSpace: "space", EventScrubbed: "scrubbed", EventLostReported: "lostReported",
	EventRetention:  "retention",
	EventDurableEnd: "durableEnd",
	EventLeaseRead:  "leaseRead", EventLeaseRevoked: "leaseRevoked", EventTransfer: "transfer",
	EventQuiet: "quiet", EventWoken: "woken", EventClock: "clock", EventCompacted: "compacted",
	EventTimeTold: "timeTold", EventDiffers: "differs", EventPanicked: "panicked",
	EventSurvives: "survives", EventTakesOver: "takesOver",
	EventCrashed: "crashed", EventLost: "lost",
	EventDiskLost: "diskLost", EventServed: "served", EventTakenOver: "takenOver",
}

// String returns the name of the kind.
func (k EventKind) String() string { return eventKindNames.of(uint8(k)) }

// MarshalText returns the name of the kind, as in a history file.
func (k EventKind) MarshalText() ([]byte, error) {
	return eventKindNames.marshal("event kind", uint8(k))
}

// UnmarshalText parses the name of a kind.
func (k *EventKind) UnmarshalText(b []byte) error {
	i, err := eventKindNames.unmarshal("event kind", b)
	*k = EventKind(i)
	return err
}

// Role is the role of a replica in its group, as in package env.
type Role uint8

// The roles.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

var roleNames = names{Follower: "follower", PreCandidate: "pre-candidate", Candidate: "candidate", Leader: "leader"}

// String returns the name of the role.
func (r Role) String() string { return roleNames.of(uint8(r)) }

// MarshalText returns the name of the role, as in a history file.
func (r Role) MarshalText() ([]byte, error) { return roleNames.marshal("role", uint8(r)) }

// UnmarshalText parses the name of a role.
func (r *Role) UnmarshalText(b []byte) error {
	i, err := roleNames.unmarshal("role", b)
	*r = Role(i)
	return err
}

// Event is an env.Event with its node, its time and a number that the observer gave it.
type Event struct {
	Kind EventKind `json:"kind"`
	Seq  uint64    `json:"seq,omitempty"`
	AtNs int64     `json:"atNs"`
	Node uint64    `json:"node"`

	Group   uint64   `json:"group,omitempty"`
	Replica uint64   `json:"replica,omitempty"`
	Role    Role     `json:"role,omitempty"`
	Sum     uint32   `json:"sum,omitempty"`
	Peer    uint64   `json:"peer,omitempty"`
	Vote    uint64   `json:"vote,omitempty"`
	Term    uint64   `json:"term,omitempty"`
	Index   uint64   `json:"index,omitempty"`
	First   uint64   `json:"first,omitempty"`
	Last    uint64   `json:"last,omitempty"`
	Offset  int64    `json:"offset,omitempty"`
	Length  int64    `json:"length,omitempty"`
	File    string   `json:"file,omitempty"`
	Text    string   `json:"text,omitempty"`
	Stack   string   `json:"stack,omitempty"`
	Set     []uint64 `json:"set,omitempty"`

	Voters   []uint64 `json:"voters,omitempty"`
	Outgoing []uint64 `json:"outgoing,omitempty"`
	Learners []uint64 `json:"learners,omitempty"`
}
