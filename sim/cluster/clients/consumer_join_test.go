package clients

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/sim"
)

// TestShare checks which partitions the simulated members of a group get. Two of them claim the
// same partition, and a new member has none yet.
func TestShare(t *testing.T) {
	a, b, c := &candidate{id: "a", since: 2, kept: []int32{0, 1, 2, 3}}, &candidate{id: "b", since: 3, kept: []int32{3}}, &candidate{id: "c", since: -1}
	all := []*candidate{a, b, c}
	share(all, 5, sim.NewRand(1, "share", 0))
	if len(a.gets) != 2 || len(b.gets) != 1 || b.gets[0] != 3 || len(c.gets) != 1 || c.gets[0] != 4 {
		t.Errorf("%+v, %+v, %+v", a, b, c)
	}
}

// TestForeignSubscription checks the message of the violation if the leader of a consumer group
// receives a subscription to a topic that no member reads.
func TestForeignSubscription(t *testing.T) {
	c := newWatched()
	p := &consumer{groupClient: groupClient{c: c, conn: &kafkaConn{c: c}}}
	foreign := kmsg.NewConsumerMemberMetadata()
	foreign.Topics = []string{"foreign"}
	p.assign(kmsg.NewPtrJoinGroupRequest(), []kmsg.JoinGroupResponseMember{{MemberID: "a", ProtocolMetadata: foreign.AppendTo(nil)}})
	const want = `a subscription that no member has sent: its topics are ["foreign"]`
	if !c.found.Failed() || !strings.HasSuffix(c.found.Violations()[0].Message, want) {
		t.Errorf("found %v", c.found.Violations())
	}
}
