//go:build lockstep_bubble

package expect

import (
	"io"
	"runtime"
	"sync"
)

// links has the link for each device. With simtest.Programs, all simulated processes share the variables of a package.
var links sync.Map

// connect returns the link of the calling process, or nil outside of a simulation. The tag lockstep_bubble is only set
// together with the overlay that adds runtime.LockstepDevice.
func connect() *link {
	device, simulated := runtime.LockstepDevice().(io.ReadWriter)
	if !simulated {
		return nil
	}
	l, known := links.Load(device)
	if !known {
		l, _ = links.LoadOrStore(device, &link{device: device})
	}
	return l.(*link)
}
