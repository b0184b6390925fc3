package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// These errors are the answers to proposals and reads. A proposal that fails was not written and
// will not be written, unless Outcome.Unknown is true.
var (
	// ErrNotLeader means that this replica is not the leader. The group may have another leader or
	// none.
	ErrNotLeader = errors.New("replica: not the leader")
	// ErrTransferring means that this replica is the leader and is handing over leadership. It
	// wraps ErrNotLeader.
	ErrTransferring = fmt.Errorf("%w: it is handing over", ErrNotLeader)
	// ErrNotReady means that this replica was elected, but no entry of its term is committed
	// yet.
	ErrNotReady = errors.New("replica: the leader has not committed an entry of its term yet")
	// ErrNotEnoughReplicas means that fewer replicas than min ISR are in sync.
	ErrNotEnoughReplicas = errors.New("replica: fewer in-sync replicas than min ISR")
	// ErrUnacknowledged means that the proposal was written, but not acknowledged by enough
	// replicas in time.
	ErrUnacknowledged = errors.New("replica: not acknowledged by enough replicas in time")
	// ErrTimeout means that a read could not be answered before its deadline.
	ErrTimeout = errors.New("replica: no quorum confirmed the read in time")
	// ErrOverloaded means that a limit is reached. The caller should try again later.
	ErrOverloaded = errors.New("replica: overloaded")
	// ErrFenced means that this replica is out of service for good.
	ErrFenced = errors.New("replica: fenced")
	// ErrStorage means that the disk is full. Until there is room, only small commands that make
	// room are accepted (ProposeSmall).
	ErrStorage = errors.New("replica: the disk is full")
)

// Host is the part of the node that its replicas use.
type Host interface {
	// Send queues a message, which is sent at the end of the turn of the event loop.
	Send(to env.NodeID, m wire.Message)
	// Wake asks the node to call Flush at the end of the turn of the event loop. A replica calls
	// Wake only once before each Flush.
	Wake(r *Replica)
	// Applied is called when the applied index has risen, or when the term, the role, the leader or the
	// members have changed.
	Applied(r *Replica)
	// Fenced is called when the replica has been fenced because of err.
	Fenced(r *Replica, err error)
	// Stage fetches the files of a snapshot to this node's disk. It first tries to get them from
	// the given node. After Stage has returned, done is called once: with the files when they are
	// verified and synced, or with an error. If Stage is called again to fetch another snapshot for
	// the same replica, the first transfer ends with an error.
	Stage(r *Replica, ref ship.Ref, from env.NodeID, done func(*Staged, error))
	// StageProgress returns a number that grows while the replica's snapshot is being staged. It
	// counts the bytes that were received, reused, or read for verification.
	StageProgress(r *Replica) int64
	// Offer makes the files of a snapshot available to other nodes. They stay available until
	// Withdraw has been called once for each call of Offer.
	Offer(r *Replica, m machine.Manifest) (ship.Ref, error)
	Withdraw(ref ship.Ref)
	// Reopen asks the node to replace this replica by a new one that recovers from the disk. The
	// node first waits until everything that this replica appended to the journal is durable. To
	// the other members of the group, this looks like a crash and a restart of the replica.
	Reopen(r *Replica)
}

// Staged is a snapshot whose files are all on this node's disk.
type Staged struct {
	Manifest machine.Manifest
	Source   machine.Source
	Discard  func() // deletes the files that the state machine did not take
	// The snapshot may use files that the state machine already had. Complete reports whether these
	// files still exist. It is nil if the snapshot uses no such files.
	Complete func() bool
}

