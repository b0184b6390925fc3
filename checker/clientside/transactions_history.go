package clientside

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Transactions is the history of the transactions of a run. Its times are logical, and 0 means never.
type Transactions struct {
	Found         *runs.Findings
	Source        string // the topic whose records the transactions copy
	OffsetsExpire bool   // the schedule lets committed offsets expire

	All   []*Transaction      // in the order in which they began
	Reads []map[int64]Reading // for each partition, by offset
	Final []int64             // the group's offsets at the end of the run; nil until they are known
}

// Program is a program with a transactional id. Several of its processes may run at a time.
type Program struct {
	Name   string
	Births []Birth
}

// Birth says when a process has asked for its first epoch, and when it got the answer.
type Birth struct{ Asked, Answered uint64 }

// Transaction is what a producer knows about one of its transactions.
type Transaction struct {
	Of       *Program
	Born     uint64 // when the producer had its first epoch
	Producer int64
	Epoch    int16
	Batches  []*Batch
	Offset   *Copied // nil if the transaction commits no offset

	Asked     uint64 // when the producer first asked for the commit
	Committed bool   // the commit was acknowledged
	Aborted   bool   // an abort was acknowledged, or every attempt to commit was refused
}

// String names the transaction.
func (x *Transaction) String() string {
	return fmt.Sprintf("the transaction of %s (producer %d, epoch %d, first sequence %d)",
		x.Of.Name, x.Producer, x.Epoch, x.Batches[0].Sequence)
}

// Batch is a batch of a transaction.
type Batch struct {
	Partition int32
	Sequence  int32
	Bytes     []byte
	Base      int64 // the acknowledged offset, or -1
}

// Copied says that a transaction moves the group's offset of a partition from From to From+1.
type Copied struct {
	Partition int32
	From      int64
}

// Reading says what a reader with read_committed has done with a record.
type Reading struct {
	Taken   uint64 // when it first got the record
	Skipped bool   // it has taken the record for an aborted one
}

// batchID identifies a batch of a transaction.
type batchID struct {
	partition int32
	producer  int64
	epoch     int16
	sequence  int32
}

// Judge compares what the clients know with the models of the partitions to which the transactions write.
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
	copies := make([][]int64, len(logs))
	owners := map[batchID]*Transaction{}
	for _, x := range q.All {
		committed := 0
		for _, b := range x.Batches {
			id := batchID{b.Partition, x.Producer, x.Epoch, b.Sequence}
			if other := owners[id]; other != nil {
				q.Found.Violate(OracleFencing, fmt.Sprintf("%v has the same epoch and sequences as %v", x, other))
			}
			if owners[id] = x; q.judgeBatch(x, b, stored[id], logs[b.Partition]) {
				committed++
			}
		}
		q.judgeOutcome(x, committed)
		if committed > 0 && x.Offset != nil {
			copies[x.Offset.Partition] = append(copies[x.Offset.Partition], x.Offset.From)
		}
	}
	for partition, from := range copies {
		q.judgeCopies(partition, from)
	}
}

// judgeBatch judges the copies of a batch that a log has, and what the reader has done with them. It reports
// whether the batch is committed.
func (q *Transactions) judgeBatch(x *Transaction, b *Batch, copies []*logmodel.Batch, log *logmodel.Partition) bool {
	committed := false
	for _, one := range copies {
		fate, problem, seen := log.FateAt(one.Base), "", false
		if fate == logmodel.Committed && committed {
			q.Found.Violate(OracleAtomic, fmt.Sprintf(
				"%v: a batch is committed twice in partition %d, the second time at offset %d",
				x, b.Partition, one.Base))
		}
		committed = committed || fate == logmodel.Committed
		for offset := one.Base; offset < one.Next; offset++ {
			read, got := q.Reads[b.Partition][offset]
			switch seen = seen || got; {
			case read.Taken != 0 && fate != logmodel.Committed:
				problem = "got it, although it was not committed"
			case read.Taken != 0 && read.Taken < x.Asked:
				problem = "got it before the commit was requested"
			case read.Skipped && fate == logmodel.Committed:
				problem = "skipped it, although it was committed"
			}
		}
		if seen {
			q.rule(OracleReadCommitted, problem, "%v has a batch at offset %d of partition %d: a reader %s",
				x, one.Base, b.Partition, problem)
		}
	}
	if b.Base >= 0 && !slices.ContainsFunc(copies, func(one *logmodel.Batch) bool { return one.Base == b.Base }) {
		q.Found.Violate(OracleAtomic, fmt.Sprintf(
			"%v: a batch was acknowledged with offset %d of partition %d, and is not there", x, b.Base, b.Partition))
	}
	return committed
}

