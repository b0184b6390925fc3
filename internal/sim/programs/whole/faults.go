//go:build linux && (amd64 || arm64)

package whole

import (
	"fmt"
	"slices"
	"syscall"

	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// defineFaults adds the kinds of faults that only whole programs have.
func (r *run) defineFaults() {
	stop := r.w.Kind(schedule.Stop)
	upgrade := stop
	upgrade.Begin = func(w *world.World, f *schedule.Fault, targets []*world.Machine) {
		for _, target := range targets {
			if m := r.of(target); m.find(f.Version) >= 0 { // the role "all" may include other servers
				m.version = m.find(f.Version)
			}
		}
		stop.Begin(w, f, targets)
	}
	r.w.Define(schedule.Upgrade, upgrade)
	r.w.Define(schedule.KillChild, world.Kind{Begin: r.killChildren, Victim: r.nameChild, NoVictim: "had no child process that was running"})
}

// child returns the process that a fault of the kind KillChild would kill now, or nil. All descendants of the first process
// count, also those whose parent has exited, unless another fault has chosen them.
func (r *run) child(f *schedule.Fault, target *world.Machine) *kernel.Process {
	p := r.of(target).process
	if p == nil || target.Paused() {
		return nil
	}
	children := slices.DeleteFunc(p.system.Processes(), func(other *kernel.Process) bool {
		return other == p.first || other.Origin() != p.first || slices.Contains(p.victims, other)
	})
	if len(children) == 0 {
		return nil
	}
	return children[len(children)-1-f.Child%len(children)]
}

func (r *run) nameChild(f *schedule.Fault, target *world.Machine) string {
	child := r.child(f, target)
	if child == nil {
		return ""
	}
	return fmt.Sprintf("%s (pid %d)", timeline.Plain(child.Name()), child.ID)
}

func (r *run) killChildren(w *world.World, f *schedule.Fault, targets []*world.Machine) {
	for _, target := range targets {
		m, child := r.of(target), r.child(f, target)
		m.process.victims = append(m.process.victims, child)
		m.rules.LosesChild()
		// A fault can begin within an operation of the disk, which must not lose its files.
		w.Kernel.After(0, func() { child.Signal(syscall.SIGKILL) })
	}
}

// applySlowPlaces gives a server's process the slow places that it has now.
func (r *run) applySlowPlaces(m *machine) {
	if m.process == nil {
		return
	}
	slow := m.rules.Slow()
	m.process.setSlow(kernel.Slow{Longest: slow.Longest, Salt: r.w.Schedule.Seed, PPM: slow.PPM, Places: slow.Places})
}

// changing lets faults strike at a call that changes a server's disk.
func (p *process) changing(place string) {
	if s := p.m.server; s != nil {
		s.Reach(schedule.OnCall, place)
	}
}
