//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// SignalInfo is a siginfo_t.
type SignalInfo struct {
	Signal, Errno, Code, _ int32
	PID, UID, Status       int32
	valueHigh              int32 // Status is also the lower half of the value of a timer
	_                      [96]byte
}

// Action is the sigaction of the system call.
type Action struct {
	Handler, Flags, Restorer uint64
	Mask                     SignalSet
}

// Delivery is a signal for which a thread runs a handler.
type Delivery struct {
	Info   SignalInfo
	Action Action
	Mask   SignalSet // which the thread has again when the handler returns
}

// SignalSet has bit n-1 for signal n.
type SignalSet uint64

func setOf(signals ...unix.Signal) (set SignalSet) {
	for _, s := range signals {
		set |= 1 << (s - 1)
	}
	return set
}

func (set SignalSet) has(signal int32) bool { return set>>(signal-1)&1 != 0 }

const (
	lastSignal    = 64
	firstRealTime = 32 // from here on, signals are queued
)

// The values of Action.Handler that are no functions.
const (
	defaultSignal = 0
	ignoreSignal  = 1
)

// The bits of Action.Flags.
const (
	noChildWait  = 2
	restartCalls = 0x10000000
	noDefer      = 0x40000000
	resetHandler = 0x80000000
)

// The values of SignalInfo.Code that say who has sent a signal.
const (
	sentByKill   = 0
	sentByTimer  = -2
	sentByTgkill = -6
)

var (
	unblockable = setOf(unix.SIGKILL, unix.SIGSTOP)
	stopping    = setOf(unix.SIGSTOP, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU) // no process is ever stopped
	harmless    = setOf(unix.SIGCHLD, unix.SIGURG, unix.SIGWINCH, unix.SIGCONT) | stopping
)

// processSignals is what the threads of a process share.
type processSignals struct {
	actions   [lastSignal + 1]Action
	pending   []SignalInfo
	accepting waiters // the calls of sigtimedwait, and those that read a signalfd
	passed    bool    // see PassSignals
}

// threadSignals is what each thread has for itself.
type threadSignals struct {
	mask    SignalSet
	pending []SignalInfo
	saved   *SignalSet // the usual mask, while a call such as ppoll has set another one
}

// PassSignals is for a driver whose programs keep their signal handlers themselves. The kernel then passes each signal
// to Task.Signal at once, with nothing but its number, and interrupts no call.
func (p *Process) PassSignals() { p.signals.passed = true }

// Signal sends a signal from outside the machine.
func (p *Process) Signal(s syscall.Signal) { p.signal(SignalInfo{Signal: int32(s)}, nil) }

// signal sends a signal to one thread of the process, or to any if that is nil.
func (p *Process) signal(info SignalInfo, to *Thread) {
	if p.ended || info.Signal == 0 {
		return
	}
	if p.signals.passed {
		p.task.Signal(p.threads[0], Delivery{Info: info})
		return
	}
	queue, threads := &p.signals.pending, p.threads
	if to != nil {
		queue, threads = &to.signals.pending, []*Thread{to}
	}
	repeats := func(other SignalInfo) bool {
		return info.Signal < firstRealTime && other.Signal == info.Signal || info.Code == sentByTimer && other == info
	}
	if slices.ContainsFunc(*queue, repeats) {
		return
	}
	*queue = append(*queue, info)
	p.signals.accepting.retry()
	for _, f := range p.signalFiles {
		f.readable()
	}
	if i := slices.IndexFunc(threads, func(t *Thread) bool { return !t.signals.mask.has(info.Signal) }); i >= 0 {
		threads[i].noticeSignals()
	}
}

// Fault is called by a driver if the thread has made an invalid access or executed an invalid instruction. The
// process ends unless it has a handler that is not blocked.
func (t *Thread) Fault(info SignalInfo) {
	p := t.Process
	if p.signals.actions[info.Signal].Handler <= ignoreSignal || t.signals.mask.has(info.Signal) {
		p.exit(t.killedBy(info.Signal))
		return
	}
	t.runHandler(info)
	t.Wake()
}

// dumpsCore has the signals that mean a mistake of the program.
var dumpsCore = setOf(unix.SIGILL, unix.SIGTRAP, unix.SIGABRT, unix.SIGBUS, unix.SIGFPE, unix.SIGSEGV, unix.SIGSYS)

func (t *Thread) killedBy(signal int32) Exit {
	how := Exit{Status: syscall.WaitStatus(signal)}
	if d, can := t.Process.task.(Debugger); can && dumpsCore.has(signal) {
		how.Stack = d.Stacks()
	}
	return how
}

