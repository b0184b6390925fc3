package clients

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
)

// These are the oracles for transactions. They look for the anomalies that Jepsen has found in Kafka and its
// kin: aborted and intermediate reads, torn transactions, lost and doubled writes, and transactions that hang.
var (
	OracleAtomic = checker.Declare(checker.Oracle{
		Name: "atomic-transactions", Unless: afterLoss,
		About:   "all batches of a transaction are committed, each once, or none is; they are if the commit was acknowledged, and only if it was requested and not refused",
		Meaning: "A transaction was torn, lost or stored twice, or was committed against the will of its producer.",
	})
	OracleReadCommitted = checker.Declare(checker.Oracle{
		Name: "read-committed", Unless: afterLoss,
		About:   "a reader with read_committed gets no record that is aborted, or whose commit was not requested yet, and skips no committed one",
		Meaning: "A reader got a record that it must not see, or missed one.",
	})
	OracleFencing = checker.Declare(checker.Oracle{
		Name: "fencing", Unless: afterLoss,
		About:   "once a new producer has got its epoch, earlier ones with the same transactional id commit nothing",
		Meaning: "A producer that had been replaced committed a transaction.",
	})
	OracleExactlyOnce = checker.Declare(checker.Oracle{
		Name: "exactly-once", Unless: afterLoss + ", or offsets expire",
		About:   "members of a group that commit their offsets in transactions copy each record exactly once, and the group's offsets say how far",
		Meaning: "Offsets and records of a transaction did not become visible together, or two members copied the same record.",
	})
	OracleTransactionsEnd = checker.Declare(checker.Oracle{
		Name: "transactions-end", Unless: afterLoss,
		About:   "an abandoned transaction ends soon after its timeout, readers then reach the end of the log, and its id can commit again",
		Meaning: "A transaction hangs, so readers or producers wait for ever.",
	})
)

const afterLoss = "a node has continued alone after the loss of a majority"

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
		fate, problem := log.FateAt(one.Base), ""
		if fate == logmodel.Committed && committed {
			q.c.Violate(OracleAtomic, fmt.Sprintf("%v: a batch is committed twice in partition %d, the second time at offset %d", x, b.partition, one.Base), "")
		}
		committed = committed || fate == logmodel.Committed
		for offset := one.Base; offset < one.Next; offset++ {
			switch read := q.reader.reads[b.partition][offset]; {
			case read.taken != 0 && fate != logmodel.Committed:
				problem = "got it, although it was not committed"
			case read.taken != 0 && read.taken < x.asked:
				problem = "got it before the commit was requested"
			case read.skipped && fate == logmodel.Committed:
				problem = "skipped it, although it was committed"
			}
		}
		q.rule(OracleReadCommitted, problem, "%v has a batch at offset %d of partition %d: a reader %s", x, one.Base, b.partition, problem)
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
	if committed == 0 {
		return
	}
	problem = ""
	if slices.ContainsFunc(x.id.births, func(b birth) bool { return x.born < b.asked && b.answered < x.asked }) {
		problem = "a later process had got its epoch before the commit was requested"
	}
	q.rule(OracleFencing, problem, "%v is committed, although %s", x, problem)
}

// judgeCopies gets the offsets of a partition that committed transactions have copied.
func (q *Transactions) judgeCopies(partition int, from []int64) {
	if q.c.Schedule().Engine.OffsetRetentionNs > 0 {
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
	q.rule(OracleExactlyOnce, problem, "%s/%d: %s", Topic, partition, problem)
}
