package rpc

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// Guard makes the clients of a server log in, and lets only nodes of the cluster use the services
// for nodes. A client with a certificate that the cluster's authority has signed needs no password:
// its name is the subject of the certificate. A certificate for servers counts as that of a node
// only if it is valid for the host of a known node.
type Guard struct {
	Checker    *login.Checker
	SuperUsers []string // principals that may do everything, such as "User:admin"
	// NodeSecrets are the secrets by which other nodes are recognized. If there are none, every
	// other node needs a certificate.
	NodeSecrets [][]byte
	// Nodes returns the addresses (host:port) of the known nodes. It may be called on any goroutine.
	Nodes func() []string
	// Refused is called with the name of the user after each failed login. It may be nil.
	Refused func(user string)
}

// Protect makes g the guard of the server that uses these budgets. It must be called before the server
// serves.
func (b *Budgets) Protect(g *Guard) { b.connections.guard = g }

type callerKey struct{}

// callerOf returns the client or node that has sent a request. It returns nil if the server has no
// guard.
func callerOf(ctx context.Context) *access.Caller {
	c, _ := ctx.Value(callerKey{}).(*access.Caller)
	return c
}

type grantKey struct{}

// grantOf returns the login of a request's sender. It is zero if the sender has sent no password.
func grantOf(ctx context.Context) login.Grant {
	g, _ := ctx.Value(grantKey{}).(login.Grant)
	return g
}

// admit checks who sends a request. It returns a context that contains the sender. The function
// callerOf gets the sender from that context.
func (g *Guard) admit(ctx context.Context, method string) (context.Context, error) {
	if g == nil {
		return ctx, nil
	}
	header := ""
	if all := metadata.ValueFromIncomingContext(ctx, authorization); len(all) > 0 {
		header = all[0]
	}
	l, isUser := parseLogin(header)
	from := IdentityOf(ctx)
	given, claimsNode := strings.CutPrefix(header, nodeScheme)
	switch {
	case claimsNode && g.knowsSecret(given), !isUser && g.certifiesNode(ctx, from):
		return context.WithValue(ctx, callerKey{}, &access.Caller{Super: true}), nil
	case claimsNode, strings.HasPrefix(method, "/"+raftpb.Raft_ServiceDesc.ServiceName+"/"):
		return nil, refuseAsNode(from)
	case !isUser && from.Principal() != "":
		if err := g.Checker.Current(ctx); err != nil {
			return nil, status.Error(codes.Unavailable, login.ErrUnavailable.Error())
		}
		return g.callAs(ctx, from.Principal(), from.FormerPrincipal()), nil
	case !isUser:
		return nil, status.Error(codes.Unauthenticated, "this cluster demands a login")
	}
	user := varints.UTF8(l.User)
	grant, err := g.Checker.Check(ctx, user, l.Password)
	switch {
	case errors.Is(err, login.ErrRefused):
		if g.Refused != nil {
			g.Refused(l.User)
		}
		return nil, status.Error(codes.Unauthenticated, err.Error())
	case errors.Is(err, login.ErrUnavailable):
		return nil, status.Error(codes.Unavailable, err.Error())
	case err != nil:
		return nil, status.FromContextError(err).Err()
	}
	return g.callAs(context.WithValue(ctx, grantKey{}, grant), user, user), nil
}

// callAs returns a context that names the user who sends a request. The parameter `former` is the name
// that earlier versions gave to the user.
func (g *Guard) callAs(ctx context.Context, user, former string) context.Context {
	who := access.Who{Principal: access.UserPrefix + user, Former: access.UserPrefix + former}
	if p, ok := grpcpeer.FromContext(ctx); ok {
		host, _, _ := net.SplitHostPort(p.Addr.String()) // the address of a connection is always valid
		who.Host = login.Host(host)
	}
	return context.WithValue(ctx, callerKey{}, &access.Caller{Who: who, Super: slices.ContainsFunc(g.SuperUsers, who.Is)})
}

// guardedStream is a stream whose context says who has opened it.
type guardedStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s guardedStream) Context() context.Context { return s.ctx }
