package main

import (
	"slices"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// newFeatures uses what the newest release does not know, in each step of an upgrade. If a node still
// runs that release, the cluster has to behave as it does. After the last step, the features must work.
// Features of package lockstep have tests of their own, such as TestReleasedIDsAreForgottenAlike.
func (k *kafkaUse) newFeatures(step int, upgraded bool) {
	k.t.Helper()
	k.partitionsFollowAReassignment(step, upgraded)
	k.noReplicasDiffer(step)
	k.nodesServe(true)
}

// featuresAfterSeventhRelease is like newFeatures, for an upgrade from the seventh release.
func (k *kafkaUse) featuresAfterSeventhRelease(step int, _ bool) {
	k.t.Helper()
	k.noReplicasDiffer(step)
	k.nodesServe(true)
}

// featuresAfterSixthRelease is like newFeatures, for an upgrade from the sixth release.
func (k *kafkaUse) featuresAfterSixthRelease(step int, upgraded bool) {
	k.t.Helper()
	k.noReplicasDiffer(step)
	k.nodesServe(upgraded)
}

// nodesServe checks that no node takes the announcements of another version for a broken link. Unless allReport is
// set, one node may report no state, as those of the sixth release do.
func (k *kafkaUse) nodesServe(allReport bool) {
	k.t.Helper()
	var states []string
	if !livetest.Eventually(func() bool {
		s, _ := adapter.AskStatus(k.t.Context(), []string{k.nodes[0].Config.Listen})
		states = nil
		for i := range s.Nodes {
			states = append(states, s.Nodes[i].Service)
		}
		slices.Sort(states) // an empty state comes first
		return len(states) == 3 && (states[0] == "serving" || !allReport) &&
			states[1] == "serving" && states[2] == "serving"
	}) {
		k.t.Errorf("the states of the nodes are %q", states)
	}
}

// featuresAfterFifthRelease is like newFeatures, for an upgrade from the fifth release.
func (k *kafkaUse) featuresAfterFifthRelease(step int, upgraded bool) {
	k.t.Helper()
	k.lastSegmentIsCompacted(step, upgraded)
	k.noReplicasDiffer(step)
}

// featuresAfterFourthRelease is like newFeatures, for an upgrade from the fourth release.
func (k *kafkaUse) featuresAfterFourthRelease(step int, _ bool) {
	k.t.Helper()
	k.noReplicasDiffer(step)
}

// featuresAfterThirdRelease is like newFeatures, for an upgrade from the third release.
func (k *kafkaUse) featuresAfterThirdRelease(step int, upgraded bool) {
	k.t.Helper()
	k.noReplicasDiffer(step)
	k.onlyUpgradedFollowersServe()
	k.producersExpireByTheLeadersTime(step, upgraded)
}
