package clients

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// StockClient is a client that runs one stock producer after another. Some of these last as long as the load, like a
// service. The others are soon replaced, like the calls of a tool, so that they have to find the leader during faults.
type StockClient struct {
	Number  int
	Group   env.GroupID // of the partition to which it writes
	Library string
	// Waits counts the waits for an acknowledgement that have begun. A refused batch does not end one.
	Waits uint64

	log      *logClient
	part     int
	library  *library
	producer *stockProducer // nil between two processes
	brief    bool
	waiting  bool
}

// StartStock starts the stock producers of the schedule, as the clients first, first+1, ... They stop with the load.
func (l *LogLoad) StartStock(first int) []*StockClient {
	k := l.cluster.Scheduler()
	draw := k.Rand("stock", 0)
	firstLibrary := draw.Pick(len(libraries))
	l.stockPace = NewPace(k, 1, schedule.StockPerMinute)
	for i := range l.spec.StockProducers {
		s := &StockClient{Number: first + i, part: draw.Pick(len(l.parts)), library: &libraries[(firstLibrary+i)%len(libraries)], brief: draw.Chance(1, 2)}
		s.Group = l.parts[s.part].Group
		s.Library = s.library.name
		s.log = &logClient{load: l, id: s.Number, draw: k.Rand("client", uint64(s.Number)), stock: true}
		l.stock = append(l.stock, s)
		l.stockPace.Start(s.log.draw, s.produce)
	}
	return l.stock
}

// closeStock ends the stock producers. The recovery from the faults cannot wait for them, because their timeouts are longer
// than it may take.
func (l *LogLoad) closeStock() {
	for _, s := range l.stock {
		l.stockPace.Stop()
		s.exit()
	}
}

func (s *StockClient) exit() {
	if p := s.producer; p != nil {
		s.producer = nil
		p.close()
	}
}

func (s *StockClient) produce(then func()) {
	c := s.log
	l := s.log.load
	if s.brief && !s.waiting && c.draw.Chance(1, 3) {
		s.exit()
	}
	if s.producer == nil {
		s.producer = newStockProducer(l.cluster, s.Number, s.library, c.draw, &l.parts[s.part])
	}
	if !s.waiting {
		s.waiting = true
		s.Waits++
	}
	at := c.begin(checker.Produce, s.part)
	batch := c.batch(&l.ops[at])
	s.producer.produce(batch, func(r client.ProduceResult) {
		l.ops[at].Offset = r.BaseOffset
		if op := c.end(at, r.Outcome, nil); op.Outcome == checker.OK {
			s.waiting = false
			l.cluster.Produced(op, s.Group, len(batch))
		}
		then()
	})
}

// Pauses returns the sum of the longest pauses that the library has made since its last acknowledgement: one before it
// has sent the batch again, one before it has asked for metadata, and one before it has connected again.
func (s *StockClient) Pauses() (sum time.Duration) {
	if s.producer != nil {
		for _, d := range s.producer.longest {
			sum += d
		}
	}
	return sum
}

// Awaits reports whether the client waits for a node to accept a connection or to answer a request, and has done so since
// the given time or longer.
func (s *StockClient) Awaits(node env.NodeID, sinceNs sim.Time) bool {
	return s.producer != nil && slices.ContainsFunc(s.producer.conns, func(c *stockConn) bool {
		if c.node != node || c.tcp == nil {
			return false
		}
		return (!c.up && c.dialedNs <= sinceNs) || (len(c.pending) > 0 && c.pending[0].sentNs <= sinceNs)
	})
}

// MissesReset reports whether the client waits for an answer on a connection whose reset the network has lost.
func (s *StockClient) MissesReset() bool {
	return s.producer != nil && slices.ContainsFunc(s.producer.conns, func(c *stockConn) bool {
		return c.up && len(c.pending) > 0 && c.tcp.HalfOpen()
	})
}

// HeldBy returns the node whose answer to Metadata the client has to live with, because its library asks only every few
// seconds. It returns 0 if the client does not wait, or may ask again soon.
func (s *StockClient) HeldBy() env.NodeID {
	if p := s.producer; p != nil && s.waiting && s.library.parks && p.now() < p.known.refreshNs {
		return p.known.answeredBy
	}
	return 0
}

// LacksLeader reports whether the client sends nothing until a node names a leader.
func (s *StockClient) LacksLeader() bool {
	p := s.producer
	return p != nil && (p.known.leader == 0 || (p.batch != nil && p.batch.parked))
}

// Trail returns what the client has last been told since its last acknowledgement, as lines.
func (s *StockClient) Trail() string {
	if s.producer == nil {
		return ""
	}
	return strings.Join(s.producer.trail, "\n")
}
