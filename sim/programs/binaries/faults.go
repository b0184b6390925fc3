//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"slices"
	"syscall"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/steps"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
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

// mayCrash reports whether the cluster file lets faults kill a server.
func (c *Cluster) mayCrash(m *Machine) bool {
	return slices.ContainsFunc(c.faults, func(kind string) bool {
		return (kind == schedule.Crash || kind == schedule.PowerLoss) && m.allows(kind)
	})
}

// watchSteps lets faults strike at messages and at operations of the disks.
func (r *run) watchSteps(c *Cluster) {
	config := steps.Config{Groups: c.groups(), Warmup: c.warmup, IsChild: func(server *world.Machine, id int) bool {
		return id != linux.FirstID && r.childWithID(server, id) != nil
	}}
	for _, m := range c.Servers {
		config.Permitted = append(config.Permitted, m.aimableKinds(c.faults))
	}
	r.steps = steps.Watch(r.w, config)
}

// children returns the processes that a fault of the kind KillChild can kill now. All descendants of the first process
// count, also those whose parent has exited, unless another fault has chosen them.
func (r *run) children(target *world.Machine) []*linux.Process {
	p := r.of(target).process
	if p == nil || target.Paused() {
		return nil
	}
	return slices.DeleteFunc(p.system.Processes(), func(other *linux.Process) bool {
		return other == p.first || other.Origin() != p.first || slices.Contains(p.victims, other)
	})
}

func (r *run) childWithID(target *world.Machine, id int) *linux.Process {
	for _, child := range r.children(target) {
		if child.ID == id {
			return child
		}
	}
	return nil
}

// child returns the one that a fault would kill now, or nil. At a step, that is the process which has made it.
func (r *run) child(f *schedule.Fault, target *world.Machine) *linux.Process {
	if f.AtStep() {
		return r.childWithID(target, world.AimOf(r.w, f).Process)
	}
	children := r.children(target)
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
		w.Scheduler.After(0, func() { child.Signal(syscall.SIGKILL) })
	}
}

// applySlowPlaces gives a server's process the slow places that it has now.
func (r *run) applySlowPlaces(m *machine) {
	if m.process == nil {
		return
	}
	slow := m.rules.Slow()
	m.process.setSlow(linux.Slow{Longest: slow.Longest, Salt: r.w.Schedule.Seed, PPM: slow.PPM, Places: slow.Places})
}

// changing lets faults strike at a call that changes a server's disk.
func (p *process) changing(place string) {
	if s := p.m.server; s != nil {
		s.Reach(schedule.OnCall, place)
	}
}
