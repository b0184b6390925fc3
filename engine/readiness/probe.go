package readiness

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/internal/peers"
)

// electedWithin is how long a node stays ready while the metadata group could elect a controller, but has none.
const electedWithin = 10 * time.Second

// Probe calls done with the reason why clients should use other nodes, or with "" if there is none. It calls done
// within the timeout, unless the node is killed.
//
// A node does not notice at once that the metadata group has lost its quorum: the group may be quiescent,
// and a replica without a vote continues to name its last leader. So each call asks the controller, which
// answers only if a majority still follows it.
func (t *Tracker) Probe(timeout time.Duration, done func(why string)) {
	t.Review()
	if why := t.obstacle(); why != "" {
		done(why)
		return
	}
	if !t.view.Managed() {
		done(t.startObstacle())
		return
	}
	asked := t.view.Now()
	t.env.Metadata.Barrier(timeout, func(ok bool) {
		switch {
		case ok || t.electsController():
			done(t.startObstacle())
		case t.state.Running() && t.metadataLags(asked):
			done(t.waitsForMetadata())
		default:
			done(noQuorum)
		}
	})
}

// obstacle returns the reason why the node is not ready whatever the controller answers, or "".
func (t *Tracker) obstacle() string {
	peers := t.view.Peers
	switch {
	case rules[t.state].ready, t.state == CatchingUp:
		return ""
	case t.state == CutOff && !t.view.Managed() && (!peers.HasKafkaPorts() || !peers.HadMajority()):
		// A rollout may start the next node of a static cluster only when this one is ready. And the engine's own
		// clients find the other nodes by themselves.
		return t.DiskObstacle()
	case t.state != Learning:
		return t.Why()
	case t.onlyThisDiskIsFull():
		return diskIsFull
	}
	return t.DiskObstacle()
}

// startObstacle returns the step of its start that the node has not finished, or "".
func (t *Tracker) startObstacle() string {
	switch {
	case !t.catchUp.ended && !t.env.DiskFull():
		// If all disks are full, replicas cannot catch up. But clients need a node to read and to delete.
		return t.CatchingUp()
	case t.cfg.ServesKafka && !t.portOpen:
		return portWaits
	}
	return ""
}

// electsController reports whether the metadata group had a leader a moment ago, and most of its voters
// run. The loss of the controller's node must not make all other nodes unready.
func (t *Tracker) electsController() bool {
	return t.state.Running() && t.catchUp.listed && t.view.MetadataReplica().Serves &&
		t.view.Now()-t.controlledAt < electedWithin && !t.view.Peers.CutOff()
}

// noteController notes the time if this node knows a controller whose node it hears.
func (t *Tracker) noteController() {
	now := t.view.Now()
	r := t.view.MetadataReplica()
	if r.Serves && t.view.Peers.ConnectedAndHeardWithin(r.Leader, peers.MissedAfter, now) {
		t.controlledAt = now
	}
}
