package judge

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

const untilRepaired = "the replica is repaired or replaced"

// These excuses serve the oracles of several files. All others stand beside their oracles.
var (
	givenUp = excuse.Declare(excuse.Excuse{
		Name: "node-given-up",
		Oracles: []string{
			checker.Crash, OracleHonestErrors, OracleLogAnswers, OracleLogState, checker.Recency, checker.Membership,
		},
		When: "the cluster continues without the node", Until: excuse.EndOfRun,
	})
	continuedAlone = excuse.Declare(excuse.Excuse{
		Name: "continued-alone",
		Oracles: []string{
			OracleLogState, OracleLogAnswers, oraclePassedOn, oracleTransactionAge, checker.Compaction, checker.Retention,
			checker.SnapshotSafety, checker.TopicExists, oracleRehearsal,
		},
		When: "an operator has let one replica continue alone, which may lack committed entries", Until: excuse.EndOfRun,
	})
	dataDamaged = excuse.Declare(excuse.Excuse{
		Name: "data-damaged",
		Oracles: []string{
			checker.Crash, HonestDamage, OracleHonestErrors, OracleLogState, checker.Compaction, checker.ISRAccuracy,
			checker.Membership, checker.TopicExists, oracleCheckpointFiles, oracleRehearsal,
		},
		When: "a fault has damaged the journal of the node or the files of the replica", Until: untilRepaired,
	})
	diskErred = excuse.Declare(excuse.Excuse{
		Name: "disk-error", Oracles: []string{checker.Crash, HonestDamage, OracleHonestErrors},
		When: "the disk has returned an error to the process", Until: "the process exits",
	})
	foreignDisk = excuse.Declare(excuse.Excuse{
		Name: "foreign-disk", Oracles: []string{checker.Crash, HonestDamage, OracleHonestErrors, oracleRehearsal},
		When: "the machine has the disk of another one", Until: "it has its own disk again",
	})
	singleCopy = excuse.Declare(excuse.Excuse{
		Name: "single-copy", Oracles: []string{OracleHonestErrors, checker.Recency, checker.Retention},
		When: "the partition has no raft group, whose events would show the truth", Until: excuse.EndOfRun,
	})
	membersChange = excuse.Declare(excuse.Excuse{
		Name: "members-change", Oracles: []string{checker.ISRAccuracy, checker.Membership, checker.TopicExists},
		When: "the group changes from one set of voters to another", Until: "it has left the joint configuration",
	})
)

// excusesAll applies an excuse to each of its oracles, and returns `holds`. It is for something that all of them would
// have judged.
func (c *Judge) excusesAll(e *excuse.Excuse, holds bool) bool {
	for _, oracle := range e.Oracles {
		c.found.Excuses(oracle, e, holds)
	}
	return holds
}
