// Package memory limits how much memory the clients of a node use together, no matter on which port
// they connect.
//
// A Claim says how much a request or an answer needs in the end, and takes the memory step by step. Four
// rules keep one client from stopping the others:
//
//   - A claim takes a step only while all that it still needs is free. So the claim that took the last step
//     can always finish, and unfinished claims never wait for each other for ever.
//   - New claims wait behind those that wait already, so small ones cannot starve a large one. But they may
//     pass with a sixteenth of the limit, so a large one cannot stop them either.
//   - If memory is missing, it is taken back from clients that have kept it waiting for the time Patience.
//   - Once half of the memory is used, a Connection that holds much of it waits for its own claims. So requests that
//     pile up behind a slow partition leave room for those of other connections.
package memory

import (
	"container/list"
	"slices"
	"sync"
	"time"
)

// DefaultLimit is the limit of a budget for which none is configured.
const DefaultLimit = 256 << 20

const (
	// Patience is how long a client may keep memory waiting while others need it.
	Patience = 3 * time.Second
	// reclaimEvery is how often a budget with waiting calls looks for such clients.
	reclaimEvery = 250 * time.Millisecond
	// passingShare says which part of the limit is for claims that pass waiting ones.
	passingShare = 16
	// connectionShare says which part of the free memory a Connection may hold and still begin a claim.
	connectionShare = 8
)

// Budget limits how many bytes are in use at the same time. Its methods, and those of its claims, may be
// called from any goroutine.
type Budget struct {
	limit int64

	mu      sync.Mutex
	used    int64
	passing int64     // total of the claims that have passed waiting ones
	waiting []*waiter // oldest first
	idle    list.List // the claims that wait for their clients, oldest first
	timer   bool      // a call of reclaim is planned
}

// waiter is a waiting call of Claim.Grow or Budget.Room.
type waiter struct {
	claim   *Claim
	bytes   int64 // what the claim is to hold; 0 for Room
	granted chan struct{}
}

// blocks reports whether new claims have to wait behind this one.
func (w *waiter) blocks() bool { return w.bytes > 0 && !w.claim.waitsForOwn() }

// Use is how much of a limit is in use, in bytes.
type Use struct{ Bytes, Limit int64 }

// NewBudget returns a budget of which nothing is in use. A limit of 0 selects DefaultLimit.
func NewBudget(limit int64) *Budget {
	if limit <= 0 {
		limit = DefaultLimit
	}
	return &Budget{limit: limit}
}

// Use returns the bytes in use and the limit.
func (b *Budget) Use() Use {
	b.mu.Lock()
	defer b.mu.Unlock()
	return Use{b.used, b.limit}
}

// Room waits until n bytes are free, but does not take them. It returns false if the channel `end` is
// closed first.
func (b *Budget) Room(n int, end <-chan struct{}) bool { return b.wait(b.Claim(n), 0, end) }

// take lets a claim hold the given bytes if the rules allow it. `behind` says that an earlier claim waits.
// The caller must hold mu.
func (b *Budget) take(c *Claim, bytes int64, behind bool) bool {
	if b.used-c.held+c.total > b.limit || c.waitsForOwn() {
		return false
	}
	if behind && c.held == 0 && bytes > 0 {
		if b.passing+c.total > b.limit/passingShare {
			return false
		}
		b.passing, c.passed = b.passing+c.total, true
	}
	c.hold(bytes)
	return true
}

// queued reports whether a claim waits for memory. The caller must hold mu.
func (b *Budget) queued() bool {
	return slices.ContainsFunc(b.waiting, (*waiter).blocks)
}

func (b *Budget) wait(c *Claim, bytes int64, end <-chan struct{}) bool {
	b.mu.Lock()
	b.wake(c) // now the client waits for the node
	if bytes > 0 && bytes <= c.held || b.take(c, bytes, b.queued()) {
		b.mu.Unlock()
		return true
	}
	w := &waiter{c, bytes, make(chan struct{})}
	b.waiting = append(b.waiting, w)
	b.watch()
	b.mu.Unlock()
	select {
	case <-w.granted:
		return true
	case <-end:
		return b.withdraw(w)
	}
}

// withdraw ends a waiting call. It returns true if the call was granted in the meantime.
func (b *Budget) withdraw(w *waiter) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.waiting, w)
	if i >= 0 {
		b.waiting = slices.Delete(b.waiting, i, i+1)
		b.grant() // the calls behind it may need less
	}
	return i < 0
}

// grant lets all waiting calls continue for which there is room.
func (b *Budget) grant() {
	behind, kept := false, b.waiting[:0]
	for _, w := range b.waiting {
		if b.take(w.claim, w.bytes, behind) {
			close(w.granted)
			continue
		}
		behind = behind || w.blocks()
		kept = append(kept, w)
	}
	clear(b.waiting[len(kept):])
	b.waiting = kept
}

// watch calls reclaim from time to time, as long as calls wait. The caller must hold mu.
func (b *Budget) watch() {
	if b.timer || len(b.waiting) == 0 {
		return
	}
	b.timer = true
	time.AfterFunc(reclaimEvery, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.timer = false
		b.reclaim(0)
		b.watch()
	})
}

// reclaim ends as many overdue claims as are needed to make room for the waiting calls, and for `more`
// bytes. The caller must hold mu.
func (b *Budget) reclaim(more int64) {
	c := b.overdue()
	if c == nil {
		return
	}
	missing := b.used + more - b.limit
	for _, w := range b.waiting {
		missing += w.claim.total - w.claim.held
	}
	for ; c != nil && missing > 0; c = b.overdue() {
		missing -= c.held
		go c.end()
		b.wake(c)
	}
}

// overdue returns the claim that has waited longest for its client, if that is longer than Patience.
func (b *Budget) overdue() *Claim {
	if e := b.idle.Front(); e != nil {
		if c := e.Value.(*Claim); time.Since(c.since) >= Patience {
			return c
		}
	}
	return nil
}

// wake notes that a claim does not wait for its client.
func (b *Budget) wake(c *Claim) {
	if c.idle != nil {
		b.idle.Remove(c.idle)
		c.idle, c.end = nil, nil
	}
}
