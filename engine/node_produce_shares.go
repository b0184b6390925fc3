package engine

import "time"

// A single busy topic may fill the produce window. The rules in this file keep it from holding up the others:
//
//   - Partitions with the same followers form a route. Each route may use an equal share of the window even if
//     other routes have filled it, so a slow follower delays only the partitions that need it.
//   - A few small batches of a quiet topic pass the waiting batches of other topics.
//   - If these still wait in the queue of a link or a disk, their route gets a smaller window for a while.

// route has the partitions that wait for the same followers. It exists while they have batches.
type route struct {
	key   uint64
	flows map[string]*flow
	turns []*flow // those in which partitions wait
	load

	passing     int64         // cost of the unanswered batches that have passed waiting ones
	fastest     time.Duration // the shortest time that a batch took to be acknowledged, or 0
	narrowUntil time.Duration
}

// flow has the partitions of one topic on a route. It exists while they have batches.
type flow struct {
	route   *route
	topic   string
	members int
	turns   []*partition // those for which batches wait
	load
}

// load is the cost of unanswered batches. That of stuck partitions is not part of used.
type load struct{ used, stuck int64 }

const (
	// quietShare says that a topic is quiet while it uses at most 1/quietShare of the window. The batches that pass may take
	// 1/passingShare of it.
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

// routeKey is equal for partitions that need the same acknowledgements, whatever the order of their replicas.
func (p *partition) routeKey() uint64 {
	key := uint64(0)
	voters := 0
	for _, m := range p.replica.Membership().Members {
		if !m.Learner {
			hash := uint64(m.Node) * 0x9e3779b97f4a7c15
			key += hash * (hash >> 32)
			voters++
		}
	}
	return key + uint64(max(p.spec.MinISR, voters/2+1))
}

// join puts a partition into the flow for its next request. A partition that waits for its turn stays where it is.
func (w *produceWindow) join(p *partition, next *ProduceRequest) {
	a := &p.admission
	if a.queued {
		return
	}
	key := p.routeKey()
	topic := p.spec.Topic
	if next.ManyTopics {
		topic = ""
	}
	if a.flow != nil && a.flow.topic == topic && a.flow.route.key == key {
		return
	}
	w.leave(a)
	r := w.routes[key]
	if r == nil {
		r = &route{key: key, flows: map[string]*flow{}}
		w.routes[key] = r
	}
	if r.flows[topic] == nil {
		r.flows[topic] = &flow{route: r, topic: topic}
	}
	a.flow = r.flows[topic]
	a.flow.members++
	w.count(a, 1)
}

// leave takes a partition that does not wait for its turn out of its flow.
func (w *produceWindow) leave(a *admission) {
	f := a.flow
	if f == nil {
		return
	}
	w.count(a, -1)
	a.flow = nil
	f.members--
	if f.members == 0 {
		delete(f.route.flows, f.topic)
	}
	if len(f.route.flows) == 0 {
		delete(w.routes, f.route.key)
	}
}

// count adds the cost of a partition to its flow, its route and the window. If sign is -1, it subtracts it.
func (w *produceWindow) count(a *admission, sign int64) {
	if a.cost == 0 {
		return
	}
	for _, l := range [...]*load{&a.flow.load, &a.flow.route.load, &w.load} {
		if a.stuck {
			l.stuck += sign * a.cost
		} else {
			l.used += sign * (a.cost + partitionCostBytes)
		}
	}
}

// routeHasRoom reports whether a route may replicate another batch with the given cost.
func (n *Node) routeHasRoom(r *route, cost int64) bool {
	w := &n.window
	limit := n.windowLimit()
	share := limit / int64(len(w.routes))
	mostStuck := max(2*n.cfg.ProduceWindowBytes, leastStuckBytes)
	switch {
	case w.stuck >= mostStuck && r.stuck >= mostStuck/int64(len(w.routes)):
		// Behind a very slow follower, one partition after the other gets stuck. They would use up
		// Journal.PendingBytes, and the node would refuse the batches of all topics.
		return false
	case r.narrowUntil > 0 && r.used > n.cfg.ProduceWindowBytes/narrowShare && n.env.Clock.Monotonic() < r.narrowUntil:
		return false
	case w.used < limit, r.used+cost <= share:
		return true
	default: // the batch exceeds the share, which must not add up if there are many routes
		return r.used < share && w.used < 2*limit
	}
}

// mayPass reports whether a batch need not wait for room, because its topic is quiet and others have taken the room.
func (n *Node) mayPass(f *flow, cost int64) bool {
	r := f.route
	routes := int64(len(n.window.routes))
	quiet := n.cfg.ProduceWindowBytes / quietShare
	if len(f.turns) > 0 || f.stuck > 0 || f.used+cost > quiet || (routes == 1 && len(r.flows) == 1) {
		return false
	}
	return r.passing < max(n.windowLimit()/passingShare, quiet)/routes
}

// acknowledged notes how long a batch took. A route is narrowed only if it has been much faster before. Then the
// time was spent in a queue, and fewer batches are enough to keep the link or the disk busy.
func (r *route) acknowledged(now, took time.Duration, passed bool) {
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
