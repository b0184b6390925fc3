//go:build !lockstep_bubble

package expect

import "os"

// process is the link of a whole program. It is opened at the start, because a fault may later leave no descriptors.
var process = open("/dev/lockstep")

func open(path string) *link {
	device, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	return &link{device: device}
}

// connect returns the link of this process, or nil outside of a simulation.
func connect() *link { return process }
