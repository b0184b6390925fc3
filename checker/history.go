package checker

// Meta describes a history.
type Meta struct {
	// Source says where the history comes from, as free text.
	Source   string `json:"source,omitempty"`
	Seed     uint64 `json:"seed,omitempty"`
	Scenario string `json:"scenario,omitempty"`
	// Complete promises that only the operations of the history wrote to the partitions. Then a
	// record that none of them produced is a violation.
	Complete bool `json:"complete,omitempty"`
}

// Member is one voter of a group.
type Member struct {
	Replica uint64 `json:"replica"`
	Node    uint64 `json:"node"`
}

// Group describes one raft group, or an unreplicated log.
type Group struct {
	ID        uint64 `json:"id"`
	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition,omitempty"`
	// MinISR is the number of in-sync replicas that an acknowledgement needs. If it is 0, the
	// monitor takes the number from each EventProduceAcked.
	MinISR int `json:"minIsr,omitempty"`
	// Unreplicated means that the partition has a single copy and does not use raft. Members then
	// contains only the node with this copy. The events are those of an unreplicated log (see
	// env.EventKind).
	Unreplicated bool `json:"unreplicated,omitempty"`
	// Members are the voters at the beginning. If the list is empty, all checks that need a quorum
	// are skipped.
	Members []Member `json:"members"`
	// Learners are the ids of the replicas that are members without a vote at the beginning.
	Learners []uint64 `json:"learners,omitempty"`
}

// LogRecord is one record of the agreed log (see Log).
type LogRecord struct {
	Offset int64  `json:"offset"`
	Value  string `json:"value"`
}

// SegmentDigest is a digest of one segment of a replica's log.
type SegmentDigest struct {
	Base  int64  `json:"base"`  // first offset
	Bytes int64  `json:"bytes"` // how many bytes the digest covers
	Sum   uint64 `json:"sum,string"`
}

// ReplicaDigest is the final state of one replica.
type ReplicaDigest struct {
	Node         uint64          `json:"node"`
	Replica      uint64          `json:"replica"`
	AppliedIndex uint64          `json:"appliedIndex"`
	Fingerprint  uint64          `json:"fingerprint,string"`
	StartOffset  int64           `json:"startOffset,omitempty"`
	Segments     []SegmentDigest `json:"segments,omitempty"` // ordered by base
}

// LogRetention has the limits by which a log deletes its oldest records without a DeleteRecords
// operation. With the zero value the log keeps all records.
type LogRetention struct {
	// Bytes is how many bytes must remain when the log deletes its oldest segments; 0 means that
	// the log may have any size.
	Bytes int64 `json:"bytes,omitempty"`
	Ms    int64 `json:"ms,omitempty"` // the log deletes records that are older than this; 0 means no limit
}

// OffsetRange has the offsets from Base up to, but not including, End.
type OffsetRange struct {
	Base int64 `json:"base"`
	End  int64 `json:"end"`
}

// Log is the final state of a partition. It has the agreed log and a digest of each replica. The
// agreed log contains the records on which the replicas agree at the end of a run.
type Log struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	StartOffset int64  `json:"startOffset"`
	// TrimmedTo is the highest log start offset that a command has set, see Monitor.TrimmedTo. If
	// it is nil, Check takes the value from the events of the history. Without events it does not
	// check the log start offset.
	TrimmedTo *int64 `json:"trimmedTo,omitempty"`
	// Retention has the settings of the log. If it is nil, the oracles do not check whether too
	// much was deleted.
	Retention *LogRetention `json:"retention,omitempty"`
	// Expired has the decisions to delete records because of their age, earliest first. If it is
	// empty, the oracles do not check whether deleted records were old enough. Only the simulator
	// sets it, because the check needs the true times of the decisions.
	Expired []Expiry `json:"expired,omitempty"`
	// CompactedTo is the offset below which compaction may have removed records. It is 0 if the log
	// was never compacted. It must be 0 if the log has Unread ranges, because only unreplicated
	// partitions have such ranges, and unreplicated partitions are never compacted.
	CompactedTo int64 `json:"compactedTo,omitempty"`
	// CleanTo is the offset below which compaction must have removed all records that have a newer
	// one with the same key. It is at most CompactedTo.
	CleanTo int64 `json:"cleanTo,omitempty"`
	// Tombstones says which tombstones may have been removed by compaction, and which must have
	// been removed. It is nil if the true times of the compactions are not known.
	Tombstones *TombstoneLimits `json:"tombstones,omitempty"`
	// Unread has the offsets that an unreplicated partition has lost and reports as lost. The
	// answer to a fetch need not have records at these offsets. If several answers have a record at
	// such an offset, it must have the same value in all of them.
	Unread   []OffsetRange   `json:"unread,omitempty"`
	Records  []LogRecord     `json:"-"` // in the file each record is a line of its own
	Replicas []ReplicaDigest `json:"replicas,omitempty"`
}

// History is everything that is known about one run.
type History struct {
	Meta   Meta
	Groups []Group
	Ops    []Op
	// Events and Samples are missing in histories of the simulator, because it passes them to a
	// Monitor during the run. The recorder of a live cluster may also omit them.
	Events  []Event
	Samples []Sample
	Logs    []Log
}
