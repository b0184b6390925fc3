package admit

import "time"

// route has the partitions that wait for the same followers. It exists while they have batches.
type route[R any] struct {
	key   uint64
	flows map[string]*flow[R]
	turns []*flow[R] // those in which partitions wait
	load

	passing     int64         // cost of the unanswered batches that have passed waiting ones
	fastest     time.Duration // the shortest time that a batch took to be acknowledged, or 0
	narrowUntil time.Duration
}

// flow has the partitions of one topic on a route. It exists while they have batches.
type flow[R any] struct {
	route   *route[R]
	topic   string
	members int
	turns   []*Queue[R] // those for which batches wait
	load
}

// load is the cost of unanswered batches. That of stuck partitions is not part of used.
type load struct{ used, stuck int64 }

const (
	// quietShare says that a topic is quiet while it uses at most 1/quietShare of the window. The batches that pass
	// may take 1/passingShare of it.
	quietShare   = 16
	passingShare = 4
	// quietDelay is how long a batch of a quiet topic may spend in queues. After that, its route gets
	// 1/narrowShare of the window for the time narrowFor.
	quietDelay  = 200 * time.Millisecond
	narrowShare = 4
	narrowFor   = 10 * time.Second
	// leastStuckBytes is what stuck partitions may hold even if the window is small.
	leastStuckBytes = 8 << 20
)

// join puts a partition into the flow for its next batch. A partition that waits for its turn stays where it is.
func (w *Window[R]) join(q *Queue[R], topic string) {
	if q.queued {
		return
	}
	key := q.partition.Route()
	if q.flow != nil && q.flow.topic == topic && q.flow.route.key == key {
		return
	}
	w.leave(q)
	r := w.routes[key]
	if r == nil {
		r = &route[R]{key: key, flows: map[string]*flow[R]{}}
		w.routes[key] = r
	}
	if r.flows[topic] == nil {
		r.flows[topic] = &flow[R]{route: r, topic: topic}
	}
	q.flow = r.flows[topic]
	q.flow.members++
	w.count(q, 1)
}

// leave takes a partition that does not wait for its turn out of its flow.
func (w *Window[R]) leave(q *Queue[R]) {
	f := q.flow
	if f == nil {
		return
	}
	w.count(q, -1)
	q.flow = nil
	f.members--
	if f.members == 0 {
		delete(f.route.flows, f.topic)
	}
	if len(f.route.flows) == 0 {
		delete(w.routes, f.route.key)
	}
}

// count adds the cost of a partition to its flow, its route and the window. If sign is -1, it subtracts it.
func (w *Window[R]) count(q *Queue[R], sign int64) {
	if q.cost == 0 {
		return
	}
	for _, l := range [...]*load{&q.flow.load, &q.flow.route.load, &w.load} {
		if q.stuck {
			l.stuck += sign * q.cost
		} else {
			l.used += sign * (q.cost + partitionCostBytes)
		}
	}
}

// hasRoom reports whether a route may replicate another batch with the given cost.
func (w *Window[R]) hasRoom(r *route[R], cost int64) bool {
	limit := w.limit()
	share := limit / int64(len(w.routes))
	mostStuck := max(2*w.cfg.WindowBytes, leastStuckBytes)
	switch {
	case w.stuck >= mostStuck && r.stuck >= mostStuck/int64(len(w.routes)):
		// Behind a very slow follower, one partition after the other gets stuck. They would use up
		// Journal.PendingBytes, and the node would refuse the batches of all topics.
		return false
	case r.narrowUntil > 0 && r.used > w.cfg.WindowBytes/narrowShare && w.cfg.Clock.Monotonic() < r.narrowUntil:
		return false
	case w.used < limit, r.used+cost <= share:
		return true
	default: // the batch exceeds the share, which must not add up if there are many routes
		return r.used < share && w.used < 2*limit
	}
}

// mayPass reports whether a batch need not wait for room, because its topic is quiet and others have taken the room.
func (w *Window[R]) mayPass(f *flow[R], cost int64) bool {
	r := f.route
	routes := int64(len(w.routes))
	quiet := w.cfg.WindowBytes / quietShare
	if len(f.turns) > 0 || f.stuck > 0 || f.used+cost > quiet || (routes == 1 && len(r.flows) == 1) {
		return false
	}
	return r.passing < max(w.limit()/passingShare, quiet)/routes
}

// acknowledged notes how long a batch took. A route is narrowed only if it has been much faster before. Then the
// time was spent in a queue, and fewer batches are enough to keep the link or the disk busy.
func (r *route[R]) acknowledged(now, took time.Duration, passed bool) {
	if r.fastest == 0 || took < r.fastest {
		r.fastest = took
	}
	tolerated := max(quietDelay, narrowShare*r.fastest)
	if now < r.narrowUntil {
		tolerated /= narrowShare
	}
	if passed && took > tolerated {
		r.narrowUntil = now + narrowFor
	}
}
