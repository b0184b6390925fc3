package memory

import (
	"container/list"
	"time"
)

// Claim is the memory of one request or answer. A nil claim needs nothing.
type Claim struct {
	budget *Budget
	total  int64
	owner  *Connection // may be nil

	// Budget.mu guards these fields.
	held   int64
	passed bool          // Budget.passing includes the total
	idle   *list.Element // the claim's element in Budget.idle, or nil
	since  time.Time     // when it began to wait for its client
	end    func()        // makes the owner release it
}

// Claim returns a claim that holds nothing yet, and needs `total` bytes in the end. It returns nil if the total
// is 0. No claim counts as more than 15/16 of the limit. So one that is larger than the limit is served, too,
// but never two at once.
func (b *Budget) Claim(total int) *Claim {
	if total <= 0 {
		return nil
	}
	return &Claim{budget: b, total: min(int64(total), b.limit-b.limit/passingShare)}
}

// Connection counts what the claims of one connection or stream hold of one budget. The zero value is ready to use.
type Connection struct {
	held int64 // guarded by Budget.mu
}

// ClaimFor is like Claim, for a request of the given connection, which may be nil.
func (b *Budget) ClaimFor(owner *Connection, total int) *Claim {
	c := b.Claim(total)
	if c != nil {
		c.owner = owner
	}
	return c
}

// waitsForOwn reports whether the claim cannot begin because its connection holds too much. The caller must hold mu.
func (c *Claim) waitsForOwn() bool {
	b := c.budget
	return c.owner != nil && c.held == 0 && b.used > b.limit/2 && c.owner.held > (b.limit-b.used)/connectionShare
}

// hold sets what the claim holds. The caller must hold mu.
func (c *Claim) hold(bytes int64) {
	c.budget.used += bytes - c.held
	if c.owner != nil {
		c.owner.held += bytes - c.held
	}
	c.held = bytes
}

// Grow waits until the claim holds n bytes. If the channel `end` is closed first, it returns false.
//
// Whoever has claims of two budgets must always let them grow in the same order, and must not wait for a
// second claim of one budget.
func (c *Claim) Grow(n int, end <-chan struct{}) bool {
	return c == nil || c.budget.wait(c, min(int64(n), c.total), end)
}

// TryFill takes all that the claim needs if that is possible without waiting, and reports whether it did.
func (c *Claim) TryFill() bool {
	if c == nil {
		return true
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.take(c, c.total, b.queued()) {
		return true
	}
	b.reclaim(c.total - c.held) // for the next attempt
	return false
}

// AwaitClient says that from now on the client decides how long the claim holds its memory. If the memory is
// missed after the time Patience, the budget calls `end` on a new goroutine, which must lead to a call of
// Release. Another call of AwaitClient lets the time begin again, and Grow stops it.
func (c *Claim) AwaitClient(end func()) {
	if c == nil {
		return
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.wake(c); c.held > 0 {
		c.idle, c.since, c.end = b.idle.PushBack(c), time.Now(), end
	}
}

// Release returns the memory of the claim. Further calls do nothing.
func (c *Claim) Release() {
	if c == nil {
		return
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.wake(c); c.passed {
		b.passing -= c.total
	}
	c.hold(0)
	c.passed = false
	b.grant()
}