// Config configures a replica. All fields are required unless their comment says otherwise.
// Limits have the same meaning as in engine.Config.
type Config struct {
	Checkpointed func(took time.Duration) // called when a checkpoint is durable; may be nil
	Dropped      *drops.Counts            // counts the messages that Step drops; may be nil

	Env     env.Env
	Host    Host
	Journal *journal.Journal
	Machine machine.StateMachine

	Group   env.GroupID
	Self    env.ReplicaID
	Genesis []membership.Member // members with which the group started
	MinISR  int
	Disk    uint64 // id of this node's disk
	Opens   uint64 // how many replicas of this group the process has opened before
	// Created means that this process has just created the replica, so no process has run it before.
	Created bool
	// FirstTerm is the term in which a new group begins. All members get the same one. It may be 0.
	FirstTerm uint64
	// Begun reports whether the node takes part in its cluster. Until then, the first voter of a new group puts off its
	// campaign. It may be nil.
	Begun func() bool

	ElectionTicks   int
	Tick            time.Duration
	ISRLag          time.Duration
	MaxInflight     int
	MaxInflightByte uint64
	MaxUncommitted  uint64
	MaxWaiters      int
	CheckpointBytes int64

	// ReservedWaiters is how many proposals may wait beyond MaxWaiters. An owner that holds its batches back while the
	// replica is Crowded keeps these places for other commands.
	ReservedWaiters int

	// Lease configures the leases of a leader. The zero value turns leases off.
	Lease lease.Config
	// Idle manages the quiescent replicas of the node. If it is nil, no replica quiesces.
	Idle *Idle
	// StallAfter is the time after which a write to the journal counts as stalled. The leaders on
	// this node then hand over leadership to members whose disks are faster. If StallAfter is 0,
	// they never do this. The default of the engine is 2 s. The simulator uses 0, or a value from
	// 100 ms to 1 s.
	StallAfter time.Duration
	// Leaving returns the nodes that stop cleanly. A leader keeps their members out of the in-sync set. It may be nil.
	Leaving func() []env.NodeID
	// LowPriority reports whether a node should get the leadership only if no other one can take it. It may be nil.
	LowPriority func(env.NodeID) bool
	// Targets returns the nodes to which the members of the group should move. If it is nil, the
	// members stay where they are.
	Targets func() Targets
	// SnapshotTimeout is the time without progress after which a leader gives up sending a
	// snapshot.
	SnapshotTimeout time.Duration
	// Unthrottle is called when the leader says that commits wait for this replica's snapshot, with the time for
	// which that holds, and with 0 when they do not wait any more. It may be nil.
	Unthrottle func(time.Duration)
	// Space reports whether the disks and the journal have room for this many bytes of entries. The
	// room that is reserved for small entries does not count.
	Space func(bytes int64) bool
	// SlowDisk reports whether Space is false only until the disk has caught up. Proposals then get ErrOverloaded
	// instead of ErrStorage. It may be nil.
	SlowDisk func() bool
	// Accepts is called before a follower appends entries. The parameter `bytes` is the total size
	// of the entries. The result `room` is how many of these bytes fit, or -1 if not even an empty
	// entry does. If the result `records` is false, the disk or the journal lacks room, and the
	// follower must not append records. The remaining space is reserved for entries that free space.
	Accepts func(bytes int64) (room int64, records bool)
	// Fills reports whether clients could fill the disk with commands like this one, for example
	// with batches of records. A follower may refuse such commands while its disk is full. If Fills
	// is nil, there are no such commands.
	Fills func(command []byte) bool
	// MaxMessageBytes limits the total size of the entries in an append message, but a single entry
	// may be larger. A follower may take only the first entries of a message (see Accepts), and the
	// leader sends the others again. So the size should be small compared with the journal.
	MaxMessageBytes int64
	// Recycle is called with the buffer of a command that was passed to Propose, as soon as nothing
	// refers to the buffer any more. Some buffers are left to the garbage collector instead, for
	// example those of commands that did not reach raft. Recycle may be nil.
	Recycle func(data []byte)
	// Announced reports whether another node has announced itself since it last started. If Announced is nil, the
	// replica is not compared.
	Announced func(env.NodeID) bool
	// DigestTime returns the sum of Replica.DigestTime over the replicas of this node. It may be nil.
	DigestTime func() time.Duration
	// Stopped is called when the replica has stopped because of a difference, also within Recover.
	// It may be nil.
	Stopped func()
}
