package adapter

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// storageMetrics describe the state of the disk, and the work that keeps the data on it intact.
type storageMetrics struct {
	free, size, reserve, stalled                *prometheus.Desc
	full, waits, backlog, openFiles, damaged    *prometheus.Desc
	files, window, blockingFiles, blockingBytes *prometheus.Desc
	shipped, switched, busy                     *prometheus.Desc
	scrubbed, passes, lastPass                  *prometheus.Desc
	snapshots, repaired, replaced               *prometheus.Desc
	checkpoints                                 *prometheus.Desc
	// boundUsed and boundLimit contain one metric for each unit in boundUnits.
	boundUsed, boundLimit map[string]*prometheus.Desc
}

// boundUnits are the possible units of an engine.Bound.
var boundUnits = []string{"connections", "bytes", "files", "checkpoints", "transfers", "requests", "items"}

func (m *storageMetrics) describe(desc func(name, help string, labels ...string) *prometheus.Desc) {
	m.full = desc("disk_full", "1 if the disk is full; the node accepts no records until there is room.")
	m.stalled = desc("disk_stalled_seconds", "For how long file operations have been pending while none has completed.")
	m.free = desc("disk_free_bytes", "Free space of the file system with the data directory.")
	m.size = desc("disk_size_bytes", "Size of the file system with the data directory.")
	m.reserve = desc("disk_reserve_bytes", "What consumer groups and transactions can still write if the disk is full.")
	m.waits = desc("disk_waits_total",
		"File operations that were repeated because the system lacked file descriptors or memory.")
	m.backlog = desc("log_backlog_bytes", "Bytes that were applied but not yet written to the disk.")
	m.openFiles = desc("log_open_files", "Open log files.")
	m.damaged = desc("damaged_files", "Log files that are damaged and not repaired yet.")
	m.files = desc("journal_files", "Journal files in use.")
	m.window = desc("journal_window_bytes", "Log entries in memory.")
	m.blockingFiles = desc("journal_blocking_files", "Journal files that cannot be deleted because a group has not written a checkpoint; groups that keep few files are omitted.", "group", "why")
	m.blockingBytes = desc("journal_blocking_bytes", "Bytes of these files.", "group", "why")
	m.shipped = desc("ship_bytes_total", "Bytes of files sent to and received from other nodes.", "direction")
	m.switched = desc("ship_source_switches_total", "Transfers that switched to another source node before they were complete.")
	m.busy = desc("ship_busy_total", "Requests for parts of files that were refused because of too many transfers, by the side that refused.", "by")
	m.scrubbed = desc("scrub_bytes_total", "Bytes of local files that were read to verify them.")
	m.passes = desc("scrub_passes_total", "Completed verifications of all files.")
	m.lastPass = desc("scrub_last_pass_seconds", "Duration of the last complete verification; 0 before the first one.")
	m.snapshots = desc("snapshots_total", "Snapshots, by result: sent, resumed, staged, installed, failed.", "what")
	m.repaired = desc("repaired_files_total", "Damaged files that were repaired.")
	m.checkpoints = desc("checkpoint_seconds", "Duration of replicas' checkpoints, until they were durable.")
	m.boundUsed, m.boundLimit = map[string]*prometheus.Desc{}, map[string]*prometheus.Desc{}
	for _, unit := range boundUnits {
		m.boundUsed[unit] = desc("bound_used_"+unit, "How much of a limit of the node is in use, in "+unit+"; see docs/reference/bounds.md.", "bound")
		m.boundLimit[unit] = desc("bound_limit_"+unit, "The limit itself, in "+unit+"; see docs/reference/bounds.md.", "bound")
	}
	m.replaced = desc("replicas_replaced_total", "Replicas of this node that were replaced under a new id.")
}

