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
// node_produce_shares.go divides the window.
type produceWindow struct {
	load
	routes map[uint64]*route
	turns  []*route // those in which partitions wait
	posted bool     // admitWaiting will run in this turn of the event loop
}

// admission is a partition's share of the produceWindow.
type admission struct {
	waiting []parked
	flow    *flow // nil while the partition has no batches
	queued  bool  // the partition is in flow.turns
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
	// replicationReserve is the end of a batch's timeout, at most half of it, in which the batch is refused if it
	// still waits. Otherwise an overloaded node would replicate each batch just too late for its answer.
	replicationReserve = time.Second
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
	first := len(a.waiting) == 0
	if first {
		w.join(p, &r)
	}
	next := first && !p.backlogged()
	switch {
	case next && (n.admitsAtOnce(a.flow.route, batchCost(&r)) || !p.leads()):
		p.produceInWindow(r, false, done)
	case next && n.mayPass(a.flow, batchCost(&r)):
		p.produceInWindow(r, true, done)
	case len(a.waiting) >= n.cfg.MaxWaiters:
		done(p.produced(ThrottlingQuotaExceeded, -1))
	default:
		timeout := min(orDefault(r.Timeout, n.cfg.ProduceTimeout), maxWait)
		r.Timeout = min(timeout/2, replicationReserve) // takeTurn adds what is left of the wait
		a.waiting = append(a.waiting, parked{request: r, deadline: n.env.Clock.Monotonic() + timeout - r.Timeout, done: done})
		p.queueForTurn()
		n.needTicks(p)
	}
}

// backlogged reports whether the partition gets no turn, because its earlier entries wait for disks, or have taken
// all places for proposals. If a batch were refused instead, clients that retry sooner could keep its client out.
func (p *partition) backlogged() bool {
	return p.leads() && (p.replica.Backlogged() || p.replica.Crowded())
}

// reservedWaiters returns how many places for proposals the waiting batches leave free. They would otherwise keep out the
// commands that have no queue, such as deletions and the ends of transactions. A batch may also need two commands before it.
func (p *partition) reservedWaiters() int {
	if p.log == nil || p.node.cfg.ProduceWindowBytes == 0 {
		return 0
	}
	return 4
}

func batchCost(r *ProduceRequest) int64 { return int64(len(r.Batch)) + batchCostBytes }

// admitsAtOnce reports whether a route has room that no waiting batch is about to take.
func (n *Node) admitsAtOnce(r *route, cost int64) bool {
	return len(r.turns) == 0 && !n.window.posted && n.routeHasRoom(r, cost)
}

// produceInWindow carries out a request, and counts it until it is answered. `passes` is true if it was admitted
// only because its topic is quiet.
func (p *partition) produceInWindow(r ProduceRequest, passes bool, done func(ProduceResponse)) {
	n, a := p.node, &p.admission
	began := n.env.Clock.Monotonic()
	via := a.flow.route
	if a.cost == 0 {
		a.movedAt = began
	}
	cost := batchCost(&r)
	withoutPermit := p.permits.waiting
	n.window.update(a, cost, a.stuck)
	if passes {
		via.passing += cost
	}
	release := func(stuck bool) {
		n.window.update(a, -cost, stuck)
		if passes {
			via.passing -= cost
		}
		cost = 0
	}
	n.produce(p, None, r, func(response ProduceResponse) {
		if response.Err == None {
			a.movedAt = n.env.Clock.Monotonic()
			via.acknowledged(a.movedAt, a.movedAt-began, passes && cost > 0)
		}
		release(a.stuck && response.Err != None)
		p.queueForTurn()
		done(response)
	})
	if p.permits.waiting > withoutPermit {
		// The batch waits for the coordinator of its transaction, which must not hold up other producers.
		release(a.stuck)
	}
	if a.cost > 0 {
		n.needTicks(p)
	}
}

// update changes the cost of a partition, and whether it is stuck.
func (w *produceWindow) update(a *admission, change int64, stuck bool) {
	w.count(a, -1)
	a.cost += change
	a.stuck = stuck && a.cost > 0
	w.count(a, 1)
}

// queueForTurn puts the partition at the end of its topic's queue if batches wait, and lets the queues advance.
func (p *partition) queueForTurn() {
	n, a, w := p.node, &p.admission, &p.node.window
	switch {
	case a.queued, a.stuck, len(a.waiting) > 0 && p.backlogged():
	case len(a.waiting) > 0:
		w.join(p, &a.waiting[0].request)
		f := a.flow
		r := a.flow.route
		if len(r.turns) == 0 {
			w.turns = append(w.turns, r)
		}
		if len(f.turns) == 0 {
			r.turns = append(r.turns, f)
		}
		f.turns = append(f.turns, p)
		a.queued = true
	case a.cost == 0:
		w.leave(a)
	}
	if len(w.turns) > 0 && !w.posted {
		w.posted = true
		n.env.Clock.Post(n.admitWaiting)
	}
}

// nextInTurn removes the partition whose turn it is from the queues. It returns nil if no route has room.
func (n *Node) nextInTurn() *partition {
	w := &n.window
	i := slices.IndexFunc(w.turns, func(r *route) bool {
		waiting := r.turns[0].turns[0].admission.waiting
		return len(waiting) == 0 || n.routeHasRoom(r, batchCost(&waiting[0].request))
	})
	if i < 0 {
		return nil
	}
	r := w.turns[i]
	f := r.turns[0]
	p := f.turns[0]
	p.admission.queued = false
	f.turns = f.turns[1:]
	r.turns = r.turns[1:]
	w.turns = slices.Delete(w.turns, i, i+1)
	if len(f.turns) > 0 {
		r.turns = append(r.turns, f)
	}
	if len(r.turns) > 0 {
		w.turns = append(w.turns, r)
	}
	return p
}

// admitWaiting gives partitions their turns while the window has room.
func (n *Node) admitWaiting() {
	for n.Ready() {
		p := n.nextInTurn()
		if p == nil {
			break
		}
		p.takeTurn()
		p.queueForTurn()
	}
	n.window.posted = false
}

// takeTurn admits the oldest waiting batches. If the window is full, the turn ends with the share of the route.
func (p *partition) takeTurn() {
	n := p.node
	a := &p.admission
	now := n.env.Clock.Monotonic()
	full := n.window.used >= n.windowLimit()
	for bytes := int64(0); len(a.waiting) > 0 && !a.stuck && bytes < turnBytes && n.Ready() && !p.backlogged(); {
		first := a.waiting[0]
		cost := batchCost(&first.request)
		if full && bytes > 0 && !n.routeHasRoom(a.flow.route, cost) {
			return
		}
		a.waiting[0], a.waiting = parked{}, a.waiting[1:]
		bytes += cost
		first.request.Timeout = max(first.request.Timeout+first.deadline-now, time.Millisecond)
		p.produceInWindow(first.request, false, first.done)
	}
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
	if p.replica.Finishing() {
		p.failWaitingBatches(NotLeaderOrFollower)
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
	p.queueForTurn() // a backlog may have ended without an answer
}

// failWaitingBatches refuses all batches that wait for their turn.
func (p *partition) failWaitingBatches(code Code) {
	waiting := p.admission.waiting
	p.admission.waiting = nil
	if len(waiting) > 0 {
		p.queueForTurn()
	}
	p.refuse(waiting, code)
}

func (p *partition) refuse(requests []parked, code Code) {
	for i := 0; i < len(requests) && !p.node.stopped; i++ {
		requests[i].done(p.produced(code, -1))
	}
}
