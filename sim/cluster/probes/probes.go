package probes

import "github.com/lockstep-log/lockstep/sim/runs"

// All returns all rare situations that a sweep counts, grouped by subject.
func All() []runs.Probe { return append([]runs.Probe(nil), probes[:]...) }

// ID identifies a rare situation. It is an index into the array `probes`.
type ID uint8

// Name returns the name of the situation, as in runs.Probe.Name.
func (id ID) Name() string { return probes[id].Name }

// These probes count rare situations that involve elections.
const (
	TwoCandidates ID = iota
	SplitVote
	PreVoteFailed
	CandidateBeaten
	CandidateAgain
	QuorumCheck
	LeaderDeposed
	TwoLeaders
	SameLeaderAgain
	LeaderAfterCrash
	ElectedInRecovery
	BareQuorum
	ClosedConnection
	VotedAfterRestart
	VoteRecovered
	LeaderDiedUnproven
	InheritedEntries
	ShorterLog
)

// These probes count rare situations that involve replication.
const (
	SuffixTruncated ID = iota + ShorterLog + 1
	LongSuffixTruncated
	DurableTruncated
	ReplacedAcrossFiles
	TurnBatch
	BatchedWrite
	FarBehind
	SentFromJournal
	CommittedIndirectly
	CommittedAheadOfDisk
	CommitLeap
	FrameLost
	FrameTwice
	FrameReordered
	FrameCorrupted
)

// These probes count rare situations that involve storage.
const (
	JournalRolled ID = iota + FrameCorrupted + 1
	JournalRecycled
	TornTail
	Resynced
	EmptyTail
	CheckpointUnderLoad
	TwoCheckpoints
	FromCheckpoint
	ReplayedJournal
	RecoveredUncommitted
	WriteInFlight
	CrashInRecovery
	CrashLoop
	PowerLossAfterCrash
	WriteLost
	SectorTorn
	NameLost
	SyncFailed
	StoppedItself
)

// These probes count rare situations that involve in-sync sets.
const (
	ISRShrunk ID = iota + StoppedItself + 1
	ISRGrew
	ISRAlone
	ISRBelowMin
	LeaderOutside
	ISRInherited
	ProduceRefused
	ProduceUnacknowledged
)

// These probes count rare situations that involve clients.
const (
	HintFollowed ID = iota + ProduceUnacknowledged + 1
	UnknownFound
	UnknownAbsent
	WrittenTwice
	UnknownRetried
	ReadNotReady
	LongPoll
	FollowerRead
	FollowerSentBack
	ConnectionRefused
	ConnectionReset
)

// These probes count rare situations that involve processes, restarts, clocks and the targets of faults.
const (
	AllDown ID = iota + ConnectionReset + 1
	PowerLossOfAll
	QuorumDown
	RestartWhileOthersDown
	SameLeaderMet
	LeaderStopped
	LeaderPaused
	LeaderCutOff
	DiedPaused
	FaultsOverlap
	ClockForward
	ClockBackward
	ClockAlone
	LeaderFrozen
	LeaderSuspended
	ClockDrifted
	LeaderDeposedAsleep
	InSyncStruck
	LongestStruck
	DiedAtOperation
	DiedAtSync
	DiedAtRecovery
)

// These probes count rare situations that involve faults of links and disks, lasting damage, and the healing
// of nodes.
const (
	RingCut ID = iota + DiedAtRecovery + 1
	BridgeLeft
	LeaderFlapped
	LeaderReset
	LeaderClogged
	QueueOverflowed
	FrameReset
	LeaderStalled
	DiskThrottled
	StoppedAgain
	DisksSwapped
	BytesRotten
	ReadFailed
	WriteMisdirected
	WriteSwallowed
	NameTaken
	DiskLost
	OldCopyRestored
	OldCopyRefused
	OldCopyBelieved
	ReplicasDiffer
	ReplicaChosen
	SpaceRefused
	ReplicaFenced
	DamageWithheld
	RestBroken
	LeaderInRest
	CoreSettled
)

// These probes count rare situations that involve snapshots and replaced replicas.
const (
	SnapshotInstalled ID = iota + CoreSettled + 1
	SnapshotResumed
	SnapshotOutlived
	SnapshotSuperseded
	SnapshotUnderLoad
	SnapshotBelowEnd
	SnapshotFailed
	ReplicaReplaced
	DiskReplaced
	OwnCheckpoint
	ReplacedUnderLeaders
	LeaderInJoint
)

