// Client checks what Badger promises with SyncWrites. Transactions are atomic and serializable, a committed one survives
// crashes and power losses, iterators see a snapshot in the order of its keys, a sequence repeats no number, keys
// expire, and maintenance changes no value.
//
// Each run draws its own mix of operations, its rate and its sizes.
//
// Usage: client HOST:PORT
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/badger/api"
)

const mostPadding = 32 << 10

var (
	load = expect.NewLoad(expect.OneOf(40*time.Millisecond, 150*time.Millisecond, 500*time.Millisecond), 5*time.Second)

	groups       = load.Keys(expect.OneOf(1, 3, 10), 30) // the keys of a group have the same prefix
	groupKeys    = load.Keys(expect.OneOf(2, 8, 20), 40)
	accounts     = load.Keys(expect.OneOf(2, 5, 20), 200)
	usualPadding = expect.OneOf(20, 300, 1000, 4000)

	errNoEffect = errors.New("the request had no effect")
)

func main() {
	usual, rare, rarity := append(someOf(requests), updating), someOf(maintenance), expect.OneOf(3, 10, 30)
	var others sync.WaitGroup
	maintainer, expirer := new(caller), new(caller)
	others.Go(func() {
		load.Workers(min(len(rare), 1), func(int) {
			if expect.OneIn(rarity) {
				maintainer.do(expect.OneOf(rare...), someKeys())
			}
		})
	})
	others.Go(func() { load.Workers(expect.OneOf(0, 1), expirer.expire) })
	callers := make([]caller, expect.OneOf(1, 2, 4))
	load.Workers(len(callers), func(worker int) {
		c, keys := &callers[worker], someKeys()
		c.do(expect.OneOf(usual...), keys)
		load.FollowUp(func() {
			c.do(expect.OneOf(updating, deleting), keys)
			c.do(expect.OneOf(maintenance...), keys)
		})
	})
	others.Wait()

	c := new(caller)
	for g := range groups {
		expect.Eventually("the store answers reads", func(ctx context.Context) error { return c.scan(ctx, []string{keyName(g, 0)}) })
	}
	expect.Eventually("the store answers reads", func(ctx context.Context) error { return c.audit(ctx, nil) })
	expect.Eventually("the store accepts writes", func(ctx context.Context) error { return c.update(ctx, []string{keyName(0, 0)}) })
	expect.Eventually("the tables have the right checksums", func(ctx context.Context) error { return method("Verify", true)(c, ctx, nil) })
}

// someOf leaves out each operation in half of the runs.
func someOf(all []operation) []operation {
	return slices.DeleteFunc(slices.Clone(all), func(operation) bool { return expect.OneIn(2) })
}

// caller makes one request at a time.
type caller struct{ connection *rpc.Client }

func (c *caller) do(o operation, keys []string) {
	o.succeeds(load.Repeat(func(ctx context.Context) error { return o.attempt(c, ctx, keys) }) == nil)
}

// call sends a request once, and waits for its answer until the context ends.
func (c *caller) call(ctx context.Context, method string, request any) ([]api.Pair, error) {
	if c.connection == nil {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", os.Args[1])
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errNoEffect, err)
		}
		c.connection = rpc.NewClient(conn)
	}
	connection := c.connection
	keep := context.AfterFunc(ctx, func() { _ = connection.Close() }) // which ends the call
	var answer api.Answer
	err := connection.Call("Service."+method, request, &answer)
	_, answered := errors.AsType[rpc.ServerError](err)
	if !keep() || err != nil && !answered {
		_ = connection.Close() // it is broken anyway
		c.connection = nil
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Refused != "":
		return nil, fmt.Errorf("%w: %s", errNoEffect, answer.Refused)
	}
	return answer.Pairs, nil
}
