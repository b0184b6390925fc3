package rpc

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/internal/input"
)

// Login has the name and the password of a user.
type Login struct {
	User, Password string
	// Unencrypted allows sending the password to another machine without TLS.
	Unencrypted bool
}

// String returns the name of the user. It does not contain the password.
func (l Login) String() string { return l.User }

// GoString returns the name of the user. It does not contain the password.
func (l Login) GoString() string { return l.User }

// authorization is the header that says who sends a request, as in HTTP.
const authorization = "authorization"

const (
	basicScheme = "Basic "
	nodeScheme  = "Node "
)

type (
	authorizationKey struct{}
	unencryptedKey   struct{} // its value is Login.Unencrypted
)

// WithLogin returns a context with which requests are sent in the name of a user. Conns that are made
// with this context also send their requests in the name of this user. The name may have Kafka's prefix
// "User:".
func WithLogin(ctx context.Context, l Login) context.Context {
	ctx = context.WithValue(ctx, unencryptedKey{}, l.Unencrypted)
	return context.WithValue(ctx, authorizationKey{}, basicScheme+base64.StdEncoding.EncodeToString([]byte(access.UserName(l.User)+":"+l.Password)))
}

// UserOf returns the name of the user in a context from WithLogin, or "".
func UserOf(ctx context.Context) string {
	header, _ := ctx.Value(authorizationKey{}).(string)
	l, _ := parseLogin(header)
	return l.User
}

// parseLogin reads a user's name and password from the authorization header of a request.
func parseLogin(header string) (l Login, ok bool) {
	encoded, ok := strings.CutPrefix(header, basicScheme)
	if !ok {
		return l, false
	}
	text, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return l, false
	}
	l.User, l.Password, ok = strings.Cut(string(text), ":")
	return l, ok
}

// WithNodeSecret returns a copy of ctx. Requests that are sent with this copy prove that the sender knows
// the nodes' secret, so they count as requests of a node. All nodes of a cluster have the same secret. If
// the secret is empty, WithNodeSecret returns ctx itself.
func WithNodeSecret(ctx context.Context, secret []byte) context.Context {
	if len(secret) == 0 {
		return ctx
	}
	return context.WithValue(ctx, authorizationKey{}, nodeScheme+proof(secret))
}

// proof returns the text with which a node shows that it knows the nodes' secret.
func proof(secret []byte) string {
	h := hmac.New(sha256.New, secret)
	_, _ = h.Write([]byte("lockstep node")) // a hash returns no errors
	return hex.EncodeToString(h.Sum(nil))
}

// Answers reports whether the error of a failed request shows that the node is up. There are three
// such errors: TLS does not work with the node, the node refuses the login, or the node cannot
// check the login yet.
func Answers(err error) bool {
	s := status.Convert(err)
	return errors.Is(err, ErrTLS) || s.Code() == codes.Unauthenticated || s.Code() == codes.Unavailable && s.Message() == login.ErrUnavailable.Error()
}

const passwordInTheClear = "the password was not sent, because it would travel to another machine in the clear; " +
	"use TLS (--tls-ca FILE), or allow that with --tls=false (in Go: Login.Unencrypted)"

// authorize adds the authorization header from WithLogin or WithNodeSecret to a request over c. It returns an error if
// a password would reach another machine without TLS, unless Login.Unencrypted allows that.
func authorize(ctx context.Context, c *grpc.ClientConn) (context.Context, error) {
	header, ok := ctx.Value(authorizationKey{}).(string)
	if !ok {
		return ctx, nil
	}
	if strings.HasPrefix(header, basicScheme) && !secure.FromContext(ctx).Encrypts() {
		allowed, _ := ctx.Value(unencryptedKey{}).(bool)
		if !allowed && !input.Loopback(strings.TrimPrefix(c.Target(), "passthrough:///")) {
			return nil, status.Error(codes.Unauthenticated, passwordInTheClear)
		}
	}
	return metadata.AppendToOutgoingContext(ctx, authorization, header), nil
}

// authorizeCall is a gRPC interceptor. It adds the authorization header to each call.
func authorizeCall(ctx context.Context, method string, r, a any, c *grpc.ClientConn, next grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	ctx, err := authorize(ctx, c)
	if err != nil {
		return err
	}
	return next(ctx, method, r, a, c, opts...)
}

// authorizeStream is a gRPC interceptor. It adds the authorization header to each stream.
func authorizeStream(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string, next grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	ctx, err := authorize(ctx, c)
	if err != nil {
		return nil, err
	}
	return next(ctx, d, c, method, opts...)
}
