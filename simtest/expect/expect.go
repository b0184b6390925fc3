// Package expect lets a simulated program say what must be true. It works in whole programs and in simtest.Programs.
// Outside of a simulation it does nothing, so its calls may stay in the code that you ship.
//
//	var acknowledged = expect.Sometimes("a write is acknowledged")
//
//	for expect.DuringFaults().Err() == nil {
//		op := expect.Put(key, value) // before the request is sent
//		err := client.Put(key, value)
//		op.Done(err)
//		acknowledged(err == nil)
//	}
//	op := expect.Get(key)
//	value, err := client.Get(key)
//	op.Done(err, value)
//
// Database, Queue and Set record the operations of other models. Load, Retry and Eventually are the loops that most
// clients need. Any goroutine may call any function. docs/simulate/checks.md is the manual.
package expect

import (
	"context"
	"fmt"
	"path"
	"runtime"
	"strings"
	"time"
)

// Always fails the run unless the condition holds. The program goes on. The name says what should be true, and should
// be a constant: failures with the same name count as one kind. The details are printed as by fmt.Println.
func Always(holds bool, name string, details ...any) {
	connect().assert(holds, name, details...)
}

// assert reports an assertion, at the place where its caller was called. The link may be nil.
func (l *link) assert(holds bool, name string, details ...any) {
	switch {
	case l == nil:
	case holds:
		l.sayOnce("always", name)
	default:
		_, file, line, _ := runtime.Caller(2)
		l.say("broken", name, fmt.Sprintf("%s:%d", path.Base(file), line), strings.TrimSpace(fmt.Sprintln(details...)))
	}
}

// Sometimes declares a condition that must hold at least once in a sweep, and returns the function that reports whether
// it holds now. If it never does, the sweep has proven nothing, and fails.
//
// Call Sometimes where the program is sure to pass, so that the sweep also fails if the condition is never looked at.
// In a whole program, that is a package-level variable. With simtest.Programs it is the function that prepares the
// world, because package-level variables belong to no test.
func Sometimes(name string) func(holds bool) {
	connect().sayOnce("sometimes", name)
	return func(holds bool) {
		if holds {
			connect().sayOnce("held", name)
		} else {
			connect().sayOnce("sometimes", name)
		}
	}
}

// Skipped reports that the client leaves out an operation, as when a server does not offer it. That is no failure, but a
// sweep lists it. Both texts should be the same in each run.
func Skipped(operation, reason string) { connect().say("skipped", operation, reason) }

// DuringFaults returns a context that ends when the faults are over. Servers may need some time to recover after that.
// Outside of a simulation there are no faults, so it has ended already.
func DuringFaults() context.Context {
	l := connect()
	if l == nil {
		return over
	}
	return l.faults.get(l, "wait")
}

var over = func() context.Context {
	ctx, end := context.WithCancel(context.Background())
	end()
	return ctx
}()

// Fault injects a fault into a machine now, and returns when it has begun. The kind is one of a schedule, such as "crash",
// "power-loss" or "partition". The machine "" is that of the caller. The fault lasts for d, or the machine starts again
// after d. When the faults are over, Fault does nothing.
func Fault(kind, machine string, d time.Duration) {
	if l := connect(); l != nil {
		l.await("fault", kind, machine, d.String())
	}
}
