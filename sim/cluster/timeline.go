package cluster

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/timeline"
)

// Mark is one event in the timeline of a run, for the checks of scenarios.
type Mark = timeline.Mark

// MarkKind is the kind of a Mark.
type MarkKind = timeline.MarkKind

// Note is one line of the timeline, written for people.
type Note = timeline.Note

// Names has the names of the machines in a run of programs.
type Names = timeline.Names

// These are the kinds of events in the timeline; package timeline describes them.
const (
	MarkLoad          = timeline.MarkLoad
	MarkFault         = timeline.MarkFault
	MarkOver          = timeline.MarkOver
	MarkServes        = timeline.MarkServes
	MarkRecovered     = timeline.MarkRecovered
	MarkStopped       = timeline.MarkStopped
	MarkLeader        = timeline.MarkLeader
	MarkISR           = timeline.MarkISR
	MarkHealed        = timeline.MarkHealed
	MarkCoreSettled   = timeline.MarkCoreSettled
	MarkUnrecoverable = timeline.MarkUnrecoverable
	MarkRestHealed    = timeline.MarkRestHealed
	MarkFenced        = timeline.MarkFenced
	MarkDamage        = timeline.MarkDamage
	MarkConverged     = timeline.MarkConverged
	MarkPanic         = timeline.MarkPanic
	MarkLogged        = timeline.MarkLogged
	MarkConnection    = timeline.MarkConnection

	ConnectsTo = timeline.ConnectsTo
)

// maxMarks limits the number of events in the timeline of a run. Later events are dropped.
const maxMarks = 4000

// mark adds an event to the timeline of the run.
func (c *Cluster) mark(m Mark) {
	if len(c.marks) < maxMarks || c.guests != nil {
		m.AtNs = c.k.Now()
		c.marks = append(c.marks, m)
	}
}

// tell describes a fault and its targets with one of the functions schedule.Title and schedule.Text.
func (c *Cluster) tell(describe func(f *Fault, targets string) string, f *Fault, targets []*host) string {
	nodes, names := ids(targets), c.names()
	switch {
	case len(nodes) == 0:
		return describe(f, "")
	case len(names.Machines) > 0:
		return strings.Replace(describe(f, names.List(nodes)), "all other nodes", "all other machines", 1)
	}
	return describe(f, "node"+timeline.Plural(nodes)+" "+timeline.Join(nodes))
}

func (c *Cluster) names() Names {
	if c.guests == nil {
		return Names{}
	}
	return c.guests.Names()
}

// mostMarks limits the marks of programs, which may write long logs.
const mostMarks = 100_000

// Mark adds something that a program has done to the timeline of the run.
func (w World) Mark(m Mark) {
	c := w.c
	if len(c.marks) >= mostMarks {
		if c.found.Failed() {
			return // what led to the failure matters more
		}
		older := len(c.marks) / 2
		kept := slices.DeleteFunc(slices.Clone(c.marks[:older]), func(m Mark) bool { return m.Kind == MarkLogged || m.Kind == MarkConnection })
		c.marks = append(kept, c.marks[older:]...)
	}
	c.mark(m)
}

func (c *Cluster) notes() []Note {
	if c.guests == nil {
		return timeline.Notes(c.marks, c.loadedNs)
	}
	return timeline.NotesOfPrograms(c.marks, c.names())
}
