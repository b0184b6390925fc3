// Package stack shortens the stack of a panic, or of a simulation that hangs, to the user's own code.
//
// Deprecated: This is the inside of Lockstep, and has moved to internal/stack, which describes these functions. They
// remain for programs that already use them.
package stack

import "github.com/lockstep-log/lockstep/internal/stack"

// Panic is the error for a panic that was recovered.
type Panic = stack.Panic

// Of returns the stack of the panic that caused an error, or "" if no panic caused it.
func Of(err error) string { return stack.Of(err) }

// Recovered returns an error that describes the panic with the value v. The deferred function must call it.
func Recovered(v any) *Panic { return stack.Recovered(v) }

// InEvent returns the stack of the goroutine in a dump that handles an event.
func InEvent(dump, root string) string { return stack.InEvent(dump, root) }

// Called returns the stack of the user's code that one of the given functions has called.
func Called(dump string, callers ...string) string { return stack.Called(dump, callers...) }

// Waiting says where the goroutines of simulated programs wait.
func Waiting(dump string, programs map[uint64]string) string { return stack.Waiting(dump, programs) }

// Busy returns the stack of a goroutine in a dump that runs the user's code.
func Busy(dump string) string { return stack.Busy(dump) }