// These probes count rare situations that involve repaired damage, full disks, journals with a size limit,
// trimmed logs and unreplicated logs.
const (
	SegmentRepaired ID = iota + LeaderInJoint + 1
	IndexRebuilt
	CheckpointRebuilt
	JournalReplaced
	DamageInService
	DamageAtStart
	TailInDoubt
	StaleFound
	MisdirectedFound
	ScrubPassed
	AllCopiesDamaged
	RecycledThenTorn
	JournalOfMany
	FullLeaderLeft
	FullRecovered
	FullFreed
	StorageRefused
	LogTrimmed
	TrimmedBySize
	TrimmedByTime
	TrimmedUnderSnapshot
	FollowerBelowStart
	FetchBelowStart
	RecordsDeleted
	DeletionRefused
	JournalFullRefused
	ProduceThrottled
	UnreadableRefused
	DirectNoted
	DirectCut
	DirectResynced
	DirectCheckpoint
	DirectFullRecovered
	ShortageWaited
	DirectLost
)

// These probes count rare situations that involve the commands of operators.
const (
	TopicCreated ID = iota + DirectLost + 1
	TopicGrown
	TopicLeaderless
	TopicDeletedWhileDown
	Reassigned
	ReassignmentCancelled
	NodeDrained
	NodeRemoved
	NodeGivenUp
	LostNodeRemoved
	TakenOver
	TakeOverInterrupted
	LostNodeRefused
	LearnerPromoted
)

// These probes count rare situations that involve leases, leadership transfers, repeated produce requests,
// idle groups and limits.
const (
	LeaseRead ID = iota + LearnerPromoted + 1
	LeaseRevokedOnStall
	LeadershipHandedOver
	RetryAnswered
	GroupQuiet
	GroupWoken
	HeartbeatsShared
	ProduceWindowFull
	SmallerLimitKnown
	FrameRefused
)

// These probes count rare situations that involve compaction.
const (
	LogCompacted ID = iota + FrameRefused + 1
	CompactedUnderLoad
	CompactedLate
	CompactedAcrossRestart
	CompactedAcrossLeaders
	CompactedFetched
	CompactedInSnapshot
	TombstoneGone
	StandInRead
)

// These probes count rare situations that involve groups of one or two replicas, small messages, fetched
// snapshots and leaders that cannot send.
const (
	CommittedAlone ID = iota + StandInRead + 1
	CommittedByTwo
	CaughtUpInParts
	DiedFetching
	DiedInstalling
	FilledFetching
	MostDisksFull
	LeaderMuteDied
	ProducerForgotten
	TrimmedInRead
	JournalStrayed
	PromiseOutlived
)

// These probes count the hard states that the drills aim at.
const (
	JournalAtLimit ID = iota + PromiseOutlived + 1
	RecoveredAtLimit
	VoteInSnapshot
	DiedRepairing
	ElectedRepairing
	InheritedMembers
	InheritedTransaction

	probeCount
)

