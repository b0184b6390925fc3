//go:build linux && (amd64 || arm64)

package whole

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// changed adds an operation to the timeline if it changes a name or a size, or if the disk refuses it. Writes and
// syncs that succeed are too many for that; pages get them from the observer of the disks.
func (r *run) changed(m *world.Machine, s diskmodel.Step) {
	var text string
	switch why := refusal(s.Err); {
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

// refusal says why a disk has refused an operation. It is empty for the errors that a sound disk gives, too, such as
// those that os.RemoveAll provokes.
func refusal(err error) string {
	ordinary := []error{diskmodel.ErrIsDirectory, diskmodel.ErrNotDirectory, diskmodel.ErrNotEmpty, diskmodel.ErrIntoItself}
	switch {
	case slices.ContainsFunc(ordinary, func(kind error) bool { return errors.Is(err, kind) }):
		return ""
	case errors.Is(err, diskmodel.ErrNoDescriptors):
		return "too many open files"
	case errors.Is(err, env.ErrIO):
		return "input/output error"
	case errors.Is(err, env.ErrNoSpace):
		return "no space left"
	}
	return ""
}

func absolute(name string) string { return path.Join("/", name) }

// losesWrites adds to the timeline what a power loss takes: a line for each change of a name, and one for each file.
func (r *run) losesWrites(m *world.Machine, lose func()) {
	var all []diskmodel.Lost
	m.Device().ObserveLoss(func(l diskmodel.Lost) { all = append(all, l) })
	lose()
	m.Device().ObserveLoss(nil)
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[0].Kind == diskmodel.StepWrite && all[n].Kind == diskmodel.StepWrite && all[n].Name == all[0].Name {
			n++
		}
		r.tellOfFile(m, timeline.MarkLost, cmp.Or(all[0].To, all[0].Name), "loses "+describeLost(all[:n]))
		all = all[n:]
	}
}

// describeLost describes one lost change, or several lost writes to one file.
func describeLost(all []diskmodel.Lost) string {
	first, last := all[0], all[len(all)-1]
	name, when := absolute(first.Name), "at "+story.Moment(first.AtNs)
	switch first.Kind {
	case diskmodel.StepOpen:
		return fmt.Sprintf("%s, created %s: its directory was not synced", name, when)
	case diskmodel.StepRename:
		return fmt.Sprintf("the renaming of %s to %s %s: the directory was not synced", name, absolute(first.To), when)
	case diskmodel.StepRemove:
		return fmt.Sprintf("the removal of %s %s: its directory was not synced", name, when)
	case diskmodel.StepTruncate:
		return fmt.Sprintf("the unsynced change of the size of %s to %d, made %s", name, first.Off, when)
	default:
	}
	if last.AtNs != first.AtNs {
		when = "from " + story.Moment(first.AtNs) + " to " + story.Moment(last.AtNs)
	}
	return fmt.Sprintf("unsynced bytes %s of %s, written %s", ranges(all), name, when)
}

// ranges lists the first few ranges that the lost writes cover. Each includes its last byte.
func ranges(writes []diskmodel.Lost) string {
	const most = 3
	writes = slices.SortedFunc(slices.Values(writes), func(a, b diskmodel.Lost) int { return cmp.Compare(a.Off, b.Off) })
	var all []string
	for i := 0; i < len(writes); {
		from, end := writes[i].Off, writes[i].Off
		for ; i < len(writes) && writes[i].Off <= end; i++ {
			end = max(end, writes[i].Off+writes[i].Bytes)
		}
		all = append(all, fmt.Sprintf("%d-%d", from, end-1))
	}
	if len(all) > most {
		return strings.Join(all[:most], ", ") + " and " + story.Count(len(all)-most, "more range")
	}
	return strings.Join(all, ", ")
}
