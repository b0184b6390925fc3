package kafka_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

func (*node) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) { done(0) }
func (*node) WhyNoCoordinator(key string, _ bool) string                       { return "nobody wants " + key }
func (*node) ClientAddress(env.NodeID) string                                  { return "" }
func (*node) FullDisks() string                                                { return "" }

func TestTheNodesReasonForAMissingCoordinatorReachesTheClient(t *testing.T) {
	state, err := metadata.New(metadata.Genesis{Cluster: 7})
	if err != nil {
		t.Fatal(err)
	}
	s := serve(t, &node{state: state}, kafka.Config{})
	c := s.dial()
	c.send(&kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: "g"}, 1)
	const want = "nobody wants g"
	if answer := c.expect(1); !bytes.Contains(answer, []byte(want)) {
		t.Errorf("the answer %q lacks the reason", answer)
	}
}
