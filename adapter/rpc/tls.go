package rpc

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/raftpb"
	"github.com/lockstep-log/lockstep/adapter/secure"
)

// http2 is the name of gRPC's protocol in TLS handshakes.
const http2 = "h2"

// TLS says how a node secures its port, which clients and other nodes share. A nil *TLS means that all
// connections are plain.
type TLS struct {
	Keys    *secure.Keys
	Clients secure.Mode // whether clients must use TLS
	Peers   secure.Mode // whether nodes must use TLS for the streams between them
	// ClientCertificates demands a certificate from each client that uses TLS.
	ClientCertificates bool
	Log                *slog.Logger // default slog.Default()
}

// nodeClient returns the client for the streams to other nodes.
func (t *TLS) nodeClient() *secure.Client {
	if t == nil {
		return nil
	}
	return t.Keys.NewClient(t.Peers)
}

// serverOptions returns the credentials and the other options of a server. The first byte of a connection does not show
// whether it comes from a client or from a node. So if clients and nodes have different TLS modes,
// the port accepts connections with and without TLS, and the method `admit` refuses the requests
// that should have used TLS.
func (t *TLS) serverOptions() (credentials.TransportCredentials, []grpc.ServerOption) {
	if t == nil {
		return newPlainCredentials(), nil
	}
	log := t.Log
	if log == nil {
		log = slog.Default()
	}
	server := t.Keys.NewServer(secure.Both(t.Clients, t.Peers), t.ClientCertificates, http2)
	return &serverCredentials{insecure.NewCredentials(), server, secure.NewRefusals(log)}, []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, r any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if err := t.admit(ctx, info.FullMethod); err != nil {
				return nil, err
			}
			return handle(ctx, r)
		}),
		grpc.ChainStreamInterceptor(func(service any, s grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			if err := t.admit(s.Context(), info.FullMethod); err != nil {
				return err
			}
			return handle(service, s)
		}),
	}
}

// admit returns an error if TLS is required for the sender of a request, but the connection does
// not use TLS. The fields t.Clients and t.Peers say whether TLS is required for clients and for
// nodes. If TLS is required for nodes, a node must also have shown a server certificate (see
// secure.Identity.CheckServer).
func (t *TLS) admit(ctx context.Context, method string) error {
	from := IdentityOf(ctx)
	if !strings.HasPrefix(method, "/"+raftpb.Raft_ServiceDesc.ServiceName+"/") {
		if t.Clients == secure.Require && !from.Encrypted {
			return status.Error(codes.Unauthenticated, secure.ErrNeedsTLS.Error())
		}
		return nil
	}
	if t.Peers != secure.Require {
		return nil
	}
	if !from.Encrypted {
		return status.Error(codes.FailedPrecondition, "this node requires TLS between nodes")
	}
	if err := from.CheckServer(); err != nil {
		return status.Error(codes.FailedPrecondition, "this node requires TLS between nodes, and accepts only the certificates of servers: "+err.Error())
	}
	return nil
}

// IdentityOf returns the identity of the client that has sent a request to this server. ctx is the
// context of the request.
func IdentityOf(ctx context.Context) secure.Identity {
	if from, ok := grpcpeer.FromContext(ctx); ok {
		if info, ok := from.AuthInfo.(authInfo); ok {
			return info.Identity
		}
	}
	return secure.Identity{}
}

// authInfo implements credentials.AuthInfo.
type authInfo struct {
	secure.Identity
	incoming *incoming // the connection, on the side of the server
}

// AuthType implements credentials.AuthInfo.
func (i authInfo) AuthType() string {
	if i.Encrypted {
		return "tls"
	}
	return "insecure"
}

// serverCredentials accept the connections of a server.
type serverCredentials struct {
	credentials.TransportCredentials // only completes the interface: a server never calls its methods

	server   *secure.Server
	refusals *secure.Refusals
}

// ServerHandshake implements credentials.TransportCredentials. gRPC sets a deadline for the
// connection before it calls this method, and closes the connection if the method returns an error.
func (c *serverCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secured, from, err := c.server.Accept(conn, nil)
	if err != nil {
		secure.Refuse(conn, err)
		c.refusals.Add(conn.RemoteAddr(), err)
		return nil, nil, err
	}
	return secured, authInfo{Identity: from}, nil
}

// Clone implements credentials.TransportCredentials.
func (c *serverCredentials) Clone() credentials.TransportCredentials { return c }

// clientCredentials secure the connections to a node.
type clientCredentials struct {
	credentials.TransportCredentials // has the methods of the interface that are not defined below

	client *secure.Client // nil for plain connections
}

func dialCredentials(c *secure.Client) grpc.DialOption {
	return grpc.WithTransportCredentials(&clientCredentials{insecure.NewCredentials(), c})
}

// ClientHandshake implements credentials.TransportCredentials.
func (c *clientCredentials) ClientHandshake(ctx context.Context, address string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	secured, err := c.client.Handshake(ctx, conn, address, http2)
	if err != nil {
		return nil, nil, err
	}
	return secured, authInfo{Identity: secure.Identity{Encrypted: c.client.Encrypts()}}, nil
}

// Info implements credentials.TransportCredentials.
func (c *clientCredentials) Info() credentials.ProtocolInfo {
	if c.client.Encrypts() {
		return credentials.ProtocolInfo{SecurityProtocol: "tls"}
	}
	return c.TransportCredentials.Info()
}

// Clone implements credentials.TransportCredentials.
func (c *clientCredentials) Clone() credentials.TransportCredentials { return c }

// ErrTLS matches the error of a request that failed because of TLS: the handshake has failed, or the
// node requires TLS and the client does not use it. The node has answered, so it is probably not down.
var ErrTLS = errors.New("TLS does not work")

// tlsError wraps an error of gRPC. Its text says only what is wrong with TLS.
type tlsError struct {
	text  string
	cause error
}

// Error implements error.
func (e *tlsError) Error() string { return e.text }

// Is makes every tlsError match ErrTLS. An error with the text of secure.ErrNeedsTLS also matches that
// error.
func (e *tlsError) Is(target error) bool {
	return target == ErrTLS || target == secure.ErrNeedsTLS && e.text == target.Error()
}

// Unwrap returns gRPC's error.
func (e *tlsError) Unwrap() error { return e.cause }

// explainTLS turns the error of a request into a tlsError if the cause is TLS. gRPC reports the error
// of a handshake only as text.
func explainTLS(err error) error {
	if err == nil {
		return nil
	}
	text := status.Convert(err).Message()
	if strings.Contains(text, secure.ErrNeedsTLS.Error()) {
		return &tlsError{secure.ErrNeedsTLS.Error(), err}
	}
	if text == passwordInTheClear {
		return &tlsError{text, err}
	}
	if _, cause, failed := strings.Cut(text, "authentication handshake failed: "); failed && !strings.Contains(cause, "context ") {
		return &tlsError{strings.TrimSuffix(cause, `"`), err}
	}
	return err
}
