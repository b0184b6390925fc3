package quiet

import (
	"errors"
	"fmt"
	"time"
)

// ErrConfig is wrapped by every error of Config.Validate.
var ErrConfig = errors.New("quiet: bad configuration")

// Config configures the quiescence of idle groups. Key and BeatEvery should be the same on all
// nodes of a cluster. If two nodes have different Keys, the groups with replicas on both stay
// awake, but no other harm is done.
type Config struct {
	// Key is the id of the cluster. It is a part of the digests by which two nodes check that they
	// agree on the quiescent groups.
	Key uint64
	// Life identifies this start of the node. It must be different after each restart, and must not
	// be 0.
	Life uint64
	// BeatEvery is the time between two beats to the same node. A beat is a message that shows that
	// the sender is alive. Default 100 ms.
	BeatEvery time.Duration
	// PeerTimeout is the maximum age of the newest beat that another node has answered. If the beat
	// is older, the other node counts as down. This node then wakes the groups that it leads and
	// that have a follower on the other node. It also wakes its own followers whose leader is on
	// the other node. PeerTimeout is doubled while more than Crowd replicas on this node are
	// quiescent, because it takes much work to wake so many. Default 1 s.
	PeerTimeout time.Duration
	// SettleTimeout is how long a leader waits for all its followers to become quiescent. If this
	// takes longer, the leader wakes the group again. The leader sends no heartbeats while it
	// waits. A follower that still ticks may start an election if it gets no heartbeat within the
	// election timeout. So SettleTimeout must be well below the election timeout. Default 300 ms.
	SettleTimeout time.Duration
	// IdleAfter is how long a group must have had nothing to do before it quiesces. Default 1 s.
	// The simulator uses 100 ms to 1 s.
	IdleAfter time.Duration
	// MaxChanges limits how many changes can wait for the acknowledgement of one other node. A
	// change says that a group quiesces or wakes, and takes 40 bytes of memory. While MaxChanges/2
	// or more changes wait for a node, no further group with a follower on that node quiesces. If a
	// change would exceed MaxChanges, this node wakes all groups that it leads and that have a
	// follower on that node. Default 16,384.
	MaxChanges int
	// Crowd limits the work of a tick. If at least Crowd replicas are awake, those without work
	// take part only in every second tick. If at least twice as many are awake, they take part only
	// in every third tick. If Crowd is 0, they take part in every tick. Default 1,000. The
	// simulator uses 1 to 6, or the default.
	Crowd int
	// ShareFrom is the number of awake replicas from which the leaders of a node's logs send their heartbeats
	// in one list, and leave it to that list to tell followers of commits (package replica). 0 means never.
	// Default 128.
	ShareFrom int
}

// DefaultConfig returns a configuration with all defaults. The caller must set Key and Life.
func DefaultConfig() Config {
	return Config{
		BeatEvery: 100 * time.Millisecond, PeerTimeout: time.Second, SettleTimeout: 300 * time.Millisecond,
		IdleAfter: time.Second, MaxChanges: 1 << 14, Crowd: 1000, ShareFrom: 128,
	}
}

// Validate returns an error that names the first invalid field, or nil.
func (c Config) Validate() error {
	switch {
	case c.Life == 0:
		return fmt.Errorf("%w: Life is 0; it names this life of the node", ErrConfig)
	case c.BeatEvery <= 0:
		return fmt.Errorf("%w: BeatEvery %v; need more than 0", ErrConfig, c.BeatEvery)
	case c.PeerTimeout < 2*c.BeatEvery:
		return fmt.Errorf("%w: PeerTimeout %v; need at least two beats, %v", ErrConfig, c.PeerTimeout, 2*c.BeatEvery)
	case c.SettleTimeout < c.BeatEvery:
		return fmt.Errorf("%w: SettleTimeout %v; need at least a beat, %v", ErrConfig, c.SettleTimeout, c.BeatEvery)
	case c.IdleAfter <= 0:
		return fmt.Errorf("%w: IdleAfter %v; need more than 0", ErrConfig, c.IdleAfter)
	case c.MaxChanges < 2:
		return fmt.Errorf("%w: MaxChanges %d; need at least 2", ErrConfig, c.MaxChanges)
	}
	return nil
}
