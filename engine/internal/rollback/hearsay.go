package rollback

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// Nodes pass on their sightings of third nodes, so that a node with a new disk, or one that was away, recognizes a
// rollback too. Such hearsay never replaces what a node has seen itself: the sender may have been deceived by a copy,
// whose marks look later than those of the original.

// maxHearsay limits the disks of one node about which hearsay is kept.
const maxHearsay = 4

// Tell returns the sightings that this node passes on to another one. Those of nodes that both hear are left out.
func (d *Detector) Tell(to env.NodeID) (all []announce.Progress) {
	now := d.env.Clock.Monotonic()
	for _, known := range d.known {
		if known.node != to && !d.env.Peers.BothHear(known.node, to, now) {
			for s := range known.sightings {
				all = append(all, s.progress(known.node))
			}
		}
	}
	return all
}

// Hear takes the sightings that another node has passed on.
func (d *Detector) Hear(all []announce.Progress) {
	now := d.env.Clock.Monotonic()
	for _, one := range all {
		node := env.NodeID(one.Node)
		if node == d.env.Self || !slices.Contains(d.env.Members().Nodes, node) {
			continue
		}
		s := sightingOf(one)
		if d.peer(node).hear(s) {
			d.SaveSoon()
		}
		// A process that was accepted without this knowledge checks the mark itself.
		p, _ := d.env.Peers.Process(node)
		if p.Disk == s.disk && p.Incarnation != s.mark.Incarnation && d.env.Peers.FramesArrive(node, now) {
			d.env.Send(node, s.reminder())
		}
	}
}

// sightings yields what this node has seen of the other one, and what it has heard.
func (p *peer) sightings(yield func(sighting) bool) {
	if p.seen.mark.Position != 0 && !yield(p.seen) {
		return
	}
	slices.Values(p.hearsay)(yield)
}

// hear remembers a sighting of another node, and reports whether it is news.
func (p *peer) hear(s sighting) bool {
	for known := range p.sightings {
		if known.covers(s) {
			return false
		}
	}
	others := slices.DeleteFunc(p.hearsay, s.covers)
	if len(others) == maxHearsay {
		return false
	}
	p.hearsay = append(others, s)
	return true
}

func (s sighting) progress(node env.NodeID) announce.Progress {
	return announce.Progress{
		Node: uint64(node), Disk: s.disk, Incarnation: s.mark.Incarnation, Era: s.mark.Era, Position: s.mark.Position,
	}
}

func sightingOf(p announce.Progress) sighting {
	return sighting{disk: p.Disk, mark: journal.Mark{Incarnation: p.Incarnation, Era: p.Era, Position: p.Position}}
}
