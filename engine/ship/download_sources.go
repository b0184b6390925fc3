package ship

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// failuresToSwitch is how many failures in a row make a download switch to the next node. A single
// failure may be just a lost frame.
const failuresToSwitch = 2

// rounds is how often all sources are tried without success before the download fails.
const rounds = 3

// miss is called after an attempt that did not deliver a piece. If the current source has failed
// too often, the download switches to the next one.
func (d *download) miss(why error) {
	d.misses++
	if d.exhausted() {
		d.fail(why)
		return
	}
	if d.failures >= failuresToSwitch && len(d.sources) > 1 {
		d.switchTo(d.current + 1)
	}
}

// exhausted reports whether the download must fail because the remaining sources were tried often
// enough. If other nodes have answered that they do not have the file, a node that does not answer
// probably does not have it either, so it gets fewer attempts.
func (d *download) exhausted() bool {
	tries := rounds
	if d.answers != nil {
		tries = 1
	}
	return d.misses >= tries*failuresToSwitch*len(d.sources)
}

// switchTo makes another source the current one. Pieces that the previous source has not
// sent are requested again.
func (d *download) switchTo(to int) {
	d.failures = 0
	d.current = to % len(d.sources)
	d.s.stats.Switched++
	d.doublings = 0
	for _, p := range d.pieces {
		if p.asked && p.data == nil {
			d.requestLater(p, 0)
		}
	}
}

// leaveIfSilent switches to the next node that is up, if the source has sent nothing at all since it was asked. The
// group may need this transfer for its quorum, and the second timeout would be twice as long as the first.
func (d *download) leaveIfSilent(source env.NodeID, asked time.Duration) {
	port := d.s.port
	if d.err != nil || d.sources[d.current] != source || port.HeardSince(source, asked) {
		return
	}
	for next := d.current + 1; next < d.current+len(d.sources); next++ {
		if port.HeardSince(d.sources[next%len(d.sources)], asked) {
			d.switchTo(next)
			return
		}
	}
}

// dropFormerMembers ends a repair's wait for nodes that have left the group since it began. A lost node is usually
// removed so that its partitions can be recovered, and the recovery waits for the repair. A snapshot keeps its sources,
// because a new replica may not know the node that offers it.
func (d *download) dropFormerMembers() {
	if d.x.at.only == "" {
		return
	}
	members := d.s.port.Nodes(d.group)
	for _, node := range d.sources {
		if d.err == nil && !slices.Contains(members, node) {
			d.drop(node, fmt.Errorf("node %d has left the group", node))
		}
	}
}

// prefer switches to a node that has just sent a message and is therefore up. The current source
// may be down, and the download would otherwise wait for its timeouts.
func (d *download) prefer(node env.NodeID) {
	if i := slices.Index(d.sources, node); i >= 0 && i != d.current && d.err == nil {
		d.switchTo(i)
		d.requestDue()
	}
}

// drop removes a source, so that it is not asked for this file again. If it is the current source,
// the download switches to the next one.
func (d *download) drop(node env.NodeID, why error) {
	i := slices.Index(d.sources, node)
	if i < 0 {
		return // it was dropped before
	}
	d.answers = errors.Join(d.answers, why)
	d.sources = slices.Delete(slices.Clone(d.sources), i, i+1)
	switch {
	case d.exhausted():
		d.fail(nil)
	case i == d.current:
		d.switchTo(d.current)
	case i < d.current:
		d.current--
	}
}

// down is called when the connection to a node is lost. If pieces were requested from that node,
// they are requested from another one.
func (d *download) down(node env.NodeID) {
	if d.err != nil || d.sources[d.current] != node || !slices.ContainsFunc(d.pieces, func(p *piece) bool { return p.asked && p.data == nil }) {
		return
	}
	if d.failures = failuresToSwitch; len(d.sources) == 1 {
		return // there is no other source, so wait until this one comes back
	}
	d.miss(fmt.Errorf("the connection to node %d was lost", node))
	d.requestDue()
}
