package kafka

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
)

// Topics has the methods of a node that are about single topics.
type Topics interface {
	Produce(r engine.ProduceRequest, done func(engine.ProduceResponse))
	Fetch(r engine.FetchRequest, done func(engine.FetchResponse))
	ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse))
	DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse))
	AskMetadata(topics []string, timeout time.Duration, done func(engine.MetadataResponse))
}

// GuardedTopics lets a caller use the topics of a node only as the access rules allow. The rules
// are the same for Kafka clients and for clients of the gRPC service.
type GuardedTopics struct {
	Topics Topics
	Caller func() *access.Caller // returns who calls, with the rules that apply now
}

func (g GuardedTopics) may(op access.Operation, topic string) bool {
	return g.Caller().May(op, access.Topic, topic)
}

// Produce implements Topics.
func (g GuardedTopics) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	if !g.may(access.Write, r.Topic) {
		done(engine.ProduceResponse{Err: engine.TopicAuthorizationFailed, BaseOffset: -1, LeaderEpoch: -1, LogStart: -1})
		return
	}
	g.Topics.Produce(r, done)
}

// Fetch implements Topics.
func (g GuardedTopics) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	if !g.may(access.Read, r.Topic) {
		done(engine.FetchResponse{Err: engine.TopicAuthorizationFailed, HighWatermark: -1, LastStable: -1, LogStart: -1, LeaderEpoch: -1})
		return
	}
	g.Topics.Fetch(r, done)
}

// ListOffsets implements Topics.
func (g GuardedTopics) ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	if !g.may(access.Describe, r.Topic) {
		done(engine.ListOffsetsResponse{Err: engine.TopicAuthorizationFailed, Offset: -1, LeaderEpoch: -1})
		return
	}
	g.Topics.ListOffsets(r, done)
}

// DeleteRecords implements Topics.
func (g GuardedTopics) DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	if !g.may(access.Delete, r.Topic) {
		done(engine.DeleteRecordsResponse{Err: engine.TopicAuthorizationFailed, LogStart: -1, LeaderEpoch: -1})
		return
	}
	g.Topics.DeleteRecords(r, done)
}

// AskMetadata implements Topics. If topics is nil, the answer has only the topics that the caller may
// describe.
func (g GuardedTopics) AskMetadata(topics []string, timeout time.Duration, done func(engine.MetadataResponse)) {
	c := g.Caller()
	g.Topics.AskMetadata(Describable(c, topics), timeout, func(m engine.MetadataResponse) {
		HideTopics(c, topics, &m)
		done(m)
	})
}
