package engine

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// announceEvery is how often a node announces itself to every other node, in a cluster without Kafka
// ports. It also announces itself when a connection is made, when the other node has restarted, when
// its own disk becomes full or has room again, and when its service changes.
const announceEvery = 2 * time.Second

// announced has what the other nodes have announced about themselves. When another node restarts,
// its old announcement is dropped, because the node may now run another version of the program.
// Only the settings are kept until the next announcement (see announcement.earlier).
type announced struct {
	nodes []*announcement // sorted by node id
	next  due

	told    announce.Service // what this node announces about its own service, without the field Heard
	leaving []env.NodeID     // the nodes that have asked to be removed from the in-sync sets
}

// announcement is the newest announcement of another node.
type announcement struct {
	node  env.NodeID
	note  announce.Note
	heard time.Duration // when this announcement arrived, by the monotonic clock of this node

	// earlier is true if the other node has restarted since this announcement. Until the next
	// announcement arrives, only the settings in this announcement apply. Without these settings, a
	// leader might accept a batch that the other node refuses.
	earlier bool

	// ahead has one value for each of the newest announcements, in the order of their arrival. Each
	// value is the other node's wall clock minus this node's monotonic clock. Because an
	// announcement takes some time to arrive, each value is too small. So the largest value is the
	// most accurate.
	ahead []time.Duration
}

const (
	maxClockSamples = 4
	// setBack is the step by which another node's clock counts as set back. Each announcement of
	// that node adds a value to `ahead`. If the new value is lower than the largest earlier one by
	// more than setBack, this node forgets the earlier values. If the announcement was only
	// delayed, the next one corrects this mistake.
	setBack = time.Second
)

func compareAnnouncement(a *announcement, id env.NodeID) int { return cmp.Compare(a.node, id) }

// of returns the announcement of a node, or nil if the node has announced nothing since it last
// started.
func (a *announced) of(node env.NodeID) *announcement {
	if i, found := slices.BinarySearchFunc(a.nodes, node, compareAnnouncement); found && !a.nodes[i].earlier {
		return a.nodes[i]
	}
	return nil
}

// restarted is called when a node has restarted. It removes what the node has announced, except for
// its settings.
func (a *announced) restarted(node env.NodeID) {
	if one := a.of(node); one != nil {
		*one = announcement{node: node, note: announce.Note{Settings: one.note.Settings}, earlier: true}
	}
}

func (a *announced) forget(node env.NodeID) {
	a.nodes = slices.DeleteFunc(a.nodes, func(one *announcement) bool { return one.node == node })
}

// receive stores the announcement of another node, and reports whether the settings in it differ
// from those that the node announced before. If `data` is empty, the other node runs the first
// release of this program.
func (a *announced) receive(from env.NodeID, data []byte, now time.Duration) (changed bool, err error) {
	if len(data) == 0 {
		known := len(a.nodes)
		a.forget(from)
		return len(a.nodes) < known, nil
	}
	note, err := announce.Decode(data)
	if err != nil {
		return false, err
	}
	i, found := slices.BinarySearchFunc(a.nodes, from, compareAnnouncement)
	if !found {
		a.nodes = slices.Insert(a.nodes, i, &announcement{node: from})
	}
	one := a.nodes[i]
	changed = !found || !slices.Equal(one.note.Settings, note.Settings)
	one.note, one.heard, one.earlier = note, now, false
	sample := time.Duration(note.Wall) - now
	if len(one.ahead) > 0 && one.offset()-sample > setBack {
		one.ahead = one.ahead[:0]
	}
	one.ahead = append(one.ahead, sample)
	one.ahead = one.ahead[max(0, len(one.ahead)-maxClockSamples):]
	return changed, nil
}

// offset returns the wall clock of the other node minus the monotonic clock of this node. Each
// value in `ahead` is too small, because its announcement took some time to arrive. So the largest
// value is the most accurate one.
func (a *announcement) offset() time.Duration { return slices.Max(a.ahead) }

