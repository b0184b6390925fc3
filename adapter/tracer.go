package adapter

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// tracer counts the events of a node for the metrics, and logs those that are useful to a
// person. Trace is called on the event loop. The metrics read the counters from other
// goroutines.
type tracer struct {
	log     *slog.Logger
	engine  *engine.Node // nil while the node is being made; only used on the event loop
	events  [env.EventKinds]atomic.Uint64
	written atomic.Uint64 // bytes written to the journal
	records atomic.Uint64 // number of acknowledged records

	repeats map[repeated]time.Time // time at which each event was last logged; only used on the event loop
}

// repeated identifies an event that may repeat often. For example, a snapshot for a node with a
// full disk may be sent, and refused, twenty times per second.
type repeated struct {
	kind  env.EventKind
	group env.GroupID
	peer  uint64
	index uint64 // index of a snapshot that was sent; otherwise 0
	text  string
}

const (
	// logAgainAfter is the minimum time between two log lines for the same event.
	logAgainAfter = 10 * time.Second
	// mostRepeats is the number of events that are remembered before old ones are removed.
	mostRepeats = 1000
)

// shouldLog reports whether an event about a snapshot should be logged. It returns false if the
// same event was logged less than 10 seconds ago (logAgainAfter). Otherwise it records that the
// event is logged now.
func (t *tracer) shouldLog(e env.Event, now time.Time) bool {
	one := repeated{kind: e.Kind, group: e.Group, peer: uint64(e.Peer), text: e.Text}
	if e.Kind == env.EventSnapshotSent {
		one.index = e.Index
	}
	if last, known := t.repeats[one]; known && now.Sub(last) < logAgainAfter {
		return false
	}
	if t.repeats == nil {
		t.repeats = map[repeated]time.Time{}
	}
	if len(t.repeats) >= mostRepeats {
		maps.DeleteFunc(t.repeats, func(_ repeated, last time.Time) bool { return now.Sub(last) >= logAgainAfter })
	}
	t.repeats[one] = now
	return true
}

// Unsummed implements env.Unsummed. This tracer does not use the checksums of entries, so the
// engine need not compute them.
func (t *tracer) Unsummed() {}

// Trace implements env.Tracer.
func (t *tracer) Trace(e env.Event) {
	if int(e.Kind) < len(t.events) {
		t.events[e.Kind].Add(1)
	}
	switch e.Kind {
	case env.EventWritten:
		// An event with a first offset but without a term is about an unreplicated log, which does
		// not use the journal.
		if e.First == 0 || e.Term != 0 {
			t.written.Add(uint64(e.Length))
		}
	case env.EventProduceAcked:
		t.records.Add(uint64(e.Records()))
	case env.EventEntry, env.EventPersisted, env.EventAckSent, env.EventCommit, env.EventApply, env.EventRecycled, env.EventQuiet, env.EventWoken:
		// These events are frequent and only counted. This empty case avoids the call of logStorage,
		// which needs much room on the stack and would cost more than the rest of this method.
	case env.EventBooted:
		t.log.Debug("node recovered", "incarnation", e.Incarnation())
	case env.EventRole:
		t.logReplica(slog.LevelInfo, "role", e, "role", e.Role.String(), "leader", t.nodeOf(e.Group, e.Peer))
	case env.EventISR:
		t.logGroup(slog.LevelInfo, "in-sync replicas", e.Group, "term", e.Term, "nodes", slices.Clone(e.Set))
	case env.EventTornTail:
		t.log.Warn("removed an incomplete write from the end of a file", "file", e.File, "offset", e.Offset)
	case env.EventResynced:
		t.log.Info("synced the files that recovery has read", "bytes", e.Length)
	case env.EventFenced:
		t.logFenced(e)
	case env.EventPanicked:
		t.log.Error("recovered from a panic", "reason", e.Text, "stack", e.Stack)
	case env.EventRecovered, env.EventCheckpoint:
		t.logReplica(slog.LevelDebug, eventName(e.Kind), e, "index", e.Index)
	default:
		t.logStorage(e)
	}
}

