package world

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Aim ties a fault to the occurrence of a step at which it begins. The world does not know steps, and leaves the faults
// that wait for one to the guest: see package steps.
type Aim struct {
	Index   int // of the fault in the schedule
	Step    *timeline.Step
	Outcome string // see runs.Strike
	Process int    // the id of the process that has made the step
	Kind    *Kind  // replaces what the fault's kind does, unless it is nil
}

// BeginAimed is Begin for the copy of a fault that has found its step. It reports whether the fault has begun.
func BeginAimed(w *World, f *schedule.Fault, target *Machine, aim Aim) bool {
	planned := &w.Schedule.Faults[aim.Index]
	w.plannedAs[f] = planned
	w.aims[f] = aim
	before := len(w.begun)
	if may := kindOf(w, f).May; may == nil || may(target) {
		w.Begin(f, []*Machine{target})
	}
	w.inVain[planned] = w.inVain[f]
	begun := len(w.begun) > before
	if begun && aim.Step.Site != "" {
		w.wheres[aim.Index] = aim.Step.Site
	}
	return begun
}

// AimOf returns the aim of a fault that begins or has begun. Without one, the result is the zero value.
func AimOf(w *World, f *schedule.Fault) Aim { return w.aims[f] }

// Planned returns the fault of the schedule for a fault that begins, which may be a copy of it.
func Planned(w *World, f *schedule.Fault) *schedule.Fault { return cmp.Or(w.plannedAs[f], f) }

// WantsNearby returns runs.Options.Nearby.
func WantsNearby(w *World) bool { return w.options.Nearby }

// FaultTime returns the present time as Fault.AtNs counts it, and whether a fault may begin now.
func FaultTime(w *World) (ns int64, open bool) {
	return w.Now() - w.loadedNs, w.loading && !w.healed && !w.lifted
}

// kindOf returns what a fault does.
func kindOf(w *World, f *schedule.Fault) Kind {
	if own := w.aims[f].Kind; own != nil {
		return *own
	}
	return w.kinds[f.Kind]
}

// planWriteBack carries out Schedule.SyncedNs.
func planWriteBack(w *World) {
	if w.Schedule.SyncedNs == 0 {
		return
	}
	w.Scheduler.After(time.Duration(w.Schedule.SyncedNs), func() {
		for _, m := range w.Machines {
			diskmodel.WriteBack(m.disk)
		}
	})
}
