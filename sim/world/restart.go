package world

import (
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Restart stops the process of a machine as the fault schedule.Stop does, and lets the next one start after the time
// `down`. It is a step of the load, so it also takes place if the faults were lifted early.
func (w *World) Restart(m *Machine, down time.Duration) {
	lifted := w.lifted
	w.lifted = false
	w.Begin(&schedule.Fault{Kind: schedule.Stop, AtNs: w.Now() - w.loadedNs, ForNs: int64(down), Nodes: []uint64{uint64(m.ID)}}, []*Machine{m})
	w.lifted = lifted
}
