package clientside

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// OracleAdministration is the oracle for administrative requests. Only one client changes the things that
// it judges, so it knows what each answer must be.
var OracleAdministration = runs.Declare(runs.Administration, checker.Oracle{
	Name: "administration", About: "an administrator is told what its acknowledged requests have made of topics, settings, users, access rules and quotas",
	Meaning: "A request of an administrator was answered wrongly, or its effect was lost.",
})

// These are the excuses of that oracle. The administrator applies the exported ones where it reads an answer.
var (
	unansweredChange = excuse.Declare(excuse.Excuse{
		Name: "change-unanswered", Oracles: []string{OracleAdministration},
		When: "a request got no final answer, so it may or may not have taken effect", Until: "an answer shows the value",
	})
	// lateEffect lasts as long as a message can wait in a node that is paused, or in a link that is clogged.
	lateEffect = excuse.Declare(excuse.Excuse{
		Name: "change-late", Oracles: []string{OracleAdministration},
		When: "a request without an answer takes effect after a later one", For: 30 * time.Second,
	})
	OldMetadata = excuse.Declare(excuse.Excuse{
		Name: "old-metadata", Oracles: []string{OracleAdministration},
		When: "a node answers from its own metadata, which may be old", Until: "the cluster has recovered from all faults",
	})
	VersionUnreported = excuse.Declare(excuse.Excuse{
		Name: "version-unreported", Oracles: []string{OracleAdministration},
		When:  "new partitions are refused, because a node that is down has not reported that its version can add them",
		Until: "the cluster has recovered from all faults",
	})
	// NodesUnknown covers several of the intervals of two seconds at which nodes tell each other their addresses.
	NodesUnknown = excuse.Declare(excuse.Excuse{
		Name: "nodes-unknown", Oracles: []string{OracleAdministration},
		When: "the cluster has only just recovered, and a node cannot describe all others yet", For: 10 * time.Second,
	})
	LastRequests = excuse.Declare(excuse.Excuse{
		Name: "last-requests", Oracles: []string{OracleAdministration},
		When: "the requests that end a run are still in progress", For: time.Minute,
	})
)

// JudgeCode judges the error code of a request, and returns what the request has done. If mayRefuse is set, the request
// may be refused with this code.
func JudgeCode(found *runs.Findings, what string, code int16, mayRefuse bool) Outcome {
	if found.Excuses(OracleAdministration, unansweredChange, code != 0 && engine.Code(code).Transient()) {
		return Uncertain
	}
	found.Count(OracleAdministration, 1)
	if code == 0 {
		return CarriedOut
	}
	if !mayRefuse {
		found.Violate(OracleAdministration, fmt.Sprintf("%s: the error code is %d", what, code))
	}
	return Refused
}

// Judge compares a value in an answer with what is known. If the answer may be old, earlier values are possible, too.
func (f Facts) Judge(found *runs.Findings, name, value string, mayBeOld bool, now sim.Time) {
	one := f.Of(name)
	switch _, known := one.Known(); {
	case one.MayBe(value):
		if !found.Excuses(OracleAdministration, unansweredChange, !known) {
			found.Count(OracleAdministration, 1)
		}
		if !mayBeOld {
			one.isNow(value, now)
		}
	case found.Excuses(OracleAdministration, OldMetadata, mayBeOld && one.Had(value)):
	default:
		found.Rule(OracleAdministration, fmt.Sprintf("%s is %q, but it was changed to %q", name, value, one.values))
		one.isNow(value, now)
	}
}
