package rpc

import (
	"context"
	"strconv"

	"google.golang.org/grpc/metadata"
)

// Two clusters may have the same id, as all new clusters of package lockstep have. A random token tells them apart.
// A node may learn its token late, so a peer is refused only if both nodes have one.

const tokenHeader = "lockstep-cluster-token"

// SetToken sets the token of this node's cluster. From then on, the network refuses peers that have named another one.
func (n *Network) SetToken(token uint64) { n.token.Store(token) }

// withToken adds this node's token to the streams that are opened with a context.
func (n *Network) withToken(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, tokenHeader, strconv.FormatUint(n.token.Load(), 16))
}

// tokenOf returns the token with which a peer has opened a stream, or 0.
func tokenOf(stream context.Context) uint64 {
	given := metadata.ValueFromIncomingContext(stream, tokenHeader)
	if len(given) != 1 {
		return 0
	}
	token, _ := strconv.ParseUint(given[0], 16, 64) // no node sends anything else
	return token
}

func (n *Network) isStranger(token uint64) bool {
	own := n.token.Load()
	return own != 0 && token != 0 && token != own
}
