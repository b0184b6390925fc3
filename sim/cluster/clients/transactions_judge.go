package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// These are the oracles for transactions. They look for the anomalies that Jepsen has found in Kafka and its
// kin: aborted and intermediate reads, torn transactions, lost and doubled writes, and transactions that hang.
var (
	OracleAtomic = runs.Declare(runs.Transactions, checker.Oracle{
		Name:    "atomic-transactions",
		About:   "all batches of a transaction are committed, each once, or none is; they are if the commit was acknowledged, and only if it was requested and not refused",
		Meaning: "A transaction was torn, lost or stored twice, or was committed against the will of its producer.",
	})
	OracleReadCommitted = runs.Declare(runs.Transactions, checker.Oracle{
		Name:    "read-committed",
		About:   "a reader with read_committed gets no record that is aborted, or whose commit was not requested yet, and skips no committed one",
		Meaning: "A reader got a record that it must not see, or missed one.",
	})
	OracleFencing = runs.Declare(runs.Transactions, checker.Oracle{
		Name:    "fencing",
		About:   "once a new producer has got its epoch, earlier ones with the same transactional id commit nothing",
		Meaning: "A producer that had been replaced committed a transaction.",
	})
	OracleExactlyOnce = runs.Declare(runs.Transactions, checker.Oracle{
		Name:    "exactly-once",
		About:   "members of a group that commit their offsets in transactions copy each record exactly once, and the group's offsets say how far",
		Meaning: "Offsets and records of a transaction did not become visible together, or two members copied the same record.",
	})
	OracleTransactionsEnd = runs.Declare(runs.Transactions, checker.Oracle{
		Name:    "transactions-end",
		About:   "an abandoned transaction ends soon after its timeout, readers then reach the end of the log, and its id can commit again",
		Meaning: "A transaction hangs, so readers or producers wait forever.",
	})
)

var transactionOracles = []string{OracleAtomic, OracleReadCommitted, OracleFencing, OracleExactlyOnce, OracleTransactionsEnd, OracleRoomForIDs}

var (
	transactionsLost = excuse.Declare(excuse.Excuse{
		Name: "transactions-lost", Oracles: transactionOracles,
		When: "a node has continued alone after the loss of a majority, or a topic that transactions need is gone", Until: excuse.EndOfRun,
	})
	markersRefused = excuse.Declare(excuse.Excuse{
		Name: "markers-refused", Oracles: transactionOracles,
		When: "a partition has too few replicas left to accept the end of a transaction", Until: excuse.EndOfRun,
	})
	offsetsExpire = excuse.Declare(excuse.Excuse{
		Name: "offsets-expire", Oracles: []string{OracleExactlyOnce},
		When: "the schedule lets committed offsets expire", Until: excuse.EndOfRun,
	})
	// abortTime has the timeout twice, because a new coordinator whose clock is wrong may begin it again.
	abortTime = excuse.Declare(excuse.Excuse{
		Name: "transaction-timeout", Oracles: []string{OracleTransactionsEnd},
		When: "the cluster has only just recovered, and abandoned transactions are still open", For: 15 * time.Second, Plus: "twice the timeout of transactions",
	})
	lastTransaction = excuse.Declare(excuse.Excuse{
		Name: "last-transaction", Oracles: []string{OracleTransactionsEnd},
		When: "the last commit of an id, or the last reading, is still in progress", For: time.Minute, Plus: "eight times the timeout of transactions",
	})
)

// Excused reports whether the transactions of a run cannot be settled and judged. `lost` says that the cluster has lost a
// part of what it knew about them, and `short` that a partition has too few replicas left to accept a marker.
func (q *Transactions) Excused(lost, short bool) (excused bool) {
	for _, oracle := range transactionOracles {
		if oracle != OracleRoomForIDs || q.fresh != nil {
			excused = q.c.Excuses().Excuses(oracle, transactionsLost, lost) || q.c.Excuses().Excuses(oracle, markersRefused, short)
		}
	}
	return excused
}

// batchID identifies a batch of a transaction.
type batchID struct {
	partition int32
	producer  int64
	epoch     int16
	sequence  int32
}

