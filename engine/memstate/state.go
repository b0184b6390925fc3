package memstate

import "github.com/lockstep-log/lockstep/engine/machine"

// State is the part of a Machine that the user writes: the replicated state and its commands. All
// methods are called on the event loop.
type State interface {
	// Apply executes a command and returns the answer to its proposer. The result must depend only
	// on the state and the entry, and not on a clock, random numbers, the order of a map or local
	// configuration. For an invalid command Apply returns Result.Err; it must not panic.
	//
	// e.Data has at least one byte, because entries without data belong to the engine and are not
	// passed on. The slice is shared and must not be changed. Result.Offset is ignored and becomes
	// -1.
	Apply(e machine.Entry) machine.Result

	// Save appends the whole state to dst. Equal states must give equal bytes on all replicas, so
	// the entries of a map must be sorted. The bytes should begin with a version if their format
	// may ever change.
	Save(dst []byte) []byte

	// Load fills a new, empty state from the bytes that Save has written. The caller has verified
	// that b is not damaged. The slice `b` is shared and must not be changed.
	//
	// Load may return an error, for example because it does not know the version of the bytes. If
	// the bytes come from the replica's own checkpoint, the error takes the replica out of service.
	// If the bytes come from a snapshot of another replica, this replica refuses the snapshot and
	// keeps its present state.
	Load(b []byte) error

	// Fingerprint returns a digest of the state. Equal states have equal fingerprints, also after
	// Save and Load. The simulator and live nodes compare replicas by it.
	Fingerprint() uint64
}

// Snapshotter is implemented by large states. Otherwise, the event loop stops while State.Save encodes the
// state for a checkpoint.
type Snapshotter interface {
	// Snapshot returns at once. The function that it returns appends the same bytes to dst as State.Save
	// would have done at the time of the call. It is called once, perhaps on another goroutine, while the
	// methods of State are called. If Snapshot returns nil, State.Save is used.
	Snapshot() func(dst []byte) []byte
}
