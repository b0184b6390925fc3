package engine

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ProducerStatus describes the idempotent and transactional producers, as this node sees them.
type ProducerStatus struct {
	Partitions []PartitionProducers
	// MaxTimeout is the longest timeout of a transaction.
	MaxTimeout time.Duration
	// NeededIDs is the largest number of transactional ids that cannot make room for new ones, of all
	// coordinators on this node. A coordinator refuses new ids when it has MaxIDs of them.
	NeededIDs, MaxIDs int
}

// PartitionProducers describes the producers of a replica.
type PartitionProducers struct {
	Topic     string
	Partition int32
	wal.ProducerStats
	StableOffset int64            // the last stable offset; -1 in a partition with consumer groups
	Oldest       *OpenTransaction // nil if no transaction is open
}

// OpenTransaction is a transaction that has no marker in a partition yet.
type OpenTransaction struct {
	ProducerID  int64
	FirstOffset int64         // 0 in a partition with consumer groups
	Age         time.Duration // it has been open at least this long
	// Hangs is true if this node leads the partition, and the coordinator should have ended the transaction.
	Hangs bool
}

// ProducerStatus returns the state of the producers. It lists the partitions whose replica on this node serves.
func (n *Node) ProducerStatus() ProducerStatus {
	s := ProducerStatus{
		MaxTimeout: cmp.Or(n.cfg.MaxTransactionTimeout, transactions.UsualMaxTimeout),
		MaxIDs:     cmp.Or(n.cfg.MaxTransactionalIDs, transactions.MostIDs),
	}
	if !n.Ready() {
		return s
	}
	nowMs := n.clock.ExpiryMs()
	for p := range n.hosted() {
		// A new topic may have the name of a deleted one, so the groups must be equal, too.
		if known := n.lookUp(p.spec.Topic, p.spec.Partition); known == nil || known.Group != p.spec.Group || !p.serves() {
			continue
		}
		if one, has := p.producers(nowMs); has {
			if t := one.Oldest; t != nil {
				t.Hangs = p.leads() && t.Age > s.MaxTimeout+groupTimeout // the abort needs some time, too
			}
			s.Partitions = append(s.Partitions, one)
		}
		if p.transactions != nil {
			s.NeededIDs = max(s.NeededIDs, p.transactions.Needed())
		}
	}
	return s
}

// producers returns false for a user's state machine. nowMs is from clocks.Cluster.ExpiryMs.
func (p *partition) producers(nowMs int64) (one PartitionProducers, has bool) {
	one = PartitionProducers{Topic: p.spec.Topic, Partition: p.spec.Partition, StableOffset: -1}
	if log, ok := p.log.(producerLog); ok {
		one.ProducerStats, one.StableOffset, has = log.ProducerStats(), p.log.EndOffset(), true
	}
	switch m := p.machine.(type) {
	case *wal.Log:
		one.StableOffset = m.StableOffset()
		if t, age, open := m.OldestTransaction(nowMs); open {
			one.Oldest = &OpenTransaction{ProducerID: t.ProducerID, FirstOffset: t.FirstOffset, Age: age}
		}
	case *memstate.Machine[*groups.State]:
		has = true
		for _, held := range m.State().AllPending() {
			if age := time.Duration(max(nowMs-held.CommittedMs, 0)) * time.Millisecond; one.Oldest == nil || age > one.Oldest.Age {
				one.Oldest = &OpenTransaction{ProducerID: held.ProducerID, Age: age}
			}
		}
	}
	return one, has
}
