package client

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// FetchResult is the result of Fetch.
type FetchResult struct {
	Outcome
	// HighWatermark and LogStart are those of the last answer, even if it was OFFSET_OUT_OF_RANGE.
	// They are -1 if there was no answer.
	HighWatermark int64
	LogStart      int64
	// Batches has complete batches. Other readers may use the same memory, so the caller must not
	// change it.
	Batches     []byte
	LeaderEpoch int32
}

// ListOffsetsResult is the result of ListOffsets.
type ListOffsetsResult struct {
	Outcome
	Offset      int64 // the requested offset, or -1 after a failure
	LeaderEpoch int32
}

// MetadataResult is the result of Metadata. After a failure the response is empty.
type MetadataResult struct {
	Outcome
	engine.MetadataResponse
}

// Fetch reads records from the leader of a partition. `done` is called before the timeout is over.
// If the timeout is too short for request.MaxWait, the client reduces MaxWait. The client ignores
// request.LeaderEpoch.
func (c *Client) Fetch(request engine.FetchRequest, timeout time.Duration, done func(FetchResult)) {
	op := &call{key: partitionKey{request.Topic, request.Partition}, wait: request.MaxWait}
	request.LeaderEpoch = -1
	op.ask = func(node env.NodeID, limit time.Duration, answer func(reply)) {
		request.MaxWait = min(op.wait, max(limit-c.cfg.AttemptTimeout, 0))
		c.conn.Fetch(node, request, func(r engine.FetchResponse, err error) {
			answer(reply{code: r.Err, leader: r.Leader, epoch: r.LeaderEpoch, err: err, body: r})
		})
	}
	op.done = func() {
		result := FetchResult{Outcome: op.out, HighWatermark: -1, LogStart: -1}
		if r, ok := op.body.(engine.FetchResponse); ok {
			result.HighWatermark, result.LogStart = r.HighWatermark, r.LogStart
			result.Batches, result.LeaderEpoch = r.Batches, r.LeaderEpoch
		}
		done(result)
	}
	c.begin(op, timeout)
}

// ListOffsets returns an offset of a partition. The parameter `timestamp` says which one:
//   - engine.Latest: the end offset
//   - engine.Earliest: the start offset
//   - engine.MaxTimestamp: the offset of the record with the largest timestamp
//   - any other timestamp: the offset of the first record that has this timestamp or a later one,
//     or -1 if there is none
//
// Nodes of the first release cannot search by timestamp, and answer with engine.InvalidRecord. The
// function `done` is called before the timeout is over.
func (c *Client) ListOffsets(topic string, partition int32, timestamp int64, timeout time.Duration, done func(ListOffsetsResult)) {
	c.AskOffset(engine.ListOffsetsRequest{Topic: topic, Partition: partition, Timestamp: timestamp}, timeout, done)
}

// AskOffset is like ListOffsets, but takes a whole request, which may have ReadCommitted. The client ignores
// request.LeaderEpoch and request.Timeout.
func (c *Client) AskOffset(request engine.ListOffsetsRequest, timeout time.Duration, done func(ListOffsetsResult)) {
	request.LeaderEpoch = -1
	op := &call{key: partitionKey{request.Topic, request.Partition}}
	op.ask = func(node env.NodeID, limit time.Duration, answer func(reply)) {
		request.Timeout = serverTimeout(limit)
		c.conn.ListOffsets(node, request, func(r engine.ListOffsetsResponse, err error) {
			answer(reply{code: r.Err, leader: r.Leader, epoch: r.LeaderEpoch, err: err, body: r})
		})
	}
	op.done = func() {
		result := ListOffsetsResult{Outcome: op.out, Offset: -1}
		if r, ok := op.body.(engine.ListOffsetsResponse); ok && op.out.Err == engine.None {
			result.Offset, result.LeaderEpoch = r.Offset, r.LeaderEpoch
		}
		done(result)
	}
	c.begin(op, timeout)
}

// Metadata asks any node about the given topics. If the list is nil, it asks about all topics. The
// function `done` is always called, at the latest when the timeout ends. The client remembers the
// leaders in the answer.
func (c *Client) Metadata(topics []string, timeout time.Duration, done func(MetadataResult)) {
	op := &call{anyNode: true}
	op.ask = func(node env.NodeID, _ time.Duration, answer func(reply)) {
		c.conn.Metadata(node, topics, func(r engine.MetadataResponse, err error) {
			answer(reply{code: uncertain(&r), err: err, body: r})
		})
	}
	op.done = func() {
		result := MetadataResult{Outcome: op.out}
		if r, ok := op.body.(engine.MetadataResponse); ok && op.out.Err == engine.None {
			result.MetadataResponse = r
			for _, p := range r.Partitions {
				c.leaders.hint(partitionKey{p.Topic, p.Partition}, p.Leader, p.LeaderEpoch)
			}
		}
		done(result)
	}
	c.begin(op, timeout)
}

// uncertain returns the error code of an answer from a node that does not know yet whether a topic
// exists. It returns None for any other answer.
func uncertain(r *engine.MetadataResponse) engine.Code {
	for i := range r.Partitions {
		if p := &r.Partitions[i]; p.Partition < 0 && p.Err.Transient() {
			return p.Err
		}
	}
	return engine.None
}
