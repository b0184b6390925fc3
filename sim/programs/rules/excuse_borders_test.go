package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func TestViolationsJustOutsideAnExcuseAreReported(t *testing.T) {
	// The first process runs before the disk is lost, and the second one after it.
	lost := func(processes ...plan) *script {
		return &script{server: append(processes, plan{}), faults: strike(schedule.LostDisk)}
	}
	b := struct {
		excuse, oracle string
		inside         *script
		outside        []*script
	}{
		excuse: "disk-failed", oracle: "crash",
		inside:  lost(plan{}, plan{time.Second, Aborted}),
		outside: []*script{lost(plan{}, plan{time.Second, Broke}), lost(plan{time.Second / 2, Aborted})},
	}
	r := b.inside.simulate(t)
	if !r.Passed || !slices.ContainsFunc(r.Excused, func(c excuse.Cost) bool { return c.Excuse == b.excuse }) {
		t.Errorf("inside, the excuses are %v and the violations %v", r.Excused, r.Violations)
	}
	for i, s := range b.outside {
		if !slices.ContainsFunc(s.simulate(t).Violations, func(v checker.Violation) bool { return v.Oracle == b.oracle }) {
			t.Errorf("case %d outside is not reported", i)
		}
	}
}
