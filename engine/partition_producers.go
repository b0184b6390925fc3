package engine

import (
	"cmp"
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// ActiveProducer is a producer that a partition remembers.
type ActiveProducer struct {
	ID           int64
	Epoch        int16
	LastSequence int32 // -1 in a partition with consumer groups
	LastTimeMs   int64 // the largest timestamp in the partition when the producer last wrote; -1 if it is not known
	// TransactionStart is the first offset of the producer's open transaction, or -1 if it has none. A
	// partition with consumer groups has no offsets, so there it is 0.
	TransactionStart int64
}

// leading calls `then` with a partition that this node leads, once it has everything that was acknowledged
// before the call. The partition may store consumer groups.
func (n *Node) leading(topic string, number int32, then func(*partition, Code)) {
	confirm := func(p *partition, code Code) {
		if code != None {
			then(nil, code)
			return
		}
		p.readBarrier(groupTimeout, func(err error) { then(p, codeOf(err)) })
	}
	spec := n.lookUp(topic, number)
	if spec == nil || !spec.Groups {
		n.findAgain(topic, number, groupTimeout, confirm)
	} else if p := n.partitionOf(spec.Group); p != nil && n.Ready() {
		p.onceLeading(groupTimeout, func() { confirm(p, None) })
	} else {
		then(nil, NotLeaderOrFollower)
	}
}

// Producers calls `done` with the producers of a partition that this node leads, ordered by id.
func (n *Node) Producers(topic string, number int32, done func([]ActiveProducer, Code)) {
	n.leading(topic, number, func(p *partition, code Code) {
		if code != None {
			done(nil, code)
			return
		}
		done(p.activeProducers(), None)
	})
}

func (p *partition) activeProducers() (all []ActiveProducer) {
	if m, ok := p.machine.(*memstate.Machine[*groups.State]); ok {
		for _, one := range m.State().AllPending() {
			all = append(all, ActiveProducer{one.ProducerID, one.Epoch, -1, one.CommittedMs, 0})
		}
	}
	log, _ := p.machine.(*wal.Log)
	if table, ok := p.log.(interface{ Producers() []producer.State }); ok {
		for _, s := range table.Producers() {
			one := ActiveProducer{s.ProducerID, s.Epoch, s.LastSequence, s.LastTimeMs, -1}
			if log != nil {
				if t, open := log.Transaction(s.ProducerID); open {
					one.TransactionStart = t.FirstOffset
				}
			}
			all = append(all, one)
		}
	}
	if log != nil {
		for _, t := range log.Transactions() { // the table of producers may have forgotten some of them
			all = append(all, ActiveProducer{t.ProducerID, t.Epoch, t.LastSequence, -1, t.FirstOffset})
		}
	}
	slices.SortStableFunc(all, func(a, b ActiveProducer) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(all, func(a, b ActiveProducer) bool { return a.ID == b.ID })
}

// AbortTransaction aborts a producer's transaction in a partition that this node leads, without its
// coordinator. It is for operators, when the coordinator has lost the transaction. If the coordinator still
// knows it, the transaction may be committed in its other partitions. The function `done` gets None, too, if
// the producer has no open transaction here.
func (n *Node) AbortTransaction(topic string, number int32, producerID int64, epoch int16, done func(Code)) {
	n.leading(topic, number, func(p *partition, code Code) {
		if code != None {
			done(code)
			return
		}
		all := p.activeProducers()
		i := slices.IndexFunc(all, func(one ActiveProducer) bool { return one.ID == producerID })
		switch {
		case i >= 0 && all[i].Epoch != epoch:
			done(InvalidProducerEpoch)
		case i < 0 || all[i].TransactionStart < 0:
			done(None)
		default:
			marker := producer.Marker{ProducerID: producerID, Epoch: epoch, TimeMs: n.clock.NowMs()}
			n.Propose(p.spec.Group, markerCommand(p.spec.Groups, marker), groupTimeout, func(r ProposeResponse) {
				if errors.Is(r.Result.Err, producer.ErrInvalidProducerEpoch) {
					r.Err = InvalidProducerEpoch
				}
				done(r.Err)
			})
		}
	})
}
