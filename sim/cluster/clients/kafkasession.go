package clients

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
)

// Like real consumers, simulated ones fetch in sessions (KIP-227). This file shortens a whole request, and completes
// the answer from earlier ones. So the oracles judge what a client believes, including what it was not told again.

// firstSession is the first version of a fetch that can have a session.
const firstSession = 7

// Connection is the node's end of a connection for fetches.
type Connection struct {
	Server  *kafka.Server // of the process that has last answered; a session does not outlive it
	Session kafka.FetchSession
}

// fetchSession is the client's end of such a connection.
type fetchSession struct {
	far       Connection
	id, epoch int32
	busy      bool // a fetch has no answer yet
	parts     []*sessionPart
}

// sessionPart is what the client has last asked and heard about a partition.
type sessionPart struct {
	topic string
	asked kmsg.FetchRequestTopicPartition
	told  *kmsg.FetchResponseTopicPartition // without records; nil before the first answer
}

// sessionFor returns the session for a fetch from a node, or nil if the request has none. A connection that still waits
// for an answer is replaced, as after a timeout.
func (n *kafkaConn) sessionFor(node env.NodeID, request kmsg.Request) *fetchSession {
	if _, fetches := request.(*kmsg.FetchRequest); !fetches || request.GetVersion() < firstSession {
		return nil
	}
	if n.sessions == nil {
		n.sessions = map[env.NodeID]*fetchSession{}
	}
	if s := n.sessions[node]; s == nil || s.busy {
		n.sessions[node] = &fetchSession{}
	}
	return n.sessions[node]
}

// shorten returns a request that names only what differs from the last one.
func (s *fetchSession) shorten(whole *kmsg.FetchRequest) *kmsg.FetchRequest {
	short := *whole
	short.SessionID = s.id
	short.SessionEpoch = s.epoch
	short.Topics = nil
	before := s.parts
	s.parts = nil
	s.busy = true
	for _, t := range whole.Topics {
		changed := kmsg.FetchRequestTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			p := &sessionPart{topic: t.Topic}
			i := indexOfPart(before, t.Topic, asked.Partition)
			if i >= 0 {
				p = before[i]
				before = slices.Delete(before, i, i+1)
			}
			if i < 0 || p.asked.FetchOffset != asked.FetchOffset ||
				p.asked.PartitionMaxBytes != asked.PartitionMaxBytes {
				changed.Partitions = append(changed.Partitions, asked)
			}
			p.asked = asked
			s.parts = append(s.parts, p)
		}
		if len(changed.Partitions) > 0 {
			short.Topics = append(short.Topics, changed)
		}
	}
	for _, p := range before {
		gone := kmsg.FetchRequestForgottenTopic{Topic: p.topic, Partitions: []int32{p.asked.Partition}}
		short.ForgottenTopics = append(short.ForgottenTopics, gone)
	}
	return &short
}

func indexOfPart(parts []*sessionPart, topic string, partition int32) int {
	return slices.IndexFunc(parts, func(p *sessionPart) bool {
		return p.topic == topic && p.asked.Partition == partition
	})
}

// complete adds the partitions without news to an answer. It returns what is wrong with the answer, or "".
func (s *fetchSession) complete(a *kmsg.FetchResponse) (problem string) {
	answered := make([]*kmsg.FetchResponseTopicPartition, len(s.parts))
	for _, t := range a.Topics {
		for k := range t.Partitions {
			i := indexOfPart(s.parts, t.Topic, t.Partitions[k].Partition)
			if i < 0 || answered[i] != nil {
				return "the response has a partition twice, or one that is not in the session"
			}
			answered[i] = &t.Partitions[k]
		}
	}
	a.Topics = nil
	for i, p := range s.parts {
		one := cmp.Or(answered[i], p.told)
		if one == nil {
			return "the response lacks a partition that is new in the session"
		}
		partitions := []kmsg.FetchResponseTopicPartition{*one}
		a.Topics = append(a.Topics, kmsg.FetchResponseTopic{Topic: p.topic, Partitions: partitions})
		p.told = new(*one)
		p.told.RecordBatches = nil
		p.told.AbortedTransactions = nil
		p.told.PreferredReadReplica = -1
	}
	s.busy = false
	s.id = a.SessionID
	s.epoch++
	if s.id == 0 { // the node has given it none
		*s = fetchSession{}
	}
	return ""
}
