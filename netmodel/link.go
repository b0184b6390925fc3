package netmodel

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// Link has the settings of one direction between two addresses. Probabilities are in parts per
// million (PPM) of the frames.
type Link struct {
	// Base is the fixed part of the delay. Sensible values are 50 us to 20 ms.
	Base time.Duration `json:"baseNs"`
	// Jitter is the longest random delay that is added to Base. Sensible values are 0 to 20 ms.
	Jitter time.Duration `json:"jitterNs"`
	// PerKiB is the additional delay for each KiB of a frame. Sensible values are 0 to 100 us.
	PerKiB time.Duration `json:"perKiBNs"`
	// TailPPM is the probability of an additional long delay. This delay is at least Tail, and at most
	// about 100 times Tail. Sensible values are 0 to 50,000 for TailPPM, and 0 to 10 ms for Tail.
	TailPPM uint64        `json:"tailPPM"`
	Tail    time.Duration `json:"tailNs"`
	// LossPPM is the probability that a frame is lost. Sensible values are 0 to 150,000.
	LossPPM uint64 `json:"lossPPM"`
	// DuplicatePPM is the probability that a frame arrives twice. Sensible values are 0 to 50,000.
	DuplicatePPM uint64 `json:"duplicatePPM"`
	// ReorderPPM is the probability that a frame is delayed so that later frames can overtake it.
	// Sensible values are 0 to 100,000.
	ReorderPPM uint64 `json:"reorderPPM"`
	// ReorderBy is the maximum additional delay of two kinds of frames: reordered frames
	// (ReorderPPM), and the second copies of duplicated frames (DuplicatePPM). If ReorderBy is less
	// than Base, Base is used instead. Sensible values are 0 to 100 ms.
	ReorderBy time.Duration `json:"reorderByNs"`
	// CorruptPPM is the probability that bits of a frame are flipped. Sensible values are 0 to
	// 20,000.
	CorruptPPM uint64 `json:"corruptPPM"`
	// LargestBytes is the size above which all frames and packets are lost, as on a path with a wrong MTU. 0 means no
	// limit.
	LargestBytes int64 `json:"largestBytes,omitempty"`

	// BytesPerSecond is the bandwidth that all lanes share (see the package comment). 0 means no
	// limit. Sensible limits are 100 KB/s to 1 GB/s.
	BytesPerSecond int64 `json:"bytesPerSecond"`
	// QueueBytes limits the bytes that wait for bandwidth on each lane. 0 means no limit. Sensible
	// limits are 64 KiB to 16 MiB.
	QueueBytes int64 `json:"queueBytes"`

	// SplitPPM is the probability, for each 1,460 bytes or part of them, that data of a TCP connection becomes readable
	// in two pieces. The second one comes up to 100 us after the first was read, and may be split again.
	SplitPPM uint64 `json:"splitPPM,omitempty"`
	// JoinPPM is the probability that such data waits for up to 25.6 ms, and becomes readable with what has followed.
	JoinPPM uint64 `json:"joinPPM,omitempty"`
}

// DefaultLink returns settings that resemble a network without faults within one data centre.
func DefaultLink() Link {
	return Link{Base: 200 * time.Microsecond, Jitter: 100 * time.Microsecond, PerKiB: time.Microsecond, TailPPM: 500, Tail: time.Millisecond}
}

// notices is for PeerUp and PeerDown. Frames use the lanes with smaller numbers (env.Lane).
const notices = env.Lanes

// link is the state of one direction between two addresses.
type link struct {
	net      *Net
	from, to Addr
	knobs    *Link // points to Net.def, or to the field `own` if SetLink was called
	own      Link
	cuts     int
	rand     *sim.Rand
	pieces   *sim.Rand               // for SplitPPM and JoinPPM; nil until it is needed
	latest   [env.Lanes + 1]sim.Time // arrival time of the last frame of each lane
	pipe     pipe
	uses     uint64 // see Net.Uses

	clog    sim.Timer // pending while the link is clogged
	clogEnd sim.Time
	held    line   // messages that reached the end of the clogged link
	release func() // the method l.unheld, which the timer `clog` calls

	epoch uint64   // number of resets
	opens sim.Time // time at which the connection is established again after the last reset

	second  sim.Time // the second of simulated time in which a loopback was last used
	packets int      // how many it has carried in that second
}

