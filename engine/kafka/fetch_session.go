package kafka

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// With a fetch session (KIP-227), a consumer names only the partitions whose position has changed, and the answer
// has only those that have news. This saves Java's client most of its work if it reads thousands of partitions.
//
// A session belongs to a connection, and ends with it. A client that connects again is told that its session is
// not found, as after an eviction from Kafka's cache, and begins a new one. A session remembers no rights: the
// node checks each partition in each fetch.
//
// A fetch of few partitions gets a session, too. A consumer often begins with some of its partitions, and franz-go
// never asks a node again that has given it none.

const (
	// maxInSessions limits the partitions in all sessions of a node.
	maxInSessions = 200_000
	// longestTopic is the length of the longest valid name of a topic.
	longestTopic = 249
)

// These are Kafka's error codes for fetch sessions, after which a client begins a new one.
const (
	sessionNotFound   = 70
	wrongSessionEpoch = 71
)

// FetchSession is the place for the fetch session of one connection. The zero value has none. The connection
// must have only one fetch in progress at a time, and must call Server.EndSession when it ends.
type FetchSession struct {
	id, epoch int32 // id is 0 without a session; epoch is that of the next request
	order     []*sessionPartition
	byName    map[sessionKey]*sessionPartition
}

type sessionKey struct {
	topic     string
	partition int32
}

// sessionPartition is what the client has last said about a partition, and what it was last told.
type sessionPartition struct {
	topic string
	asked kmsg.FetchRequestTopicPartition
	told  sessionOffsets
}

type sessionOffsets struct {
	known                               bool
	highWatermark, lastStable, logStart int64
}

// fetchSessions has what the sessions of a node share.
type fetchSessions struct {
	lastID     int32
	partitions int
}

// EndSession forgets the fetch session of a connection. It must be called on the event loop.
func (s *Server) EndSession(session *FetchSession) { s.sessions.end(session) }

func (all *fetchSessions) end(s *FetchSession) {
	if s != nil {
		all.partitions -= len(s.order)
		*s = FetchSession{}
	}
}

// resume begins, continues or ends the session of a connection, as a request says. It returns an error code, or 0.
// If the request belongs to a session, it then names all partitions of the session, and inSession is true.
func (all *fetchSessions) resume(s *FetchSession, r *kmsg.FetchRequest) (inSession bool, code int16) {
	own := s != nil && s.id != 0 && s.id == r.SessionID
	switch {
	case r.Version < 7:
		return false, 0
	case r.SessionEpoch == 0 || r.SessionEpoch == -1:
		if own || r.SessionEpoch == 0 {
			all.end(s)
		}
		if s == nil || r.SessionEpoch == -1 || !all.update(s, r) {
			return false, 0
		}
		all.lastID = after(all.lastID)
		s.id = all.lastID
	case !own:
		return false, sessionNotFound
	case r.SessionEpoch != s.epoch:
		return false, wrongSessionEpoch
	case !all.update(s, r):
		return false, sessionNotFound
	default:
		s.forget(all, r.ForgottenTopics)
	}
	s.epoch = after(s.epoch)
	r.Topics = s.topics()
	return true, 0
}

// after returns the next id or epoch. Both are positive.
func after(n int32) int32 { return n%math.MaxInt32 + 1 }

// update stores the partitions of a request. If there is no room for them, it ends the session and returns false.
func (all *fetchSessions) update(s *FetchSession, r *kmsg.FetchRequest) bool {
	if s.byName == nil {
		s.byName = map[sessionKey]*sessionPartition{}
	}
	for _, t := range r.Topics {
		for _, asked := range t.Partitions {
			key := sessionKey{t.Topic, asked.Partition}
			p := s.byName[key]
			if p == nil {
				if all.partitions == maxInSessions || len(t.Topic) > longestTopic {
					all.end(s)
					return false
				}
				p = &sessionPartition{topic: t.Topic}
				s.byName[key], s.order = p, append(s.order, p)
				all.partitions++
			}
			p.asked, p.asked.UnknownTags = asked, kmsg.Tags{} // the tags may have any size
		}
	}
	return true
}

func (s *FetchSession) forget(all *fetchSessions, topics []kmsg.FetchRequestForgottenTopic) {
	for _, t := range topics {
		for _, partition := range t.Partitions {
			delete(s.byName, sessionKey{t.Topic, partition})
		}
	}
	if gone := len(s.order) - len(s.byName); gone > 0 {
		all.partitions -= gone
		s.order = slices.DeleteFunc(s.order, func(p *sessionPartition) bool { return s.byName[sessionKey{p.topic, p.asked.Partition}] == nil })
	}
	if len(s.order) < cap(s.order)/4 { // maps and slices do not shrink, and maxInSessions counts only what is in use
		s.order, s.byName = slices.Concat(s.order), make(map[sessionKey]*sessionPartition, len(s.order))
		for _, p := range s.order {
			s.byName[sessionKey{p.topic, p.asked.Partition}] = p
		}
	}
}

// topics returns the partitions in their order. A topic may occur several times.
func (s *FetchSession) topics() (topics []kmsg.FetchRequestTopic) {
	all, first := make([]kmsg.FetchRequestTopicPartition, len(s.order)), 0
	for i, p := range s.order {
		if all[i] = p.asked; i+1 == len(s.order) || s.order[i+1].topic != p.topic {
			topics = append(topics, kmsg.FetchRequestTopic{Topic: p.topic, Partitions: all[first : i+1]})
			first = i + 1
		}
	}
	return topics
}

// shorten removes the partitions without news from the answer to the request that resume has completed. Those
// with records become the last ones of the next fetch, so that all get their turn if an answer has too little room.
// The result must be called if the records are dropped after all.
func (s *FetchSession) shorten(out *kmsg.FetchResponse) (omitted func()) {
	if out.SessionID = s.id; s.id == 0 {
		return nil // the connection has ended
	}
	var served []*sessionPartition
	next, others := s.order, s.order[:0]
	for i := range out.Topics {
		t, kept := &out.Topics[i], 0
		for k := range t.Partitions {
			a, p := &t.Partitions[k], next[0]
			if next = next[1:]; len(a.RecordBatches) > 0 {
				served = append(served, p)
			} else {
				others = append(others, p)
			}
			if p.isNews(a) {
				t.Partitions[kept] = *a
				kept++
			}
		}
		t.Partitions = t.Partitions[:kept]
	}
	s.order = append(others, served...)
	out.Topics = slices.DeleteFunc(out.Topics, func(t kmsg.FetchResponseTopic) bool { return len(t.Partitions) == 0 })
	return func() { s.serveFirst(len(served)) }
}

// serveFirst gives the last n partitions their turn back, because their records were dropped from the answer.
// Otherwise a quota that drops every other answer could hit the same partitions each time.
func (s *FetchSession) serveFirst(n int) {
	first := max(0, len(s.order)-n) // the session may have ended
	copy(s.order, slices.Concat(s.order[first:], s.order[:first]))
}

// isNews reports whether the client must get an answer, and remembers it. The end of an error is news, too.
func (p *sessionPartition) isNews(a *kmsg.FetchResponseTopicPartition) bool {
	before := p.told
	p.told = sessionOffsets{a.ErrorCode == 0, a.HighWatermark, a.LastStableOffset, a.LogStartOffset}
	return p.told != before || a.ErrorCode != 0 || len(a.RecordBatches) > 0 || a.PreferredReadReplica >= 0
}
