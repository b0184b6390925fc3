package programs

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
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

// endOf tells the rules what it means that a program has ended with an error, or with nil.
func endOf(err error) rules.End {
	if err == nil {
		return rules.End{Kind: rules.Succeeded}
	}
	e := rules.End{Kind: rules.Returned, How: "has failed: " + err.Error(), Reason: err.Error()}
	if _, exited := errors.AsType[*exitError](err); exited {
		e.Kind = rules.Failed
	} else if errors.Is(err, errPanic) {
		e.Kind = rules.Aborted
	}
	return e
}
