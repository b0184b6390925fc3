package rpc

import (
	"context"
	"crypto/hmac"
	"net"
	"slices"

	"google.golang.org/grpc/codes"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/input"
)

// This file decides whether the sender of a request is a node of the cluster, which may do everything.

// knowsSecret reports whether a text is the proof of one of the nodes' secrets.
func (g *Guard) knowsSecret(given string) bool {
	return slices.ContainsFunc(g.NodeSecrets, func(secret []byte) bool {
		return hmac.Equal([]byte(given), []byte(proof(secret)))
	})
}

// certifiesNode reports whether the sender of a request has shown a server certificate that is valid for the host of a
// known node. The authority may also certify other services, which must not get the rights of a node. Many of their
// certificates name localhost, so a loopback host counts only for a sender on this machine.
func (g *Guard) certifiesNode(ctx context.Context, from secure.Identity) bool {
	if from.CheckServer() != nil {
		return false
	}
	sender, known := grpcpeer.FromContext(ctx)
	local := known && input.Loopback(sender.Addr.String())
	return slices.ContainsFunc(g.Nodes(), func(address string) bool {
		host, _, err := net.SplitHostPort(address)
		return err == nil && (local || !input.Loopback(address)) && from.Certificate.VerifyHostname(host) == nil
	})
}

// refuseAsNode returns the error for a sender that acts as a node, but is not recognized as one.
func refuseAsNode(from secure.Identity) error {
	if from.CheckServer() != nil {
		return status.Error(codes.Unauthenticated,
			"this service is only for nodes of the cluster: set the same security.nodeSecret on all nodes")
	}
	return status.Errorf(codes.Unauthenticated, "the certificate of %s is valid for the host of no known node: "+
		`announce a new node with "adapter node add", write the new address of a node under nodes in each `+
		"configuration, or set the same security.nodeSecret on all nodes", from.Principal())
}

// AsNode is like WithNodeSecret. But even without a secret, the requests say that they come from a node, unless ctx has
// a login. A server that does not recognize the node then refuses them. Otherwise it would take the node for the user
// in its certificate, and leave out of its answers what this user may not see.
func AsNode(ctx context.Context, secret []byte) context.Context {
	if len(secret) == 0 && UserOf(ctx) == "" {
		return context.WithValue(ctx, authorizationKey{}, nodeScheme+"certificate")
	}
	return WithNodeSecret(ctx, secret)
}

// Addresses returns the addresses in Config.Peers, and those from the last call of SetPeers.
func (n *Network) Addresses() (all []string) {
	for _, address := range n.cfg.Peers {
		all = append(all, address)
	}
	for _, p := range *n.peers.Load() {
		if address := p.known.Load(); address != nil {
			all = append(all, *address)
		}
	}
	return all
}
