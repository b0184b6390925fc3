package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// watchPlaces shows the places of the process's disk operations to the faults that depend on them: those that wait for
// schedule.OnCall, and slow disks that delay only some operations.
func (p *process) watchPlaces() {
	if !slices.ContainsFunc(p.c.Schedule.Faults, func(f Fault) bool { return f.On == schedule.OnCall || f.SlowPPM > 0 }) {
		return
	}
	var places view.Places
	m := p.host.machine
	m.Device().ObserveBegin(func(s diskmodel.Step) (spared time.Duration) {
		if s.Kind != diskmodel.StepRead && s.Kind != diskmodel.StepSize && s.Kind != diskmodel.StepList && p.Alive() {
			if place := places.Of(&s, !p.Ready()); m.Awaits(schedule.OnCall) {
				m.Reach(schedule.OnCall, place.String())
			}
		}
		for _, f := range m.Under(SlowDisk) {
			// The choice depends on the length of the fault, so that the faults of one run choose differently.
			if f.SlowPPM > 0 && !sim.NewRand(p.c.Schedule.Seed^uint64(f.ForNs), view.FileKind(&s), uint64(s.Kind)).PPM(f.SlowPPM) {
				spared += time.Duration(f.LatencyNs)
			}
		}
		return spared
	})
}
