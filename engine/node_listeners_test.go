package engine_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestALeaderRefersOnlyToFollowersWithTheListener gives each node a listener that all have, and one of its own.
func TestALeaderRefersOnlyToFollowersWithTheListener(t *testing.T) {
	own := func(id env.NodeID) string { return fmt.Sprint("only", id) }
	w := newWorld(t, 3, func(c *engine.Config) {
		inRacks(c)
		c.KafkaListeners = []announce.Listener{{Name: "all", Address: fmt.Sprintf("node%d:1", c.Node)}, {Name: own(c.Node), Address: "node:2"}}
	})
	w.formatAndStart()
	w.produce("t", 0, "one")
	w.sleep(3 * time.Second)
	l := w.leader()
	f := w.nodes[l.id%3]
	read := func(listener string) engine.FetchResponse {
		p := l.poll(engine.FetchRequest{Rack: rackOf(f.id), Listener: listener})
		w.sleep(100 * time.Millisecond)
		return p.response
	}
	wantRead(t, "listener that the follower lacks", read(own(l.id)), engine.None, 0, true)
	wantRead(t, "listener of all nodes", read("all"), engine.None, f.id, false)
	all := l.node.Guide().WithoutListener("all")
	one := l.node.Guide().WithoutListener(own(l.id))
	if all != nil || len(one) != 2 || slices.Contains(one, l.id) {
		t.Errorf("the nodes without the listeners are %v and %v", all, one)
	}
}