// judgeOutcome judges a transaction of which the given number of batches are committed.
func (q *Transactions) judgeOutcome(x *Transaction, committed int) {
	problem := ""
	switch {
	case committed > 0 && committed < len(x.Batches):
		problem = fmt.Sprintf("%d of its %d batches are committed", committed, len(x.Batches))
	case committed == 0 && x.Committed:
		problem = "its commit was acknowledged, but its batches are not committed"
	case committed > 0 && x.Asked == 0:
		problem = "it is committed, although the producer has never asked for that"
	case committed > 0 && x.Aborted:
		problem = "it is committed, although the producer was told otherwise"
	}
	q.rule(OracleAtomic, problem, "%v: %s", x, problem)
	if !slices.ContainsFunc(x.Of.Births, func(b Birth) bool { return x.Born < b.Asked && b.Answered < x.Asked }) {
		return // no producer that had been replaced has asked for the commit
	}
	if problem = ""; committed > 0 {
		problem = "a later process had got its epoch before the commit was requested"
	}
	q.rule(OracleFencing, problem, "%v is committed, although %s", x, problem)
}

// judgeCopies gets the offsets of a partition that committed transactions have copied.
func (q *Transactions) judgeCopies(partition int, from []int64) {
	if q.Found.Excuses(OracleExactlyOnce, offsetsExpire, q.OffsetsExpire) {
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
	if final := q.Final; problem == "" && final != nil && final[partition] != int64(len(from)) {
		problem = fmt.Sprintf("%d records were copied, but the group's offset is %d", len(from), final[partition])
	}
	if problem != "" || len(from) > 0 {
		q.rule(OracleExactlyOnce, problem, "%s/%d: %s", q.Source, partition, problem)
	}
}

// Refused notes that a request of a process of p was refused, which had its first epoch at the time born. If a later
// process had asked for an epoch, that is a check: without the refusal, the replaced process would go on to commit.
func (q *Transactions) Refused(p *Program, born uint64) {
	if born != 0 && slices.ContainsFunc(p.Births, func(b Birth) bool { return born < b.Asked }) {
		q.Found.Count(OracleFencing, 1)
	}
}

// JudgeDescription judges the state in which a coordinator describes a transaction whose end it has acknowledged.
func (q *Transactions) JudgeDescription(p *Program, committed bool, state string) {
	want := []string{"PrepareAbort", "CompleteAbort"}
	if committed {
		want = []string{"PrepareCommit", "CompleteCommit"}
	}
	problem := ""
	if !slices.Contains(want, state) && state != "Empty" {
		problem = state
	}
	q.rule(OracleAtomic, problem, "the transaction of %s is described as %s after its end was acknowledged",
		p.Name, problem)
}

// JudgeAbandoned judges what is still open, or "", when abandoned transactions have had their time to end.
func (q *Transactions) JudgeAbandoned(open string, waited time.Duration) {
	q.rule(OracleTransactionsEnd, open, "%s, %v after the faults and after all producers have died", open, waited)
}

// rule counts a check, and reports a violation unless the problem is "".
func (q *Transactions) rule(oracle, problem, format string, args ...any) {
	if problem != "" {
		problem = fmt.Sprintf(format, args...)
	}
	q.Found.Rule(oracle, problem)
}
