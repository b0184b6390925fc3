//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// accept removes the next pending signal of a set, so that no handler runs for it.
func (t *Thread) accept(set SignalSet) (info SignalInfo, found bool) {
	queue, i := t.nextSignal(set &^ unblockable)
	if queue == nil {
		return info, false
	}
	info = (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	return info, true
}

func sysSigtimedwait(p *Process, c *Call) {
	timeout, ok := c.timeoutAt(2)
	if !ok {
		return
	}
	set := ValueOf[SignalSet](c.In[0])
	try := func() bool {
		info, found := c.thread.accept(set)
		if found {
			c.Put(c.Args[1], BytesOf(&info))
			c.Return(int64(info.Signal))
		}
		return found
	}
	if try() {
		return
	}
	p.signals.accepting.add(c, try, c.failInterrupted)
	if timeout != forever {
		c.limit(timeout, func() { c.Fail(unix.EAGAIN) })
	}
}

// signalFile is the object of a signalfd. Each process that has it finds its own signals in it.
type signalFile struct {
	poller

	set SignalSet
}

// poll is not used, because the answer depends on who asks.
func (*signalFile) poll() events { return 0 }

// pollFor is object.poll for a process.
func (d *description) pollFor(p *Process) events {
	f, is := d.object.(*signalFile)
	if !is {
		return d.object.poll()
	}
	if queue, _ := p.threads[0].nextSignal(f.set); queue != nil {
		return canRead
	}
	return 0
}

func (f *signalFile) read(c *Call, d *description, into buffers) {
	const bytes = int(unsafe.Sizeof(unix.SignalfdSiginfo{}))
	if into.size() < bytes {
		c.Fail(unix.EINVAL)
		return
	}
	try := func() bool {
		var out []byte
		for len(out)+bytes <= into.size() {
			info, found := c.thread.accept(f.set)
			if !found {
				break
			}
			one := unix.SignalfdSiginfo{Signo: uint32(info.Signal), Code: info.Code, Pid: uint32(info.PID), Uid: uint32(info.UID), Status: info.Status}
			if info.Code < 0 { // it comes from a timer or from sigqueue
				one.Status, one.Int, one.Ptr = 0, info.Status, uint64(info.valueHigh)<<32|uint64(uint32(info.Status))
			}
			out = append(out, BytesOf(&one)...)
		}
		if out != nil {
			c.Return(int64(into.put(c, out)))
		}
		return out != nil
	}
	if d.blocks() { // in the queue of the object, one process would wait behind another
		c.process().signals.accepting.attempt(c, try)
		return
	}
	f.attempt(&f.reading, c, 0, try)
}

func (*signalFile) write(c *Call, _ *description, _ []byte) { c.Fail(unix.EINVAL) }

func (f *signalFile) close(*description) {
	f.m.signalFiles = slices.DeleteFunc(f.m.signalFiles, func(other *signalFile) bool { return other == f })
	f.abandon()
}

func sysSignalfd(p *Process, c *Call) {
	set := ValueOf[SignalSet](c.In[1])
	if c.Int(0) == -1 {
		f := &signalFile{poller: p.newPoller(), set: set}
		p.signalFiles = append(p.signalFiles, f)
		c.Return(p.install(f, unix.O_RDWR|c.Int(3)&createFlags))
		return
	}
	d := described(p, c, 0)
	if d == nil {
		return
	}
	f, is := d.object.(*signalFile)
	if !is {
		c.Fail(unix.EINVAL)
		return
	}
	f.set = set
	c.Return(int64(c.Int(0)))
}

func sysSigpending(p *Process, c *Call) {
	var set SignalSet
	for _, info := range slices.Concat(c.thread.signals.pending, p.signals.pending) {
		set |= setOf(unix.Signal(info.Signal))
	}
	answer(c, 0, set&c.thread.signals.mask)
}

func init() {
	define(unix.SYS_RT_SIGTIMEDWAIT, sysSigtimedwait, Fixed(8))
	define(unix.SYS_SIGNALFD4, sysSignalfd, None, Fixed(8))
	define(unix.SYS_RT_SIGPENDING, sysSigpending)
	define(unix.SYS_RT_SIGSUSPEND, func(_ *Process, c *Call) {
		if c.maskDuring(c.Args[0]) {
			c.await(wait{interrupted: c.failInterrupted})
		}
	})
}