// congestion counts a packet on a loopback, and returns its further delay. A loopback takes almost no time, so a program
// that repeats a request to itself without a pause would otherwise keep the simulated time from passing.
func (l *link) congestion(now sim.Time) sim.Time {
	const promptPackets, delay = 1000, sim.Time(5 * time.Millisecond)
	if l.from != l.to {
		return 0
	}
	if second := now / sim.Time(time.Second); second != l.second {
		l.second, l.packets = second, 0
	}
	if l.packets++; l.packets <= promptPackets {
		return 0
	}
	return delay
}

type pair struct{ from, to Addr }

func (n *Net) link(from, to Addr) *link {
	l := n.links[pair{from, to}]
	if l == nil {
		l = &link{net: n, from: from, to: to, knobs: &n.def}
		l.rand = n.scheduler.Rand("net.link", sim.Mix(uint64(from), uint64(to)))
		l.pipe.sent, l.release = l.transmitted, l.unheld
		n.links[pair{from, to}] = l
		n.made = append(n.made, l)
	}
	return l
}

// Uses returns a number that grows whenever a message in one direction is sent, held back or lost, and whenever Reset
// or Silence finds something to break. If it stays the same during a fault of the link, nobody has felt that fault.
func (n *Net) Uses(from, to Addr) uint64 {
	if l := n.links[pair{from, to}]; l != nil {
		return l.uses
	}
	return 0
}

// latency draws the delay of a message of the given length.
func (l *link) latency(bytes int) time.Duration {
	k := l.knobs
	d := k.Base + k.PerKiB*time.Duration(bytes)/1024
	if k.Jitter > 0 {
		d += l.rand.Duration(0, k.Jitter)
	}
	if l.rand.PPM(k.TailPPM) {
		d += l.rand.Tail(k.Tail)
	}
	return d
}

// inOrder returns the arrival time of a message that must not overtake earlier messages on its
// lane. This is `at`, or the arrival time of an earlier message if that is later.
func (l *link) inOrder(lane env.Lane, at sim.Time) sim.Time {
	at = max(at, l.latest[lane])
	l.latest[lane] = at
	return at
}

// SetDefault changes the default settings. They apply to all links for which SetLink was not called.
func (n *Net) SetDefault(knobs Link) {
	n.def = knobs
	for _, l := range n.made {
		l.retune()
	}
}

// Default returns the settings of all links for which SetLink was not called.
func (n *Net) Default() Link { return n.def }

// SetLink gives one direction its own settings, which replace the default settings.
func (n *Net) SetLink(from, to Addr, knobs Link) {
	l := n.link(from, to)
	l.own = knobs
	l.knobs = &l.own
	l.retune()
}

// ResetLink undoes SetLink: the direction has the default settings again.
func (n *Net) ResetLink(from, to Addr) {
	l := n.link(from, to)
	l.knobs = &n.def
	l.retune()
}

// Cut cuts one direction of a link. If it is called several times, as many calls of Heal are
// needed.
func (n *Net) Cut(from, to Addr) { n.link(from, to).cuts++ }

// Heal undoes one Cut. The link carries messages again when no cut is left. If the link is not cut,
// Heal does nothing.
func (n *Net) Heal(from, to Addr) {
	l := n.link(from, to)
	l.cuts = max(l.cuts-1, 0)
	n.reconnect(from, to)
}

// HealAll undoes all cuts and ends all clogs.
func (n *Net) HealAll() {
	for _, l := range n.made {
		l.cuts = 0
		l.unclog()
	}
	for i, a := range n.ports {
		for _, b := range n.ports[i+1:] {
			n.reconnect(a.addr, b.addr)
		}
	}
}

// Partition cuts both directions between each address in `a` and each address in `b`.
func (n *Net) Partition(a, b []Addr) { each(a, b, n.Cut) }

// HealPartition undoes one Partition of the same groups.
func (n *Net) HealPartition(a, b []Addr) { each(a, b, n.Heal) }

func each(a, b []Addr, act func(from, to Addr)) {
	for _, x := range a {
		for _, y := range b {
			if x != y {
				act(x, y)
				act(y, x)
			}
		}
	}
}

// severed reports whether either direction is cut.
func (n *Net) severed(a, b Addr) bool { return n.link(a, b).cuts > 0 || n.link(b, a).cuts > 0 }

func (k *Link) tooLarge(bytes int) bool { return k.LargestBytes > 0 && int64(bytes) > k.LargestBytes }
