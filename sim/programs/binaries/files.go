//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"fmt"
	"path"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/world"
)

// changed adds an operation to the timeline if it changes a name or a size, or if the disk refuses it. Writes and
// syncs that succeed are too many for that; pages get them from the observer of the disks.
func (r *run) changed(m *world.Machine, s diskmodel.Step) {
	var text string
	switch why := story.Refusal(s.Err); {
	case why != "":
		r.tellOfFile(m, timeline.MarkRefused, s.Name, fmt.Sprintf("cannot %v %s: %s", s.Kind, absolute(s.Name), why))
		return
	case s.Err != nil:
		return
	case s.Made:
		text = "creates " + absolute(s.Name)
	case s.Kind == diskmodel.StepRename:
		text = "renames " + absolute(s.Name) + " to " + absolute(s.To)
	case s.Kind == diskmodel.StepLink:
		text = "creates " + absolute(s.To) + " as a hard link to " + absolute(s.Name)
	case s.Kind == diskmodel.StepRemove:
		text = "removes " + absolute(s.Name)
	case s.Kind == diskmodel.StepTruncate:
		text = fmt.Sprintf("sets the size of %s to %d", absolute(s.Name), s.Off)
	default:
		return
	}
	r.tell(r.of(m), timeline.MarkFile, text)
}

// tellOfFile adds to the timeline what a fault has done to a file.
func (r *run) tellOfFile(m *world.Machine, kind timeline.MarkKind, file, text string) {
	r.w.Log(timeline.Mark{Kind: kind, Node: uint64(m.Addr()), Text: text, File: absolute(file)})
}

func absolute(name string) string { return path.Join("/", name) }

// lost adds to the timeline what a power loss has taken: a line for each change of a name, and one for each file.
func (r *run) lost(m *world.Machine, all []diskmodel.Lost) {
	for _, change := range story.Changes(all) {
		r.tellOfFile(m, timeline.MarkLost, cmp.Or(change[0].To, change[0].Name), "loses "+story.DescribeLost(change))
	}
}
