package embedded

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// copies has the states that were fetched from other nodes, because this node has no replica of them. A
// copy is never changed, so any number of reads may use it.
type copies[S any] struct {
	some    atomic.Bool // there are copies
	mu      sync.Mutex
	byGroup map[env.GroupID]*copied[S]
}

type copied[S any] struct {
	state S
	index uint64        // the copy has all entries of the log up to this one
	asked time.Time     // when this node has last asked for a newer copy
	busy  chan struct{} // closed when the present fetch has ended; nil if there is none
}

// get returns a copy that has all entries up to the given index, and its own index. If there is none, it calls fetch. Reads that
// come meanwhile wait, and often need no fetch of their own.
func (c *copies[S]) get(ctx context.Context, g env.GroupID, index uint64, fetch func() (S, uint64, error)) (s S, has uint64, err error) {
	for {
		c.mu.Lock()
		one := c.byGroup[g]
		if one == nil {
			one = &copied[S]{}
			if c.byGroup == nil {
				c.byGroup = map[env.GroupID]*copied[S]{}
			}
			c.some.Store(true)
			c.byGroup[g] = one
		}
		if one.index >= index && one.index > 0 {
			s = one.state
			has = one.index
			c.mu.Unlock()
			return s, has, nil
		}
		busy := one.busy
		if busy == nil {
			one.busy = make(chan struct{})
		}
		c.mu.Unlock()
		if busy != nil {
			select {
			case <-busy:
				continue
			case <-ctx.Done():
				return s, 0, context.Cause(ctx)
			}
		}
		return c.update(one, fetch)
	}
}

// update replaces a copy. Reads that wait go on in any case, even if the state's own UnmarshalBinary panics.
func (c *copies[S]) update(one *copied[S], fetch func() (S, uint64, error)) (S, uint64, error) {
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		close(one.busy)
		one.busy = nil
	}()
	s, index, err := fetch()
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock() // before the function above
		one.state = s
		one.index = index
		one.asked = time.Now()
	}
	return s, index, err
}

// last returns the copy of a state, and how long ago this node has last asked for a newer one. The index of the
// result is 0 if there is no copy.
func (c *copies[S]) last(g env.GroupID) (v view[S], age time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if one := c.byGroup[g]; one != nil {
		return view[S]{state: one.state, index: one.index}, time.Since(one.asked)
	}
	return v, 0
}

// renew notes that this node has just asked for a newer copy.
func (c *copies[S]) renew(g env.GroupID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if one := c.byGroup[g]; one != nil {
		one.asked = time.Now()
	}
}

// drop frees the copy of a state, because this node has a replica now.
func (c *copies[S]) drop(g env.GroupID) {
	if !c.some.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byGroup, g)
	c.some.Store(len(c.byGroup) > 0)
}

// fetch gets a state from the node that leads.
func (n *Node[S, C, R]) fetch(ctx context.Context, key string) (s S, index uint64, err error) {
	a, err := n.ask(ctx, key, request{
		serve:  n.kind.Fetch,
		again:  func(replicated.Answer) bool { return true },
		text:   func() string { return "a read of the whole state" },
		result: func(a replicated.Answer) (string, bool) { return fmt.Sprintf("%d bytes", len(a.Result)), false },
	})
	if err == nil {
		err = a.Err
	}
	if err != nil {
		return s, 0, err
	}
	if s, err = n.kind.Load(a.Result); n.live != nil {
		n.live.health.fetched(a.Group, err)
	}
	return s, a.Index, err
}
