package readiness

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/nodeview"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Config has the settings of the node that matter here. Those without a comment are as in engine.Config.
type Config struct {
	Tick, ISRLag, LostEvery time.Duration
	MaxWaiters              int
	LeaderTimeout           time.Duration // a leader that has been silent for so long counts as gone
	ServesKafka             bool          // the node has a port for Kafka clients
}

// Env is what a Tracker needs of its node besides the view.
type Env struct {
	// Metadata is not used in a static cluster.
	Metadata Metadata

	// DiskStall returns for how long the disk has completed none of its pending operations.
	DiskStall func() time.Duration
	// DiskFull reports whether the node refuses records for lack of room.
	DiskFull func() bool
	// UnconfirmedCopy reports whether the data directory is a copy that other nodes have not accepted yet.
	UnconfirmedCopy func() bool
	// Leaderless returns the nodes of each partition of the cluster whose leader the node does not know.
	Leaderless func() [][]env.NodeID
	// Staged returns how many bytes of a snapshot for a group the node has.
	Staged func(env.GroupID) int64
	// Fetched returns how many bytes of files the node has ever fetched from others.
	Fetched func() int64

	// ReadIndex asks the leader of a group for a read index.
	ReadIndex func(g env.GroupID, timeout time.Duration, done func(index uint64, ok bool))
	// Publish tells the other nodes and the node's owner the state, if it is news to them.
	Publish func()
}

// Metadata is the node's part in the metadata group of a managed cluster.
type Metadata struct {
	// Synced reports whether the node has had the newest metadata since its replica was opened.
	Synced func() bool
	// Sync is like Synced, but also asks the controller if the answer is no.
	Sync func() bool
	// Barrier asks the controller for the newest metadata, and tells done whether the node has applied it in time.
	Barrier func(timeout time.Duration, done func(ok bool))
	// ShouldVote reports whether the node is among the target voters of the metadata group.
	ShouldVote func() bool
	// MayHaveRun reports whether a node has registered its disk. It is called only after Sync has returned true.
	MayHaveRun func(env.NodeID) bool
}

// Tracker owns the state of a node, its ports for Kafka clients, and the list of replicas that it waits for after its
// start. All methods must be called on the node's event loop. Only the node calls Enter, Review and ControllerAnswered.
type Tracker struct {
	cfg  Config
	view *nodeview.View
	env  Env

	state       State
	misstep     error // the first change of the state that its rules forbid
	portOpen    bool
	recoveredAt time.Duration
	openedAt    time.Duration

	syncedAt     time.Duration // when the node first had the newest metadata; 0 before
	controlledAt time.Duration // when it last knew a controller whose node it hears
	newest       uint64        // the index with which the controller last answered a barrier
	newestAt     time.Duration // when it did

	catchUp catchUp
	stall   stall
}

// New returns the tracker of a node that recovers.
func New(cfg Config, view *nodeview.View, e Env) *Tracker {
	return &Tracker{cfg: cfg, view: view, env: e}
}

// State returns the state of the node.
func (t *Tracker) State() State { return t.state }

// PortOpen reports whether the node's ports for Kafka clients should be open.
func (t *Tracker) PortOpen() bool { return t.portOpen }

// PortOpenFor returns for how long the ports have been open, or 0 if they are closed.
func (t *Tracker) PortOpenFor() time.Duration {
	if !t.portOpen {
		return 0
	}
	return t.view.Now() - t.openedAt
}

// Uptime returns the time since the end of the node's recovery.
func (t *Tracker) Uptime() time.Duration { return t.view.Now() - t.recoveredAt }

// Check returns an error if the state has ever changed in a way that its rules forbid.
func (t *Tracker) Check() error { return t.misstep }

// Enter changes the state, and tells nobody. The node calls it for the steps of its start and its end.
func (t *Tracker) Enter(next State) {
	if next == t.state {
		return
	}
	if !slices.Contains(rules[t.state].next, next) && t.misstep == nil {
		t.misstep = fmt.Errorf("the state of the node changed from %q to %q", t.state, next)
	}
	if t.state == Recovering {
		t.recoveredAt = t.view.Now()
	}
	t.state = next
	port := rules[next].port
	if port == portOpen && !t.portOpen {
		t.openedAt = t.view.Now()
	}
	if port != portAsBefore {
		t.portOpen = port == portOpen
	}
}

// Review enters and publishes the state that follows from what the node knows now. The node calls it at each tick, and
// when it has learned something that may open its ports.
func (t *Tracker) Review() {
	if !t.state.Running() {
		return
	}
	t.noteController()
	t.reviewCatchUp()
	if t.state < Removed {
		t.Enter(t.judge())
		t.env.Publish()
	}
}

func (t *Tracker) judge() State {
	peers := t.view.Peers
	switch {
	case t.wasRemoved():
		return Removed
	case !t.portOpen && !t.learnedEnough():
		return Learning
	case peers.CutOff():
		return CutOff
	case t.onlyThisDiskHangs():
		return DiskHangs
	case t.onlyThisDiskIsFull():
		return DiskFull
	case !t.catchUp.ended || t.env.UnconfirmedCopy():
		return CatchingUp
	case peers.IsHidden(t.view.Self, t.view.Now()):
		return Hidden
	case len(peers.Broken())+len(peers.Slow()) > 0:
		return LinkBroken
	}
	return Serving
}

func (t *Tracker) wasRemoved() bool {
	s := t.view.Cluster()
	if s == nil {
		return false
	}
	self, _ := s.Node(t.view.Self)
	return self.State == metadata.Gone
}
