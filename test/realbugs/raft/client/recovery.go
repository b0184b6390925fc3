package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

// patience is how long each step of the recovery may take. A leader waits for up to 10 seconds before it tries a
// follower again, and an exchange may take 10 more to time out.
const patience = 45 * time.Second

var workedWithoutOne = expect.Sometimes("two servers work without the third")

// eventually repeats try until it succeeds, and fails the run if the patience ends first.
func (c *caller) eventually(promise string, try func() error) bool {
	c.timeout = 5 * time.Second
	err := try()
	for end := time.Now().Add(patience); err != nil && time.Now().Before(end); err = try() {
		time.Sleep(250 * time.Millisecond)
	}
	if err != nil {
		for _, server := range servers {
			_, _ = call[api.Answer](c, server, "LogGoroutines", true) // it only helps to explain the failure
		}
	}
	expect.Always(err == nil, promise, err)
	return err == nil
}

// withLeader makes a request wait for a leader.
func (c *caller) withLeader(request func() error) func() error {
	return func() error {
		if err := c.findLeader(); err != nil {
			return err
		}
		leader := c.leader
		if err := request(); err != nil {
			return fmt.Errorf("%s leads: %w", leader, err)
		}
		return nil
	}
}

func (c *caller) leaderWorks() bool {
	return c.eventually("a connected majority elects a leader", c.findLeader) &&
		c.eventually("a leader accepts commands", c.withLeader(func() error { return c.write(false) }))
}

// eachCanLead hands the leadership to one server after the other, as before a rolling restart.
func (c *caller) eachCanLead() bool {
	for _, server := range servers {
		takeOver := func() error {
			if c.leader == server {
				return nil
			}
			if _, err := c.ask("Transfer", server); err != nil {
				return err
			}
			return fmt.Errorf("%s has not taken over", server)
		}
		if !c.eventually("each server can take over", c.withLeader(takeOver)) || !c.leaderWorks() {
			return false
		}
	}
	return true
}

// followersCatchUp brings all servers back as voters, and waits until they have applied what the leader has.
func (c *caller) followersCatchUp() bool {
	return c.eventually("every follower catches up", c.withLeader(func() error {
		leader, err := c.status(c.leader)
		if err != nil {
			return err
		}
		for _, server := range servers {
			if !slices.Contains(leader.Voters, server) {
				if _, err := c.ask("Change", api.Membership{Change: api.AddVoter, Server: server}); err != nil {
					return fmt.Errorf("adding %s: %w", server, err)
				}
			}
			status, err := c.status(server)
			if err != nil {
				return err
			}
			if workedWithoutOne(status.State == "Shutdown"); status.State == "Shutdown" {
				_, _ = call[api.Answer](c, server, "Exit", true) // it may end before it answers
				return fmt.Errorf("%s is shut down", server)
			}
			if status.Progress.Index < leader.Progress.Index {
				return fmt.Errorf("%s has applied %d of %d", server, status.Progress.Index, leader.Progress.Index)
			}
		}
		return nil
	}))
}

func (c *caller) keysAreReadable() bool {
	next := 0
	return c.eventually("a leader answers reads", c.withLeader(func() error {
		for ; next < keys; next++ {
			if err := c.read(keyName(next), false); err != nil {
				return err
			}
		}
		return nil
	}))
}

func (c *caller) futuresEnd() bool {
	return c.eventually("every future gets a result", func() error {
		for _, server := range servers {
			status, err := c.status(server)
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
