package rpc

import (
	"context"
	"log/slog"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Config configures a Network. For limits and pauses, a zero value selects the default.
type Config struct {
	Cluster uint64 // id of this node's cluster; peers from other clusters are refused
	Node    env.NodeID

	// Peers contains the address (host:port) of every other node. If SetPeers later sets a
	// different address and the peer does not answer there, the address in Peers is tried as
	// well.
	Peers map[env.NodeID]string

	// QueueBytes limits each of the three queues with frames for one peer (see env.Lane). Default: 16
	// MiB.
	QueueBytes int
	// FrameBytes is the maximum size of a frame. Default: 8 MiB.
	FrameBytes int
	// InboxBytes limits the received frames that wait for the event loop. Beyond 2 MiB, only urgent ones
	// such as heartbeats are read. Default: 64 MiB.
	InboxBytes int

	// Backoff is the pause after the first failed attempt to connect to a peer. Each further
	// failure doubles the pause. Default: 20 ms.
	Backoff time.Duration
	// MaxBackoff is the maximum pause between two attempts to connect. Default: 1 s.
	MaxBackoff time.Duration

	// TLS secures the streams between nodes. If it is nil, they are not encrypted. The server must
	// use the same value (see NewServerTLS).
	TLS *TLS

	// Secret proves to the other nodes that this node belongs to the cluster. A node with a Guard
	// demands either this proof or a certificate for servers.
	Secret []byte

	// Member, if set, reports whether this node knows a peer to be a member of its cluster, and does not only have its
	// address. It is asked before each call, outside the event loop.
	Member func(peer env.NodeID) bool
	// Screen, if set, is asked about each stream from a node that knows this one as a member of its cluster. The caller
	// has shown the certificate or the secret that the server demands, but may have another cluster id or token. Screen
	// may wait. After an error, the stream is closed, and the caller soon tries again.
	Screen func(ctx context.Context, from env.NodeID, cluster uint64) error

	Log *slog.Logger // default slog.Default()
}

// WithDefaults replaces zero values by the defaults.
func (c Config) WithDefaults() Config {
	def(&c.QueueBytes, 16<<20)
	def(&c.FrameBytes, 8<<20)
	def(&c.InboxBytes, 64<<20)
	def(&c.Backoff, 20*time.Millisecond)
	def(&c.MaxBackoff, time.Second)
	c.MaxBackoff = max(c.MaxBackoff, c.Backoff)
	if c.Log == nil {
		c.Log = slog.Default()
	}
	return c
}

func def[T ~int | ~int64](field *T, value T) {
	if *field <= 0 {
		*field = value
	}
}
