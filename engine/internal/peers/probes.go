package peers

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Heartbeats may arrive although entries do not, as on a path with a wrong MTU or with very little bandwidth. To a
// leader, that looks like slow followers. So when its entries are held up, it sends a large frame to each peer, and
// asks others to send the same. Its link to a peer is slow only if another node's frame has got there much sooner, and
// if the link is not merely busy. If all links are equally bad, or the disks are slow, no link is slow, and no
// leadership moves.

const (
	// slowAfter is the least time after which a probe counts as slow.
	slowAfter = 1500 * time.Millisecond
	// slowFactor is how much better another node must do, both in time and in bytes a second.
	slowFactor = 4
	// burstTime is the least time that counts for a probe if it stands for the speed of a link. A link that limits its
	// rate may let one frame pass much faster.
	burstTime = 100 * time.Millisecond
	// largestFor is how long the size of a frame says what a link may be busy with.
	largestFor = 30 * time.Second
	// roundTime is how long a node waits for its probes.
	roundTime = 4 * time.Second
	// probePause is the pause after a round. It doubles while probes are lost or slow, so that they do not fill a link.
	probePause        = time.Second
	longestProbePause = 32 * time.Second
	// probeHelpers is how many other nodes probe each peer.
	probeHelpers = 2
)

// probing is the state of this node's rounds of probes.
type probing struct {
	began    time.Duration // when the present round began, which is also its id; 0 between two rounds
	bytes    int           // the size of its probes
	repeated bool          // this node has sent its unanswered probes again
	rounds   int
	next     time.Duration // no round begins before this time
	pause    time.Duration
}

// probe is the result of the present round for one peer. Its times count from the beginning of the round, and are 0
// until the report arrives.
type probe struct {
	sent bool
	void bool // the connection has closed during the round

	own   time.Duration // this node's frame has arrived
	echo  time.Duration // the peer has said that on the lane of acknowledgements, too
	other time.Duration // the first frame of another node has arrived
	out   time.Duration // the first frame of the peer has arrived at another node

	delivered, received uint64 // the counts of the link when the round began
}

// Probe stands for a large frame from one node to another.
type Probe struct{ From, To env.NodeID }

// CountReceived notes the size of a frame that has arrived on the lane of entries.
func (t *Table) CountReceived(from env.NodeID, bytes int) {
	t.edit(from).link.received += uint64(bytes)
}

// CountSent notes the size of a frame that was sent on the lane of entries.
func (t *Table) CountSent(to env.NodeID, bytes int, now time.Duration) {
	if l := &t.edit(to).link; bytes >= l.largest || now-l.largestAt > largestFor {
		l.largest = bytes
		l.largestAt = now
	}
}

// Received returns the sum of what CountReceived has noted for a node.
func (t *Table) Received(from env.NodeID) uint64 { return t.of(from).link.received }

// DueProbes returns the probes that have to be sent now, and their id. `heldUp` says whether the entries of a leader on
// this node wait too long for their followers. A slow link is probed until it works.
func (t *Table) DueProbes(heldUp bool, bytes int, m Members, now time.Duration) (id uint64, probes []Probe) {
	switch r := &t.probing; {
	case r.began == 0 && now >= r.next && (heldUp || len(t.links.slow) > 0):
		r.bytes = bytes
		probes = t.beginRound(m, now)
	case r.began != 0 && !r.repeated && now-r.began >= slowAfter/2: // a single lost frame must not move leadership
		r.repeated = true
		for _, p := range t.peers {
			if p.link.probe.sent && p.link.probe.echo == 0 {
				probes = append(probes, Probe{From: t.cfg.Self, To: p.id})
			}
		}
	}
	return uint64(t.probing.began), probes
}

