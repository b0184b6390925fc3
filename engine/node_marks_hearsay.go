package engine

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Nodes pass on their marks of third nodes (node_marks.go), so that a node with a new disk, or one that was away,
// recognizes an old copy too. Such hearsay never replaces the mark that a node has seen itself: the sender may have
// been deceived by the copy, whose marks look later than those of the original.

// maxHearsay limits the disks of one node about which hearsay is kept.
const maxHearsay = 4

// sighting is a mark of the journal on a disk.
type sighting struct {
	disk uint64
	mark journal.Mark // its Position is 0 if nothing is known
}

// covers reports whether s is of the same disk as `other`, and at least as far.
func (s sighting) covers(other sighting) bool {
	return s.disk == other.disk && cmp.Or(
		cmp.Compare(s.mark.Era, other.mark.Era),
		cmp.Compare(s.mark.Incarnation, other.mark.Incarnation),
		cmp.Compare(s.mark.Position, other.mark.Position),
	) >= 0
}

func (s sighting) progress(node env.NodeID) announce.Progress {
	return announce.Progress{
		Node: uint64(node), Disk: s.disk, Incarnation: s.mark.Incarnation, Era: s.mark.Era, Position: s.mark.Position,
	}
}

func sightingOf(p announce.Progress) sighting {
	return sighting{disk: p.Disk, mark: journal.Mark{Incarnation: p.Incarnation, Era: p.Era, Position: p.Position}}
}

// sightings yields what this node has seen of the other one, and what it has heard.
func (m *peerMark) sightings(yield func(sighting) bool) {
	if m.mark.Position != 0 && !yield(m.sighting) {
		return
	}
	slices.Values(m.hearsay)(yield)
}

// hear remembers a sighting of another node, and reports whether it is news.
func (m *peerMark) hear(s sighting) bool {
	for known := range m.sightings {
		if known.covers(s) {
			return false
		}
	}
	others := slices.DeleteFunc(m.hearsay, s.covers)
	if len(others) == maxHearsay {
		return false
	}
	m.hearsay = append(others, s)
	return true
}

// progressFor returns the marks that this node passes on to another one. Those of nodes that both hear are left out.
func (n *Node) progressFor(to env.NodeID) (all []announce.Progress) {
	now := n.env.Clock.Monotonic()
	for _, known := range n.marks.nodes {
		if known.node != to && !n.peers.BothHear(known.node, to, now) {
			for s := range known.sightings {
				all = append(all, s.progress(known.node))
			}
		}
	}
	return all
}

// learnProgress takes the marks that another node has passed on.
func (n *Node) learnProgress(all []announce.Progress) {
	now := n.env.Clock.Monotonic()
	for _, one := range all {
		node := env.NodeID(one.Node)
		if node == n.cfg.Node || !slices.ContainsFunc(n.nodes(), func(m NodeInfo) bool { return m.ID == node }) {
			continue
		}
		s := sightingOf(one)
		if n.marks.of(node).hear(s) {
			n.storeMarksSoon()
		}
		// A process that was accepted without this knowledge checks the mark itself.
		p, _ := n.peers.Process(node)
		if p.Disk == s.disk && p.Incarnation != s.mark.Incarnation && n.peers.FramesArrive(node, now) {
			n.Send(node, wire.Message{Control: markReminder(s)})
		}
	}
}
