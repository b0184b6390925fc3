package clients

import (
	"bytes"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// OverheadBytes is the assumed size of a request or an answer without its
// batches.
const OverheadBytes = 64

// conn implements client.Conn for a simulated client.
type conn struct {
	c    Cluster
	from int
}

var _ client.Conn = conn{}

func (n conn) Produce(node env.NodeID, r engine.ProduceRequest, done func(engine.ProduceResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	r.Batch = bytes.Clone(r.Batch)
	var at *runs.Attempt
	at = n.c.Send(n.from, node, OverheadBytes+len(r.Batch), func(to Node, reply func(int, func())) {
		to.Produce(r, func(a engine.ProduceResponse) {
			reply(OverheadBytes, func() {
				receives(at, a.Err, a.BaseOffset)
				n.c.Probes().Answered(n.from, node, a.Err, a.Leader)
				done(a, nil)
			})
		})
	}, func(err error) { done(engine.ProduceResponse{}, err) })
	requests(at, checker.Produce, r.Topic, r.Partition, -1)
	if at != nil {
		at.Batch = r.Batch
	}
}

func (n conn) Fetch(node env.NodeID, r engine.FetchRequest, done func(engine.FetchResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	var at *runs.Attempt
	at = n.c.Send(n.from, node, OverheadBytes, func(to Node, reply func(int, func())) {
		to.Fetch(r, func(a engine.FetchResponse) {
			a.Batches = bytes.Clone(a.Batches)
			reply(OverheadBytes+len(a.Batches), func() {
				receives(at, a.Err, a.HighWatermark)
				n.c.Probes().Answered(n.from, node, a.Err, a.Leader)
				done(a, nil)
			})
		})
	}, func(err error) { done(engine.FetchResponse{}, err) })
	requests(at, checker.Fetch, r.Topic, r.Partition, r.Offset)
	if at != nil {
		at.Linearizable = r.Linearizable
	}
}

func (n conn) ListOffsets(node env.NodeID, r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	var at *runs.Attempt
	at = n.c.Send(n.from, node, OverheadBytes, func(to Node, reply func(int, func())) {
		to.ListOffsets(r, func(a engine.ListOffsetsResponse) {
			reply(OverheadBytes, func() {
				receives(at, a.Err, a.Offset)
				n.c.Probes().Answered(n.from, node, a.Err, a.Leader)
				done(a, nil)
			})
		})
	}, func(err error) { done(engine.ListOffsetsResponse{}, err) })
	requests(at, checker.ListOffsets, r.Topic, r.Partition, -1)
}

func (n conn) DeleteRecords(node env.NodeID, r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	var at *runs.Attempt
	at = n.c.Send(n.from, node, OverheadBytes, func(to Node, reply func(int, func())) {
		to.DeleteRecords(r, func(a engine.DeleteRecordsResponse) {
			reply(OverheadBytes, func() {
				receives(at, a.Err, a.LogStart)
				n.c.Probes().Answered(n.from, node, a.Err, a.Leader)
				done(a, nil)
			})
		})
	}, func(err error) { done(engine.DeleteRecordsResponse{}, err) })
	requests(at, checker.DeleteRecords, r.Topic, r.Partition, r.Offset)
}

func (n conn) Metadata(node env.NodeID, topics []string, done func(engine.MetadataResponse, error)) {
	n.c.Send(n.from, node, OverheadBytes, func(to Node, reply func(int, func())) {
		to.AskMetadata(topics, time.Duration(n.c.Schedule().Workload.AttemptTimeoutNs), func(a engine.MetadataResponse) {
			reply(OverheadBytes+len(a.Partitions)*OverheadBytes, func() { done(a, nil) })
		})
	}, func(err error) { done(engine.MetadataResponse{}, err) })
}
