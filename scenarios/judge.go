package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// electionLimit is the longest time that an election or a failover may take. Package sim/cluster
// does not count the time during which faults make an election impossible.
const electionLimit = int64(5 * time.Second)

// verdict collects the violations that a scenario's check finds.
type verdict struct {
	scenario string
	found    []checker.Violation
}

func (v *verdict) fail(atNs int64, format string, args ...any) {
	v.found = append(v.found, checker.Violation{Oracle: v.scenario, Message: fmt.Sprintf(format, args...), AtNs: atNs})
}

// marks returns the events of one kind from the timeline of a run. Such an event is called a mark.
func marks(r *cluster.Result, kind timeline.MarkKind) []timeline.Mark {
	var out []timeline.Mark
	for _, m := range r.Timeline {
		if m.Kind == kind {
			out = append(out, m)
		}
	}
	return out
}

// first returns the first event of the timeline at or after fromNs for which cond is true. It
// reports false if there is none.
func first(r *cluster.Result, fromNs int64, cond func(timeline.Mark) bool) (timeline.Mark, bool) {
	for _, m := range r.Timeline {
		if m.AtNs >= fromNs && cond(m) {
			return m, true
		}
	}
	return timeline.Mark{}, false
}

// boundSamples checks measured times, which are in nanoseconds. It adds a violation if there are
// fewer than `least`, or if one of them exceeds electionLimit.
func (v *verdict) boundSamples(what string, ns []int64, least int) {
	if len(ns) < least {
		v.fail(0, "%d %s times were measured, expected at least %d", len(ns), what, least)
		return
	}
	if len(ns) > 0 {
		if worst := slices.Max(ns); worst > electionLimit {
			v.fail(0, "a %s took %v, more than %v", what, time.Duration(worst), time.Duration(electionLimit))
		}
	}
}

// promptLimit is how long the first election may take, and how long an election may take after the
// leader's process has ended. In both cases replicas campaign early, because a connection between
// nodes has opened or closed. So they do not wait for raft's election timeout, which ends about
// 500 ms after the last heartbeat at the earliest.
const promptLimit = int64(300 * time.Millisecond)

// allowPrompt shortens the rare long delays of messages and disks, which may be a hundred times TailNs. No engine could keep
// promptLimit if the only link to a majority held a frame back for longer than that.
func allowPrompt(s *cluster.Schedule) {
	const tailNs = promptLimit / 300
	s.Network.TailNs = tailNs
	s.Disk.TailNs = tailNs
}

// prompt checks that the first election, and each one after the crash of a leader, took at most promptLimit. Clients
// may wait two of their pauses longer than the slowest of these: one may have begun just before the election ended,
// and the attempt after it may go to the dead node.
func (v *verdict) prompt(r *cluster.Result) {
	if leaders := marks(r, timeline.MarkLeader); len(leaders) > 0 && leaders[0].AtNs > promptLimit {
		v.fail(leaders[0].AtNs, "the first leader was elected %v after the start, more than %v", time.Duration(leaders[0].AtNs), time.Duration(promptLimit))
	}
	var slowest time.Duration
	if len(r.CrashElectionNs) > 0 {
		slowest = time.Duration(slices.Max(r.CrashElectionNs))
	}
	if slowest > time.Duration(promptLimit) {
		v.fail(0, "an election took %v although the old leader had closed its connections; the limit is %v",
			slowest, time.Duration(promptLimit))
	}
	limit := slowest + 2*client.DefaultConfig().MaxBackoff
	for _, ns := range r.DisconnectedNs {
		if waited := time.Duration(ns); waited > limit {
			v.fail(0, "clients waited %v for a new leader although the old one had closed its connections; "+
				"the limit is %v", waited, limit)
		}
	}
}

// converged adds a violation unless the cluster recovered after all faults were healed: each group
// must have a leader, and its replicas must agree.
func (v *verdict) converged(r *cluster.Result) {
	if len(marks(r, timeline.MarkConverged)) == 0 {
		v.fail(0, "the cluster did not come to rest")
	}
}
