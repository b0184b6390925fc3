package engine

import (
	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Idempotent producers expire by the time that the leader writes into the log (package producer). A log gets
// it first when it has such a producer. Until then it has the rules of earlier releases.

// producerLog is a log with a producer table.
type producerLog interface {
	ProducerStats() wal.ProducerStats
	TimeDue(now producer.Time) bool
}

// producerTime returns the cluster's time of day for logs. It is zero while it is not known.
func (n *Node) producerTime() producer.Time {
	t := n.clock.Time()
	if !t.Known {
		return producer.Time{}
	}
	return producer.Time{EarliestMs: max(n.clock.UnixMs(t.Earliest), 0), LatestMs: max(n.clock.UnixMs(t.Latest), 0)}
}

// expireProducers gives the time to the logs that this node leads, if they need it.
func (n *Node) expireProducers() {
	now := n.producerTime()
	for p := range n.hosted() {
		log, ok := p.log.(producerLog)
		if !ok || p.ended || !p.leads() || p.checkLeader() != nil {
			continue
		}
		if s := log.ProducerStats(); (s.Told == 0 && s.Count > 0) || (s.Told > 0 && log.TimeDue(now)) {
			p.tellTime(now)
		}
	}
}

// tellTimeBefore gives a log its first time ahead of a batch that would otherwise be remembered, or make
// producers expire, by the old rules.
func (p *partition) tellTimeBefore(h *record.Header) {
	log, ok := p.log.(producerLog)
	if !ok {
		return
	}
	s := log.ProducerStats()
	if s.Told == 0 && (s.Count > 0 || h.ProducerID != producer.None) && p.checkLeader() == nil {
		p.tellTime(p.node.producerTime())
	}
}

// tellTime proposes the time, unless an earlier proposal has no result yet.
func (p *partition) tellTime(now producer.Time) {
	if log, ok := p.log.(*direct.Log); ok {
		log.Tell(now)
		return
	}
	if p.tellingTime {
		return
	}
	p.tellingTime = true
	command := wal.AppendTimeCommand(replica.AppendCommand(nil), now)
	p.replica.Propose(command, p.node.cfg.ProduceTimeout, func(replica.Outcome) { p.tellingTime = false })
}
