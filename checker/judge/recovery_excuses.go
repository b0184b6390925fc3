package judge

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
)

// The time limits of the oracle convergence. The run waits for so long.
var (
	// BootTime limits the formatting of all nodes, their first start, and the creation of the load's topics.
	BootTime = excuse.Declare(excuse.Excuse{
		Name: "boot-time", Oracles: []string{checker.Convergence}, When: "the cluster has only just begun a step of its first start", For: 30 * time.Second,
	})
	// ReadTime limits one read when the logs are read at the end.
	ReadTime = excuse.Declare(excuse.Excuse{
		Name: "read-time", Oracles: []string{checker.Convergence, checker.ReplicasEqual},
		When: "a read at the end of the run has only just begun", For: 10 * time.Minute,
	})
	// DigestTime limits for how long the digests of a group are computed again, because a replica has changed meanwhile.
	DigestTime = excuse.Declare(excuse.Excuse{
		Name: "digest-attempts", Oracles: []string{checker.ReplicasEqual},
		When: "a replica changes or is repaired while the digests of its group are computed", UpTo: 200, Unit: "attempts",
	})
	recoveryTime = excuse.Declare(excuse.Excuse{
		Name: "recovery-time", Oracles: []string{
			checker.Convergence, checker.DamageRepaired, checker.ReplicasEqual,
			oraclePlacement, oracleTimelyRecovery,
		},
		When: "the faults, or the last step after them, have only just ended, or the last batch that no disk had " +
			"whole was only just deleted",
		Plus: "the schedule's healNs, which starts over with each of ten plans to rebalance, the time for moves and " +
			"copies that the schedule slows down, the round trips and syncs for the snapshots that replicas fetch, " +
			"half of healNs after damage was last seen, and half of healNs after the last deletion by retention. " +
			"Damage counts for as long as two passes of the scrub take. Deletions count if the cluster has " +
			"recovered once during the wait, and for at most as long as the load lasted",
	})
)

// What need not recover.
var (
	unrecoverable = excuse.Declare(excuse.Excuse{
		Name: "unrecoverable", Oracles: []string{checker.Convergence, checker.ReplicasEqual},
		When: "the schedule allows any damage, and the disks prove that no correct system could recover the group, " +
			"or the metadata without which it does not work",
		Until: excuse.EndOfRun,
	})
	anyDamage = excuse.Declare(excuse.Excuse{
		Name: "any-damage", Oracles: append([]string{checker.DamageRepaired}, dutyOracles...),
		When: "disks are damaged, and the schedule allows so much of that that no good copy may be left", Until: "all replicas are repaired or replaced",
	})
	noScrub = excuse.Declare(excuse.Excuse{
		Name: "no-scrub", Oracles: []string{checker.Convergence, checker.DamageRepaired},
		When: "a file is damaged, and nodes do not scrub their files, so that they may never find that", Until: "the running process has found it",
	})
	harmlessDamage = excuse.Declare(excuse.Excuse{
		Name: "harmless-damage", Oracles: []string{checker.Convergence},
		When: "the damage is in an index, in a deleted or the newest segment, or beneath newer bytes in the page cache", Until: "the node needs these bytes",
	})
	writtenOver = excuse.Declare(excuse.Excuse{
		Name: "written-over", Oracles: []string{checker.DamageRepaired},
		When: "a later process has written the damaged bytes of a segment again", Until: "they are synced or lost",
	})
	onlyCopyDamaged = excuse.Declare(excuse.Excuse{
		Name: "only-copy-damaged", Oracles: []string{checker.Convergence},
		When: "the only copy of an unreplicated log was damaged or lost, and the log says so", Until: "the log serves again",
	})
	onlyQuorum = excuse.Declare(excuse.Excuse{
		Name: "only-quorum-healed", Oracles: []string{checker.Convergence},
		When: "only a quorum of the nodes is healed, so that the others, changes of the metadata, readiness and quiescence need not recover", Until: "all nodes are healed",
	})
	tooFewNodes = excuse.Declare(excuse.Excuse{
		Name: "too-few-nodes", Oracles: []string{checker.Convergence, OracleDeadlines},
		When: "too few nodes are left for the replicas or the min ISR of a partition", Until: "nodes are added",
	})
	damagedSettings = excuse.Declare(excuse.Excuse{
		Name: "settings-after-damage", Oracles: []string{checker.Convergence},
		When: "a log with outdated settings is on a disk that was damaged", Until: untilRepaired,
	})
	filesUnknown = excuse.Declare(excuse.Excuse{
		Name: "files-unknown", Oracles: []string{checker.Convergence},
		When:  "it is not known which files a replica needs, because it is being compacted, is unreplicated, or has the user's own state machine",
		Until: "the compaction ends, if that is the reason",
	})
)
