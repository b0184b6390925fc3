package adapter

import (
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// lowDiskBytes is the free space below which the topic of consumer groups is created ahead of its first use.
const lowDiskBytes = 2 << 30

// prepareGroups creates the topic of consumer groups if the disk may be full soon. Its files cannot be made on
// a full disk, so the first consumer group of the cluster could read nothing then. It must be called on the
// event loop.
func (n *Node) prepareGroups() {
	s := n.engine.Cluster()
	if n.cfg.Kafka == "" || s == nil || s.Topic(engine.GroupTopic) != nil {
		return
	}
	for range s.Topics() { // without a topic, nothing fills the disk
		n.engine.FindCoordinator("", watchEvery, func(env.NodeID) {})
		return
	}
}

// watchEvery is the time between two looks at the node's disk and limits.
const watchEvery = 250 * time.Millisecond

// watchRoom looks at the free space until the node stops.
func (n *Node) watchRoom() {
	every := time.NewTicker(watchEvery)
	defer every.Stop()
	for {
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
		if free, _, ok := osenv.Room(n.cfg.Data); ok && free < lowDiskBytes {
			n.loop.Call(n.prepareGroups)
		}
	}
}