// Judge compares what the clients know with the models of the partitions of TransactionTopic.
func (q *Transactions) Judge(logs []*logmodel.Partition) {
	stored := map[batchID][]*logmodel.Batch{}
	for partition, log := range logs {
		all := log.Batches()
		for i := range all {
			if b := &all[i]; !b.Control {
				id := batchID{int32(partition), b.Producer, b.ProducerEpoch, b.Sequence}
				stored[id] = append(stored[id], b)
			}
		}
	}
	copies, owners := make([][]int64, len(logs)), map[batchID]*transaction{}
	for _, x := range q.all {
		committed := 0
		for _, b := range x.batches {
			id := batchID{b.partition, x.producer, x.epoch, b.sequence}
			if other := owners[id]; other != nil {
				q.c.Violate(OracleFencing, fmt.Sprintf("%v has the same epoch and sequences as %v", x, other), "")
			}
			if owners[id] = x; q.judgeBatch(x, b, stored[id], logs[b.partition]) {
				committed++
			}
		}
		q.judgeOutcome(x, committed)
		if committed > 0 && x.offset != nil {
			copies[x.offset.partition] = append(copies[x.offset.partition], x.offset.from)
		}
	}
	for partition, from := range copies {
		q.judgeCopies(partition, from)
	}
}

// judgeBatch judges the copies of a batch that a log has, and what the reader has done with them. It reports
// whether the batch is committed.
func (q *Transactions) judgeBatch(x *transaction, b *transactionalBatch, copies []*logmodel.Batch, log *logmodel.Partition) (committed bool) {
	for _, one := range copies {
		fate, problem, seen := log.FateAt(one.Base), "", false
		if fate == logmodel.Committed && committed {
			q.c.Violate(OracleAtomic, fmt.Sprintf("%v: a batch is committed twice in partition %d, the second time at offset %d", x, b.partition, one.Base), "")
		}
		committed = committed || fate == logmodel.Committed
		for offset := one.Base; offset < one.Next; offset++ {
			read, got := q.reader.reads[b.partition][offset]
			switch seen = seen || got; {
			case read.taken != 0 && fate != logmodel.Committed:
				problem = "got it, although it was not committed"
			case read.taken != 0 && read.taken < x.asked:
				problem = "got it before the commit was requested"
			case read.skipped && fate == logmodel.Committed:
				problem = "skipped it, although it was committed"
			}
		}
		if seen {
			q.rule(OracleReadCommitted, problem, "%v has a batch at offset %d of partition %d: a reader %s", x, one.Base, b.partition, problem)
		}
	}
	if b.base >= 0 && !slices.ContainsFunc(copies, func(one *logmodel.Batch) bool { return one.Base == b.base }) {
		q.c.Violate(OracleAtomic, fmt.Sprintf("%v: a batch was acknowledged with offset %d of partition %d, and is not there", x, b.base, b.partition), "")
	}
	return committed
}

// judgeOutcome judges a transaction of which the given number of batches are committed.
func (q *Transactions) judgeOutcome(x *transaction, committed int) {
	problem := ""
	switch {
	case committed > 0 && committed < len(x.batches):
		problem = fmt.Sprintf("%d of its %d batches are committed", committed, len(x.batches))
	case committed == 0 && x.committed:
		problem = "its commit was acknowledged, but its batches are not committed"
	case committed > 0 && x.asked == 0:
		problem = "it is committed, although the producer has never asked for that"
	case committed > 0 && x.aborted:
		problem = "it is committed, although the producer was told otherwise"
	}
	q.rule(OracleAtomic, problem, "%v: %s", x, problem)
	if !slices.ContainsFunc(x.id.births, func(b birth) bool { return x.born < b.asked && b.answered < x.asked }) {
		return // no producer that had been replaced has asked for the commit
	}
	if problem = ""; committed > 0 {
		problem = "a later process had got its epoch before the commit was requested"
	}
	q.rule(OracleFencing, problem, "%v is committed, although %s", x, problem)
}

// judgeCopies gets the offsets of a partition that committed transactions have copied.
func (q *Transactions) judgeCopies(partition int, from []int64) {
	if q.c.Excuses().Excuses(OracleExactlyOnce, offsetsExpire, q.c.Schedule().Engine.OffsetRetentionNs > 0) {
		return
	}
	slices.Sort(from)
	problem := ""
	for i, offset := range from {
		if problem == "" && offset < int64(i) {
			problem = fmt.Sprintf("the record at offset %d was copied twice", offset)
		} else if problem == "" && offset > int64(i) {
			problem = fmt.Sprintf("the record at offset %d was never copied", i)
		}
	}
	if final := q.reader.final; problem == "" && final != nil && final[partition] != int64(len(from)) {
		problem = fmt.Sprintf("%d records were copied, but the group's offset is %d", len(from), final[partition])
	}
	if problem != "" || len(from) > 0 {
		q.rule(OracleExactlyOnce, problem, "%s/%d: %s", Topic, partition, problem)
	}
}
