package kafka

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Use is how much of a limit is in use, in bytes.
type Use struct{ Bytes, Limit int64 }

// Answered is a kind of operation on one partition, together with its result.
type Answered struct {
	Operation string // "produce", "fetch" or "list_offsets"
	Code      engine.Code
}

// Stats has the current load of a listener, and its counters.
type Stats struct {
	Open, OpenLimit int               // open connections, and Config.Connections
	Refused         uint64            // connections that were closed because too many were open
	Throttled       uint64            // requests after which the client had to pause, because it exceeded a quota
	Broken          uint64            // connections that were closed because of an error of the client
	Ports           []PortStats       // in the order of Config.Ports
	Requests        map[string]uint64 // received requests, by their name in Kafka's protocol
	// Durations has the times from the receipt of a request to its answer. The key is the name of the
	// request in Kafka's protocol. Requests without an answer do not count.
	Durations map[string]Durations
	// Partitions counts the answered operations on partitions. A client's request contains one operation
	// for each partition in it.
	Partitions                  map[Answered]uint64
	ProducedBytes, FetchedBytes uint64 // size of the record batches of successful operations
	FollowerBytes               uint64 // the part of FetchedBytes that this node has served as a follower
	RequestBytes, AnswerBytes   Use
	FieldBytes                  Use // memory for the decoded fields of requests with many fields
}

// DurationBounds are the upper bounds of the buckets in Durations. There is one more bucket, for longer
// durations.
var DurationBounds = [...]time.Duration{
	time.Millisecond, 2 * time.Millisecond, 5 * time.Millisecond,
	10 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 200 * time.Millisecond, 500 * time.Millisecond,
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second,
}

// Durations counts durations by their length.
type Durations struct {
	Count   uint64
	Sum     time.Duration
	Buckets [len(DurationBounds) + 1]uint64
}

func (d *Durations) add(elapsed time.Duration) {
	d.Count++
	d.Sum += elapsed
	i, _ := slices.BinarySearch(DurationBounds[:], elapsed)
	d.Buckets[i]++
}

type counters struct {
	mu    sync.Mutex
	stats Stats
}

func newCounters() *counters {
	return &counters{stats: Stats{Requests: map[string]uint64{}, Durations: map[string]Durations{}, Partitions: map[Answered]uint64{}}}
}

func (c *counters) add(f func(s *Stats)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(&c.stats)
}

// measured counts an answered request.
func (c *counters) measured(request string, elapsed time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := c.stats.Durations[request]
	d.add(elapsed)
	c.stats.Durations[request] = d
}

// Stats returns the current state. It may be called from any goroutine.
func (s *Listener) Stats() Stats {
	s.counters.mu.Lock()
	out := s.counters.stats
	out.Requests, out.Durations, out.Partitions = maps.Clone(out.Requests), maps.Clone(out.Durations), maps.Clone(out.Partitions)
	s.counters.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	out.Open, out.OpenLimit = len(s.open), s.cfg.Connections
	for _, p := range s.ports {
		out.Ports = append(out.Ports, PortStats{p.shown(), p.open, p.refused})
	}
	out.RequestBytes, out.FieldBytes, out.AnswerBytes = Use(s.requests.Use()), Use(s.fields.Use()), Use(s.answers.Use())
	return out
}

// Dropped counts the connections and answers that the listener has dropped. It may be called from any goroutine.
func (s *Listener) Dropped() drops.Counts { return s.dropped.Load() }

// countedNode passes requests to a kafka.Node, and counts the operations on partitions and their
// results.
type countedNode struct {
	kafka.Node
	*counters
}

func (n countedNode) count(operation string, code engine.Code, produced, fetched int) {
	n.add(func(s *Stats) {
		s.Partitions[Answered{operation, code}]++
		if code == engine.None {
			s.ProducedBytes += uint64(produced)
			s.FetchedBytes += uint64(fetched)
		}
	})
}

// Produce implements kafka.Node.
func (n countedNode) Produce(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
	size := len(r.Batch)
	n.Node.Produce(r, func(a engine.ProduceResponse) {
		n.count("produce", a.Err, size, 0)
		done(a)
	})
}

// Fetch implements kafka.Node.
func (n countedNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	n.Node.Fetch(r, func(a engine.FetchResponse) {
		n.count("fetch", a.Err, 0, len(a.Batches))
		if a.Follower {
			n.add(func(s *Stats) { s.FollowerBytes += uint64(len(a.Batches)) })
		}
		done(a)
	})
}

// ListOffsets implements kafka.Node.
func (n countedNode) ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	n.Node.ListOffsets(r, func(a engine.ListOffsetsResponse) {
		n.count("list_offsets", a.Err, 0, 0)
		done(a)
	})
}
