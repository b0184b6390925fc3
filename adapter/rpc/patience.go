package rpc

import (
	"context"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc"
)

// connectLimitKey is the key of the value that WithConnectLimit stores in a context.
type connectLimitKey struct{}

// WithConnectLimit returns a context for the functions that send a single request to a node. They fail
// if the node's machine accepts neither of two connections within the limit. Afterwards, the node may take
// until ctx ends. So a machine that is down is noticed quickly, and a node that is only slow is not
// taken for one that is down.
func WithConnectLimit(ctx context.Context, limit time.Duration) context.Context {
	return context.WithValue(ctx, connectLimitKey{}, limit)
}

// connectOptions returns the options that make a connection obey WithConnectLimit.
func connectOptions(ctx context.Context) []grpc.DialOption {
	limit, limited := ctx.Value(connectLimitKey{}).(time.Duration)
	if !limited {
		return nil
	}
	handshake := connectTimeout
	if end, ends := ctx.Deadline(); ends {
		handshake = max(handshake, time.Until(end))
	}
	return []grpc.DialOption{
		connectParams(handshake), // this time includes the handshakes after the connection was accepted
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return dialTwice(ctx, &net.Dialer{Timeout: limit}, address)
		}),
	}
}

// dialTwice repeats an attempt to connect that has timed out. A single timeout does not show that the other machine
// is down: a packet may have been lost, or this process may have stood still.
func dialTwice(ctx context.Context, d *net.Dialer, address string) (net.Conn, error) {
	conn, err := d.DialContext(ctx, "tcp", address)
	var failure net.Error
	if errors.As(err, &failure) && failure.Timeout() {
		return d.DialContext(ctx, "tcp", address)
	}
	return conn, err
}
