package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// onUnsynced tells of one change that a power loss has undone: the most harmful, and among equals the oldest, on which
// others have most likely relied.
func (f span) onUnsynced() effect {
	var best effect
	var bestNs int64
	total := 0
	for _, l := range f.s.losses {
		if l.atNs != f.AtNs || !f.targets(l.node) {
			continue
		}
		for _, change := range Changes(l.lost) {
			total++
			if harm := f.harmOf(change[0], l.lost); harm > best.harm || harm == best.harm && change[0].AtNs < bestNs {
				best, bestNs = effect{f.s.name(l.node) + " loses " + describeLost(change, f.s.file), harm}, change[0].AtNs
			}
		}
	}
	if total == 0 {
		return f.onProcess("loses no write, but is turned off")
	}
	if total > 1 {
		best.text += " (and " + Count(total-1, "more change") + ")"
	}
	return best
}

// harmOf rates one of the changes that a power loss has undone. Programs mostly cope with a file that returns, and do not
// miss one that they have removed.
func (f span) harmOf(change diskmodel.Lost, all []diskmodel.Lost) harm {
	removes := func(l diskmodel.Lost) bool { return l.Kind == diskmodel.StepRemove && l.Name == change.Name }
	switch {
	case slices.ContainsFunc(words(f.v.Message), func(w string) bool { return isFile(w, change.Name) || isFile(w, change.To) }):
		return destroysOwn
	case change.Kind == diskmodel.StepWrite, change.Kind == diskmodel.StepRename:
		return destroys
	case slices.ContainsFunc(all, removes):
		return interrupts
	}
	return reverts
}

// isFile reports whether a word is the name of a file, or the end of its path.
func isFile(word, name string) bool {
	return len(word) > 2 && strings.HasSuffix("/"+name, "/"+strings.TrimPrefix(word, "/"))
}

// onDisk tells of the first operation that a target's disk has refused while the fault lasted, or of the slowest.
func (f span) onDisk() effect {
	if !slices.Contains([]string{schedule.SlowDisk, schedule.ThrottleDisk, schedule.StallDisk}, f.Kind) {
		for i := range f.s.refused {
			if op := &f.s.refused[i]; f.targets(op.Node) && f.AtNs <= op.AtNs && op.RequestedNs <= f.untilNs {
				return effect{fmt.Sprintf("%s on %s fails at %s: %s", f.s.operation(op), f.s.name(op.Node), Moment(op.AtNs), op.Error), interrupts}
			}
		}
		return effect{}
	}
	var e effect
	var longest int64
	for i := range f.s.DiskOps {
		op := &f.s.DiskOps[i]
		if took := op.AtNs - op.RequestedNs; f.targets(op.Node) && f.AtNs <= op.AtNs && op.RequestedNs < f.untilNs && took > longest {
			longest = took
			e = effect{fmt.Sprintf("%s on %s at %s takes %v", f.s.operation(op), f.s.name(op.Node), Moment(op.RequestedNs), schedule.Rounded(took)), delays}
		}
	}
	return e
}

// operations has the words before the name of the file.
var operations = map[diskmodel.StepKind]string{
	diskmodel.StepRead: "a read of", diskmodel.StepWrite: "a write to", diskmodel.StepTruncate: "a change of the size of",
	diskmodel.StepSync: "a sync of", diskmodel.StepOpen: "the opening of", diskmodel.StepRename: "the renaming of",
	diskmodel.StepRemove: "the removal of", diskmodel.StepMkdir: "the creation of", diskmodel.StepSyncDir: "a sync of the directory",
	diskmodel.StepLink: "a link to",
}

func (s *Story) operation(op *DiskOp) string {
	return cmp.Or(operations[op.Kind], "an operation on") + " " + s.file(op.File)
}

// file returns the name of a file as its program knows it.
func (s *Story) file(name string) string {
	if s.OfPrograms() {
		return absolute(name)
	}
	return cmp.Or(name, ".")
}
