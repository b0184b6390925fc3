package transactions

import (
	"cmp"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Code is an error code of Kafka's protocol.
type Code int16

// These are the error codes that a coordinator returns.
const (
	OK                        Code = 0
	CoordinatorNotAvailable   Code = 15
	NotCoordinator            Code = 16
	InvalidRequest            Code = 42
	PolicyViolation           Code = 44
	InvalidTxnState           Code = 48
	InvalidProducerIDMapping  Code = 49
	InvalidTransactionTimeout Code = 50
	ConcurrentTransactions    Code = 51
	ProducerFenced            Code = 90
)

// Producer identifies one instance of a producer.
type Producer struct {
	ID    int64
	Epoch int16
}

// Nobody stands for no producer.
var Nobody = Producer{-1, -1}

// lastEpoch is the highest epoch, as in Kafka. After it, the producer gets a new id.
const lastEpoch = math.MaxInt16 - 1

// Partition is a partition that takes part in a transaction. It may be one that stores consumer groups.
type Partition struct {
	Topic uint64 // id of the topic
	Group env.GroupID
}

func (p Partition) compare(q Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, q.Topic), cmp.Compare(p.Group, q.Group))
}

// Phase says how far the newest transaction of a transactional id has come.
type Phase uint8

// The phases have Kafka's names. Their numbers are stored, so they must not change.
const (
	Empty         Phase = iota // the producer has begun no transaction yet
	Ongoing                    // the producer writes
	PrepareCommit              // the decision is made, and markers are missing
	PrepareAbort
	CompleteCommit // all partitions have their markers
	CompleteAbort
)

// String returns Kafka's name of the phase.
func (p Phase) String() string {
	return [...]string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"}[p]
}

func (p Phase) preparing() bool { return p == PrepareCommit || p == PrepareAbort }
func (p Phase) active() bool    { return p == Ongoing || p.preparing() }

// ended reports whether the decision is made, and is the given one.
func (p Phase) ended(commit bool) bool {
	if commit {
		return p == PrepareCommit || p == CompleteCommit
	}
	return p == PrepareAbort || p == CompleteAbort
}

// Transaction is the replicated state of a transactional id.
type Transaction struct {
	ID       string
	Producer Producer // the only producer that may write
	// Last is what Producer was before its epoch rose, if the same instance may not have learned the new
	// epoch: the answer was lost, or the coordinator has aborted a transaction by itself. Otherwise it is
	// Nobody.
	Last      Producer
	Used      bool // a transaction has ended in the present epoch
	TimeoutMs int32

	Phase   Phase
	Since   uint64 // index of the entry that began the phase
	SinceMs int64  // time of day of that entry
	StartMs int64  // time of day at which the newest transaction began; -1 in the phase Empty

	Ran        Producer    // who has written the newest transaction
	Partitions []Partition // sorted; empty unless the transaction is ongoing, or markers are missing
}

func (t *Transaction) enter(p Phase, c *Command, index uint64) {
	t.Phase, t.Since, t.SinceMs = p, index, c.NowMs
	if !p.active() {
		t.Partitions = nil
	}
	if p == Empty {
		t.StartMs = -1
	}
}

// bump fences the producer by a new epoch. If the result is false, nothing has changed, because the epochs are
// used up and the command has no spare id.
func (t *Transaction) bump(c *Command, last Producer) bool {
	switch {
	case t.Producer.Epoch < lastEpoch:
		t.Producer.Epoch++
	case c.Spare >= 0:
		t.Producer = Producer{ID: c.Spare}
	default:
		return false
	}
	t.Last, t.Used = last, false
	return true
}

// init gives the transactional id to a new instance of the producer. If the command names a producer, that
// instance only wants a new epoch (KIP-360).
func (t *Transaction) init(c *Command, index uint64) Code {
	repeated := c.Producer != Nobody && c.Producer == t.Last
	switch {
	case c.Producer != Nobody && c.Producer != t.Producer && !repeated:
		return ProducerFenced
	case t.Phase.preparing():
		return ConcurrentTransactions
	case t.Phase == Ongoing:
		if t.bump(c, c.Producer) {
			t.enter(PrepareAbort, c, index)
		}
		return ConcurrentTransactions
	case !repeated && !t.bump(c, c.Producer):
		return ConcurrentTransactions
	}
	t.TimeoutMs = c.TimeoutMs
	t.enter(Empty, c, index)
	return OK
}

// identify returns an error code unless p is the producer that may write.
func (t *Transaction) identify(p Producer) Code {
	switch {
	case p == t.Producer:
		return OK
	case p.ID == t.Producer.ID, p == t.Last && p != Nobody:
		return ProducerFenced
	default:
		return InvalidProducerIDMapping
	}
}

// add adds partitions to the ongoing transaction, and begins one if there is none. For the command Verify,
// it only checks that they were added.
func (t *Transaction) add(c *Command, index uint64) Code {
	if code := t.identify(c.Producer); code != OK {
		return code
	}
	if t.Phase.preparing() {
		return ConcurrentTransactions
	}
	for _, p := range c.Partitions {
		at, found := slices.BinarySearchFunc(t.Partitions, p, Partition.compare)
		switch {
		case found:
			continue
		case c.Kind == Verify:
			return InvalidTxnState
		case t.Phase != Ongoing:
			t.Ran, t.Last, t.StartMs = t.Producer, Nobody, c.NowMs
			t.enter(Ongoing, c, index)
		}
		t.Partitions = slices.Insert(t.Partitions, at, p)
	}
	return OK
}

// end commits or aborts the ongoing transaction.
func (t *Transaction) end(c *Command, index uint64) Code {
	if c.NewEpoch && c.Producer == t.Last && c.Producer != Nobody { // the epoch has already risen
		switch {
		case t.Phase.ended(c.Commit):
			return OK
		case t.Phase.ended(true):
			return InvalidTxnState
		}
	}
	if code := t.identify(c.Producer); code != OK {
		return code
	}
	next := PrepareAbort
	switch {
	case t.Phase == Ongoing && c.Commit:
		next = PrepareCommit
	case t.Phase == Ongoing:
	case !c.NewEpoch && t.Phase.ended(c.Commit):
		return OK // the request is repeated
	case !c.NewEpoch, c.Commit:
		return InvalidTxnState
	case t.Phase.preparing():
		return ConcurrentTransactions
	default:
		// No partition was added, but a batch may still be on its way. The new epoch keeps it out.
		next, t.StartMs = CompleteAbort, c.NowMs
	}
	if !c.NewEpoch {
		t.Used = true
	} else if !t.bump(c, c.Producer) {
		return ConcurrentTransactions
	}
	t.enter(next, c, index)
	return OK
}

// advance ends the phase that the command is for: the timeout is over, or all markers have arrived.
func (t *Transaction) advance(c *Command, index uint64) Code {
	switch {
	case c.Since != t.Since:
	case t.Phase == PrepareCommit:
		t.enter(CompleteCommit, c, index)
	case t.Phase == PrepareAbort:
		t.enter(CompleteAbort, c, index)
	case t.Phase == Ongoing && t.bump(c, t.Producer):
		t.enter(PrepareAbort, c, index)
	}
	return OK
}