func (m *storageMetrics) collect(out chan<- prometheus.Metric, n *Node) {
	events := func(kind env.EventKind) uint64 { return n.tracer.events[kind].Load() }
	counter(out, m.snapshots, events(env.EventSnapshotSent), "sent")
	counter(out, m.snapshots, events(env.EventSnapshotResumed), "resumed")
	counter(out, m.snapshots, events(env.EventSnapshotStaged), "staged")
	counter(out, m.snapshots, events(env.EventSnapshot), "installed")
	counter(out, m.snapshots, events(env.EventSnapshotFailed), "failed")
	counter(out, m.repaired, events(env.EventRepaired))
	counter(out, m.replaced, events(env.EventReplica))
	waits, _ := n.disk.Shortage()
	counter(out, m.waits, waits)
	gauge(out, m.stalled, n.disk.Stalled().Seconds())
	if room := n.room.Load(); room.known {
		gauge(out, m.free, float64(room.freeBytes))
		gauge(out, m.size, float64(room.sizeBytes))
	}
	var s engine.StorageStatus
	if !n.loop.Call(func() { s = n.engine.Storage() }) {
		return
	}
	gauge(out, m.full, flag(s.Full))
	gauge(out, m.reserve, float64(s.ReserveBytes))
	gauge(out, m.backlog, float64(s.BacklogBytes))
	gauge(out, m.openFiles, float64(s.OpenFiles))
	gauge(out, m.damaged, float64(s.DamagedFiles))
	gauge(out, m.files, float64(s.Journal.Files))
	gauge(out, m.window, float64(s.Journal.WindowBytes))
	for _, b := range s.Blocking {
		group := strconv.FormatUint(uint64(b.Group), 10)
		gauge(out, m.blockingFiles, float64(b.Files), group, b.Why)
		gauge(out, m.blockingBytes, float64(b.Bytes), group, b.Why)
	}
	counter(out, m.shipped, uint64(s.Ship.SentBytes), "sent")
	counter(out, m.shipped, uint64(s.Ship.ReceivedBytes), "received")
	counter(out, m.switched, uint64(s.Ship.Switched))
	counter(out, m.busy, uint64(s.Ship.Busy), "peer")
	counter(out, m.busy, uint64(s.Ship.Refused), "self")
	counter(out, m.scrubbed, uint64(s.ScrubbedBytes))
	counter(out, m.passes, uint64(s.ScrubPasses))
	gauge(out, m.lastPass, s.LastScrub.Seconds())
	m.collectBounds(out, append(s.Bounds, n.bounds()...))
	histogram(out, m.checkpoints, engine.CheckpointBounds[:], s.Checkpoints.Buckets[:], s.Checkpoints.Count, s.Checkpoints.Time)
}

func (m *storageMetrics) collectBounds(out chan<- prometheus.Metric, all []engine.Bound) {
	for _, b := range all {
		gauge(out, m.boundUsed[b.Unit], float64(b.Used), b.Name)
		gauge(out, m.boundLimit[b.Unit], float64(b.Limit), b.Name)
	}
}

// bounds returns the limits that are not part of the engine, and how much of each is in use.
func (n *Node) bounds() []engine.Bound {
	requests, incoming, answers := n.budgets.Requests(), n.budgets.Incoming(), n.budgets.Answers()
	connections, limit := n.budgets.Connections()
	all := []engine.Bound{
		{Name: "RequestBytes", Unit: "bytes", Used: requests.Bytes, Limit: requests.Limit},
		{Name: "IncomingBytes", Unit: "bytes", Used: incoming.Bytes, Limit: incoming.Limit},
		{Name: "AnswerBytes", Unit: "bytes", Used: answers.Bytes, Limit: answers.Limit},
		{Name: "Connections", Unit: "connections", Used: int64(connections), Limit: int64(limit)},
	}
	if n.kafka != nil {
		k := n.kafka.connections.Stats()
		all = append(all,
			engine.Bound{Name: "KafkaRequestBytes", Unit: "bytes", Used: k.RequestBytes.Bytes, Limit: k.RequestBytes.Limit},
			engine.Bound{Name: "KafkaFieldBytes", Unit: "bytes", Used: k.FieldBytes.Bytes, Limit: k.FieldBytes.Limit},
			engine.Bound{Name: "KafkaAnswerBytes", Unit: "bytes", Used: k.AnswerBytes.Bytes, Limit: k.AnswerBytes.Limit},
			engine.Bound{Name: "KafkaConnections", Unit: "connections", Used: int64(k.Open), Limit: int64(k.OpenLimit)},
		)
	}
	return all
}
