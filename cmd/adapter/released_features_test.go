package main

// newFeatures uses what the newest release does not know, in each step of an upgrade. If a node still
// runs that release, the cluster has to behave as it does. After the last step, the features must work.
// Features of package lockstep have tests of their own, such as TestReleasedIDsAreForgottenAlike.
func (k *kafkaUse) newFeatures(step int, upgraded bool) {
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
