package kafka_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
)

// uncoordinatedNode finds no coordinator.
type uncoordinatedNode struct{ *metadataNode }

func (uncoordinatedNode) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) { done(0) }

func (uncoordinatedNode) ClientAddress(env.NodeID) string { return "" }

func (uncoordinatedNode) WhyNoCoordinator(key string, _ bool) string { return "nobody wants " + key }

func TestTheClientAndTheLogLearnWhyThereIsNoCoordinator(t *testing.T) {
	s := kafka.NewServer(uncoordinatedNode{newMetadataNode(t)}, kafkatest.SteadyGuide{})
	var logged kafka.MissingCoordinator
	s.NoCoordinator = func(m kafka.MissingCoordinator) { logged = m }
	body := &kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "g"}
	var out *kmsg.FindCoordinatorResponse
	s.Handle(&kafka.Request{Key: body.Key(), Version: body.Version, Body: body}, func(r *kafka.Response) {
		out = r.Body.(*kmsg.FindCoordinatorResponse)
	})
	const want = "nobody wants g"
	if out.ErrorCode != int16(groups.CoordinatorNotAvailable) || *out.ErrorMessage != want || logged.Reason != want {
		t.Errorf("error %d with the text %q, and %+v in the log", out.ErrorCode, *out.ErrorMessage, logged)
	}
}

func (uncoordinatedNode) FullDisks() string { return "" }
