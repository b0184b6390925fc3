package schedule

// Fault is a disturbance of the cluster, or an operation of an operator. It begins at AtNs,
// counted from the start of the load, and ends ForNs later, or when all faults are healed at the end
// of the run. Kind determines which of the other fields are used.
type Fault struct {
	AtNs  int64  `json:"atNs"`
	ForNs int64  `json:"forNs,omitempty"`
	Kind  string `json:"kind"`

	// Nodes are the targets. If the list is empty, Role chooses the targets at the time AtNs. Some
	// faults begin only later (see On), but keep these targets. The role "all" chooses all nodes,
	// and every other role chooses members of Group.
	Nodes []uint64 `json:"nodes,omitempty"`
	Role  string   `json:"role,omitempty"`
	// Group is the number of the group to which Role, Reassign and TransferLeader refer, counted
	// from 1. 0 means the first group.
	Group uint64 `json:"group,omitempty"`
	// Count is the number of targets that Role chooses. With role "leader" these are the leader and
	// Count-1 followers. For CreateTopic and AddPartitions, Count is the number of new partitions,
	// and for AlterTopic the new min ISR. 0 means one.
	Count int `json:"count,omitempty"`

	// On is the kind of event that the fault waits for. The fault begins DelayNs after the Nth such
	// event on the target. An Nth of 0 means the first event. These are the kinds:
	//
	//   - "time": the time AtNs was reached. The targets are chosen at AtNs, and the fault begins
	//     DelayNs later. So several faults with different delays can strike the same targets one
	//     after the other
	//   - "write": bytes were written, and no sync covers them yet
	//   - "start": the target begins to recover
	//   - "sync": a sync has ended
	//   - "io": an operation that changes the disk has ended
	//   - "recovery-io": such an operation has ended while the target was recovering
	//   - "stage-io": such an operation has ended on a file that the target fetches from another
	//     node
	//   - "install-io": such an operation has ended after the target had fetched all files of a
	//     snapshot, and before it had installed them
	//   - "call": a node or a whole program has begun a call that changes the disk. Each place in its code counts once
	//   - "log": a whole program has logged a line, or a Sometimes has held for the first time, also in a client. Lines that
	//     differ only in numbers and fields count once
	//   - "step": a whole program connects, sends a message or changes its disk. The fault begins only once, on the target
	//     that takes part. Without Where, the run chooses a step, about one in Nth
	//   - "recovery-step": the same, after another fault has struck a machine that takes part
	//
	// If DelayNs is 0 and the event is the end of an operation, the fault begins before the process
	// gets the result of the operation.
	On      string `json:"on,omitempty"`
	Nth     int    `json:"nth,omitempty"`
	DelayNs int64  `json:"delayNs,omitempty"`
	// Where is for the events "call" and "log". If it is set, only those count whose place or line contains it, and they
	// count each time. For steps, it is the name of one, from which the groups and the call site may be left out.
	Where string `json:"where,omitempty"`
	// Side limits a fault at a step to messages whose "sender", or whose "receiver", is a target.
	Side string `json:"side,omitempty"`
	// Closes lets a reset at a step look like an orderly close to the receiver, as behind a proxy.
	Closes bool `json:"closes,omitempty"`
	// HoldsSyncs makes the syncs that a program begins after the event wait until the fault begins. So others have time
	// to see what is not durable yet.
	HoldsSyncs bool `json:"holdsSyncs,omitempty"`

	// Mode says what a power loss does to unsynced writes. "all" destroys all of them, "prefix"
	// keeps only the first ones, and "subset" destroys a random part. "torn" is like "prefix", but
	// only a part of the last kept write remains. "any" and "" choose one of these at random for
	// each file. The other modes take one thing and leave the rest: "bytes" the writes of one file,
	// "zeros" those but not the length that they gave it, "names" the changes of names, "write-end"
	// and "write-start" that part of the last write, and "length" what has made one file longer.
	Mode string `json:"mode,omitempty"`
	// File limits those modes to the files whose paths end with this pattern, in the syntax of path.Match.
	File string `json:"file,omitempty"`

	// Direction is "in" or "out", as seen from the targets. OneWay and Clog affect only messages in
	// this direction. In a Ring, "out" lets each target send only to the next one, and "in" only to
	// the previous one. The default is "out" for OneWay, and both directions for Clog and Ring.
	Direction string `json:"direction,omitempty"`

	// Clients says whether a partition or a reset also affects the links between the targets and
	// the clients. For programs, that holds for all KindsForClients.
	// In simtest/programs, it also says whether slow places delay the clients.
	Clients bool `json:"clients,omitempty"`

	// LatencyNs is added to each message of a degraded link or to each
	// operation of a slow disk. For a wall clock it is the size of the jump, and for slow places the longest delay.
	LatencyNs int64 `json:"latencyNs,omitempty"`

	// The probabilities with which a degraded link loses, duplicates, reorders or corrupts a
	// message, in parts per million.
	LossPPM      uint64 `json:"lossPPM,omitempty"`
	DuplicatePPM uint64 `json:"duplicatePPM,omitempty"`
	ReorderPPM   uint64 `json:"reorderPPM,omitempty"`
	CorruptPPM   uint64 `json:"corruptPPM,omitempty"`

	// BytesPerSecond is the remaining bandwidth of a degraded link or a throttled disk. QueueBytes
	// limits the messages that wait for a degraded link, separately for each lane (env.Lane). 0 means
	// no limit.
	BytesPerSecond int64 `json:"bytesPerSecond,omitempty"`
	QueueBytes     int64 `json:"queueBytes,omitempty"`

	// Bytes depends on the kind of fault. For a full disk, it is the capacity of the disk, and
	// removing files makes room. If this capacity is 0, no file can grow, even after other files
	// were removed. For a batch limit, Bytes is the size of the largest batch, and for a frame limit
	// the size of the largest frame. For a change of a topic, it is the size of segments, unless it is 0.
	// A degraded link loses all larger frames and packets, unless it is 0.
	// For a reset, a silence or a clog at a step, so many bytes of the message arrive first, but never all.
	Bytes int64 `json:"bytes,omitempty"`

	// Left makes Bytes the room that a full disk has left when the fault begins, instead of its capacity.
	Left bool `json:"left,omitempty"`

	// Of is the resource that is used up in a shortage: "descriptors", "inodes" or "copies". The
	// default is "copies": the disk is full and its file system copies on write, so that even
	// overwriting needs space.
	Of string `json:"of,omitempty"`

	// PeriodNs is the period of a flapping partition: its links are cut for
	// half of each period and healed for the other half. For IdleTimeout, it is how long a connection may be idle.
	PeriodNs int64 `json:"periodNs,omitempty"`

	// DriftPPM is how much faster a drifting clock runs, in parts per million. A negative value
	// makes it slower.
	DriftPPM int64 `json:"driftPPM,omitempty"`

	// Area selects the files that disk damage strikes: "journal",
	// "journal-tail", "segment", "index", "checkpoint", "any" or "any-kind". Sectors is the
	// number of damaged sectors; 0 means one. Shift is the distance, in
	// sectors, between the intended and the actual place of a misdirected
	// write; 0 means one.
	Area    string `json:"area,omitempty"`
	Sectors int    `json:"sectors,omitempty"`
	Shift   int64  `json:"shift,omitempty"`

	// Formatted is for targets that lose their disk. If Formatted is set, an operator formats the
	// new disk, so that the node can start again. If Formatted is not set, the node does not serve
	// until all faults are healed at the end of the run. An old copy is formatted in the same way,
	// after its node has refused to run on it.
	Formatted bool `json:"formatted,omitempty"`

	// Running makes an old copy a snapshot: the node continues to run while its disk is copied.
	Running bool `json:"running,omitempty"`
	// Unnoticed lets the messages of an old copy also reach the nodes that cannot recognize it.
	Unnoticed bool `json:"unnoticed,omitempty"`

	// Unreplicated makes the created topic have one copy of each partition,
	// without raft.
	Unreplicated bool `json:"unreplicated,omitempty"`

	// SlowPPM is the share of the places at locks, channels and atomic operations that the seed makes slow. Places names
	// the slow places instead, each as "file:line" or as "file:line from file:line", where the second place is that of
	// a caller. For the slow disk of a node, SlowPPM is the share of the kinds of operations that are slow; 0 means all.
	SlowPPM uint64   `json:"slowPPM,omitempty"`
	Places  []string `json:"places,omitempty"`

	// Version names the build with which the targets of an upgrade come back.
	Version string `json:"version,omitempty"`

	// Child is the process that KillChild kills: 0 is the youngest, 1 the one before it, and so on. After the oldest
	// comes the youngest again.
	Child int `json:"child,omitempty"`

	// Answer is what lookups get during a DNSOutage: "servfail", which is the default, "nxdomain" or "none".
	Answer string `json:"answer,omitempty"`
}

