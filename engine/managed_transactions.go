package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// The partitions of GroupTopic also store the transactional ids, and their leaders coordinate them. No
// command of a transaction is proposed before the metadata says that transactions are enabled
// (metadata.EnableTransactions).

// newTransactionCoordinator returns the coordinator for a term in which this node leads the partition.
func (p *partition) newTransactionCoordinator(machine *memstate.Machine[*groups.State], term uint64) *transactions.Coordinator {
	n := p.node
	return transactions.New(transactions.Host{
		Clock: n.env.Clock, Group: p.spec.Group, NowMs: n.clock.NowMs, Mark: n.mark,
		MaxTimeout: n.cfg.MaxTransactionTimeout, Expiry: n.cfg.TransactionalIDExpiry,
		MaxIDs: n.cfg.MaxTransactionalIDs, EarliestMs: n.clock.ExpiryMs, FirstEpoch: int16(n.cfg.FirstTransactionEpoch),
		State: func() *transactions.State { return machine.State().Transactions() },

		Takeovers: replica.Takeovers(p.replica.AppliedIndex()),
		NewProducerID: func(done func(int64)) {
			n.NewProducerID(groupTimeout, func(id int64, _ Code) { done(id) })
		},
		Propose: func(entry []byte, done func(transactions.Answer)) {
			switch {
			case p.replica.Term() != term:
				done(transactions.Refused(transactions.NotCoordinator))
			case len(entry) > n.settings.leastBatch:
				done(transactions.Refused(transactions.InvalidRequest))
			default:
				p.replica.Propose(replica.AppendCommand(nil, entry), groupTimeout, func(o replica.Outcome) {
					if o.Err != nil {
						done(transactions.Refused(transactions.Code(groupCode(o))))
						return
					}
					done(transactions.DecodeAnswer(o.Result.Data))
				})
			}
		},
	})
}

// mark implements transactions.Host.Mark.
func (n *Node) mark(p transactions.Partition, m producer.Marker, done func(ok bool)) {
	s := n.managed.current()
	if s == nil {
		done(false)
		return
	}
	id := metadata.TopicID(p.Topic)
	t := s.TopicByID(id)
	if t == nil || s.Deleted(id) {
		done(s.Deleted(id))
		return
	}
	n.Execute(p.Group, markerCommand(t.Groups, m), groupTimeout, func(r ProposeResponse) { done(r.Err == None && r.Result.Err == nil) })
}

func markerCommand(storesGroups bool, m producer.Marker) []byte {
	if storesGroups {
		return groups.MarkerEntry(m)
	}
	return wal.AppendMarkerCommand(nil, m)
}

// FindTransactionCoordinator is like FindCoordinator, for a transactional id.
func (n *Node) FindTransactionCoordinator(id string, timeout time.Duration, done func(env.NodeID)) {
	n.findCoordinator(hashedPartition(id), timeout, done)
}

func (n *Node) hasTransactions() bool {
	s := n.Cluster()
	return s != nil && s.HasTransactions()
}

// onceEnabled calls `then` with OK if the cluster has transactions, and otherwise with the answer to a
// command. The command Init enables them.
func (n *Node) onceEnabled(kind transactions.Kind, then func(transactions.Code)) {
	check := func(otherwise transactions.Code) {
		if n.hasTransactions() {
			otherwise = transactions.OK
		}
		then(otherwise)
	}
	newest := func(missing transactions.Code) {
		n.ClusterBarrier(learnTime, func(c Code) {
			if c != None {
				missing = transactions.CoordinatorNotAvailable
			}
			check(missing)
		})
	}
	switch {
	case n.hasTransactions():
		then(transactions.OK)
	case kind == transactions.Init:
		n.AskController(metadata.EnableTransactions{}, learnTime, func(AdminResponse) { newest(transactions.CoordinatorNotAvailable) })
	default:
		newest(transactions.InvalidProducerIDMapping)
	}
}

// findTransactions returns the partition that stores a transactional id, or nil if this node does not host it.
func (n *Node) findTransactions(id string) *partition {
	if spec := n.lookUp(GroupTopic, hashedPartition(id)); spec != nil && spec.Groups && n.Ready() {
		return n.partitionOf(spec.Group)
	}
	return nil
}