var probes = [probeCount]runs.Probe{
	TwoCandidates:      {Name: "election/two-candidates", About: "two replicas were candidates in the same term", Required: true},
	SplitVote:          {Name: "election/split-vote", About: "a term with several candidates ended without a leader", Required: true},
	PreVoteFailed:      {Name: "election/pre-vote-failed", About: "a pre-candidate became a follower again, because it lost the pre-vote or found a leader", Required: true},
	CandidateBeaten:    {Name: "election/candidate-beaten", About: "a candidate became a follower of the winner of its own term"},
	CandidateAgain:     {Name: "election/candidate-again", About: "a candidate that received no majority began another election", Required: true},
	QuorumCheck:        {Name: "election/quorum-check", About: "a leader that could not reach a quorum stepped down in its own term", Required: true},
	LeaderDeposed:      {Name: "election/leader-deposed", About: "a leader stepped down because it received a higher term", Required: true},
	TwoLeaders:         {Name: "election/two-leaders", About: "a leader was elected while a replica still acted as leader of an older term", Required: true},
	SameLeaderAgain:    {Name: "election/same-leader-again", About: "the leader of the last term was elected again", Required: true},
	LeaderAfterCrash:   {Name: "election/leader-after-crash", About: "the leader of the last term was elected again although its process had died in the meantime", Required: true},
	ElectedInRecovery:  {Name: "election/during-recovery", About: "a leader was elected while another member was recovering", Required: true},
	BareQuorum:         {Name: "election/bare-quorum", About: "a leader was elected while only a bare quorum of members was up", Required: true},
	ClosedConnection:   {Name: "election/closed-connection", About: "a follower campaigned because its connection to the leader closed, before its election timeout", Required: true},
	VotedAfterRestart:  {Name: "election/voted-after-restart", About: "a replica granted the same vote before and after a restart"},
	VoteRecovered:      {Name: "election/vote-recovered", About: "a restarted replica found on its disk that it had voted for another replica in its last term", Required: true},
	LeaderDiedUnproven: {Name: "election/leader-died-unproven", About: "a leader's process died before it had committed an entry of its term"},
	InheritedEntries:   {Name: "election/inherited-entries", About: "a leader was elected with entries in its log that it did not know to be committed", Required: true},
	ShorterLog:         {Name: "election/shorter-log", About: "a leader was elected while another member that was up had a longer log", Required: true},

	SuffixTruncated:      {Name: "replication/suffix-truncated", About: "a replica replaced entries at the end of its log", Required: true},
	LongSuffixTruncated:  {Name: "replication/long-suffix-truncated", About: "a replica replaced four or more entries at the end of its log", Required: true},
	DurableTruncated:     {Name: "replication/durable-suffix-truncated", About: "a replica replaced entries that were already durable on its disk", Required: true},
	ReplacedAcrossFiles:  {Name: "replication/replaced-across-files", About: "an entry was written to another journal file than the entry it replaces", Required: true},
	TurnBatch:            {Name: "replication/turn-batch", About: "a leader appended several entries in one turn of its event loop", Required: true},
	BatchedWrite:         {Name: "replication/batched-write", About: "several entries of one log were written to the journal as one record", Required: true},
	FarBehind:            {Name: "replication/far-behind", About: "a follower acknowledged entries that were 50 or more behind the commit index", Required: true},
	SentFromJournal:      {Name: "replication/read-back", About: "a leader read entries back from its journal", Required: true},
	CommittedIndirectly:  {Name: "replication/committed-indirectly", About: "a leader committed entries of older terms by committing one of its own term (Raft, section 5.4.2)", Required: true},
	CommittedAheadOfDisk: {Name: "replication/committed-ahead-of-disk", About: "a leader committed an entry that was not yet durable on its own disk", Required: true},
	CommitLeap:           {Name: "replication/commit-leap", About: "a commit index rose by 20 or more at once", Required: true},
	FrameLost:            {Name: "replication/frame-lost", About: "the network lost a frame", Required: true},
	FrameTwice:           {Name: "replication/frame-twice", About: "the network delivered a frame twice", Required: true},
	FrameReordered:       {Name: "replication/frame-reordered", About: "the network delivered a frame before an earlier one", Required: true},
	FrameCorrupted:       {Name: "replication/frame-corrupted", About: "the network damaged a frame", Required: true},

	JournalRolled:        {Name: "storage/journal-rolled", About: "a journal began a new file", Required: true},
	JournalRecycled:      {Name: "storage/journal-recycled", About: "a journal file was recycled", Required: true},
	TornTail:             {Name: "storage/torn-tail", About: "recovery removed an incomplete write", Required: true},
	Resynced:             {Name: "storage/tail-resynced-at-recovery", About: "recovery wrote the end of the journal again, because it may have been only in the page cache", Required: true},
	EmptyTail:            {Name: "storage/empty-tail", About: "recovery found nothing after the last durable byte", Required: true},
	CheckpointUnderLoad:  {Name: "storage/checkpoint-under-load", About: "a checkpoint became durable while newer entries were being committed", Required: true},
	TwoCheckpoints:       {Name: "storage/two-checkpoints", About: "recovery found a checkpoint and the newer one that replaces it", Required: true},
	FromCheckpoint:       {Name: "storage/from-checkpoint", About: "recovery began with a checkpoint", Required: true},
	ReplayedJournal:      {Name: "storage/replayed-journal", About: "recovery applied committed entries after the checkpoint", Required: true},
	RecoveredUncommitted: {Name: "storage/recovered-uncommitted", About: "recovery found entries that were not known to be committed", Required: true},
	WriteInFlight:        {Name: "storage/write-in-flight", About: "a process died while entries were written but not synced", Required: true},
	CrashInRecovery:      {Name: "storage/crash-in-recovery", About: "a process died before it had recovered", Required: true},
	CrashLoop:            {Name: "storage/crash-loop", About: "two processes in a row ended before they had recovered", Required: true},
	PowerLossAfterCrash:  {Name: "storage/power-loss-after-crash", About: "a machine lost power after its process had died and before the next one had recovered", Required: true},
	WriteLost:            {Name: "storage/write-lost", About: "a power loss destroyed bytes of the journal that were not synced", Required: true},
	SectorTorn:           {Name: "storage/sector-torn", About: "a power loss tore a sector", Required: true},
	NameLost:             {Name: "storage/name-lost", About: "a power loss destroyed a directory entry that was not synced", Required: true},
	SyncFailed:           {Name: "storage/sync-failed", About: "a sync failed", Required: true},
	StoppedItself:        {Name: "storage/stopped-itself", About: "a node stopped itself because of a failure", Required: true},

	ISRShrunk:             {Name: "isr/shrunk", About: "a leader removed a member from the in-sync set", Required: true},
	ISRGrew:               {Name: "isr/grew", About: "a leader added a member to the in-sync set", Required: true},
	ISRAlone:              {Name: "isr/alone", About: "the in-sync set had only one node", Required: true},
	ISRBelowMin:           {Name: "isr/below-min", About: "the in-sync set was smaller than min ISR", Required: true},
	LeaderOutside:         {Name: "isr/leader-outside", About: "the in-sync set did not include its leader"},
	ISRInherited:          {Name: "isr/inherited", About: "a leader was elected with an in-sync set that lacked members", Required: true},
	ProduceRefused:        {Name: "isr/produce-refused", About: "a produce was refused because there were too few in-sync replicas", Required: true},
	ProduceUnacknowledged: {Name: "isr/produce-unacknowledged", About: "a produce was appended but not acknowledged, because there were too few in-sync replicas", Required: true},

	HintFollowed:      {Name: "client/hint-followed", About: "a client sent its request to the leader that another node had named", Required: true},
	UnknownFound:      {Name: "client/unknown-found", About: "a produce of unknown outcome is in the agreed log", Required: true},
	UnknownAbsent:     {Name: "client/unknown-absent", About: "a produce of unknown outcome is not in the agreed log", Required: true},
	WrittenTwice:      {Name: "client/written-twice", About: "a batch is in the log twice because a client repeated it", Required: true},
	UnknownRetried:    {Name: "client/unknown-retried", About: "a produce succeeded after an attempt of unknown outcome", Required: true},
	ReadNotReady:      {Name: "client/read-not-ready", About: "a leader refused a linearizable read because it had not committed an entry of its term yet", Required: true},
	LongPoll:          {Name: "client/long-poll", About: "a fetch waited and was answered when new records arrived"},
	FollowerRead:      {Name: "client/follower-read", About: "a follower served records to a client in its rack"},
	FollowerSentBack:  {Name: "client/follower-sent-back", About: "a follower sent a client in its rack back to the leader"},
	ConnectionRefused: {Name: "client/connection-refused", About: "a client sent a request to a machine on which no node was serving", Required: true},
	ConnectionReset:   {Name: "client/connection-reset", About: "a client's connection broke while its request had no answer", Required: true},

	AllDown:                {Name: "process/all-down", About: "no process was running", Required: true},
	PowerLossOfAll:         {Name: "process/power-loss-of-all", About: "all machines were without power at the same time", Required: true},
	QuorumDown:             {Name: "process/quorum-down", About: "fewer than a quorum of a group's processes were running", Required: true},
	RestartWhileOthersDown: {Name: "process/restart-while-others-down", About: "a process started while another was down", Required: true},
	SameLeaderMet:          {Name: "process/same-leader-met", About: "a restarted follower found the same leader and term as before", Required: true},
	LeaderStopped:          {Name: "process/leader-stopped", About: "a leader was asked to stop cleanly", Required: true},
	LeaderPaused:           {Name: "process/leader-paused", About: "a leader's process was paused", Required: true},
	LeaderCutOff:           {Name: "process/leader-cut-off", About: "a leader was separated from a quorum", Required: true},
	DiedPaused:             {Name: "process/died-paused", About: "a process died while it was paused", Required: true},
	FaultsOverlap:          {Name: "process/faults-overlap", About: "a fault began while another was in force", Required: true},
	ClockForward:           {Name: "process/clock-forward", About: "a wall clock jumped forward", Required: true},
	ClockBackward:          {Name: "process/clock-backward", About: "a wall clock jumped backward", Required: true},
	ClockAlone:             {Name: "process/clock-alone", About: "a node detected that its wall clock differs from those of a majority", Required: true},
	LeaderFrozen:           {Name: "process/leader-frozen", About: "a leader's clock was stopped", Required: true},
	LeaderSuspended:        {Name: "process/leader-suspended", About: "a leader's process was paused while its clock was stopped, as when a virtual machine is paused", Required: true},
	ClockDrifted:           {Name: "process/clock-drifted", About: "a clock changed its rate", Required: true},
	LeaderDeposedAsleep:    {Name: "process/leader-deposed-asleep", About: "a leader was elected while the previous leader was paused", Required: true},
	InSyncStruck:           {Name: "process/in-sync-follower-struck", About: "a fault selected a follower in the in-sync set", Required: true},
	LongestStruck:          {Name: "process/longest-log-struck", About: "a fault selected the replica with the longest log", Required: true},
	DiedAtOperation:        {Name: "process/died-at-operation", About: "a process died between a disk operation and its result", Required: true},
	DiedAtSync:             {Name: "process/died-at-sync", About: "a process died between a sync and its result", Required: true},
	DiedAtRecovery:         {Name: "process/died-at-recovery", About: "a process died between a disk operation and its result while it was recovering", Required: true},

	RingCut:          {Name: "network/ring", About: "nodes could reach only their neighbours in a ring", Required: true},
	BridgeLeft:       {Name: "network/bridge", About: "two halves of the nodes were connected only through other nodes", Required: true},
	LeaderFlapped:    {Name: "network/leader-flapped", About: "a leader was repeatedly partitioned", Required: true},
	LeaderReset:      {Name: "network/leader-reset", About: "a leader's connections were reset", Required: true},
	LeaderClogged:    {Name: "network/leader-clogged", About: "messages to or from a leader were held back", Required: true},
	QueueOverflowed:  {Name: "network/queue-overflowed", About: "the queue of a link was full and a frame was dropped"},
	FrameReset:       {Name: "network/frame-reset", About: "a frame was lost because its connection was reset", Required: true},
	LeaderStalled:    {Name: "storage/leader-stalled", About: "a leader's disk completed no operation", Required: true},
	DiskThrottled:    {Name: "storage/throttled", About: "a disk operation was delayed by the disk's limited bandwidth", Required: true},
	StoppedAgain:     {Name: "storage/stopped-again", About: "a node whose syncs fail stopped itself, and did so again after its restart", Required: true},
	DisksSwapped:     {Name: "storage/disks-swapped", About: "a node was started with the disk of another node", Required: true},
	BytesRotten:      {Name: "damage/rot", About: "bits flipped in stored data"},
	ReadFailed:       {Name: "damage/read-failed", About: "a process tried to read unreadable sectors"},
	WriteMisdirected: {Name: "damage/write-misdirected", About: "a write went to the wrong place"},
	WriteSwallowed:   {Name: "damage/write-lost", About: "a disk reported success for a write that it had dropped"},
	NameTaken:        {Name: "damage/name-lost", About: "a file lost its name"},
	DiskLost:         {Name: "damage/disk-lost", About: "a machine lost its disk"},
	OldCopyRestored:  {Name: "damage/old-copy", About: "a disk was restored from an old copy"},
	OldCopyRefused:   {Name: "damage/old-copy-refused", About: "a node learnt that it runs on an old copy, and stopped itself"},
	OldCopyBelieved:  {Name: "damage/old-copy-believed", About: "a node that could not recognize an old copy got its messages of raft"},
	ReplicasDiffer:   {Name: "damage/replicas-differ", About: "a replica stopped because the replicas of its group differ"},
	ReplicaChosen:    {Name: "damage/replica-chosen", About: "a group whose replicas differ continued with the one that an operator chose"},
	SpaceRefused:     {Name: "damage/no-space", About: "a process found its disk full"},
	ReplicaFenced:    {Name: "damage/replica-fenced", About: "a replica was fenced"},
	DamageWithheld:   {Name: "damage/withheld", About: "damage was not injected because too few replicas would have remained undamaged"},
	RestBroken:       {Name: "phase/rest-broken", About: "nodes outside the healed quorum were broken", Required: true},
	LeaderInRest:     {Name: "phase/leader-in-rest", About: "a node outside the healed quorum was broken while it led a group", Required: true},
	CoreSettled:      {Name: "phase/quorum-settled", About: "the healed quorum settled without the other nodes", Required: true},

	SnapshotInstalled:    {Name: "storage/snapshot-installed", About: "a follower installed a snapshot"},
	SnapshotResumed:      {Name: "storage/snapshot-resumed-after-crash", About: "a follower whose process died during a transfer resumed it after its restart"},
	SnapshotOutlived:     {Name: "storage/snapshot-outlived-sender", About: "a transfer was completed although the process that offered the snapshot had ended"},
	SnapshotSuperseded:   {Name: "storage/snapshot-superseded", About: "a newer snapshot was offered before the older one was installed"},
	SnapshotUnderLoad:    {Name: "storage/snapshot-under-load", About: "entries were committed between the offer of a snapshot and its installation"},
	SnapshotBelowEnd:     {Name: "storage/snapshot-below-log-end", About: "a snapshot replaced a log that had later entries, which were never committed"},
	SnapshotFailed:       {Name: "storage/snapshot-given-up", About: "a leader gave up a snapshot that it had offered"},
	ReplicaReplaced:      {Name: "storage/replica-replaced-after-rot", About: "a replica that may have lost promises became a voter again under a fresh id"},
	DiskReplaced:         {Name: "storage/replica-replaced-after-lost-disk", About: "a replica whose disk was lost became a voter again under a fresh id"},
	OwnCheckpoint:        {Name: "storage/replica-kept-its-log", About: "a replica under a fresh id continued from its own checkpoint"},
	ReplacedUnderLeaders: {Name: "storage/leader-changed-in-replacement", About: "a leader was elected while a replica was being replaced"},
	LeaderInJoint:        {Name: "storage/leader-changed-in-joint", About: "a leader was elected under a joint configuration"},

	SegmentRepaired:      {Name: "storage/segment-repaired-from-peer", About: "a damaged segment was fetched from another replica"},
	IndexRebuilt:         {Name: "storage/index-rebuilt", About: "a damaged index was rebuilt"},
	CheckpointRebuilt:    {Name: "storage/checkpoint-rebuilt", About: "a damaged checkpoint was replaced"},
	JournalReplaced:      {Name: "storage/journal-repaired", About: "a damaged file was removed from a journal"},
	DamageInService:      {Name: "storage/damage-found-in-service", About: "a serving node found damaged data"},
	DamageAtStart:        {Name: "storage/damage-found-at-start", About: "a recovering node found damaged data"},
	TailInDoubt:          {Name: "storage/tail-in-doubt", About: "the end of a journal was unreadable, and the replicas that may have had entries there were fenced"},
	StaleFound:           {Name: "storage/stale-write-found", About: "a node found damage on a disk that was told to lose a write"},
	MisdirectedFound:     {Name: "storage/misdirected-write-found", About: "a node found damage on a disk that was told to misdirect a write"},
	ScrubPassed:          {Name: "storage/scrubbed", About: "a node has verified everything on its disk"},
	AllCopiesDamaged:     {Name: "storage/all-copies-damaged", About: "no replica had an undamaged copy of a range"},
	RecycledThenTorn:     {Name: "storage/recycled-file-then-torn", About: "recovery removed an incomplete write from a recycled journal file"},
	JournalOfMany:        {Name: "storage/journal-of-many-files", About: "a node's journal had 24 files in use"},
	FullLeaderLeft:       {Name: "storage/disk-full-transferred", About: "a leader with a full disk handed over its leadership"},
	FullRecovered:        {Name: "storage/disk-full-recovered", About: "a process whose disk was full had space again"},
	FullFreed:            {Name: "storage/disk-full-freed", About: "a process with a full disk of limited size freed space itself"},
	StorageRefused:       {Name: "client/storage-error", About: "a node refused a client's request because of its disk"},
	LogTrimmed:           {Name: "storage/trimmed", About: "the oldest records of a log were removed"},
	TrimmedBySize:        {Name: "storage/trimmed-by-size", About: "records were removed because the log exceeded its size limit"},
	TrimmedByTime:        {Name: "storage/trimmed-by-time", About: "records were removed because they exceeded their age limit"},
	TrimmedUnderSnapshot: {Name: "storage/trimmed-during-snapshot", About: "records were removed between the offer of a snapshot and its installation"},
	FollowerBelowStart:   {Name: "storage/follower-below-start-snapshot", About: "a replica whose log ended before the others' logs began received a snapshot"},
	FetchBelowStart:      {Name: "client/fetch-below-start", About: "a client requested removed records and received the log start offset"},
	RecordsDeleted:       {Name: "client/delete-records-applied", About: "records were deleted at a client's request"},
	DeletionRefused:      {Name: "client/delete-records-refused", About: "a client's request to delete records beyond the end of the log was refused"},
	JournalFullRefused:   {Name: "client/journal-full", About: "a produce was refused because the journal had reached its size limit"},
	ProduceThrottled:     {Name: "client/throttled", About: "a produce was refused because too many bytes were in progress"},
	UnreadableRefused:    {Name: "client/unreadable-refused", About: "a batch that consumers could not read was refused", Required: true},
	DirectNoted:          {Name: "storage/direct-durable-end-written", About: "an unreplicated log recorded its durable end"},
	DirectCut:            {Name: "storage/direct-tail-cut-at-recovery", About: "recovery removed an incomplete write at the end of an unreplicated log"},
	DirectResynced:       {Name: "storage/direct-tail-resynced", About: "recovery wrote the end of an unreplicated log again after its checkpoint"},
	DirectCheckpoint:     {Name: "storage/direct-checkpoint", About: "an unreplicated log wrote a checkpoint"},
	ShortageWaited:       {Name: "storage/shortage-waited", About: "a disk operation waited because the machine had run out of a resource"},
	DirectFullRecovered:  {Name: "storage/direct-full-disk-recovered", About: "an unreplicated log acknowledged a produce after its disk had been full, in the same process"},
	DirectLost:           {Name: "storage/direct-lost-named", About: "an unreplicated log found records that are permanently lost, and was fenced"},

	TopicCreated:          {Name: "cluster/topic-created", About: "an operator created a topic", Required: true},
	TopicGrown:            {Name: "cluster/topic-grown", About: "partitions were added to a topic"},
	TopicLeaderless:       {Name: "cluster/topic-leaderless", About: "a topic was deleted because it had been placed on a lost disk and could never get a leader"},
	TopicDeletedWhileDown: {Name: "cluster/topic-deleted-while-a-node-was-down", About: "a topic was deleted while a node was down"},
	Reassigned:            {Name: "cluster/reassigned", About: "replicas of a partition were assigned to other nodes", Required: true},
	ReassignmentCancelled: {Name: "cluster/reassignment-cancelled", About: "a reassignment was cancelled while it was in progress"},
	NodeDrained:           {Name: "cluster/node-drained", About: "an operator drained a node", Required: true},
	NodeRemoved:           {Name: "cluster/node-removed", About: "a node was permanently removed from the cluster"},
	LostNodeRemoved:       {Name: "cluster/lost-node-removed", About: "an operator has removed a node that was permanently lost"},
	NodeGivenUp:           {Name: "cluster/node-given-up", About: "a node was removed by force while it was still running"},
	TakenOver:             {Name: "cluster/taken-over", About: "a node took over alone after all other nodes were lost"},
	TakeOverInterrupted:   {Name: "cluster/take-over-interrupted", About: "a power failure interrupted a takeover, which then ran again"},
	LostNodeRefused:       {Name: "cluster/lost-node-refused", About: "a node that had been given up started again, and stopped itself"},
	LearnerPromoted:       {Name: "cluster/learner-promoted-under-fault", About: "a learner became a voter while a fault was in force", Required: true},

	LeaseRead:            {Name: "lease/read-served", About: "a leader answered a linearizable read from its lease", Required: true},
	LeaseRevokedOnStall:  {Name: "lease/revoked-on-stall", About: "a leader gave up its lease because its disk stalled"},
	LeadershipHandedOver: {Name: "election/handed-over", About: "a leader handed over to another replica", Required: true},
	RetryAnswered:        {Name: "client/retry-answered-from-window", About: "a repeated produce of an idempotent producer was answered with the offset of the original", Required: true},
	GroupQuiet:           {Name: "idle/group-quiet", About: "a replica of an idle group quiesced", Required: true},
	GroupWoken:           {Name: "idle/group-woken", About: "a quiescent replica woke", Required: true},
	HeartbeatsShared:     {Name: "idle/heartbeats-shared", About: "a node answered a list of shared heartbeats", Required: true},

	ProduceWindowFull: {Name: "limits/produce-window-full", About: "the produce window of a node was full in a run with a quiet topic"},
	FrameRefused:      {Name: "limits/frame-refused", About: "a node refused a frame because of its size"},
	SmallerLimitKnown: {Name: "limits/smaller-one-known", About: "a leader that knew of a member with a smaller batch limit than its own acknowledged a batch", Required: true},

	LogCompacted:           {Name: "compaction/compacted", About: "a log replaced segments by compacted ones", Required: true},
	CompactedUnderLoad:     {Name: "compaction/under-load", About: "a log was compacted while clients wrote"},
	CompactedLate:          {Name: "compaction/replica-late", About: "a replica had to replace segments by compacted ones that it had not written yet", Required: true},
	CompactedAcrossRestart: {Name: "compaction/restarted-meanwhile", About: "a process died between the plan of a compaction and its end"},
	CompactedAcrossLeaders: {Name: "compaction/leader-changed-meanwhile", About: "a leader was elected between the plan of a compaction and its end"},
	CompactedFetched:       {Name: "compaction/segment-fetched", About: "a replica fetched a compacted segment from another one"},
	CompactedInSnapshot:    {Name: "compaction/in-snapshot", About: "a snapshot of a compacted log was installed"},
	TombstoneGone:          {Name: "compaction/tombstone-removed", About: "an acknowledged tombstone was removed"},
	StandInRead:            {Name: "compaction/read-of-old-segment", About: "a fetch was answered from an old segment, because the compacted one was not on the disk yet"},

	CommittedAlone:    {Name: "replication/committed-alone", About: "a group with one replica committed an entry"},
	CommittedByTwo:    {Name: "replication/committed-by-two", About: "a group with two replicas committed an entry", Required: true},
	CaughtUpInParts:   {Name: "replication/caught-up-in-parts", About: "a follower received missing entries in ten or more messages before it had caught up", Required: true},
	DiedFetching:      {Name: "snapshot/died-fetching", About: "a process died right after it had written a file that it fetched from another node"},
	DiedInstalling:    {Name: "snapshot/died-installing", About: "a process died after it had fetched a snapshot and before it had installed it"},
	FilledFetching:    {Name: "snapshot/disk-full", About: "a disk became full while files were fetched from another node"},
	MostDisksFull:     {Name: "disk/most-full", About: "the disks of most replicas of a group were full, and the others had room", Required: true},
	LeaderMuteDied:    {Name: "process/leader-died-mute", About: "a leader's process died while the other nodes received none of its messages", Required: true},
	ProducerForgotten: {Name: "client/producer-forgotten", About: "more idempotent producers wrote to a partition than it remembers"},
	TrimmedInRead:     {Name: "client/trimmed-in-read", About: "records were deleted while a fetch read them from the disk"},
	PromiseOutlived:   {Name: "election/voter-restarted-in-promise", About: "a node served again while promises of its former process to leaders with leases were still in force", Required: true},
	JournalStrayed:    {Name: "storage/journal-write-strayed", About: "a disk had lost or misdirected a write to the journal that a later one follows", Required: true},

	JournalAtLimit:       {Name: "journal/at-limit", About: "the files of a journal, with its spares, took at least its MaxBytes"},
	RecoveredAtLimit:     {Name: "journal/recovered-at-limit", About: "a node recovered such a journal"},
	VoteInSnapshot:       {Name: "snapshot/vote", About: "a replica granted a vote while it was getting a snapshot"},
	DiedRepairing:        {Name: "repair/died", About: "a process died after it had found damage and before it had repaired it"},
	ElectedRepairing:     {Name: "repair/leader-changed", About: "a leader was elected while a member's node had damage to repair"},
	InheritedMembers:     {Name: "coordinator/inherited-members", About: "a new coordinator found a consumer group with members"},
	InheritedTransaction: {Name: "coordinator/inherited-transaction", About: "a new coordinator found a transaction that had not ended"},
}
