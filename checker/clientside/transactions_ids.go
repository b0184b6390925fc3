package clientside

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// OracleRoomForIDs is the oracle for coordinators that have as many transactional ids as they may.
var OracleRoomForIDs = runs.Declare(freshIDs, checker.Oracle{
	Name:    "room-for-ids",
	About:   "a transactional id makes room for a new one when it has finished longer ago than the longest timeout, and not before",
	Meaning: "A program could not repeat a recent commit, or got no new transactional id although the old ones were of no use.",
})

var freshIDs = runs.Subject{Runs: "runs with a new id for each transaction", In: func(s *schedule.Schedule) bool {
	return s.Workload.FreshIDs && s.Workload.TransactionalIDs > 0
}}

var (
	clocksFarApart = excuse.Declare(excuse.Excuse{
		Name: "clocks-far-apart", Oracles: []string{OracleRoomForIDs},
		When: "two clocks are or were more than a minute apart", Until: excuse.EndOfRun,
		EngineLimit: true,
	})
	idForgottenEarly = excuse.Declare(excuse.Excuse{
		Name: "id-forgotten-early", Oracles: []string{OracleRoomForIDs},
		When: "an id is forgotten too early", Plus: "as much as two clocks are or were apart",
		EngineLimit: true,
	})
	roomTime = excuse.Declare(excuse.Excuse{
		Name: "room-for-new-ids", Oracles: []string{OracleRoomForIDs},
		When: "new ids are refused just after the last transaction has ended", For: 30 * time.Second, Plus: "twice the timeout of transactions and twice the difference of the clocks",
	})
)

// RepeatedCommits has the answers to commits that a program has repeated, each with a transactional id of its own.
type RepeatedCommits struct {
	answered uint64
	lost     string        // the youngest id whose commit could not be repeated, or ""
	lostAt   time.Duration // at most this long after its end
}

// Answered notes an answer that came at most the time age after the end of the transaction.
func (r *RepeatedCommits) Answered(id string, age time.Duration, forgotten bool) {
	r.answered++
	if forgotten && (r.lost == "" || age < r.lostAt) {
		r.lost = id
		r.lostAt = age
	}
}

// Judge checks that no id was forgotten before the longest timeout of transactions, or its expiry. wrong is how far
// apart the times of day of two nodes may have been. Judge returns within which time new ids must be accepted now, or
// false if the run is excused.
func (r *RepeatedCommits) Judge(found *runs.Findings, timeout, expiry, wrong time.Duration) (time.Duration, bool) {
	if found.Excuses(OracleRoomForIDs, clocksFarApart, wrong > time.Minute) {
		return 0, false
	}
	stays := timeout
	if expiry > 0 {
		stays = min(stays, expiry)
	}
	found.Count(OracleRoomForIDs, r.answered+1)
	early := stays - r.lostAt
	if r.lost != "" && early > 0 && !found.Allows(OracleRoomForIDs, idForgottenEarly, int64(early), int64(wrong)) {
		found.Violate(OracleRoomForIDs,
			fmt.Sprintf("%s was forgotten %v after its commit, but must stay for %v", r.lost, r.lostAt, stays))
	}
	return time.Duration(roomTime.Limit(int64(2 * (timeout + wrong)))), true
}