// Transact executes a client's command on the coordinator of its transactional id, which must be this
// node. The function `done` is called once, unless the node is killed.
func (n *Node) Transact(c transactions.Command, done func(transactions.Answer)) {
	p := n.findTransactions(c.ID)
	if p == nil || !p.leads() {
		done(transactions.Refused(transactions.NotCoordinator))
		return
	}
	n.onceEnabled(c.Kind, func(code transactions.Code) {
		p.onceLeading(groupTimeout, func() {
			switch p.coordinate(); {
			case code != transactions.OK:
				done(transactions.Refused(code))
			case p.transactions == nil:
				done(transactions.Refused(transactions.NotCoordinator))
			default:
				p.transactions.Do(c, done)
			}
		})
	})
}

// DescribeTransaction calls `done` with the state of a transactional id, or with nil if it is not known. The
// state includes everything that was acknowledged before the call. This node must be the coordinator.
func (n *Node) DescribeTransaction(id string, done func(*transactions.Transaction, transactions.Code)) {
	p := n.findTransactions(id)
	if p == nil {
		done(nil, transactions.NotCoordinator)
		return
	}
	p.onceLeading(groupTimeout, func() {
		p.readBarrier(groupTimeout, func(err error) {
			switch p.coordinate(); {
			case err != nil:
				done(nil, transactions.Code(groupCode(replica.Outcome{Err: err})))
			case p.transactions == nil:
				done(nil, transactions.NotCoordinator)
			default:
				done(p.transactions.State().Find(id), transactions.OK)
			}
		})
	})
}

// TransactionCoordinators returns the coordinators of all transactional ids that this node coordinates now.
func (n *Node) TransactionCoordinators() (all []*transactions.Coordinator) {
	n.coordinate()
	for p := range n.hosted() {
		if p.transactions != nil {
			all = append(all, p.transactions)
		}
	}
	return all
}

// OffsetsPartition returns the partition that stores the offsets of a consumer group. The result `known` is
// false if this node does not know it yet.
func (n *Node) OffsetsPartition(group string) (_ transactions.Partition, known bool) {
	if s := n.Cluster(); s != nil {
		if t := s.Topic(GroupTopic); t != nil && t.Groups {
			return transactions.Partition{Topic: uint64(t.ID), Group: t.Group(n.groupPartition(group))}, true
		}
	}
	return transactions.Partition{}, false
}

// PermitRequest asks whether a transaction may write to a partition.
type PermitRequest struct {
	TransactionalID string
	Producer        transactions.Producer
	Partition       transactions.Partition
	// Add is true if the coordinator has to add the partition to the transaction (KIP-890). Otherwise the
	// client must have done that.
	Add     bool
	Timeout time.Duration // at most 5 s, which is also the default
}

// TransactionCode is the error code of Kafka's protocol with which a coordinator answers. 0 means success.
type TransactionCode = transactions.Code

// Permit asks the coordinator of a transaction, which may be any node. The function `done` is called once,
// unless the node is killed. If the coordinator does not answer, the code is CoordinatorNotAvailable. After
// any error, the permit is zero. If this node leads the partition, the wait ends with its leadership.
func (n *Node) Permit(r PermitRequest, done func(producer.Permit, TransactionCode)) {
	if p := n.byGroup[r.Partition.Group]; p != nil && p.replica != nil && p.leads() {
		done = p.permits.whileLeading(done)
	}
	c := transactions.Command{
		Kind: transactions.Verify, ID: r.TransactionalID, Producer: r.Producer, Partitions: []transactions.Partition{r.Partition},
		NowMs: n.clock.NowMs(), Spare: -1,
	}
	if r.Add {
		c.Kind = transactions.Add
	}
	n.onceEnabled(c.Kind, func(code transactions.Code) {
		spec := n.lookUp(GroupTopic, hashedPartition(c.ID))
		if code == transactions.OK && (spec == nil || !spec.Groups) {
			code = transactions.CoordinatorNotAvailable
		}
		if code != transactions.OK {
			done(producer.Permit{}, code)
			return
		}
		n.Execute(spec.Group, c.Encode(), min(orDefault(r.Timeout, groupTimeout), groupTimeout), func(o ProposeResponse) {
			a := transactions.Refused(transactions.CoordinatorNotAvailable)
			if o.Err == None {
				a = transactions.DecodeAnswer(o.Result.Data)
			}
			if a.Code != transactions.OK {
				done(producer.Permit{}, a.Code)
				return
			}
			done(producer.Permit{Coordinator: uint64(spec.Group), Index: o.Index, Fresh: a.Fresh}, a.Code)
		})
	})
}