// Roles, triggers and directions of a Fault.
const (
	RoleLeader      = "leader"
	RoleFollower    = "follower"
	RoleISRFollower = "isr-follower" // a follower in the in-sync set that the leader reports
	RoleLongestLog  = "longest-log"  // the member with the longest log, of those that are up
	RoleShortestLog = "shortest-log"
	RoleAll         = "all"
	OnTime          = "time"
	OnWrite         = "write"
	OnStart         = "start"
	OnSync          = "sync"
	OnIO            = "io"
	OnRecoveryIO    = "recovery-io"
	OnStageIO       = "stage-io"
	OnInstallIO     = "install-io"
	OnCall          = "call"
	OnLog           = "log"
	OnStep          = "step"
	OnRecoveryStep  = "recovery-step"
	OnRare          = "rare"  // an event of a kind that the run has seldom seen so far
	OnJoint         = "joint" // a replica enters a joint configuration
	DirectionIn     = "in"
	DirectionOut    = "out"
)

// The values of Fault.Of.
const (
	OfDescriptors = "descriptors"
	OfInodes      = "inodes"
	OfCopies      = "copies"
)

// The values of Fault.Area.
const (
	AreaAny        = "any"
	AreaAnyKind    = "any-kind" // only for programs: each kind of file is as likely as the others
	AreaJournal    = "journal"
	AreaTail       = "journal-tail" // the end of the journal; only for BadRead
	AreaSegment    = "segment"
	AreaIndex      = "index"
	AreaCheckpoint = "checkpoint"
)
