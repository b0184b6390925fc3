package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

// operation is a kind of request. Its attempt may work on the key, and records all that it does, so it can be repeated.
type operation struct {
	attempt  func(c *caller, ctx context.Context, key string) error
	succeeds func(bool)
}

var (
	putting  = operation{(*caller).put, expect.Sometimes("a command is applied")}
	requests = []operation{
		{(*caller).burst, expect.Sometimes("a command of a burst is applied")},
		{(*caller).swap, expect.Sometimes("a swap succeeds")},
		{reading(false), expect.Sometimes("a read passes a barrier")},
		{reading(true), expect.Sometimes("a read verifies the leader")},
	}
	administration = []operation{
		{method("Snapshot", true), expect.Sometimes("a snapshot is taken")},
		{method("Reload", uint64(0), uint64(5), uint64(10240)), expect.Sometimes("the configuration is reloaded")},
		{(*caller).transfer, expect.Sometimes("the leadership is transferred")},
	}
	changing  = operation{(*caller).changeMembership, expect.Sometimes("the membership changes")}
	observing = operation{(*caller).observe, expect.Sometimes("a server tells its status")}

	values  atomic.Int64 // each is written once
	digests sync.Map     // by index, the first sighting
	leaders sync.Map     // by term
)

// ask sends a request to the supposed leader. Unless that succeeds, the next request goes to a random server.
func (c *caller) ask(ctx context.Context, method string, request any) (api.Answer, error) {
	answer, err := call[api.Answer](ctx, c, c.leader, method, request)
	if err == nil {
		compareProgress(c.leader, answer.Progress)
	}
	if err != nil || answer.Refused != "" && answer.Progress.Index == 0 {
		c.leader = expect.OneOf(servers...)
	}
	return answer, err
}

func (c *caller) put(ctx context.Context, key string) error { return c.write(ctx, key, false) }

func (c *caller) swap(ctx context.Context, key string) error { return c.write(ctx, key, true) }

// burst makes several writes at about the same time, so that the library has something to batch and to pipeline.
func (c *caller) burst(ctx context.Context, key string) error {
	if err := c.findLeader(ctx); err != nil {
		return err
	}
	for len(c.helpers) < burstSize {
		c.helpers = append(c.helpers, newCaller())
	}
	var group sync.WaitGroup
	for _, helper := range c.helpers {
		helper.leader = c.leader
		group.Go(func() {
			time.Sleep(rand.N(burstLength))
			_ = helper.put(ctx, keyName(rand.N(keys))) // it has recorded its outcome
		})
	}
	defer group.Wait()
	return c.put(ctx, key)
}

func (c *caller) write(ctx context.Context, key string, swap bool) error {
	padding := make([]byte, load.Size(usualPadding, 32<<10))
	command := api.Command{Key: key, Value: fmt.Sprint(values.Add(1)), Swap: swap, Old: c.seen[key], Padding: padding}
	var op expect.Op
	if swap {
		op = expect.Swap(key, command.Old, command.Value)
	} else {
		op = expect.Put(key, command.Value)
	}
	answer, err := c.ask(ctx, "Apply", command)
	switch {
	case errors.Is(err, errNotSent):
		op.Failed()
	case err != nil:
		op.Unknown()
	case answer.Refused != "":
		op.Failed()
		return errors.New(answer.Refused)
	default:
		op.OK()
		c.seen[key] = command.Value
	}
	return err
}

func reading(verify bool) func(*caller, context.Context, string) error {
	return func(c *caller, ctx context.Context, key string) error {
		op := expect.Get(key)
		answer, err := c.ask(ctx, "Read", api.Read{Key: key, Verify: verify})
		if op.Done(err, answer.Value); err == nil {
			c.seen[key] = answer.Value
		}
		return err
	}
}

// method returns an attempt that calls a method of any server with one of the arguments.
func method(name string, arguments ...any) func(*caller, context.Context, string) error {
	return func(c *caller, ctx context.Context, _ string) error {
		_, err := call[api.Answer](ctx, c, expect.OneOf(servers...), name, expect.OneOf(arguments...))
		return err
	}
}

// shutDownOne takes a server out of service at some time during the faults. It stays so until its process ends.
func (c *caller) shutDownOne() {
	select {
	case <-time.After(rand.N(10 * time.Second)):
	case <-expect.DuringFaults().Done():
	}
	// This is not repeated, because it might stop a second server. If the first goes on, the others have it easier.
	_ = load.Try(func(ctx context.Context) error { return method("Shutdown", true)(c, ctx, "") })
}

func (c *caller) transfer(ctx context.Context, _ string) error {
	return c.administer(ctx, "Transfer", expect.OneOf("", expect.OneOf(servers...), expect.OneOf(servers...)))
}

func (c *caller) changeMembership(ctx context.Context, _ string) error {
	change := expect.OneOf(api.AddVoter, api.AddVoter, api.AddVoter, api.AddNonvoter, api.DemoteVoter, api.RemoveServer)
	return c.administer(ctx, "Change", api.Membership{Change: change, Server: expect.OneOf(servers...)})
}

// administer sends a request to the leader. Like an operator, it sends the same one again if that fails, up to twice.
func (c *caller) administer(ctx context.Context, method string, request any) error {
	attempt := func(ctx context.Context) error {
		err := c.findLeader(ctx)
		if err == nil {
			_, err = call[api.Answer](ctx, c, c.leader, method, request)
		}
		return err
	}
	err := attempt(ctx)
	for n := 0; err != nil && n < 2; n++ {
		err = load.Try(attempt)
	}
	return err
}

func (c *caller) observe(ctx context.Context, _ string) error {
	_, err := c.status(ctx, expect.OneOf(servers...))
	return err
}

// status asks a server for its status, and compares it with what the others have said.
func (c *caller) status(ctx context.Context, server string) (api.Status, error) {
	status, err := call[api.Status](ctx, c, server, "Status", true)
	if err != nil {
		return status, err
	}
	compareProgress(server, status.Progress)
	if status.State == "Leader" && status.Term != 0 {
		first, _ := leaders.LoadOrStore(status.Term, server)
		expect.Always(first == server, "a term has one leader", first, "and", server, "lead in term", status.Term)
	}
	return status, nil
}

// findLeader chooses a server that takes itself for the leader, and asks the supposed one first. If there is none, its
// error says what each server is.
func (c *caller) findLeader(ctx context.Context) error {
	var states []string
	first := slices.Index(servers, c.leader)
	for n := range servers {
		i := (first + n) % len(servers)
		status, err := c.status(ctx, servers[i])
		if err != nil {
			states = append(states, fmt.Sprintf("%s: %v;", servers[i], err))
			continue
		}
		if status.State == "Leader" {
			c.leader = servers[i]
			return nil
		}
		states = append(states, fmt.Sprintf("%s: %s in term %d with the leader %q and the voters %v;",
			servers[i], status.State, status.Term, status.Leader, status.Voters))
	}
	c.leader = expect.OneOf(servers...) // the first one may have used up the time
	return fmt.Errorf("nobody leads: %v", states)
}

type sighting struct {
	server string
	digest uint32
}

func compareProgress(server string, p api.Progress) {
	stored, _ := digests.LoadOrStore(p.Index, sighting{server, p.Digest})
	first := stored.(sighting)
	expect.Always(first.digest == p.Digest, "all servers apply the same commands", first.server, "and", server, "differ at index", p.Index)
}
