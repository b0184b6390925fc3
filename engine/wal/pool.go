package wal

import (
	"container/list"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Pool limits the open files of all logs of a node, and closes idle ones. A file with unsynced
// writes is synced before it is closed. All methods must be called on the event loop.
type Pool struct {
	limit     int
	idleClose time.Duration
	open      list.List // the *handle of each file that is open or being opened, least recently used first
	count     int       // number of files that are open or being opened
	waiting   []*handle
	evicting  bool
}

// place has the data that a pool keeps about one file.
type place struct {
	fresh  bool          // used since the last Sweep
	since  time.Duration // when Sweep last noticed that the file had been used
	syncs  bool          // the file is being synced and will be closed after that
	member *list.Element // in Pool.open; nil if the file is not included in Pool.count
}

// NewPool returns a pool that allows `limit` open files. If `limit` is below 1, it allows one. The
// method Sweep closes files that were not used for the time `idleClose`.
func NewPool(limit int, idleClose time.Duration) *Pool {
	return &Pool{limit: max(limit, 1), idleClose: idleClose}
}

// Open returns how many files are open or being opened.
func (p *Pool) Open() int { return p.count }

func (p *Pool) touch(h *handle) {
	if h.place.member != nil {
		p.open.MoveToBack(h.place.member)
	}
	h.place.fresh = true
}

// admit opens the file of h, at once or when another one has been closed.
func (p *Pool) admit(h *handle) {
	p.waiting = append(p.waiting, h)
	p.serve()
}

// serve opens waiting files up to the limit. If other files still wait to be opened, it closes an
// unused file.
func (p *Pool) serve() {
	for len(p.waiting) > 0 && p.count < p.limit {
		h := p.waiting[0]
		p.waiting = p.waiting[1:]
		if h.closed {
			h.opened(nil, env.ErrClosed)
			continue
		}
		p.count++
		h.place.member = p.open.PushBack(h)
		h.open()
	}
	if len(p.waiting) > 0 {
		p.evict()
	}
}

// remove is called when a file was closed.
func (p *Pool) remove(h *handle) {
	if h.place.member == nil {
		return
	}
	p.open.Remove(h.place.member)
	h.place.member = nil
	p.count--
	if len(p.waiting) > 0 {
		p.serve()
	}
}

// idled is called when an open file has become unused. It closes a file if others wait to be opened.
func (p *Pool) idled() {
	if len(p.waiting) > 0 {
		p.evict()
	}
}

// evict closes the unused file whose last use is the oldest. It does nothing while another file is being
// closed.
func (p *Pool) evict() {
	if p.evicting {
		return
	}
	var oldest *handle
	for e := p.open.Front(); e != nil && oldest == nil; e = e.Next() {
		if h := e.Value.(*handle); h.unused() && !h.place.syncs {
			oldest = h
		}
	}
	if oldest == nil {
		return // the method `idled` tries again when a file becomes unused
	}
	p.evicting = true
	p.shut(oldest, func() {
		p.evicting = false
		p.serve()
	})
}

// shut closes an unused file. If the file has unsynced writes, it is synced first. If the file is
// used during the sync, it stays open.
func (p *Pool) shut(h *handle, done func()) {
	if !h.dirty() {
		h.release()
		done()
		return
	}
	h.place.syncs = true
	h.sync(func(err error) {
		h.place.syncs = false
		switch {
		case err != nil:
			h.log.failed(err)
		case h.unused() && !h.dirty():
			h.release()
		}
		done()
	})
}

// Sweep closes files that were not used for the pool's idle time. A file with unsynced writes is
// synced first, but a call syncs at most `syncs` files. The parameter `now` is monotonic time.
func (p *Pool) Sweep(now time.Duration, syncs int) {
	open := make([]*handle, 0, p.count) // closing a file changes the list
	for e := p.open.Front(); e != nil; e = e.Next() {
		open = append(open, e.Value.(*handle))
	}
	for _, h := range open {
		if h.place.fresh {
			h.place.fresh = false
			h.place.since = now
		}
		if now-h.place.since < p.idleClose || !h.idle() || h.place.syncs {
			continue
		}
		if h.dirty() {
			if syncs--; syncs < 0 {
				continue
			}
		}
		p.shut(h, func() {})
	}
}