func (t *Table) beginRound(m Members, now time.Duration) (probes []Probe) {
	var able []env.NodeID
	for _, node := range m.Nodes {
		if node != t.cfg.Self && t.FramesGoBothWays(node, now) && t.HasAnnounced(node) {
			able = append(able, node)
		}
	}
	others := len(able) - 1
	if others < 1 && len(t.links.slow) == 0 {
		return nil // there is nobody to compare with
	}
	r := &t.probing
	r.began = now
	r.repeated = false
	r.rounds++
	for i, node := range able {
		l := &t.edit(node).link
		l.probe = probe{sent: true, delivered: l.delivered, received: l.received}
		probes = append(probes, Probe{From: t.cfg.Self, To: node})
		for k := range min(others, probeHelpers) {
			probes = append(probes, Probe{From: able[(i+1+(r.rounds+k)%others)%len(able)], To: node})
		}
	}
	return probes
}

// ProbeArrived notes that a peer has reported the arrival of a probe. An echo is such a report on the lane of
// acknowledgements.
func (t *Table) ProbeArrived(id uint64, arrived Probe, echo bool, now time.Duration) {
	began := t.probing.began
	if began == 0 || id != uint64(began) || !t.of(arrived.To).link.probe.sent {
		return
	}
	p := &t.edit(arrived.To).link.probe
	took := max(now-began, 1)
	if arrived.From != t.cfg.Self {
		p.other = cmp.Or(p.other, took)
		if t.of(arrived.From).link.probe.sent {
			helper := &t.edit(arrived.From).link.probe
			helper.out = cmp.Or(helper.out, took)
		}
		return
	}
	p.own = cmp.Or(p.own, took)
	if echo {
		p.echo = cmp.Or(p.echo, took)
	}
}

// showsSlow reports whether the present round shows that a link is slow, in either direction.
func (r *probing) showsSlow(l *link, elapsed time.Duration) bool {
	p := &l.probe
	own := cmp.Or(p.own, elapsed)
	// A large frame counts only when all of it has arrived. So one may be on its way, unless that has taken too long.
	underWay := l.largest
	if r.began+elapsed-l.deliveredAt > FrequentEvery+slowFactor*p.other*time.Duration(underWay)/time.Duration(r.bytes) {
		underWay = 0
	}
	there := way{took: own, carried: l.delivered - p.delivered, underWay: uint64(underWay)}
	back := way{took: cmp.Or(p.echo, elapsed) - own, carried: l.received - p.received}
	return r.isWorse(there, p.other, elapsed) || r.isWorse(back, p.out, elapsed)
}

// way is how one direction of a link has done in a round.
type way struct {
	took              time.Duration
	carried, underWay uint64 // bytes
}

// isWorse reports whether a direction is much slower than a probe between other nodes, and is not merely busy.
func (r *probing) isWorse(w way, other, elapsed time.Duration) bool {
	keepsUp := func(bytes uint64, probeTime time.Duration) bool {
		slowly := slowFactor * probeTime // for the bytes of one probe
		return bytes >= uint64((time.Duration(r.bytes)*elapsed+slowly-1)/slowly)
	}
	return other != 0 && w.took >= max(slowAfter, slowFactor*other) &&
		!keepsUp(w.carried, max(other, burstTime)) && !keepsUp(w.carried+w.underWay, other)
}

// judgeProbes is called at each tick. A link counts as slow as soon as a round shows that, and until the end of a round
// that does not.
func (t *Table) judgeProbes(now time.Duration) {
	r := &t.probing
	if r.began == 0 {
		return
	}
	elapsed := now - r.began
	suspended := t.links.from > r.began // the reports may be waiting for this node
	open := false
	for _, p := range t.peers {
		l := &p.link
		l.slow = l.slow || (!suspended && !l.probe.void && r.showsSlow(l, elapsed) && t.FramesGoBothWays(p.id, now))
		open = open || (l.probe.sent && l.probe.echo == 0)
	}
	if open && elapsed < roundTime {
		return
	}
	for _, p := range t.peers {
		l := &p.link
		l.slow = l.slow && (l.probe.void || r.showsSlow(l, elapsed))
		l.probe = probe{}
	}
	if r.pause = min(2*r.pause, longestProbePause); elapsed < slowAfter || r.pause == 0 {
		r.pause = probePause
	}
	r.began = 0
	r.next = now + r.pause
}
