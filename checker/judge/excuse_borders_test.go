package judge

import (
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// borders has, for each excuse of the most important oracles, a violation that it covers and similar ones that it does
// not. TestImportantExcusesHaveBorderTests in sim/explore checks that none is missing.
var borders = []struct {
	excuse, oracle string
	inside         []step
	outside        [][]step
}{
	{
		excuse: "data-damaged", oracle: "crash",
		inside: []step{damageOf(1), fences(wal.ErrDamaged)},
		outside: [][]step{
			{damageOf(2), fences(wal.ErrDamaged)},
			{damageOf(1), repairOf(1), fences(wal.ErrDamaged)},
			{damageOf(0), repairOf(1), fences(wal.ErrDamaged)},
			{damageOf(1), fences(replica.ErrContradiction)},
			{damageOf(1), stopsItself(wal.ErrDamaged)},
		},
	},
	{
		excuse: "data-damaged", oracle: "crash",
		inside: []step{damageOf(0), repairOf(0), damageOf(0), (*scene).ceaseToServe, stopsItself(journal.ErrDamaged)},
		outside: [][]step{
			{damageOf(0), stopsItself(journal.ErrDamaged)},
			{damageOf(0), repairOf(0), (*scene).ceaseToServe, stopsItself(journal.ErrDamaged)},
			{damageOf(0), stopsItself(env.ErrIO)},
		},
	},
	{
		excuse: "disk-error", oracle: "crash",
		inside: []step{(*scene).failSync, stopsItself(env.ErrIO)},
		outside: [][]step{
			{(*scene).failSync, (*scene).restart, stopsItself(env.ErrIO)},
			{(*scene).failSync, fences(wal.ErrDamaged)},
		},
	},
	{
		excuse: "no-room", oracle: "crash",
		inside: []step{(*scene).fillDisk, cannotInstall(env.ErrNoSpace)},
		outside: [][]step{
			{(*scene).failSync, cannotInstall(env.ErrNoSpace)},
			{(*scene).fillDisk, (*scene).restart, cannotInstall(env.ErrNoSpace)},
			{(*scene).fillDisk, cannotInstall(wal.ErrSnapshot)},
			{(*scene).fillDisk, fences(env.ErrNoSpace)},
			{(*scene).fillDisk, stopsItself(env.ErrNoSpace)},
		},
	},
	{
		excuse: "foreign-disk", oracle: "crash",
		inside: []step{(*scene).swapDisks, stopsItself(journal.ErrForeign)},
		outside: [][]step{
			{stopsItself(journal.ErrForeign)},
			{(*scene).swapDisks, stopsItself(env.ErrIO)},
		},
	},
	{
		excuse: "node-given-up", oracle: "crash",
		inside: []step{(*scene).giveUp, fences(engine.ErrOutdated)},
		outside: [][]step{
			{fences(engine.ErrOutdated)},
			{(*scene).giveUp, fences(wal.ErrDamaged)},
		},
	},
	{
		excuse: "replica-unwanted", oracle: "crash",
		inside: []step{(*scene).loseVote, fences(replica.ErrRemoved)},
		outside: [][]step{
			{fences(replica.ErrRemoved)},
			{(*scene).loseVote, fences(wal.ErrDamaged)},
		},
	},
	{
		excuse: "replica-unwanted", oracle: "crash",
		inside: []step{(*scene).fillDisk, (*scene).loseVote, fences(wal.ErrNotFormatted)},
		outside: [][]step{
			{(*scene).fillDisk, fences(wal.ErrNotFormatted)},
			{(*scene).loseVote, fences(wal.ErrNotFormatted)},
			{(*scene).fillDisk, (*scene).loseVote, fences(wal.ErrDamaged)},
		},
	},
	{
		excuse: "before-lost-disk", oracle: "lost-write",
		inside: []step{losesWrite(faultNs), (*scene).loseOnlyCopy},
		outside: [][]step{
			{(*scene).loseOnlyCopy, losesWrite(faultNs + 1)},
		},
	},
	{
		excuse: "before-takeover", oracle: "lost-write",
		inside: []step{losesWrite(faultNs), (*scene).takeOver},
		outside: [][]step{
			{(*scene).takeOver, losesWrite(faultNs + 1)},
			{(*scene).requireAllReplicas, losesWrite(faultNs), (*scene).takeOver},
		},
	},
	{
		excuse: "since-old-copy", oracle: "lost-write",
		inside: []step{losesWrite(faultNs), (*scene).believeOldCopy},
		outside: [][]step{
			{losesWrite(faultNs - 1), (*scene).believeOldCopy},
		},
	},
	{
		excuse: "topic-deleted", oracle: "lost-write",
		inside: []step{losesWrite(1), deletesTopic("t")},
		outside: [][]step{
			{losesWrite(1), deletesTopic("other")},
		},
	},
	{
		excuse: "logs-unread", oracle: "lost-write",
		inside: []step{losesWrite(1), (*scene).leaveUnread},
		outside: [][]step{
			{losesWrite(1)},
			{emits(checker.EventRecovered, checker.EventProduceAcked), (*scene).leaveUnread},
		},
	},
	{
		excuse: "logs-unread", oracle: "lost-write",
		inside: []step{losesWrite(1), provenLost(0)},
		outside: [][]step{
			{losesWrite(1), provenLost(1)},
		},
	},
	{
		excuse: "before-lost-disk", oracle: "linearizability",
		inside: []step{readsStale(faultNs), (*scene).loseOnlyCopy},
		outside: [][]step{
			{(*scene).loseOnlyCopy, readsStale(faultNs + 1)},
		},
	},
	{
		excuse: "before-takeover", oracle: "linearizability",
		inside: []step{readsStale(faultNs), (*scene).takeOver},
		outside: [][]step{
			{(*scene).takeOver, readsStale(faultNs + 1)},
		},
	},
	{
		excuse: "since-old-copy", oracle: "linearizability",
		inside: []step{readsStale(faultNs), (*scene).believeOldCopy},
		outside: [][]step{
			{readsStale(faultNs - 1), (*scene).believeOldCopy},
		},
	},
	{
		excuse: "topic-deleted", oracle: "linearizability",
		inside: []step{readsStale(1), deletesTopic("t")},
		outside: [][]step{
			{readsStale(1), deletesTopic("other")},
		},
	},
	{
		excuse: "logs-unread", oracle: "linearizability",
		inside: []step{readsStale(1), (*scene).leaveUnread},
		outside: [][]step{
			{readsStale(1)},
		},
	},
	{
		excuse: "log-incomplete", oracle: "linearizability",
		inside: []step{readsStale(1), reportsLost(0, 1, 2)},
		outside: [][]step{
			{readsStale(1), reportsLost(1, 1, 2)},
		},
	},
	{
		excuse: "records-deleted", oracle: "lost-write",
		inside: []step{losesWrite(1), startsAt(2)},
		outside: [][]step{
			{losesWrite(1), startsAt(1)},
		},
	},
	{
		excuse: "records-compacted", oracle: "lost-write",
		inside: []step{losesWrite(1), compactsTo(2)},
		outside: [][]step{
			{losesWrite(1), compactsTo(1)},
		},
	},
	{
		excuse: "records-reported-lost", oracle: "lost-write",
		inside: []step{losesWrite(1), reportsLost(0, 0, 2)},
		outside: [][]step{
			{losesWrite(1), reportsLost(0, 0, 1)},
			{losesWrite(1), reportsLost(0, 1, 2)},
		},
	},
	{
		excuse: "start-unseen", oracle: "lost-write",
		inside: []step{emits(checker.EventProduceAcked)},
		outside: [][]step{
			{emits(checker.EventRecovered, checker.EventProduceAcked)},
		},
	},
}

func violates(r checker.Report, oracle string) bool {
	return slices.ContainsFunc(r.Violations, func(v checker.Violation) bool { return v.Oracle == oracle })
}

func TestViolationsJustOutsideAnExcuseAreReported(t *testing.T) {
	for _, b := range borders {
		t.Run(b.oracle+"/"+b.excuse, func(t *testing.T) {
			report, _ := play(b.inside...)
			applied := slices.ContainsFunc(report.Excused, func(c excuse.Cost) bool { return c.Oracle == b.oracle && c.Excuse == b.excuse })
			if !applied || violates(report, b.oracle) {
				t.Errorf("inside, the excuses are %v and the violations %v", report.Excused, report.Violations)
			}
			if len(b.outside) == 0 {
				t.Error("there is no case outside")
			}
			for i, steps := range b.outside {
				if report, _ := play(steps...); !violates(report, b.oracle) {
					t.Errorf("case %d outside is not reported: the excuses are %v and the violations %v", i, report.Excused, report.Violations)
				}
			}
		})
	}
}
