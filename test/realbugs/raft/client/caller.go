package main

import (
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"time"
)

var errNotSent = errors.New("nothing was sent")

// caller makes one request at a time, and never repeats one.
type caller struct {
	leader      string // a guess
	timeout     time.Duration
	connections map[string]*rpc.Client
	seen        map[string]string // the value that each key had last
	helpers     []*caller         // for bursts
}

func newCaller() *caller {
	return &caller{leader: oneOf(servers...), timeout: timeout, connections: map[string]*rpc.Client{}, seen: map[string]string{}}
}

// call sends a request to a server, and waits for its answer until the timeout.
func call[T any](c *caller, server, method string, request any) (answer T, err error) {
	if c.connections[server] == nil {
		conn, err := net.DialTimeout("tcp", server+":8080", c.timeout)
		if err != nil {
			return answer, fmt.Errorf("%w: %w", errNotSent, err)
		}
		c.connections[server] = rpc.NewClient(conn)
	}
	connection := c.connections[server]
	timer := time.AfterFunc(c.timeout, func() { _ = connection.Close() }) // which ends the call
	err = connection.Call("Service."+method, request, &answer)
	if _, answered := errors.AsType[rpc.ServerError](err); !timer.Stop() || err != nil && !answered {
		_ = connection.Close() // it is broken anyway
		delete(c.connections, server)
	}
	return answer, err
}