// logFenced logs that a replica was fenced. This is an error except in two normal cases: the
// replica was moved away, or it is new and has no id yet.
func (t *tracer) logFenced(e env.Event) {
	switch {
	case strings.HasPrefix(e.Text, replica.ErrRemoved.Error()):
		t.logReplica(slog.LevelInfo, "replica was removed from its group", e)
	case strings.HasPrefix(e.Text, journal.ErrBlank.Error()):
		t.logReplica(slog.LevelInfo, "replica requests to join its group", e)
	case e.Stack != "":
		t.logReplica(slog.LevelError, "replica has stopped serving", e, "reason", e.Text, "stack", e.Stack)
	default:
		t.logReplica(slog.LevelError, "replica has stopped serving", e, "reason", e.Text)
	}
}

// logStorage logs events about the disk and the files on it.
func (t *tracer) logStorage(e env.Event) {
	switch e.Kind {
	case env.EventDamaged:
		t.logGroup(slog.LevelWarn, "file is damaged", e.Group, "file", e.File, "offset", e.Offset, "reason", e.Text)
	case env.EventRepaired:
		t.logGroup(slog.LevelInfo, "file is repaired", e.Group, "file", e.File, "what", e.Text)
	case env.EventUnrepairable:
		t.logReplica(slog.LevelError, "no other replica has intact records", e, "offset", e.Offset, "records", e.Length)
	case env.EventReplica:
		if e.Replaced() == 0 {
			t.logReplica(slog.LevelInfo, "new replica joins its group", e)
			return
		}
		t.logReplica(slog.LevelWarn, "replica returns under a new id", e, "instead", uint64(e.Replaced()), "from", e.Index)
	case env.EventSnapshotSent, env.EventSnapshot:
		if e.Kind == env.EventSnapshotSent && !t.shouldLog(e, time.Now()) {
			return
		}
		t.logReplica(slog.LevelInfo, eventName(e.Kind), e, "index", e.Index, "peer", t.nodeOf(e.Group, e.Peer))
	case env.EventSnapshotFailed:
		if !t.shouldLog(e, time.Now()) {
			return
		}
		t.logReplica(slog.LevelWarn, eventName(e.Kind), e,
			"index", e.Index, "peer", t.nodeOf(e.Group, e.Peer), "reason", e.Text)
	case env.EventMembers:
		t.logMembers(e)
	case env.EventRetention:
		t.logReplica(slog.LevelDebug, "old records are deleted", e, "offset", e.Offset, "by", e.Text)
	case env.EventTrim:
		t.logReplica(slog.LevelDebug, "log start offset has advanced", e, "offset", e.Offset)
	case env.EventCompacted:
		t.logReplica(slog.LevelDebug, "log was compacted", e, "offset", e.Offset, "saved", e.Length)
	case env.EventDiffers:
		if e.Text == "" {
			t.logReplica(slog.LevelInfo, "the replicas are equal again", e)
			return
		}
		t.logReplica(slog.LevelError, `the replicas differ: "adapter status" says what to do`, e, "index", e.Index, "difference", e.Text)
	case env.EventSurvives:
		t.logReplica(slog.LevelWarn, "the other replica is lost: this one has all records, and goes on alone", e)
	case env.EventTakesOver:
		t.logGroup(slog.LevelWarn, "the partition is recovered from the copy on this node", e.Group)
	case env.EventFull:
		t.log.Warn("the disk is full: records are refused until it has room")
	case env.EventSpace:
		t.log.Info("the disk has room again")
	case env.EventClock:
		t.logClock(e.ClockAhead())
	default:
		// Other events are only counted. EventStopped is not logged, because Node.Failed reports the
		// reason.
	}
}

func (t *tracer) logClock(ahead time.Duration) {
	if ahead == 0 {
		t.log.Info("the wall clock agrees with those of the other nodes again")
		return
	}
	t.log.Warn("the wall clock disagrees with those of the other nodes: correct the time of this machine; leadership is transferred to other nodes",
		"ahead", ahead.Round(time.Millisecond).String())
}

