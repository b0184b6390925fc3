package engine

import (
	"slices"
	"time"
)

// produceWindow limits the batches that the leaders of a node replicate at the same time
// (Config.ProduceWindowBytes). If they proposed all that producers send, the excess would wait in the queues of
// the event loop, the network and the journal, where heartbeats and other topics have to wait behind it. Here it
// waits in the memory of its requests, and the topics take turns. The batches that have gathered for a partition
// are proposed together, so overload makes each of them cheaper.
type produceWindow struct {
	used    int64 // sum of admission.cost over the partitions that are not stuck
	turns   []*topicQueue
	byTopic map[string]*topicQueue // the same queues
	posted  bool                   // admitWaiting will run in this turn of the event loop
}

// topicQueue has the partitions of a topic for which batches wait. It is never empty.
type topicQueue struct {
	topic      string
	partitions []*partition
}

// admission is a partition's share of the produceWindow.
type admission struct {
	waiting []parked
	queued  bool  // the partition is in a topicQueue
	cost    int64 // of the batches that were admitted and are not answered
	// A partition is stuck if none of these batches was acknowledged for stuckAfter, as when it lacks a majority. It
	// then takes no room from the others, and its waiting batches get no turn.
	stuck   bool
	movedAt time.Duration
}

const (
	// batchCostBytes and partitionCostBytes are added to the records for each batch, and each partition that has any.
	batchCostBytes     = 4 << 10
	partitionCostBytes = 16 << 10
	// turnBytes ends a partition's turn.
	turnBytes  = 256 << 10
	stuckAfter = time.Second
	// narrowest is the factor by which the window shrinks at most.
	narrowest = 128
)

// windowLimit returns the size of the window. It shrinks before the journal has to refuse or delay the records
// of all topics.
func (n *Node) windowLimit() int64 {
	parts := max(n.journal.Headroom(narrowest), 1)
	return max(n.cfg.ProduceWindowBytes/narrowest*parts, 1)
}

// admitBatch passes a produce request on, at once or when it is its turn.
func (n *Node) admitBatch(p *partition, code Code, r ProduceRequest, done func(ProduceResponse)) {
	if code != None || p.spec.Unreplicated || n.cfg.ProduceWindowBytes == 0 {
		n.produce(p, code, r, done)
		return
	}
	a, w := &p.admission, &n.window
	switch {
	case len(a.waiting) == 0 && (len(w.turns) == 0 && w.used < n.windowLimit() || !p.leads()):
		p.produceInWindow(r, done)
	case len(a.waiting) >= n.cfg.MaxWaiters:
		done(p.produced(ThrottlingQuotaExceeded, -1))
	default:
		timeout := min(orDefault(r.Timeout, n.cfg.ProduceTimeout), maxWait)
		a.waiting = append(a.waiting, parked{request: r, deadline: n.env.Clock.Monotonic() + timeout, done: done})
		p.queueForTurn()
		n.needTicks(p)
	}
}

// produceInWindow carries out a request, and counts it until it is answered.
func (p *partition) produceInWindow(r ProduceRequest, done func(ProduceResponse)) {
	n, a := p.node, &p.admission
	if a.cost == 0 {
		a.movedAt = n.env.Clock.Monotonic()
	}
	cost, withoutPermit := int64(len(r.Batch))+batchCostBytes, p.permits.waiting
	n.window.update(a, cost, a.stuck)
	n.produce(p, None, r, func(response ProduceResponse) {
		if response.Err == None {
			a.movedAt = n.env.Clock.Monotonic()
		}
		n.window.update(a, -cost, a.stuck && response.Err != None)
		cost = 0
		p.queueForTurn()
		done(response)
	})
	if p.permits.waiting > withoutPermit {
		// The batch waits for the coordinator of its transaction, which must not hold up other producers.
		n.window.update(a, -cost, a.stuck)
		cost = 0
	}
	if a.cost > 0 {
		n.needTicks(p)
	}
}

// update changes the cost of a partition, and whether it is stuck.
func (w *produceWindow) update(a *admission, change int64, stuck bool) {
	w.used -= a.counted()
	a.cost += change
	a.stuck = stuck && a.cost > 0
	w.used += a.counted()
}

func (a *admission) counted() int64 {
	if a.cost == 0 || a.stuck {
		return 0
	}
	return a.cost + partitionCostBytes
}

// queueForTurn puts the partition at the end of its topic's queue if batches wait, and lets the queues advance.
func (p *partition) queueForTurn() {
	n, a, w := p.node, &p.admission, &p.node.window
	if len(a.waiting) > 0 && !a.queued && !a.stuck {
		topic := p.spec.Topic
		if a.waiting[0].request.ManyTopics {
			topic = ""
		}
		q := w.byTopic[topic]
		if q == nil {
			q = &topicQueue{topic: topic}
			w.byTopic[topic], w.turns = q, append(w.turns, q)
		}
		q.partitions, a.queued = append(q.partitions, p), true
	}
	if len(w.turns) > 0 && !w.posted {
		w.posted = true
		n.env.Clock.Post(n.admitWaiting)
	}
}

// next removes the partition whose turn it is from the queues.
func (w *produceWindow) next() *partition {
	q := w.turns[0]
	p := q.partitions[0]
	w.turns, q.partitions, p.admission.queued = w.turns[1:], q.partitions[1:], false
	if len(q.partitions) > 0 {
		w.turns = append(w.turns, q)
	} else {
		delete(w.byTopic, q.topic)
	}
	return p
}

// admitWaiting gives partitions their turns while the window has room.
func (n *Node) admitWaiting() {
	w := &n.window
	for n.Ready() && len(w.turns) > 0 && w.used < n.windowLimit() {
		p := w.next()
		a, now := &p.admission, n.env.Clock.Monotonic()
		for bytes := 0; len(a.waiting) > 0 && !a.stuck && bytes < turnBytes && n.Ready(); {
			first := a.waiting[0]
			a.waiting[0], a.waiting = parked{}, a.waiting[1:]
			bytes += len(first.request.Batch) + batchCostBytes
			first.request.Timeout = max(first.deadline-now, time.Millisecond)
			p.produceInWindow(first.request, first.done)
		}
		p.queueForTurn()
	}
	w.posted = false
}

// tickAdmission notices that the partition is stuck, and refuses the batches that need not wait any longer.
func (p *partition) tickAdmission(now time.Duration) {
	a := &p.admission
	if a.cost > 0 && !a.stuck && now-a.movedAt >= stuckAfter {
		p.node.window.update(a, 0, true)
		p.queueForTurn()
	}
	if len(a.waiting) == 0 {
		return
	}
	if err := p.checkLeader(); err != nil {
		p.failWaitingBatches(codeOf(err))
		return
	}
	var late []parked
	a.waiting = slices.DeleteFunc(a.waiting, func(w parked) bool {
		if now >= w.deadline {
			late = append(late, w)
		}
		return now >= w.deadline
	})
	p.refuse(late, ThrottlingQuotaExceeded)
}

// failWaitingBatches refuses all batches that wait for their turn.
func (p *partition) failWaitingBatches(code Code) {
	waiting := p.admission.waiting
	p.admission.waiting = nil
	p.refuse(waiting, code)
}

func (p *partition) refuse(requests []parked, code Code) {
	for i := 0; i < len(requests) && !p.node.stopped; i++ {
		requests[i].done(p.produced(code, -1))
	}
}
