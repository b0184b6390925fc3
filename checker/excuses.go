package checker

import (
	"time"

	"github.com/lockstep-log/lockstep/checker/excuse"
)

// The excuses of the oracles that judge a history.
var (
	recordsDeleted = excuse.Declare(excuse.Excuse{
		Name: "records-deleted", Oracles: []string{LostWrite, AbortedRead, ReplicasEqual},
		When: "the records were deleted before the end of the run", Until: excuse.EndOfRun,
	})
	recordsCompacted = excuse.Declare(excuse.Excuse{
		Name: "records-compacted", Oracles: []string{LostWrite, AbortedRead, ReplicasEqual, Retention},
		When: "compaction may have removed the records", Until: excuse.EndOfRun,
	})
	recordsReportedLost = excuse.Declare(excuse.Excuse{
		Name: "records-reported-lost", Oracles: []string{LostWrite, GaplessOffsets},
		When: "a partition with a single copy reports the records as lost", Until: excuse.EndOfRun,
	})
	logIncomplete = excuse.Declare(excuse.Excuse{
		Name:    "log-incomplete",
		Oracles: []string{AbortedRead, MonotoneHighWatermark, Linearizability, Retention, ProducerOrder, Compaction},
		When:    "a partition with a single copy has lost a part of its log", Until: excuse.EndOfRun,
	})
	tombstoneUnacknowledged = excuse.Declare(excuse.Excuse{
		Name: "tombstone-unacknowledged", Oracles: []string{Compaction},
		When: "a tombstone for the key was sent and not acknowledged", Until: excuse.EndOfRun,
	})
)

// The excuses of the oracles that judge events.
var (
	startUnseen = excuse.Declare(excuse.Excuse{
		Name: "start-unseen",
		Oracles: []string{
			ElectionSafety, StateMachineSafety, Durability, RecoveredState, LostWrite, GaplessOffsets, Configuration,
			FencedSpeaks, SnapshotSafety, Retention, StoredCommit, Membership, Rest,
		},
		When: "the events lack the start of the replica, or of one of the group's first members", Until: "they have started",
	})
	entriesUnknown = excuse.Declare(excuse.Excuse{
		Name: "entries-unknown", Oracles: []string{RecoveredState, StoredCommit},
		When: "the replica has replaced entries that no event has shown", Until: "it restarts or installs a snapshot",
	})
	votedSince = excuse.Declare(excuse.Excuse{
		Name: "voted-since", Oracles: []string{ElectionSafety},
		When: "a voter has already voted in a later term, so its vote for the new leader is not known", Until: "the next election",
	})
	commitAtStop = excuse.Declare(excuse.Excuse{
		Name: "commit-at-stop", Oracles: []string{StateMachineSafety},
		When: "the last thing that a follower did before it stopped was to commit", Until: "it starts again",
	})
	acknowledgementOvertaken = excuse.Declare(excuse.Excuse{
		Name: "acknowledgement-overtaken", Oracles: []string{Durability},
		When: "a follower acknowledges entries after it has entered a newer term, which may have replaced them", Until: "it acknowledges in that term",
	})
	oldCopyCounted = excuse.Declare(excuse.Excuse{
		Name: "old-copy-counted", Oracles: []string{Durability},
		When:  "the quorum of an entry needs a replica on an old copy of a disk, which other nodes could not recognize",
		Until: "that replica is replaced",
	})
	snapshotStaged = excuse.Declare(excuse.Excuse{
		Name: "snapshot-staged", Oracles: []string{StoredCommit},
		When: "the replica may have installed a snapshot that it has not reported yet", Until: "it reports the snapshot or commits beyond it",
	})
	groupTakenOver = excuse.Declare(excuse.Excuse{
		Name: "group-taken-over", Oracles: []string{Membership},
		When: "one replica has continued the group alone after the loss of a majority", Until: excuse.EndOfRun,
	})
	// lateGrant lasts twice the PeerTimeout of package quiet, within which the nodes must have been in contact, and a
	// second more for clocks that are wrong.
	lateGrant = excuse.Declare(excuse.Excuse{
		Name: "late-permission-to-rest", Oracles: []string{Rest},
		When: "the permission arrives after the leader has replaced it", For: 3 * time.Second,
	})
	damageUnrepairable = excuse.Declare(excuse.Excuse{
		Name: "damage-unrepairable", Oracles: []string{DamageRepaired},
		When: "the damaged bytes are gone, or the node cannot be expected to repair them", Until: excuse.EndOfRun,
	})
)

// excused applies an excuse for one of this package's oracles, and returns `holds`.
func (t *tally) excused(o oracle, e *excuse.Excuse, holds bool) bool {
	return holds && t.excuses.Excuses(oracleTable[o].Name, e, holds)
}

// sawStart reports whether the events are known from the start, which `whole` says. If not, the oracle skips a check.
func (t *tally) sawStart(o oracle, whole bool) bool { return !t.excused(o, startUnseen, !whole) }

// removed reports whether the final log cannot show what was at the offsets from `from` up to, but not including, `to`.
// The oracle then skips a check.
func (j *judge) removed(o oracle, p *partition, from, to int64) bool {
	return j.excused(o, recordsDeleted, to <= p.log.StartOffset) || j.excused(o, recordsCompacted, p.compactedAway(from, to))
}
