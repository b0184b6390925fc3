package kafka_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// lateNode learns of the topic "late" only when it asks the controller.
type lateNode struct {
	openNode
	t *testing.T
}

func (n lateNode) ClusterBarrier(_ time.Duration, done func(engine.Code)) {
	n.do(n.t, metadata.CreateTopic{Name: "late", Partitions: 1, Factor: 1})
	done(engine.None)
}

// TestNewTopicsCannotBeDeletedByID checks that a user without rights cannot delete a topic by its
// id, which is easy to guess. In this test the topic is new: when the request arrives, the node
// does not know yet which topic has the id.
func TestNewTopicsCannotBeDeletedByID(t *testing.T) {
	n := newMetadataNode(t)
	server := kafka.NewServer(lateNode{openNode{n}, t}, kafkatest.SteadyGuide{})
	server.Protected = true
	one := kmsg.NewDeleteTopicsRequestTopic()
	binary.BigEndian.PutUint64(one.TopicID[:8], n.state.Cluster())
	binary.BigEndian.PutUint64(one.TopicID[8:], uint64(n.state.Topic("b").ID)+1)
	r := kmsg.NewPtrDeleteTopicsRequest()
	r.Version, r.Topics = 6, append(r.Topics, one)
	server.Handle(&kafka.Request{Key: 20, Version: 6, Body: r, Principal: "User:u", Host: "/::1"}, func(a *kafka.Response) {
		if got := a.Body.(*kmsg.DeleteTopicsResponse).Topics[0]; got.ErrorCode != int16(engine.TopicAuthorizationFailed) || got.Topic != nil {
			t.Errorf("the response is %+v", got)
		}
	})
	if late := n.state.Topic("late"); late == nil || late.Deleting {
		t.Error("the topic was deleted")
	}
}
