package main

import (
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

var (
	applied       = expect.Sometimes("a command is applied")
	burstApplied  = expect.Sometimes("a command of a burst is applied")
	swapped       = expect.Sometimes("a swap succeeds")
	passedBarrier = expect.Sometimes("a read passes a barrier")
	verified      = expect.Sometimes("a read verifies the leader")
	snapshotTaken = expect.Sometimes("a snapshot is taken")
	reloaded      = expect.Sometimes("the configuration is reloaded")
	transferred   = expect.Sometimes("the leadership is transferred")
	changed       = expect.Sometimes("the membership changes")

	values  atomic.Int64 // each is written once
	digests sync.Map     // by index, the first sighting
	leaders sync.Map     // by term
)

// ask sends a request to the supposed leader. Unless that succeeds, the next request goes to a random server.
func (c *caller) ask(method string, request any) (api.Answer, error) {
	answer, err := call[api.Answer](c, c.leader, method, request)
	if err == nil {
		compareProgress(c.leader, answer.Progress)
	}
	if err != nil || answer.Refused != "" && answer.Progress.Index == 0 {
		c.leader = oneOf(servers...)
	}
	return answer, err
}

func (c *caller) put() { applied(c.write(false) == nil) }

// burst makes several writes at about the same time, so that the library has something to batch and to pipeline.
func (c *caller) burst() {
	if c.findLeader() != nil {
		return
	}
	for len(c.helpers) < burstSize {
		c.helpers = append(c.helpers, newCaller())
	}
	var group sync.WaitGroup
	for _, helper := range c.helpers {
		helper.leader = c.leader
		group.Go(func() {
			time.Sleep(rand.N(burstLength))
			burstApplied(helper.write(false) == nil)
		})
	}
	group.Wait()
}

func (c *caller) swap() { swapped(c.write(true) == nil) }

func (c *caller) write(swap bool) error {
	key := keyName(rand.N(keys))
	command := api.Command{
		Key: key, Value: fmt.Sprint(values.Add(1)), Swap: swap, Old: c.seen[key], Padding: make([]byte, rand.N(maxPadding+1)),
	}
	var op expect.Op
	if swap {
		op = expect.Swap(key, command.Old, command.Value)
	} else {
		op = expect.Put(key, command.Value)
	}
	answer, err := c.ask("Apply", command)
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

func (c *caller) barrierRead() { passedBarrier(c.read(keyName(rand.N(keys)), false) == nil) }

func (c *caller) verifiedRead() { verified(c.read(keyName(rand.N(keys)), true) == nil) }

func (c *caller) read(key string, verify bool) error {
	op := expect.Get(key)
	answer, err := c.ask("Read", api.Read{Key: key, Verify: verify})
	if op.Done(err, answer.Value); err == nil {
		c.seen[key] = answer.Value
	}
	return err
}

func (c *caller) snapshot() {
	_, err := call[api.Answer](c, oneOf(servers...), "Snapshot", true)
	snapshotTaken(err == nil)
}

func (c *caller) reload() {
	_, err := call[api.Answer](c, oneOf(servers...), "Reload", oneOf[uint64](0, 5, 10240))
	reloaded(err == nil)
}

// shutDownOne takes a server out of service at some time during the faults. It stays so until its process ends.
func (c *caller) shutDownOne() {
	select {
	case <-time.After(rand.N(10 * time.Second)):
	case <-expect.DuringFaults().Done():
	}
	_, _ = call[api.Answer](c, oneOf(servers...), "Shutdown", true) // if it goes on, the others have it easier
}

func (c *caller) transfer() {
	transferred(c.administer("Transfer", oneOf("", oneOf(servers...), oneOf(servers...))) == nil)
}

func (c *caller) changeMembership() {
	change := oneOf(api.AddVoter, api.AddVoter, api.AddVoter, api.AddNonvoter, api.DemoteVoter, api.RemoveServer)
	changed(c.administer("Change", api.Membership{Change: change, Server: oneOf(servers...)}) == nil)
}

// administer sends a request to the leader. Like an operator, it tries again a few times if that fails.
func (c *caller) administer(method string, request any) (err error) {
	for range 3 {
		if err = c.findLeader(); err != nil {
			return err
		}
		if _, err = call[api.Answer](c, c.leader, method, request); err == nil {
			break
		}
	}
	return err
}

func (c *caller) observe() {
	_, _ = c.status(oneOf(servers...)) // a server may be down
}

// status asks a server for its status, and compares it with what the others have said.
func (c *caller) status(server string) (api.Status, error) {
	status, err := call[api.Status](c, server, "Status", true)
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
func (c *caller) findLeader() error {
	var states []string
	first := slices.Index(servers, c.leader)
	for n := range servers {
		i := (first + n) % len(servers)
		status, err := c.status(servers[i])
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
