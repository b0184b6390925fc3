//go:build lockstep_bubble

package bubble

import _ "unsafe" // for go:linkname

// Built reports whether this program was built with the overlay.
const Built = true

// These functions are in the overlay: see patch*.go.

//go:linkname run runtime.lockstepRun
func run(f func())

//go:linkname handle runtime.lockstepHandle
func handle() uintptr

//go:linkname change runtime.lockstepChange
func change(to uintptr)

//go:linkname nextTimer runtime.lockstepNextTimer
func nextTimer() int64

//go:linkname id runtime.lockstepID
func id() uint64

//go:linkname set runtime.lockstepSet
func set(seed uint64, clock int64)

// OnPanic sets the function that is called when a goroutine of a bubble panics and nothing recovers the panic. The
// process ends as usual if the function returns.
//
//go:linkname OnPanic runtime.lockstepOnPanic
func OnPanic(f func(value any))

// OnCall sets the function that is called when a goroutine of a bubble reaches beyond it. If the function takes the
// call, the call is not carried out, and returns the error.
//
//go:linkname OnCall runtime.lockstepOnCall
func OnCall(f func(call Call, name string, args []any) (taken bool, err error))

// OnLock sets the function that a goroutine of a bubble calls before it locks a mutex, and before an operation that it
// could spin on: an atomic one, TryLock, a method of sync.Map, a select with a default, len and cap of a channel, and Err
// of a context. The function gets the place in the code, which is 0 for Err, whether the operation is a lock, and whether
// the goroutine holds a mutex already.
//
//go:linkname OnLock runtime.lockstepOnLock
func OnLock(f func(pc uintptr, locking, holding bool))

// OnDevice sets the function that gives package simtest/expect the io.ReadWriter of the calling process. It is also
// called outside of bubbles.
//
//go:linkname OnDevice runtime.lockstepOnDevice
func OnDevice(f func() any)

// Freeze lets code outside of bubbles use their channels and timers while frozen is true. A goroutine of a bubble that
// this would wake waits for ever instead. So it is for the time after the last turn.
//
//go:linkname Freeze runtime.lockstepFreeze
func Freeze(frozen bool)
