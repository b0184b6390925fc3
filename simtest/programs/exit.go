package programs

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim"
)

// signalled carries out a call of os.Exit or of package signal, within this process alone.
func (p *process) signalled(call bubble.Call, args []any) {
	if call == bubble.Exit {
		p.exit(args[0].(int))
	}
	p.w.mu.Lock()
	survives := true
	switch call {
	case bubble.Notify:
		p.signals = append(p.signals, subscription{args[0].(chan<- os.Signal), args[1].([]os.Signal)})
	case bubble.Ignore:
		p.signals.reset(args[0].([]os.Signal))
		p.signals = append(p.signals, subscription{nil, args[0].([]os.Signal)})
	case bubble.Reset:
		p.signals.reset(args[0].([]os.Signal))
	case bubble.Stop:
		p.signals = slices.DeleteFunc(p.signals, func(s subscription) bool { return s.to == args[0].(chan<- os.Signal) })
	case bubble.Kill:
		sig := args[0].(os.Signal)
		survives = sig != os.Kill && (p.signals.deliver(sig) || !slices.Contains(deadly, sig))
	}
	p.w.mu.Unlock()
	if !survives {
		p.quit(&exitError{fmt.Sprintf("the signal %q, which it has sent to itself", args[0])})
	}
}

// deadly are the signals that end a Go program unless it handles them.
var deadly = []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT}

// subscriptions are the signals that a process handles.
type subscriptions []subscription

type subscription struct {
	to      chan<- os.Signal // nil if the signals are ignored
	signals []os.Signal      // empty for all
}

// deliver sends a signal to all channels that want it, and reports whether the process handles it.
func (all subscriptions) deliver(sig os.Signal) (handled bool) {
	var told []chan<- os.Signal
	for _, s := range all {
		if (len(s.signals) == 0 || slices.Contains(s.signals, sig)) && !slices.Contains(told, s.to) {
			told = append(told, s.to)
			select {
			case s.to <- sig:
			default:
			}
		}
	}
	return len(told) > 0
}

// reset ends the subscriptions to some signals, or to all if none is named.
func (all *subscriptions) reset(signals []os.Signal) {
	var left subscriptions
	for _, s := range *all {
		rest := slices.DeleteFunc(slices.Clone(s.signals), func(sig os.Signal) bool { return slices.Contains(signals, sig) })
		if len(signals) > 0 && (len(rest) > 0 || len(s.signals) == 0) {
			left = append(left, subscription{s.to, rest})
		}
	}
	*all = left
}

// askToEnd ends the context of the process, and sends it SIGTERM, or SIGINT if it only handles that. It must be called
// in the bubble.
func (p *process) askToEnd() {
	p.m.cancel()
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if !p.signals.deliver(syscall.SIGTERM) {
		p.signals.deliver(os.Interrupt)
	}
}

// exitError is the end of a process that has failed without returning an error.
type exitError struct{ how string }

func (e *exitError) Error() string { return e.how }

// exit ends the process as os.Exit does. What the program has just logged is probably the reason.
func (p *process) exit(code int) {
	if code == 0 {
		p.quit(nil)
	}
	err := &exitError{fmt.Sprintf("exit code %d", code)}
	p.w.mu.Lock()
	if p.saidIn == p.turns {
		err.how += ", after it has logged: " + p.w.said[p.m.addr]
	}
	p.w.mu.Unlock()
	p.quit(err)
}

// quit ends the process, and never returns. No deferred function is called.
func (p *process) quit(err error) {
	p.w.mu.Lock()
	p.end(err)
	p.w.mu.Unlock()
	select {}
}

// exits judges the processes of a machine that end with an exit code. A server may give up because of a fault. But when
// the faults are over, the run goes on until a process has lived longer than the last one that gave up.
type exits struct {
	last  *exitError    // nil if there is nothing to wait for
	lived time.Duration // how long that process ran
	began sim.Time      // when the present process began; negative if there is none
	late  int           // how many have given up after the faults
}

const (
	mostLateExits = 3
	exitMargin    = 2 * time.Second
	longestProof  = 20 * time.Second // the run has only so much time to end
)

// ended notes the end of a process, and reports whether the machine keeps failing without a fault.
func (e *exits) ended(err error, now sim.Time, healed bool) (keepsFailing bool) {
	began := e.began
	e.began = -1
	exit, ok := errors.AsType[*exitError](err)
	if !ok {
		if err == nil {
			e.last = nil
		}
		return false
	}
	e.last, e.lived = exit, time.Duration(now-began)
	if healed {
		e.late++
	}
	return e.late >= mostLateExits
}

// unproven reports whether the run has to wait for the machine.
func (e *exits) unproven(now sim.Time) bool {
	if e.last != nil && e.began >= 0 && time.Duration(now-e.began) > min(e.lived+exitMargin, longestProof) {
		e.last = nil
	}
	return e.last != nil && e.late < mostLateExits
}
