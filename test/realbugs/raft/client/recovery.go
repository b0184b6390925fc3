package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

var workedWithoutOne = expect.Sometimes("two servers work without the third")

// eventually is expect.Eventually. If that takes long, the servers log where they wait, which helps to explain a failure.
func eventually(promise string, attempt func(context.Context) error) bool {
	defer time.AfterFunc(40*time.Second, func() {
		for _, server := range servers {
			go call[api.Answer](context.Background(), newCaller(), server, "LogGoroutines", true) //nolint:errcheck // it is no check
		}
	}).Stop()
	return expect.Eventually(promise, attempt)
}

// withLeader is eventually for an attempt that needs a leader.
func (c *caller) withLeader(promise string, attempt func(context.Context) error) bool {
	return eventually(promise, func(ctx context.Context) error {
		if err := c.findLeader(ctx); err != nil {
			return err
		}
		leader := c.leader
		if err := attempt(ctx); err != nil {
			return fmt.Errorf("%s leads: %w", leader, err)
		}
		return nil
	})
}

func (c *caller) leaderWorks() bool {
	return eventually("a connected majority elects a leader", c.findLeader) &&
		c.withLeader("a leader accepts commands", func(ctx context.Context) error { return c.put(ctx, keyName(0)) })
}

// eachCanLead hands the leadership to one server after the other, as before a rolling restart.
func (c *caller) eachCanLead() bool {
	for _, server := range servers {
		takeOver := func(ctx context.Context) error {
			if c.leader == server {
				return nil
			}
			if _, err := c.ask(ctx, "Transfer", server); err != nil {
				return err
			}
			return fmt.Errorf("%s has not taken over", server)
		}
		if !c.withLeader("each server can take over", takeOver) || !c.leaderWorks() {
			return false
		}
	}
	return true
}

// followersCatchUp brings all servers back as voters, and waits until they have applied what the leader has.
func (c *caller) followersCatchUp() bool {
	return c.withLeader("every follower catches up", func(ctx context.Context) error {
		leader, err := c.status(ctx, c.leader)
		if err != nil {
			return err
		}
		for _, server := range servers {
			if !slices.Contains(leader.Voters, server) {
				if _, err := c.ask(ctx, "Change", api.Membership{Change: api.AddVoter, Server: server}); err != nil {
					return fmt.Errorf("adding %s: %w", server, err)
				}
			}
			status, err := c.status(ctx, server)
			if err != nil {
				return err
			}
			if workedWithoutOne(status.State == "Shutdown"); status.State == "Shutdown" {
				_, _ = call[api.Answer](ctx, c, server, "Exit", true) // it may end before it answers
				return fmt.Errorf("%s is shut down", server)
			}
			if status.Progress.Index < leader.Progress.Index {
				return fmt.Errorf("%s has applied %d of %d", server, status.Progress.Index, leader.Progress.Index)
			}
		}
		return nil
	})
}

func (c *caller) keysAreReadable() bool {
	next := 0
	return c.withLeader("a leader answers reads", func(ctx context.Context) error {
		for ; next < keys; next++ {
			if err := reading(false)(c, ctx, keyName(next)); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *caller) futuresEnd() bool {
	return eventually("every future gets a result", func(ctx context.Context) error {
		for _, server := range servers {
			status, err := c.status(ctx, server)
			if err != nil {
				return err
			}
			if len(status.Waiting) > 0 {
				return fmt.Errorf("%s still waits for %v", server, status.Waiting)
			}
		}
		return nil
	})
}
