package rpc

import (
	"context"

	"google.golang.org/grpc/metadata"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A node calls every address in its configuration, even if that is wrong or ahead of the cluster. So a call says
// whether the caller knows the peer as a member, and only such a call shows that the peer belongs to its cluster.

const memberHeader = "lockstep-calls-member"

// withMembership marks the streams that are opened with a context if the peer is known to be a member.
func (n *Network) withMembership(ctx context.Context, peer env.NodeID) context.Context {
	if n.cfg.Member == nil || !n.cfg.Member(peer) {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, memberHeader, "true")
}

// callsMember reports whether the node that has opened a stream knows this one as a member of its cluster.
func callsMember(stream context.Context) bool {
	return len(metadata.ValueFromIncomingContext(stream, memberHeader)) > 0
}
