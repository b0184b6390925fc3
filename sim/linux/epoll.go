//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// epoll is the object of an epoll descriptor.
type epoll struct {
	poller

	items      map[epollKey]*epollItem
	candidates []*epollItem // that may be ready, in the order in which they are reported
}

type epollKey struct {
	d  *description
	fd int
}

type epollItem struct {
	epollKey

	event     unix.EpollEvent // as the program has given it
	owner     *Process        // that has added it
	watch     watch
	candidate bool
	disabled  bool // it is one-shot, and was reported
	fills     int  // description.fills when it last became a candidate
}

func (item *epollItem) ready() events {
	if item.disabled {
		return 0
	}
	return item.d.ready(item.owner, events(item.event.Events))
}

func (*epoll) read(c *Call, _ *description, _ buffers) { c.Fail(unix.EINVAL) }
func (*epoll) write(c *Call, _ *description, _ []byte) { c.Fail(unix.EINVAL) }

func (e *epoll) poll() events {
	if slices.ContainsFunc(e.candidates, func(item *epollItem) bool { return item.ready() != 0 }) {
		return canRead
	}
	return 0
}

func (e *epoll) close(*description) {
	for _, item := range e.items { //lockstep:unordered each item by itself
		e.remove(item)
	}
	e.abandon()
}

func (e *epoll) remove(item *epollItem) {
	item.d.unwatch(&item.watch)
	delete(e.items, item.epollKey)
	e.candidates = slices.DeleteFunc(e.candidates, func(other *epollItem) bool { return other == item })
}

// consider makes an item a candidate if it is ready.
func (e *epoll) consider(item *epollItem) {
	has := item.ready()
	if has == 0 {
		return
	}
	if has&canWrite != 0 {
		item.fills = item.d.fills
	}
	if !item.candidate {
		item.candidate = true
		e.candidates = append(e.candidates, item)
	}
	e.readable()
}

func (e *epoll) add(p *Process, key epollKey) *epollItem {
	item := &epollItem{epollKey: key, owner: p}
	item.watch.closed = func() { e.remove(item) }
	item.watch.notify = func(direction events) {
		// A socket says after each change that it has room. That is an edge only if it had none in between.
		if direction == canRead || item.event.Events&unix.EPOLLET == 0 || item.fills != item.d.fills {
			e.consider(item)
		}
	}
	key.d.watch(&item.watch)
	e.items[key] = item
	return item
}

func (e *epoll) change(c *Call, d *description) unix.Errno {
	key := epollKey{d: d, fd: c.Int(2)}
	item := e.items[key]
	if _, waits := d.object.(waitable); !waits {
		return unix.EPERM
	}
	switch operation := c.Int(1); {
	case d.object == e || operation < unix.EPOLL_CTL_ADD || operation > unix.EPOLL_CTL_MOD:
		return unix.EINVAL
	case operation == unix.EPOLL_CTL_ADD && item != nil:
		return unix.EEXIST
	case operation == unix.EPOLL_CTL_ADD:
		if inner, is := d.object.(*epoll); is && inner.contains(e) {
			return unix.ELOOP
		}
		item = e.add(c.process(), key)
	case item == nil:
		return unix.ENOENT
	case operation == unix.EPOLL_CTL_DEL:
		e.remove(item)
		return 0
	}
	item.event, item.disabled = ValueOf[unix.EpollEvent](c.In[3]), false
	item.fills = -1
	e.consider(item)
	return 0
}

// contains reports whether e watches another epoll, also through further ones.
func (e *epoll) contains(other *epoll) bool {
	for key := range e.items { //lockstep:unordered any item will do
		if inner, is := key.d.object.(*epoll); is && (inner == other || inner.contains(other)) {
			return true
		}
	}
	return false
}

// collect returns up to so many events. Level-triggered items stay candidates, behind the others.
func (e *epoll) collect(most int) (out []byte, count int) {
	var again []*epollItem
	for len(e.candidates) > 0 && count < most {
		item := e.candidates[0]
		e.candidates = e.candidates[1:]
		event := item.event
		event.Events = uint32(item.ready())
		item.candidate = event.Events != 0 && item.event.Events&(unix.EPOLLET|unix.EPOLLONESHOT) == 0
		if item.candidate {
			again = append(again, item)
		}
		if event.Events != 0 {
			item.disabled = item.event.Events&unix.EPOLLONESHOT != 0
			out = append(out, BytesOf(&event)...)
			count++
		}
	}
	e.candidates = append(e.candidates, again...)
	return out, count
}

// epollWait carries out epoll_wait and its variants.
func epollWait(p *Process, c *Call, timeout time.Duration) {
	d := described(p, c, 0)
	if d == nil {
		return
	}
	e, is := d.object.(*epoll)
	if !is || c.Int(2) <= 0 {
		c.Fail(unix.EINVAL)
		return
	}
	c.awaitReady([]*description{d}, timeout, func() bool {
		out, count := e.collect(c.Int(2))
		if count > 0 {
			c.Put(c.Args[1], out)
			c.Return(int64(count))
		}
		return count > 0
	}, func() { c.Return(0) })
}

// milliseconds returns a timeout in an argument.
func (c *Call) milliseconds(arg int) time.Duration {
	return max(time.Duration(c.Int(arg))*time.Millisecond, forever)
}

func epollCreate(p *Process, c *Call, flags int) {
	c.Return(p.install(&epoll{poller: p.newPoller(), items: map[epollKey]*epollItem{}}, unix.O_RDWR|flags&unix.O_CLOEXEC))
}

func init() {
	define(unix.SYS_EPOLL_CREATE1, func(p *Process, c *Call) { epollCreate(p, c, c.Int(0)) })
	define(unix.SYS_EPOLL_CTL, onDescriptor(func(p *Process, c *Call, d *description) {
		e, is := d.object.(*epoll)
		if !is {
			c.Fail(unix.EINVAL)
		} else if watched := described(p, c, 2); watched != nil {
			c.Fail(e.change(c, watched))
		}
	}), None, None, None, Fixed(uintptr(len(BytesOf(&unix.EpollEvent{})))))
	define(unix.SYS_EPOLL_PWAIT, func(p *Process, c *Call) {
		if c.maskDuring(c.Args[4]) {
			epollWait(p, c, c.milliseconds(3))
		}
	})
	define(unix.SYS_EPOLL_PWAIT2, func(p *Process, c *Call) {
		if timeout, ok := c.timeoutAt(3); ok && c.maskDuring(c.Args[4]) {
			epollWait(p, c, timeout)
		}
	})
}
