//go:build linux && (amd64 || arm64)

package native

import (
	"syscall"
	"time"
	"unsafe"
)

// Clocks is the time at which a turn begins.
type Clocks struct {
	Now     time.Duration // the monotonic clock, which must be above 0
	Wall    int64         // nanoseconds since 1970
	Horizon time.Duration // until then, the program may pass over times at which it only waits
}

// Turn is how a turn has ended.
type Turn struct {
	Now  time.Duration // the program's monotonic clock
	Next time.Duration // when it wants to run again; 0 if it only waits for the simulator

	Ended  bool
	Status syscall.WaitStatus // if it has ended
	Hang   string             // the stack, if it was ended because of HangLimit

	Overflows bool // it was ended because its mappings had more than MemoryBytes
}

// Run gives the program a turn. Deliver must be called before the next one.
func (p *Process) Run(c Clocks) Turn {
	m := p.memory
	m.now, m.wall, m.horizon = int64(c.Now), c.Wall-int64(c.Now), int64(c.Horizon)
	alive := p.command(simRun)
	t := Turn{Now: time.Duration(m.now), Next: time.Duration(m.next), Ended: !alive, Status: p.status, Overflows: m.overflows != 0}
	if m.hangs != 0 {
		t.Hang = string(m.report[:m.reportBytes])
	}
	return t
}

// command lets the program do something, and reports whether it still exists. Go's scheduler is not told that this
// thread waits, because handing its work to another thread would cost more than most turns.
func (p *Process) command(what uint64) bool {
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

// Receiver gets what a program has done in a turn. Bytes are only valid during the call.
type Receiver interface {
	Handle(*Call)
	// Printed gets what Go's runtime has printed, such as a panic.
	Printed([]byte)
	// Escaped gets a call that a function has made in assembly, and that has failed with ENOSYS.
	Escaped(number uintptr, function string)
	// Delayed gets a slow place that has delayed a goroutine for the first time.
	Delayed(place string)
}

const recordBytes = uint64(unsafe.Sizeof(simRecord{}))

// Deliver passes on what the program has done in its last turn, in order. The receiver must not close the process.
func (p *Process) Deliver(to Receiver) {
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
			to.Handle(&Call{Number: uintptr(r.number), Args: r.args, In: in, process: p, goroutine: r.goroutine, callers: r.callers})
		case simCallers:
			p.places[r.args[0]] = place{callers: string(in[0])}
		case simPrints:
			to.Printed(in[0])
		case simEscapes:
			to.Escaped(uintptr(r.number), string(in[0]))
		case simDelays:
			to.Delayed(string(in[0]))
		}
	}
	m.outboxBytes = 0
}

// Waits reports whether something waits for the program's next turn.
func (p *Process) Waits() bool { return p.memory.inboxBytes > 0 }

// send puts a record into the inbox.
func (p *Process) send(r simRecord, data []byte) {
	if p.pid == 0 {
		return
	}
	m := p.memory
	at := m.inboxBytes
	if at+recordBytes+uint64(len(data)) > simBoxBytes-8 {
		p.Kill() // it reads more at once than its memory would be worth; the next turn reports its end
		return
	}
	r.bytes[0] = uint32(len(data))
	*(*simRecord)(unsafe.Pointer(&m.inbox[at])) = r
	m.inboxBytes = (at + recordBytes + uint64(copy(m.inbox[at+recordBytes:], data)) + 7) &^ 7
	if at == 0 {
		p.waiting()
	}
}

// Stacks returns the stacks of all goroutines.
func (p *Process) Stacks() string { return p.show(simShowStacks, 0) }

// Counters returns the counters of a program that was built with -cover, as they are in its memory.
func (p *Process) Counters() []byte { return []byte(p.show(simShowCounters, 0)) }

func (p *Process) show(what, goroutine uint64) string {
	m := p.memory
	if m.subject = goroutine; m.now == 0 || !p.command(what) { // before its first turn, a program has no goroutines
		return ""
	}
	return string(m.report[:m.reportBytes])
}

// Slow says at which locks, channels and atomic operations goroutines are sometimes delayed.
type Slow struct {
	Longest time.Duration // 0 means nowhere
	Salt    uint64        // chooses the share
	PPM     uint64        // the share of all places
	Places  []string      // further ones, as "file:line" or "file:line from file:line"
}

// SetSlow sets the slow places.
func (p *Process) SetSlow(slow Slow) {
	s := &p.memory.slow
	s.version++
	s.longest, s.salt, s.ppm, s.count = int64(slow.Longest), slow.Salt, slow.PPM, uint64(min(len(slow.Places), simSlowPlaces))
	for i := range s.count {
		s.places[i] = simHash(simHashBegin, []byte(slow.Places[i]))
	}
}
