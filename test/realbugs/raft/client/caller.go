package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var errNotSent = errors.New("nothing was sent")

// caller makes one request at a time.
type caller struct {
	leader      string // a guess
	connections map[string]*rpc.Client
	seen        map[string]string // the value that each key had last
	helpers     []*caller         // for bursts
}

func newCaller() *caller {
	return &caller{leader: expect.OneOf(servers...), connections: map[string]*rpc.Client{}, seen: map[string]string{}}
}

func (c *caller) do(o operation, key string) {
	o.succeeds(load.Repeat(func(ctx context.Context) error { return o.attempt(c, ctx, key) }) == nil)
}

// call sends a request to a server once, and waits for its answer until the context ends.
func call[T any](ctx context.Context, c *caller, server, method string, request any) (answer T, err error) {
	if c.connections[server] == nil {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", server+":8080")
		if err != nil {
			return answer, fmt.Errorf("%w: %w", errNotSent, err)
		}
		c.connections[server] = rpc.NewClient(conn)
	}
	connection := c.connections[server]
	keep := context.AfterFunc(ctx, func() { _ = connection.Close() }) // which ends the call
	err = connection.Call("Service."+method, request, &answer)
	if _, answered := errors.AsType[rpc.ServerError](err); !keep() || err != nil && !answered {
		_ = connection.Close() // it is broken anyway
		delete(c.connections, server)
	}
	return answer, err
}
