package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/admit"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// This file connects a partition to the node's produce window. Package admit has the rules.

// produceCall is a call of Produce that is not answered yet.
type produceCall struct {
	request ProduceRequest
	done    func(ProduceResponse)
}

func (p *partition) newAdmission() *admit.Queue[produceCall] {
	return p.node.window.NewQueue(admit.Partition[produceCall]{
		Route:       p.routeKey,
		Leads:       p.leads,
		Backlogged:  p.backlogged,
		CheckLeader: p.checkStaysLeader,
		Propose:     p.produceAdmitted,
		Refuse:      p.refuseProduce,
		NeedTicks:   func() { p.node.needTicks(p) },
	})
}

// admit carries out a produce request, at once or when it is its turn.
func (p *partition) admit(r ProduceRequest, done func(ProduceResponse)) {
	cfg := &p.node.cfg
	if p.spec.Unreplicated || cfg.ProduceWindowBytes == 0 {
		p.produce(r, done)
		return
	}
	topic := p.spec.Topic
	if r.ManyTopics {
		topic = ""
	}
	p.admission.Add(admit.Batch[produceCall]{
		Request: produceCall{r, done},
		Bytes:   len(r.Batch),
		Topic:   topic,
		Timeout: min(orDefault(r.Timeout, cfg.ProduceTimeout), maxWait),
	})
}

func (p *partition) produceAdmitted(c produceCall, timeout time.Duration, ticket *admit.Ticket[produceCall]) {
	done := c.done // the closure would otherwise keep a copy of the request
	withoutPermit := p.permits.waiting
	c.request.Timeout = timeout
	p.produce(c.request, func(response ProduceResponse) {
		ticket.Answered(response.Err == None)
		done(response)
	})
	if p.permits.waiting > withoutPermit {
		// The batch waits for the coordinator of its transaction, which must not hold up other producers.
		ticket.Release()
	}
}

func (p *partition) refuseProduce(c produceCall, err error) {
	if !p.node.stopped {
		c.done(p.produced(codeOf(err), -1))
	}
}

// checkStaysLeader is like checkLeader, but also fails if the leader only finishes its proposals.
func (p *partition) checkStaysLeader() error {
	err := p.checkLeader()
	if err == nil && p.replica.Finishing() {
		return replica.ErrNotLeader
	}
	return err
}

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

// backlogged reports whether the partition gets no turn, because its earlier entries wait for disks, or have taken
// all places for proposals. If a batch were refused instead, clients that retry sooner could keep its client out.
func (p *partition) backlogged() bool {
	return p.leads() && (p.replica.Backlogged() || p.replica.Crowded())
}

// reservedWaiters returns how many places for proposals the waiting batches leave free. They would otherwise keep out
// the commands that have no queue, such as deletions and the ends of transactions. A batch may also need two commands
// before it.
func (p *partition) reservedWaiters() int {
	if p.log == nil || p.node.cfg.ProduceWindowBytes == 0 {
		return 0
	}
	return 4
}
