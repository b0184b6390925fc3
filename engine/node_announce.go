package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// announcing is the state of this node's own announcements. Apart from the regular ones, it announces itself when a
// connection is made, when the other node has restarted, when its own disk becomes full or has room again, and when its
// service changes.
type announcing struct {
	next periodic.Due
	told announce.Service // what it says about its service, without what depends on the receiver

	portOpen bool // what Events.KnowsCluster was last told
}

// ownService returns what this node has to announce about its service.
func (n *Node) ownService() announce.Service {
	now := n.env.Clock.Monotonic()
	s := announce.Service{Flags: n.readiness.State().Flags(), BrokenLinks: uint64(n.peers.BadLinks(now))}
	if !n.leavesAtStop() {
		s.Flags &^= announce.Leaving
	}
	if n.managed != nil && n.managed.seemsRemoved(now) {
		s.Flags |= announce.Stopping // others that were removed with it do not know that it is gone
	}
	if n.cfg.servesKafka() && !n.readiness.PortOpen() {
		s.Flags |= announce.PortClosed
	}
	justOpened := n.readiness.PortOpen() && n.readiness.PortOpenFor() < redialedWithin
	if n.peers.FlapDamped(now) || (n.cfg.servesKafka() && justOpened) {
		s.Flags |= announce.Returning
	}
	return s
}

// announceIfChanged informs the other nodes at once if the service of this one has changed.
func (n *Node) announceIfChanged() {
	s := n.ownService()
	told := &n.announcing.told
	if s.Flags != told.Flags || s.BrokenLinks != told.BrokenLinks {
		*told = s
		n.announceToAll()
	}
}

func (n *Node) announceToAll() {
	for _, other := range n.nodes() {
		if other.ID != n.cfg.Node {
			n.announce(other.ID)
		}
	}
}

func (n *Node) announce(to env.NodeID) {
	note := announce.Note{Features: announce.Known, Settings: n.settings.own, Program: n.cfg.Program}
	note.Wall, note.Step = n.clock.Announcement()
	note.Progress = n.rollback.Tell(to)
	if n.readiness.State() != readiness.Ended {
		note.Kafka, note.Listeners = n.cfg.KafkaAddress, n.cfg.KafkaListeners
	}
	note.DiskStalls = n.env.Disk.Stalled() >= readiness.DiskStallsAfter
	note.Service = new(n.announcing.told)
	note.Service.Flags |= announce.Frequent
	note.Service.Heard = n.peers.TellHeard(n.members(), n.env.Clock.Monotonic())
	note.Service.Received = n.peers.Received(to)
	note.Relayed = n.peers.RelayTo(to, n.env.Clock.Monotonic())
	if m := n.managed; m != nil && m.metadata.replica.Leading() {
		n.peers.TellOffline(&note, m.metadata.replica.Term())
	}
	n.Send(to, wire.Message{Control: &wire.NodeStatus{DiskFull: n.space.out, Note: note.Append(nil)}})
}

// EveryNodeKnows reports whether every node of the cluster has a feature, so that messages and commands may use it.
// A node whose announcement has not arrived counts as not having the feature, unless it has never taken
// part in the cluster.
func (n *Node) EveryNodeKnows(f announce.Feature) bool { return n.without(f) == nil && n.Ready() }

// without returns the nodes that have not announced a feature.
func (n *Node) without(f announce.Feature) (nodes []env.NodeID) {
	for id := range n.otherParticipants {
		if !n.peers.Knows(id, f) && !n.neverRegistered(id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// otherParticipants yields the other nodes, except those that were never heard and have never taken part.
func (n *Node) otherParticipants(yield func(env.NodeID) bool) {
	for _, other := range n.nodes() {
		counts := other.ID != n.cfg.Node && (n.peers.WasHeard(other.ID) || n.takesPart(other.ID))
		if counts && !yield(other.ID) {
			return
		}
	}
}

// neverRegistered reports whether a node stays away and is missing in the metadata, so that it holds up no feature.
func (n *Node) neverRegistered(id env.NodeID) bool {
	switch m := n.managed; {
	case n.peers.HasAnnounced(id) || !n.staysAway(id, n.env.Clock.Monotonic()):
		return false
	case m == nil || m.state == nil || m.caughtUp != m.metadata.opens: // an old copy of the metadata may lack the node
		return false
	default:
		_, registered := m.state.Node(id)
		return !registered
	}
}

// AwaitsAnnouncement reports whether the answer of EveryNodeKnows may be about to change, because a node has not
// announced itself yet and may be starting. That lasts for a few seconds.
func (n *Node) AwaitsAnnouncement() bool {
	for id := range n.otherParticipants {
		if !n.peers.HasAnnounced(id) && !n.staysAway(id, n.env.Clock.Monotonic()) {
			return true
		}
	}
	return !n.Ready()
}

// muteAfter is how long a node that is starting may need to announce itself.
const muteAfter = 2 * peers.AnnounceEvery

// staysAway reports whether a node has been silent for longer than one that is just starting. The silence of a node
// that was never heard counts from the start of this one.
func (n *Node) staysAway(id env.NodeID, now time.Duration) bool {
	return now-max(n.clock.Began(), n.peers.HeardAt(id)) >= muteAfter
}

// maySoonKnow reports whether all nodes that lack a feature may announce it soon, because they or this
// node have just started.
func (n *Node) maySoonKnow(f announce.Feature) bool {
	now := n.env.Clock.Monotonic()
	missing := n.without(f)
	overdue := func(id env.NodeID) bool { return !n.maySoonAnnounce(id, now) }
	return len(missing) > 0 && !slices.ContainsFunc(missing, overdue)
}

// maySoonAnnounce reports whether a node has announced nothing, but may do so soon.
func (n *Node) maySoonAnnounce(id env.NodeID, now time.Duration) bool {
	since := n.clock.Began() // a node that was never heard of is not awaited for longer than this node runs
	if n.peers.WasHeard(id) {
		since = n.peers.HeardAt(id)
	}
	return n.peers.Note(id) == nil && now-since < muteAfter
}

// StateVersion returns the newest version of the rules of a user's state machine that all nodes know (see
// Config.StateVersion). It returns 0 while the announcement of a node is missing.
func (n *Node) StateVersion() uint64 {
	if !n.Ready() {
		return 0
	}
	for id := range n.otherParticipants {
		if !n.peers.HasAnnounced(id) {
			return 0
		}
	}
	version := n.cfg.StateVersion
	for _, note := range n.peers.Notes {
		its, _ := note.Setting(announce.StateVersion)
		version = min(version, its)
	}
	return version
}

// hasFeature reports whether another node has announced its features, and whether f is among them.
func (n *Node) hasFeature(node env.NodeID, f announce.Feature) (has, announced bool) {
	return n.peers.Knows(node, f), n.peers.Note(node) != nil
}