// brokenPipe sends SIGPIPE for a call that has failed with EPIPE.
func (c *Call) brokenPipe() {
	flags := 0
	switch c.Number {
	case unix.SYS_SENDTO:
		flags = c.Int(3)
	case unix.SYS_SENDMSG:
		flags = c.Int(2)
	}
	if flags&unix.MSG_NOSIGNAL == 0 {
		c.raise(unix.SIGPIPE)
	}
}

// raise sends a signal to the thread of a call that fails. The process must not end in the middle of the work of a pipe or
// a file, so the next turn finds the signal.
func (c *Call) raise(signal unix.Signal) {
	if p := c.process(); !p.signals.passed {
		c.thread.signals.pending = append(c.thread.signals.pending, SignalInfo{Signal: int32(signal), PID: int32(p.ID)})
	}
}

// nextSignal returns the queue that has the first pending signal of a set, and its index there.
func (t *Thread) nextSignal(set SignalSet) (queue *[]SignalInfo, i int) {
	for _, queue := range [...]*[]SignalInfo{&t.signals.pending, &t.Process.signals.pending} {
		for i := range *queue {
			if set.has((*queue)[i].Signal) {
				return queue, i
			}
		}
	}
	return nil, 0
}

// dueSignal returns the next signal for which the thread has to run a handler, like nextSignal. On its way, it discards
// those that are ignored, and ends the process for one that is fatal.
func (t *Thread) dueSignal() (queue *[]SignalInfo, i int) {
	for !t.ended {
		queue, i = t.nextSignal(^t.signals.mask)
		if queue == nil {
			break
		}
		signal := (*queue)[i].Signal
		handler := t.Process.signals.actions[signal].Handler
		if handler > ignoreSignal {
			return queue, i
		}
		*queue = slices.Delete(*queue, i, i+1)
		if handler == defaultSignal && !harmless.has(signal) {
			t.Process.exit(t.killedBy(signal))
		}
	}
	return nil, 0
}

