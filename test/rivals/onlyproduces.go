package main

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// onlyProduces has those methods of kafka.Node that a producer does not need. It answers like a node
// of a static cluster that does not store the partition, so that a client which creates a topic or
// reads gets an error.
type onlyProduces struct {
	kafka.Transactions // nil; a producer finds no coordinator, and so begins no transaction
}

func (onlyProduces) Fetch(_ engine.FetchRequest, done func(engine.FetchResponse)) {
	done(engine.FetchResponse{Err: engine.NotLeaderOrFollower})
}

func (onlyProduces) ListOffsets(_ engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	done(engine.ListOffsetsResponse{Err: engine.NotLeaderOrFollower, Offset: -1, Timestamp: -1, RecordEpoch: -1})
}

func (onlyProduces) EpochEnd(_ engine.EpochEndRequest, done func(engine.EpochEndResponse)) {
	done(engine.EpochEndResponse{Err: engine.NotLeaderOrFollower, Epoch: -1, EndOffset: -1})
}

func (onlyProduces) DeleteRecords(_ engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	done(engine.DeleteRecordsResponse{Err: engine.NotLeaderOrFollower})
}

func (onlyProduces) ElectPreferred(_ string, _ int32, _ time.Duration, done func(engine.Code)) {
	done(engine.PreferredLeaderNotAvailable)
}

func (onlyProduces) LogSizes() []engine.LogSize { return nil }

// Cluster returns nil, as in every static cluster.
func (onlyProduces) Cluster() *metadata.State { return nil }

func (onlyProduces) ClusterBarrier(_ time.Duration, done func(engine.Code)) { done(engine.None) }

func (onlyProduces) AskController(_ metadata.Command, _ time.Duration, done func(engine.AdminResponse)) {
	done(static)
}

func (onlyProduces) DryRun(metadata.Command) (*metadata.State, engine.AdminResponse) {
	return nil, static
}

var static = engine.AdminResponse{Err: engine.Code(metadata.InvalidRequest), Text: "this cluster only takes records"}

func (onlyProduces) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) { done(0) }

func (onlyProduces) FindTransactionCoordinator(_ string, _ time.Duration, done func(env.NodeID)) {
	done(0)
}

func (onlyProduces) WhyNoCoordinator(string, bool) string { return static.Text }

func (onlyProduces) Coordinator(string) *groups.Coordinator { return nil }

func (onlyProduces) Coordinators() []*groups.Coordinator { return nil }

func (onlyProduces) GroupBarrier(_ string, _ time.Duration, done func(groups.Code)) {
	done(groups.NotCoordinator)
}

func (onlyProduces) FullDisks() string { return "" }