func (t *tracer) logMembers(e env.Event) {
	nodes := func(replicas []env.ReplicaID) (all []uint64) {
		for _, id := range replicas {
			all = append(all, t.nodeOf(e.Group, id))
		}
		return all
	}
	t.logGroup(slog.LevelInfo, "members", e.Group, "index", e.Index,
		"voters", nodes(e.Voters), "outgoing", nodes(e.Outgoing), "learners", nodes(e.Learners))
}

func (t *tracer) logReplica(level slog.Level, text string, e env.Event, more ...any) {
	if t.log.Enabled(context.Background(), level) {
		t.logGroup(level, text, e.Group, append([]any{"replica", uint64(e.Replica), "term", e.Term}, more...)...)
	}
}

// logGroup logs a line about a group, and names its partition.
func (t *tracer) logGroup(level slog.Level, text string, g env.GroupID, more ...any) {
	var args []any
	if t.engine != nil {
		if topic, number := t.engine.PartitionOf(g); topic != "" {
			args = []any{"topic", topic, "partition", number}
		}
	}
	t.log.Log(context.Background(), level, text, slices.Concat(args, []any{"group", uint64(g)}, more)...)
}

// nodeOf returns the node of a group's replica, or 0 if it is not known. Operators know nodes, and the ids of replicas
// are other numbers.
func (t *tracer) nodeOf(g env.GroupID, id env.ReplicaID) uint64 {
	if t.engine == nil || t.engine.Replica(g) == nil {
		return 0
	}
	return uint64(t.engine.Replica(g).NodeOf(id))
}

// eventName returns the metrics label of an event kind.
func eventName(k env.EventKind) string {
	if names := eventNames(); int(k) < len(names) {
		return names[k]
	}
	return "other"
}

func eventNames() []string {
	return []string{
		env.EventNone: "none", env.EventBooted: "booted", env.EventRecovered: "recovered",
		env.EventRole: "role", env.EventEntry: "entry", env.EventWritten: "written",
		env.EventPersisted: "persisted", env.EventVoteSent: "vote_sent", env.EventAckSent: "ack_sent",
		env.EventCommit: "commit", env.EventApply: "apply", env.EventProduceAcked: "produce_acked",
		env.EventISR: "isr", env.EventCheckpoint: "checkpoint", env.EventRecycled: "recycled",
		env.EventTornTail: "torn_tail", env.EventResynced: "resynced", env.EventReadBack: "read_back",
		env.EventFenced: "fenced", env.EventStopped: "stopped",
		env.EventSnapshotSent:    "snapshot_sent",
		env.EventSnapshotResumed: "snapshot_resumed",
		env.EventSnapshotStaged:  "snapshot_staged",
		env.EventSnapshot:        "snapshot",
		env.EventSnapshotFailed:  "snapshot_failed",
		env.EventMembers:         "members",
		env.EventReplica:         "replica",
		env.EventDamaged:         "damaged",
		env.EventRepaired:        "repaired",
		env.EventUnrepairable:    "unrepairable",
		env.EventTrim:            "trim",
		env.EventFull:            "full",
		env.EventSpace:           "space",
		env.EventScrubbed:        "scrubbed",
		env.EventLostReported:    "lost_reported",
		env.EventRetention:       "retention",
		env.EventTimeTold:        "time_told",
		env.EventDurableEnd:      "durable_end",
		env.EventLeaseRead:       "lease_read",
		env.EventLeaseRevoked:    "lease_revoked",
		env.EventTransfer:        "transfer",
		env.EventQuiet:           "quiet",
		env.EventWoken:           "woken",
		env.EventClock:           "clock",
		env.EventCompacted:       "compacted",
		env.EventDiffers:         "differs",
		env.EventPanicked:        "panicked",
		env.EventSurvives:        "survives",
		env.EventTakesOver:       "takes_over",
	}
}
