package binaries

import (
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// difference says where a repeated run has left its recording, and why it may have.
func (c *Cluster) difference(d *sweep.Divergence) string {
	text, _ := sweep.DifferenceOfPrograms(d, c.names(), nil)
	return text + "\nThe usual causes are a program or a cluster file that has changed since the first run, and assembly code that reads " +
		"the processor's clock or its random numbers. If it is neither, please report this as a bug of the simulator."
}
