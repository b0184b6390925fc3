package adapter

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// leaderlessChecks is how many checks in a row, one a second, must find a state without a leader until the node
	// is not ready. An election takes less time.
	leaderlessChecks = 5
	// askedPerCheck is for how many states a check asks the leader, in turn. As many may be asked again after a failure.
	askedPerCheck = 16
)

// leaderWatch finds states without a leader. A copy with a vote notices the loss of its leader. Without one, the node
// remembers the last leader for ever, or in a static cluster never hears of it. So it asks for a read index. It must
// only be used on the event loop.
type leaderWatch struct {
	engine   *engine.Node
	checks   map[env.GroupID]int  // how many checks in a row have found no leader
	failed   map[env.GroupID]bool // the last request for a read index has failed
	turn     int
	lasting  string // names a state that has had no leader for some seconds, or is empty
	wasReady bool   // the node has answered that it is ready
}

func newLeaderWatch(e *engine.Node) *leaderWatch {
	return &leaderWatch{engine: e, failed: map[env.GroupID]bool{}}
}

// watchLeaders makes the node unready while one of the states has no leader. The other nodes may all run and answer,
// although their copies are lost or out of service.
func (n *Node) watchLeaders() {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
		n.loop.Call(n.leaders.check)
	}
}

// check notes which states have no leader.
func (w *leaderWatch) check() {
	before := w.checks
	w.checks = map[env.GroupID]int{}
	w.lasting = ""
	var remote []env.GroupID
	for _, p := range w.engine.Metadata(nil).Partitions {
		if needsAsking(p) {
			remote = append(remote, p.Group)
		} else {
			delete(w.failed, p.Group)
		}
		if !w.lacksLeader(p) {
			continue
		}
		if w.checks[p.Group] = before[p.Group] + 1; w.checks[p.Group] >= leaderlessChecks {
			w.lasting = describeLeaderless(p)
		}
	}
	w.ask(remote)
}

// lastObstacle is called when nothing else keeps the node from being ready. It returns the reason why the node is not
// ready, or else "", and from then on always "".
//
// The checks are patient, so that a ready node stays ready during an election. But after a start, the engine may stop
// waiting for a leader before the checks have missed it. So a node does not become ready while one of its own states
// lacks a leader. Other states are left to the checks, because the first request often goes to a follower and fails.
func (w *leaderWatch) lastObstacle() string {
	if w.wasReady {
		return ""
	}
	m := w.engine.Metadata(nil)
	for _, p := range m.Partitions {
		if slices.Contains(p.Replicas, m.Node) && w.lacksLeader(p) {
			return describeLeaderless(p)
		}
	}
	w.wasReady = true
	return ""
}

func (w *leaderWatch) lacksLeader(p engine.PartitionStatus) bool {
	if needsAsking(p) {
		return w.failed[p.Group]
	}
	return p.Leader == 0
}

// needsAsking reports whether only a request shows if the state has a leader.
func needsAsking(p engine.PartitionStatus) bool { return p.State == "" || p.Leader != 0 && p.Learner }

func describeLeaderless(p engine.PartitionStatus) string {
	const format = `%s/%d has no leader that this node can reach; "adapter status" shows its copies`
	return fmt.Sprintf(format, p.Topic, p.Partition)
}

// ask asks the leaders of the next groups, and of those that have failed.
func (w *leaderWatch) ask(groups []env.GroupID) {
	again := askedPerCheck
	for i := range groups {
		g := groups[(w.turn+i)%len(groups)]
		if i >= askedPerCheck {
			if !w.failed[g] || again == 0 {
				continue
			}
			again--
		}
		w.engine.ReadIndex(g, time.Second, func(r engine.ProposeResponse) {
			w.failed[g] = r.Err != engine.None && r.Err != engine.ThrottlingQuotaExceeded // a busy leader is one, too
		})
	}
	w.turn += askedPerCheck
}
