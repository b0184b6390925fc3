package world

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Mark adds an event to the timeline of the run.
func (w *World) Mark(m timeline.Mark) {
	if w.Rules.MaxMarks == 0 || len(w.marks) < w.Rules.MaxMarks {
		m.AtNs = w.Now()
		w.marks = append(w.marks, m)
	}
}

// mostMarks limits the marks of programs, which may write long logs.
const mostMarks = 100_000

// Log adds something that a program has done to the timeline. If that is very long, the older half of what
// programs have logged is dropped.
func (w *World) Log(m timeline.Mark) {
	if len(w.marks) >= mostMarks {
		if w.Found.Failed() {
			return // what led to the failure matters more
		}
		older := len(w.marks) / 2
		kept := slices.DeleteFunc(slices.Clone(w.marks[:older]), func(m timeline.Mark) bool {
			return m.Kind == timeline.MarkLogged || m.Kind == timeline.MarkConnection || m.Kind == timeline.MarkFile || m.Kind == timeline.MarkRefused
		})
		w.marks = append(kept, w.marks[older:]...)
	}
	w.Mark(m)
}

// Tell describes a fault and its targets with one of the functions schedule.Title and schedule.Text.
func (w *World) Tell(describe func(f *schedule.Fault, targets string) string, f *schedule.Fault, targets []*Machine) string {
	nodes, names := IDs(targets), w.Load.Names()
	switch {
	case len(nodes) == 0:
		return describe(f, "")
	case len(names.Machines) > 0:
		list := names.List(nodes)
		if f.Clients && f.Kind != schedule.Partition && slices.Contains(schedule.KindsForClients, f.Kind) { // a partition says so itself
			list += " (also with the clients)"
		}
		return strings.Replace(describe(f, list), "all other nodes", "all other machines", 1)
	}
	return describe(f, "node"+timeline.Plural(nodes)+" "+timeline.Join(nodes))
}

// numbered is the default of Load.Names.
func (w *World) numbered() (names timeline.Names) {
	for _, m := range w.Machines {
		names.Machines = append(names.Machines, fmt.Sprintf("machine-%d", m.ID))
	}
	return names
}

func (w *World) notes() []timeline.Note {
	if names := w.Load.Names(); len(names.Machines) > 0 {
		return timeline.NotesOfPrograms(w.marks, names)
	}
	return timeline.Notes(w.marks, w.loadedNs)
}
