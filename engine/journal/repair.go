package journal

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// repair is the state of the work on damaged files.
type repair struct {
	timer    env.Timer
	attempts int       // attempts to release damaged files; a checkpoint or new damage sets it to 0
	unread   []finding // ranges that Open could not read and that a group still needs
}

const (
	// repairEvery is the time between two attempts to release damaged files.
	repairEvery = time.Second
	// repairWithin is a time limit. A group is fenced if it needs a damaged part of a file for
	// longer than that.
	repairWithin = 30 * time.Second
	// repairAttempts is how many times the journal tries to release its damaged files. An attempt
	// fails if a group still needs them. After the last attempt, the journal waits for a new
	// checkpoint or new damage before it tries again.
	repairAttempts = 60
)

// repairFiles helps the journal to release damaged files. The journal releases files only when it
// begins a new one. So repairFiles makes the journal begin a new file in two cases: if the current
// file is damaged, or if all groups can do without the oldest damaged file and all older files.
// repairFiles also fences groups that have needed a damaged part of a file for too long. During
// Open, repairFiles does nothing, because Open is creating a file itself.
func (j *Journal) repairFiles() {
	first := slices.IndexFunc(j.files, func(f *file) bool { return f.damaged })
	if first < 0 || j.repair.timer != nil || j.phase.stage != stageOpen || j.failed != nil {
		return
	}
	for _, f := range j.files[first:] {
		j.fenceUncovered(f)
	}
	if j.current().damaged || !j.needsFile(j.files[first].seq) {
		j.requestRoll(forRepair)
	}
	if j.repair.attempts++; j.repair.attempts < repairAttempts {
		j.armRepair()
	}
}

// repairSoon plans another attempt to release the damaged files, if there are any. The count of
// attempts begins again at 0.
func (j *Journal) repairSoon() {
	j.repair.attempts = 0
	j.armRepair()
}

func (j *Journal) armRepair() {
	if j.repair.timer == nil && slices.ContainsFunc(j.files, func(f *file) bool { return f.damaged }) {
		j.repair.timer = j.env.Clock.AfterFunc(repairEvery, func() {
			j.repair.timer = nil
			j.repairFiles()
		})
	}
}

// needsFile reports whether some group still needs the file with this sequence number or an older
// one, because no checkpoint covers its entries there.
func (j *Journal) needsFile(seq uint64) bool {
	return slices.ContainsFunc(j.groups.ordered, func(g *group) bool {
		f, needed := g.oldestFile(g.neededFrom())
		return needed && f.seq <= seq
	})
}

// fenceUncovered fences the groups that have needed a damaged part of f for too long
// (repairWithin).
func (j *Journal) fenceUncovered(f *file) {
	for _, h := range f.damage {
		if j.env.Clock.Monotonic()-h.since < repairWithin {
			continue
		}
		for _, g := range j.groups.ordered {
			if !g.view.fenced && g.needsRange(f, h) {
				j.Fence(g.id, h.err)
				if j.onDamage != nil {
					j.onDamage(g.id, h.err)
				}
			}
		}
	}
}

// traceRepaired emits an EventRepaired when a damaged file leaves the journal.
func (j *Journal) traceRepaired(f *file) {
	if f.damaged {
		j.env.Tracer.Trace(env.Event{Kind: env.EventRepaired, File: f.name, Length: f.size, Text: "journal"})
	}
}

// needsRange reports whether the range holds entries of the group that no checkpoint covers.
func (g *group) needsRange(f *file, r damagedRange) bool {
	if g.fenced != nil {
		return false
	}
	return slices.ContainsFunc(g.extents[g.findExtent(g.neededFrom()):], func(x extent) bool {
		return x.file == f && x.offset < r.to && x.offset+int64(x.length) > r.from
	})
}