// announcePause returns the time between two regular announcements.
func (n *Node) announcePause() time.Duration {
	if n.links.watched {
		return frequentEvery
	}
	return announceEvery
}

// ownService returns what this node has to announce about its service.
func (n *Node) ownService() announce.Service {
	s := announce.Service{Flags: services[n.service.state].flags, BrokenLinks: uint64(len(n.links.broken))}
	if !n.leavesAtStop() {
		s.Flags &^= announce.Leaving
	}
	if n.links.watched {
		s.Flags |= announce.Frequent
	}
	if n.servesKafka() && !n.service.open {
		s.Flags |= announce.PortClosed
	}
	now := n.env.Clock.Monotonic()
	if now < n.links.mendedUntil || (n.servesKafka() && n.service.open && now-n.service.openedAt < redialedWithin) {
		s.Flags |= announce.Returning
	}
	return s
}

// announceIfChanged informs the other nodes at once if the service of this one has changed.
func (n *Node) announceIfChanged() {
	s := n.ownService()
	told := &n.announced.told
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
	code := wire.OK
	if n.space.out {
		code = wire.Full
	}
	note := announce.Note{Wall: n.env.Clock.Wall(), Features: announce.Known, Settings: n.settings.own, Program: n.cfg.Program}
	if n.service.state != ServiceEnded {
		note.Kafka, note.Listeners = n.cfg.KafkaAddress, n.cfg.KafkaListeners
	}
	note.DiskStalls = n.diskStall() >= diskStallsAfter
	note.Service = new(n.announced.told)
	if note.Service.Has(announce.Frequent) {
		note.Service.Heard = n.tellHeard(n.env.Clock.Monotonic())
		note.Relayed = n.relayTo(to)
	}
	n.tellOffline(&note)
	n.Send(to, wire.Message{Own: &wire.Control{Kind: wire.ControlNodeStatus, Code: code, Data: note.Append(nil)}})
}

// EveryNodeKnows reports whether every node of the cluster has announced a feature, so that
// messages and commands may use it. A node whose announcement has not arrived yet counts as not
// having the feature. A node that is only listed in the configuration, and has never taken part in
// the cluster, is ignored.
func (n *Node) EveryNodeKnows(f announce.Feature) bool { return n.without(f) == nil && n.Ready() }

// without returns the nodes that have not announced a feature.
func (n *Node) without(f announce.Feature) (nodes []env.NodeID) {
	for _, other := range n.nodes() {
		one := n.announced.of(other.ID)
		switch {
		case other.ID == n.cfg.Node, n.peers[other.ID] == nil && !n.takesPart(other.ID):
		case one == nil || !one.note.Features.Has(f):
			nodes = append(nodes, other.ID)
		}
	}
	return nodes
}

// StateVersion returns the newest version of the rules of a user's state machine that all nodes know (see
// Config.StateVersion). It returns 0 while the announcement of a node is missing.
func (n *Node) StateVersion() uint64 {
	if !n.EveryNodeKnows(announce.Notes) {
		return 0
	}
	version := n.cfg.StateVersion
	for _, one := range n.announced.nodes {
		its, _ := one.note.Setting(announce.StateVersion)
		version = min(version, its)
	}
	return version
}

// hasFeature reports whether another node has announced its features, and whether f is among them.
func (n *Node) hasFeature(node env.NodeID, f announce.Feature) (has, announced bool) {
	one := n.announced.of(node)
	return one != nil && one.note.Features.Has(f), one != nil
}

// answersSharedHeartbeats is the argument of replica.Idle.ShareHeartbeats. A node that runs and announces nothing
// has the first release.
func (n *Node) answersSharedHeartbeats(node env.NodeID) (knows, announced bool) {
	knows, announced = n.hasFeature(node, announce.SharedHeartbeats)
	p := n.peers[node]
	return knows, announced || p != nil && n.env.Clock.Monotonic()-p.heard < announceEvery
}
