package client_test

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestTheNodesChange checks that an operation in flight asks the new nodes after the list of nodes
// has changed.
func TestTheNodesChange(t *testing.T) {
	lost := refuse(engine.NotLeaderOrFollower, 0, 0)
	w := start(nil, lost, lost, lost, ack(7))
	w.AfterFunc(5*time.Millisecond, func() { // this is before the second attempt
		w.SetNodes(nil)
		w.SetNodes([]env.NodeID{9})
	})
	if r := w.produce(t, time.Second); r.Err != engine.None || r.Node != 9 {
		t.Errorf("%+v", r)
	}
	if want := []string{"produce 1", "produce 9", "produce 9", "produce 9"}; !slices.Equal(w.asked, want) {
		t.Errorf("asked %v, want %v", w.asked, want)
	}
}

// TestAProduceAvoidsSilentNodes checks where the third and later produces go after two nodes have not answered.
func TestAProduceAvoidsSilentNodes(t *testing.T) {
	silent := step{after: never}
	w := start(nil, silent, silent, ack(7))
	for partition := range int32(5) {
		w.Client.Produce("t", partition, []byte("b"), time.Minute, func(client.ProduceResult) {})
		w.run(w.Monotonic() + time.Minute)
	}
	if want := []string{"produce 1", "produce 2", "produce 3", "produce 3", "produce 3"}; !slices.Equal(w.asked, want) {
		t.Errorf("asked %v, want %v", w.asked, want)
	}
}

// TestASilentNodeIsAskedAgain checks that a client without retries returns to a node if the others do not lead.
func TestASilentNodeIsAskedAgain(t *testing.T) {
	w := start(func(c *client.Config) { c.Retries = -1 }, step{after: never}, refuse(engine.NotLeaderOrFollower, 0, 0))
	for range 4 {
		w.produce(t, time.Minute)
	}
	if want := []string{"produce 1", "produce 2", "produce 3", "produce 1"}; !slices.Equal(w.asked, want) {
		t.Errorf("asked %v, want %v", w.asked, want)
	}
}

// TestASilentNodeDoesNotHideAnother checks that node 2 is asked again, although node 1, which comes before it, takes
// all the time that an operation has left.
func TestASilentNodeDoesNotHideAnother(t *testing.T) {
	silent := step{after: never}
	lost := refuse(engine.NotLeaderOrFollower, 0, 0)
	w := start(nil, silent, silent, lost, silent, silent, ack(7))
	for range 5 {
		w.produce(t, time.Minute)
	}
	if want := []string{"produce 1", "produce 2", "produce 3", "produce 1", "produce 1", "produce 2"}; !slices.Equal(w.asked, want) {
		t.Errorf("asked %v, want %v", w.asked, want)
	}
}

// TestTheNextOperationContinuesASearch checks that the node after a dead one is asked at once, although each produce
// ends at the dead one, and the other nodes only name the leader that is in doubt.
func TestTheNextOperationContinuesASearch(t *testing.T) {
	silent := step{after: never}
	follows := refuse(engine.NotLeaderOrFollower, 1, 4)
	five := func(c *client.Config) { c.Nodes = []env.NodeID{1, 2, 3, 4, 5} }
	w := start(five, ack(6), silent, follows, follows, silent, ack(7))
	for range 4 {
		w.produce(t, time.Minute)
	}
	want := []string{"produce 1", "produce 1", "produce 3", "produce 4", "produce 5", "produce 1"}
	if !slices.Equal(w.asked, want) {
		t.Errorf("asked %v, want %v", w.asked, want)
	}
}
