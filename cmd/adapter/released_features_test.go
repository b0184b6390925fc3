package main

import (
	"slices"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// newFeatures uses what the newest release does not know, in each step of an upgrade. If a node still
// runs that release, the cluster has to behave as it does. After the last step, the features must work.
// Features of package lockstep have tests of their own, such as TestReleasedIDsAreKept.
func (k *kafkaUse) newFeatures(step int, upgraded bool) {
	k.t.Helper()
	k.partitionsFollowAReassignment(step, upgraded)
	k.noReplicasDiffer(step)
	k.nodesServe()
}

// nodesServe checks that no node takes the announcements of another version for a broken link.
func (k *kafkaUse) nodesServe() {
	k.t.Helper()
	var states []string
	if !livetest.Eventually(func() bool {
		s, _ := adapter.AskStatus(k.t.Context(), []string{k.nodes[0].Config.Listen})
		states = nil
		for i := range s.Nodes {
			states = append(states, s.Nodes[i].Service)
		}
		return slices.Equal(states, []string{"serving", "serving", "serving"})
	}) {
		k.t.Errorf("the states of the nodes are %q", states)
	}
}