// noticeSignals interrupts the thread's waiting calls if a handler is due. A thread that runs finds it in its next turn.
func (t *Thread) noticeSignals() {
	queue, i := t.dueSignal()
	if queue == nil || len(t.waiting) == 0 {
		return
	}
	info := (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	t.signals.pending = slices.Insert(t.signals.pending, 0, info) // no other thread may take it now
	for _, c := range slices.Clone(t.waiting) {
		c.interrupt(t.Process.signals.actions[info.Signal].Flags&restartCalls != 0)
	}
}

// passSignalsOn lets other threads notice the signals of the process that a thread has not taken, because it has blocked
// them or has exited since they came.
func passSignalsOn(t *Thread) {
	p := t.Process
	for i := 0; i < len(p.threads) && len(p.signals.pending) > 0; i++ {
		if other := p.threads[i]; other != t && len(other.waiting) > 0 {
			other.noticeSignals()
		}
	}
}

// takeSignals begins the handlers that are due, before a turn.
func (t *Thread) takeSignals() {
	for t.takeSignal() {
	}
	if s := &t.signals; s.saved != nil {
		s.mask, s.saved = *s.saved, nil
		t.takeSignals()
	}
	passSignalsOn(t)
}

func (t *Thread) takeSignal() (taken bool) {
	queue, i := t.dueSignal()
	if queue == nil {
		return false
	}
	info := (*queue)[i]
	*queue = slices.Delete(*queue, i, i+1)
	t.runHandler(info)
	return true
}

// runHandler lets the thread go on in the handler of a signal.
func (t *Thread) runHandler(info SignalInfo) {
	s, action := &t.signals, &t.Process.signals.actions[info.Signal]
	d := Delivery{Info: info, Action: *action, Mask: s.mask}
	if s.saved != nil {
		d.Mask, s.saved = *s.saved, nil
	}
	s.mask |= action.Mask
	if action.Flags&noDefer == 0 {
		s.mask |= setOf(unix.Signal(info.Signal))
	}
	if action.Flags&resetHandler != 0 {
		action.Handler = defaultSignal
	}
	t.Process.task.Signal(t, d)
}

// SetMask sets the signals that the thread blocks. A driver calls it when a handler has returned.
func (t *Thread) SetMask(mask SignalSet) { t.signals.mask = mask &^ unblockable }

// maskDuring gives the thread the mask at an address until the call has ended, unless the address is 0. If the mask
// cannot be read, the call fails.
func (c *Call) maskDuring(address uint64) (ok bool) {
	if address == 0 || c.process().signals.passed {
		return true
	}
	mask, ok := load[SignalSet](c, address)
	if t := c.thread; ok {
		t.signals.saved = new(t.signals.mask)
		t.SetMask(mask)
	}
	return ok
}

func sysSigaction(p *Process, c *Call) {
	signal := int32(c.Args[0])
	if signal < 1 || signal > lastSignal || c.Args[1] != 0 && unblockable.has(signal) {
		c.Fail(unix.EINVAL)
		return
	}
	old := p.signals.actions[signal]
	if c.Args[1] != 0 {
		action, ok := load[Action](c, c.Args[1])
		if !ok {
			return
		}
		action.Mask &^= unblockable
		p.signals.actions[signal] = action
	}
	answer(c, 2, old)
}

func sysSigprocmask(p *Process, c *Call) {
	t := c.thread
	old := t.signals.mask
	if c.Args[1] == 0 {
		answer(c, 2, old)
		return
	}
	set, ok := load[SignalSet](c, c.Args[1])
	if !ok {
		return
	}
	switch c.Int(0) {
	case unix.SIG_BLOCK:
		t.SetMask(old | set)
	case unix.SIG_UNBLOCK:
		t.SetMask(old &^ set)
	case unix.SIG_SETMASK:
		t.SetMask(set)
	default:
		c.Fail(unix.EINVAL)
		return
	}
	answer(c, 2, old)
}

// sent returns the signal in an argument of a call. If there is no such signal, the call fails.
func (c *Call) sent(arg int, code int32) (info SignalInfo, ok bool) {
	signal := int32(c.Args[arg])
	if signal < 0 || signal > lastSignal {
		c.Fail(unix.EINVAL)
		return info, false
	}
	if signal != 0 && stopping.has(signal) && !c.process().signals.passed {
		c.ignore(unix.SignalName(unix.Signal(signal)) + ", which would stop a process")
	}
	return SignalInfo{Signal: signal, Code: code, PID: int32(c.process().ID), UID: int32(c.process().user[0])}, true
}

func sysKill(p *Process, c *Call) {
	info, ok := c.sent(1, sentByKill)
	if !ok {
		return
	}
	signalAll(p, c, info)
}

// sysSigqueueinfo sends a signal with a value.
func sysSigqueueinfo(p *Process, c *Call) {
	sent, ok := c.sent(1, sentByKill)
	if !ok {
		return
	}
	if c.Int(0) <= 0 {
		c.Fail(unix.ESRCH)
		return
	}
	if info, ok := load[SignalInfo](c, c.Args[2]); ok {
		info.Signal = sent.Signal
		signalAll(p, c, info)
	}
}

// signalAll sends a signal to the processes that the first argument of a call means.
func signalAll(p *Process, c *Call, info SignalInfo) {
	err := unix.ESRCH
	for _, other := range slices.Clone(p.processes) {
		switch {
		case !other.chosenBy(p, c.Int(0)):
		case p.maySignal(other):
			other.signal(info, nil)
			err = 0
		case err != 0:
			err = unix.EPERM
		}
	}
	c.Fail(err)
}

func sysTgkill(p *Process, c *Call) {
	info, ok := c.sent(2, sentByTgkill)
	if !ok {
		return
	}
	t := p.threadWith(c.Int(1))
	if t == nil || t.Process.ID != c.Int(0) {
		c.Fail(unix.ESRCH)
		return
	}
	t.Process.signal(info, t)
	c.Return(0)
}

func sysTkill(p *Process, c *Call) {
	info, ok := c.sent(1, sentByTgkill)
	if !ok {
		return
	}
	t := p.threadWith(c.Int(0))
	if t == nil {
		c.Fail(unix.ESRCH)
		return
	}
	t.Process.signal(info, t)
	c.Return(0)
}

// threadWith returns the thread that has an id, or nil.
func (m *Machine) threadWith(id int) *Thread {
	for _, p := range m.processes {
		for _, t := range p.threads {
			if t.ID == id && !t.ended {
				return t
			}
		}
	}
	return nil
}

func init() {
	define(unix.SYS_RT_SIGACTION, sysSigaction)
	define(unix.SYS_RT_SIGPROCMASK, sysSigprocmask)
	define(unix.SYS_KILL, sysKill)
	define(unix.SYS_RT_SIGQUEUEINFO, sysSigqueueinfo)
	define(unix.SYS_TKILL, sysTkill)
	define(unix.SYS_TGKILL, sysTgkill)
}
