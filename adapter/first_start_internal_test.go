package adapter

import (
	"testing"

	"github.com/lockstep-log/lockstep/adapter/rpc"
)

// A node may be paused after it has seen that all are new, while the others acknowledge records. If one of those then
// loses its disk, it must not believe the paused one: together they could elect a leader with an empty log.
func TestWhatProvesThatAClusterIsNew(t *testing.T) {
	var (
		fresh  = firstNode{waiting: rpc.Waiting}
		sure   = firstNode{waiting: rpc.AllWaiting}
		unused = firstNode{waiting: rpc.Waiting, begun: true}
		used   = firstNode{begun: true}
		silent = firstNode{silent: true}
	)
	for name, c := range map[string]struct {
		others []firstNode
		want   bool
	}{
		"all are new":                    {[]firstNode{fresh, sure}, true},
		"one has not met a leader":       {[]firstNode{unused, fresh}, true},
		"one does not answer":            {[]firstNode{sure, silent}, false},
		"one has data":                   {[]firstNode{fresh, used}, false},
		"one has data, and one is stale": {[]firstNode{sure, used}, false},
	} {
		if got := allNew(c.others); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// The paused node itself is new, so it gives the node with the data its majority.
func TestANewNodeJoinsOneThatHasBegun(t *testing.T) {
	lostDisk := firstNode{waiting: rpc.Waiting}
	if !agree([]firstNode{lostDisk, {begun: true}}) || agree([]firstNode{lostDisk, {waiting: rpc.AllWaiting}}) {
		t.Error("a node must wait for all others, unless one has begun")
	}
}
