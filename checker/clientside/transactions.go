package clientside

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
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

// TransactionLimits returns how long abandoned transactions may stay open after the cluster has recovered, and how long
// the last commit of an id, or the last reading, may take. timeout is the longest one that producers choose.
func TransactionLimits(timeout time.Duration) (abandoned, last time.Duration) {
	return time.Duration(abortTime.Limit(2 * int64(timeout))), time.Duration(lastTransaction.Limit(8 * int64(timeout)))
}

// TransactionsExcused reports whether the transactions of a run cannot be settled and judged. lost says that the
// cluster has lost a part of what it knew about them, and short that a partition has too few replicas left to accept a
// marker.
func TransactionsExcused(found *runs.Findings, s *schedule.Schedule, lost, short bool) (excused bool) {
	for _, oracle := range transactionOracles {
		if oracle != OracleRoomForIDs || freshIDs.In(s) {
			excused = found.Excuses(oracle, transactionsLost, lost) || found.Excuses(oracle, markersRefused, short)
		}
	}
	return excused
}
