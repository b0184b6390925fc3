package kafka_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// groupless is a node that knows no coordinator for any group.
type groupless struct{ *metadataNode }

func (n groupless) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) { done(0) }

func (n groupless) ClientAddress(env.NodeID) string { return "" }

func (n groupless) GroupBarrier(_ string, _ time.Duration, done func(groups.Code)) {
	done(groups.NotCoordinator)
}

// TestAGroupNeedsAName sends requests without the name of a group. They get a final error, and not one that
// makes clients try again.
func TestAGroupNeedsAName(t *testing.T) {
	n := groupless{newMetadataNode(t)}
	for _, code := range []int16{
		ask[*kmsg.SyncGroupResponse](t, n, kmsg.NewPtrSyncGroupRequest()).ErrorCode,
		ask[*kmsg.HeartbeatResponse](t, n, kmsg.NewPtrHeartbeatRequest()).ErrorCode,
		ask[*kmsg.LeaveGroupResponse](t, n, kmsg.NewPtrLeaveGroupRequest()).ErrorCode,
		ask[*kmsg.OffsetDeleteResponse](t, n, kmsg.NewPtrOffsetDeleteRequest()).ErrorCode,
		ask[*kmsg.ConsumerGroupDescribeResponse](t, n, &kmsg.ConsumerGroupDescribeRequest{Groups: []string{""}}).Groups[0].ErrorCode,
	} {
		if code != int16(groups.InvalidGroupID) {
			t.Errorf("error %d instead of %d", code, groups.InvalidGroupID)
		}
	}
}

// TestAStaticClusterHasNoGroups checks that a consumer gets a final error that names the cause. In
// other clusters, a group without a coordinator will get one, so the consumer has to ask again.
func TestAStaticClusterHasNoGroups(t *testing.T) {
	n := newMetadataNode(t)
	find := func() *kmsg.FindCoordinatorResponse {
		r := kmsg.NewPtrFindCoordinatorRequest()
		r.Version, r.CoordinatorKey = 3, "g"
		return ask[*kmsg.FindCoordinatorResponse](t, groupless{n}, r)
	}
	if a := find(); a.ErrorCode != int16(groups.CoordinatorNotAvailable) {
		t.Errorf("error %d instead of %d", a.ErrorCode, groups.CoordinatorNotAvailable)
	}
	n.state = nil
	if a := find(); a.ErrorCode != metadata.InvalidRequest || a.ErrorMessage == nil || !strings.Contains(*a.ErrorMessage, "static") {
		t.Errorf("error %d, %v", a.ErrorCode, a.ErrorMessage)
	}
}

func (groupless) FullDisks() string { return "" }
