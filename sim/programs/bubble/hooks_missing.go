//go:build !lockstep_bubble

package bubble

// Built reports whether this program was built with the overlay.
const Built = false

const missing = "bubble: this program was built without the overlay"

func run(func())        { panic(missing) }
func handle() uintptr   { panic(missing) }
func change(uintptr)    { panic(missing) }
func nextTimer() int64  { panic(missing) }
func id() uint64        { panic(missing) }
func set(uint64, int64) { panic(missing) }

// OnPanic needs the overlay.
func OnPanic(func(any)) { panic(missing) }

// OnCall needs the overlay.
func OnCall(func(call Call, name string, args []any) (taken bool, err error)) { panic(missing) }

// OnLock needs the overlay.
func OnLock(func(pc uintptr, locking, holding bool)) { panic(missing) }

// OnDevice does nothing without the overlay.
func OnDevice(func() any) {}

// Freeze needs the overlay.
func Freeze(bool) { panic(missing) }
