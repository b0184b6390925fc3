package readiness_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

func TestAReplicaMustReachAReadIndexAndBeInSync(t *testing.T) {
	f := start(t, follower())
	f.index = 20
	r := &f.Replicas[0]
	r.InSync = false
	f.after(time.Second, readiness.CatchingUp, "t/0 (at entry 10 of 20)")
	f.wantProbe("t/0 (at entry 10 of 20)")
	r.Applied = 20
	f.after(time.Second, readiness.CatchingUp, "t/0 (not in the in-sync set yet)")
	r.InSync = true
	f.after(time.Second, readiness.Serving, "")

	r.InSync = false
	f.index = 30
	f.after(time.Minute, readiness.Serving, "") // a node waits only once
}

func TestAReplicaThatKeepsUpWaitsForItsVoteOnlySoLong(t *testing.T) {
	f := start(t, follower())
	f.Replicas[0].Voter = false
	f.after(24*time.Second, readiness.CatchingUp, "not in the in-sync set yet")
	f.after(2*time.Second, readiness.Serving, "")
}

func TestANodeDoesNotWaitForAReplicaThatCannotCatchUp(t *testing.T) {
	for name, c := range map[string]struct {
		replica nodeview.Replica
		want    readiness.State
	}{
		"out of service":      {nodeview.Replica{OutOfService: true}, readiness.Serving},
		"no leader":           {nodeview.Replica{Serves: true, Voter: true}, readiness.Serving},
		"learner, old leader": {nodeview.Replica{Serves: true, Leader: 2, LeaderSilence: time.Hour}, readiness.Serving},
		"learner with leader": {nodeview.Replica{Serves: true, Leader: 2}, readiness.CatchingUp},
	} {
		t.Run(name, func(t *testing.T) {
			c.replica.Group = group
			f := start(t, c.replica)
			f.index = 0
			f.after(6*time.Second, c.want, "")
		})
	}
}

func TestANodeSaysWhenItsReplicasMakeNoProgress(t *testing.T) {
	f := start(t, follower())
	f.index = 20
	for range 3 { // a slow snapshot is progress
		f.staged++
		if f.Run(29 * time.Second); f.Stalled() {
			t.Fatalf("stalled at %v", f.Now)
		}
	}
	f.staged = 1 // one that begins again is none
	f.after(2*time.Second, readiness.CatchingUp, "no progress")
}

func TestReadIndexesTakeAtMostHalfOfTheWaiters(t *testing.T) {
	f := start(t)
	f.silent = true
	for g := range env.GroupID(10) {
		f.Replicas = append(f.Replicas, nodeview.Replica{Group: group + g})
	}
	if f.Run(time.Second); f.asked != 4 {
		t.Errorf("the node has asked %d times", f.asked)
	}
}
