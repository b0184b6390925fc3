//go:build linux && (amd64 || arm64)

package native

import (
	"syscall"
	"time"
	"unsafe"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Run implements linux.Task.
func (p *process) Run(_ *linux.Thread, c linux.Clocks) linux.Turn {
	m := p.memory
	m.now, m.wall, m.horizon = int64(c.Now), c.Wall-int64(c.Now), int64(c.Horizon)
	alive := p.command(simRun)
	t := linux.Turn{Now: time.Duration(m.now), Next: time.Duration(m.next)}
	if alive {
		return t
	}
	t.Exit = &linux.Exit{Status: p.status, Overflows: m.overflows != 0}
	if m.hangs != 0 {
		t.Exit.Hang = string(m.report[:m.reportBytes])
	}
	return t
}

// command lets the program do something, and reports whether it still exists. Go's scheduler is not told that this
// thread waits, because handing its work to another thread would cost more than most turns.
func (p *process) command(what uint64) bool {
	if p.pid == 0 {
		return false
	}
	p.memory.command = what
	for _, step := range [...][2]uintptr{{syscall.SYS_WRITE, uintptr(p.wake)}, {syscall.SYS_READ, uintptr(p.done)}} {
		n, errno := uintptr(0), syscall.EINTR
		for errno == syscall.EINTR {
			n, _, errno = syscall.RawSyscall(step[0], step[1], uintptr(unsafe.Pointer(&p.bell)), 1)
		}
		if n != 1 {
			p.reap()
			return false
		}
	}
	return true
}

const recordBytes = uint64(unsafe.Sizeof(simRecord{}))

// The meanings of linux.Call.Tag.
const (
	goroutineTag = iota
	callersTag
)

// Deliver implements linux.Task. It passes on what the program has done in its last turn, in order.
func (p *process) Deliver(t *linux.Thread) {
	m := p.memory
	for at := uint64(0); at < m.outboxBytes; at = (at + 7) &^ 7 {
		r := (*simRecord)(unsafe.Pointer(&m.outbox[at]))
		at += recordBytes
		var in [6][]byte
		for i, n := range r.bytes {
			end := at + uint64(n)
			in[i], at = m.outbox[at:end:end], end
		}
		switch r.kind {
		case simCalls:
			c := &linux.Call{Number: uintptr(r.number), Args: r.args, In: in, Posted: r.goroutine == 0}
			c.Tag[goroutineTag], c.Tag[callersTag] = r.goroutine, r.callers
			if p.Cover == nil || !p.handleCoverage(c) {
				t.Handle(c)
			}
		case simCallers:
			p.places[r.args[0]] = place{callers: string(in[0])}
		case simPrints:
			p.Printed(in[0])
		case simEscapes:
			p.escaped(uintptr(r.number), string(in[0]))
		case simIgnores:
			t.Process.Ignored(linux.DescribeCall(uintptr(r.number)), t.Process.Name)
		case simDelays:
			p.Delayed(string(in[0]))
		}
	}
	m.outboxBytes = 0
}

// escaped gets a call that a function has made in assembly, and that has failed with ENOSYS.
func (p *process) escaped(number uintptr, function string) {
	if m := p.thread.Process.Machine; !m.Escaped(number) {
		m.Refused(linux.DescribeCall(number)+" in assembly", func() string { return function })
	}
}

// Finish implements linux.Task.
func (p *process) Finish(c *linux.Call, result int64) {
	p.send(simRecord{kind: simReturns, goroutine: c.Tag[goroutineTag], args: [6]uint64{uint64(result)}}, nil)
}

// Signal implements linux.Task. Unless the program handles or ignores the signal, one like SIGTERM makes it exit with
// 128 plus the number, and one like SIGABRT is a fatal error.
func (p *process) Signal(_ *linux.Thread, d linux.Delivery) {
	p.send(simRecord{kind: simSignals, number: uint32(d.Info.Signal)}, nil)
}

// send puts a record into the inbox.
func (p *process) send(r simRecord, data []byte) {
	if p.pid == 0 {
		return
	}
	m := p.memory
	at := m.inboxBytes
	if at+recordBytes+uint64(len(data)) > simBoxBytes-8 {
		p.killNow() // it reads more at once than its memory would be worth; the next turn reports its end
		return
	}
	r.bytes[0] = uint32(len(data))
	*(*simRecord)(unsafe.Pointer(&m.inbox[at])) = r
	m.inboxBytes = (at + recordBytes + uint64(copy(m.inbox[at+recordBytes:], data)) + 7) &^ 7
	if at == 0 {
		p.thread.Wake()
	}
}

// Stacks implements linux.Debugger.
func (p *process) Stacks() string { return p.show(simShowStacks, 0) }

// Counters implements linux.Coverer, for a program that was built with -cover.
func (p *process) Counters() []byte { return []byte(p.show(simShowCounters, 0)) }

func (p *process) show(what, goroutine uint64) string {
	m := p.memory
	if m.subject = goroutine; m.now == 0 || !p.command(what) { // before its first turn, a program has no goroutines
		return ""
	}
	return string(m.report[:m.reportBytes])
}

// SetSlow implements linux.Delayer.
func (p *process) SetSlow(slow linux.Slow) {
	s := &p.memory.slow
	s.version++
	s.longest, s.salt, s.ppm, s.count = int64(slow.Longest), slow.Salt, slow.PPM, uint64(min(len(slow.Places), simSlowPlaces))
	for i := range s.count {
		s.places[i] = simHash(simHashBegin, []byte(slow.Places[i]))
	}
}
