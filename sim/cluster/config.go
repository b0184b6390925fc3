package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// million converts parts per million, and nanoseconds to milliseconds.
const million = 1_000_000

// These intervals and timeouts of the engine are shorter than on real nodes, so that more happens in
// a short run.
const (
	scrubEvery   = 2 * time.Second
	repairEvery  = time.Second
	voterSilence = 3 * time.Second
)

// consumerSession returns the session timeout of the consumer protocol.
func consumerSession(e *schedule.Engine) time.Duration {
	return cmp.Or(time.Duration(e.ConsumerSessionNs), 8*time.Second)
}

func (c *Cluster) engineConfig(node env.NodeID) engine.Config {
	e, cfg := &c.Schedule.Engine, engine.DefaultConfig()
	cfg.Cluster = sim.Mix(c.Schedule.Seed, 1) | 1
	cfg.Node, cfg.Topology, cfg.NewMachine = node, c.topologyOf(node), c.options.NewMachine
	if r := c.hosts[node-1].release; r != nil {
		cfg.NewMachine, cfg.StateVersion, cfg.Program = r.NewMachine, r.StateVersion, r.Program
	}
	cfg.ScrubBytes = 0
	set(&cfg.ISRLag, time.Duration(e.ISRLagNs))
	limit := c.largestBatch(node)
	set(&cfg.MaxBatchBytes, int(limit))
	set(&cfg.CheckpointBytes, e.CheckpointBytes)
	set(&cfg.LogTailBytes, e.LogTailBytes)
	cfg.LogTailsBytes = 2 * int64(cfg.LogTailBytes)
	set(&cfg.Log.SegmentBytes, e.SegmentBytes)
	set(&cfg.Log.IndexIntervalBytes, e.IndexIntervalBytes)
	set(&cfg.Log.MaxBatchBytes, limit)
	set(&cfg.MaxTransactionalIDs, e.MaxTransactionalIDs)
	cfg.FirstTransactionEpoch = e.FirstTransactionEpoch
	set(&cfg.Log.MaxProducers, e.MaxProducers)
	set(&cfg.Log.ProducerExpiryMs, e.ProducerExpiryNs/million)
	set(&cfg.Journal.FileBytes, e.JournalFileBytes)
	set(&cfg.Journal.WindowBytes, e.JournalWindowBytes)
	set(&cfg.Journal.Spares, e.JournalSpares)
	set(&cfg.Journal.RetainBytes, e.JournalRetainBytes)
	set(&cfg.Journal.MaxBytes, e.JournalMaxBytes)
	if e.JournalRetainBytes == 0 {
		cfg.Journal.RetainBytes = min(cfg.Journal.RetainBytes, cfg.Journal.MaxBytes-2*cfg.Journal.FileBytes)
	}
	set(&cfg.Ship.ChunkBytes, int(e.ChunkBytes))
	set(&cfg.Ship.StageSyncBytes, e.StageSyncBytes)
	set(&cfg.Ship.SendBytes, e.ShipBytesPerSecond)
	set(&cfg.Ship.ReceiveBytes, e.ShipBytesPerSecond)
	set(&cfg.MaxOpenFiles, e.MaxOpenFiles)
	set(&cfg.FrameBytes, e.FrameBytes)
	cfg.ScrubBytes, cfg.ScrubEvery = e.ScrubBytesPerSecond, scrubEvery
	cfg.RetentionEvery, cfg.RepairEvery, cfg.VoterSilence = view.RetentionEvery, repairEvery, voterSilence
	cfg.ConsumerSession = consumerSession(e)
	cfg.Rebalance = e.Rebalance
	set(&cfg.OffsetRetention, time.Duration(e.OffsetRetentionNs))
	cfg.TransactionalIDExpiry, cfg.MaxTransactionTimeout = time.Duration(e.TransactionalIDExpiryNs), clients.TransactionTimeout(&c.Schedule.Workload)
	cfg.Lease = leaseConfig(e)
	cfg.Idle = view.IdleConfig(e)
	cfg.StallAfter = time.Duration(e.StallNs)
	if w := &c.Schedule.Workload; w.KafkaClients > 0 || w.StockProducers > 0 || clients.CountConsumers(w) > 0 || w.AdminRequestsPerMinute > 0 {
		cfg.KafkaAddress = fmt.Sprintf("node%d:%d", node, kafkaPortNumber)
	}
	if limit != 0 {
		cfg.Journal.MaxBatchBytes = int(2 * limit)
	}
	setLimits(&cfg, c.Schedule.Limits)
	return cfg
}

// topologyOf returns the topology that a node is configured with. If the topics are in the
// cluster's own metadata (Schedule.Managed), the topology has no partitions, only the nodes and the
// replicas of the metadata group.
func (c *Cluster) topologyOf(node env.NodeID) engine.Topology {
	t := c.topology
	t.Nodes = slices.Clone(t.Nodes)
	if !c.Schedule.Managed {
		for i := range t.Nodes {
			t.Nodes[i].Rack = clients.RackOf(c.Schedule, t.Nodes[i].ID)
		}
		return t
	}
	t.Partitions = nil
	if int(node) > c.Schedule.Nodes {
		t.Nodes = append(t.Nodes, engine.NodeInfo{ID: node})
	}
	for i := range t.Nodes {
		if t.Nodes[i].ID == node {
			t.Nodes[i].Address, t.Nodes[i].Rack = c.hosts[node-1].Address(), c.hosts[node-1].rack()
		}
	}
	return t
}

// setLimits sets the numbers that Schedule.Limits names.
func setLimits(cfg *engine.Config, limits map[string]int64) {
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		field := reflect.ValueOf(cfg).Elem()
		if strings.HasPrefix(name, "Idle.") && cfg.Idle == (quiet.Config{}) {
			continue // groups never quiesce
		}
		for part := range strings.SplitSeq(name, ".") {
			field = field.FieldByName(part)
		}
		if field.CanUint() {
			field.SetUint(uint64(limits[name]))
		} else {
			field.SetInt(limits[name])
		}
	}
}

func leaseConfig(e *schedule.Engine) lease.Config {
	if e.LeaseNs == 0 {
		return lease.Config{}
	}
	cfg := lease.DefaultConfig()
	cfg.Promise = time.Duration(e.LeaseNs)
	set(&cfg.DriftPPM, e.LeaseDriftPPM)
	cfg.RenewEvery = cfg.Length() / 3
	return cfg
}

// set changes a field of the engine's configuration to a value of the schedule. If this value is
// zero, the field keeps its default.
func set[T comparable](field *T, knob T) { *field = cmp.Or(knob, *field) }

// largestBatch returns the batch size limit in the configuration of a node.
func (c *Cluster) largestBatch(node env.NodeID) int64 {
	if h := c.hosts[node-1]; h.batchBytes != 0 {
		return h.batchBytes
	}
	return c.Schedule.Engine.MaxBatchBytes
}
