package story

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Refusal says why a disk has refused an operation. It is empty for the errors that a sound disk gives, too, such as
// those that os.RemoveAll provokes.
func Refusal(err error) string {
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

// Changes groups what a power loss has undone. Each change of a name is alone, and the writes to one file are together,
// the oldest first.
func Changes(all []diskmodel.Lost) (groups [][]diskmodel.Lost) {
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[0].Kind == diskmodel.StepWrite && all[n].Kind == diskmodel.StepWrite && all[n].Name == all[0].Name {
			n++
		}
		group := slices.SortedStableFunc(slices.Values(all[:n]), func(a, b diskmodel.Lost) int { return cmp.Compare(a.AtNs, b.AtNs) })
		groups = append(groups, group)
		all = all[n:]
	}
	return groups
}

// DescribeLost describes a group from Changes on the disk of a program.
func DescribeLost(change []diskmodel.Lost) string { return describeLost(change, absolute) }

func describeLost(all []diskmodel.Lost, file func(string) string) string {
	first, last := all[0], all[len(all)-1]
	name, when := file(first.Name), "at "+Moment(first.AtNs)
	switch first.Kind {
	case diskmodel.StepOpen:
		return fmt.Sprintf("%s, created %s: its directory was not synced", name, when)
	case diskmodel.StepRename:
		return fmt.Sprintf("the renaming of %s to %s %s: the directory was not synced", name, file(first.To), when)
	case diskmodel.StepRemove:
		return fmt.Sprintf("the removal of %s %s: its directory was not synced", name, when)
	case diskmodel.StepTruncate:
		return fmt.Sprintf("the unsynced change of the size of %s to %d, made %s", name, first.Off, when)
	default:
	}
	if last.AtNs != first.AtNs {
		when = "from " + Moment(first.AtNs) + " to " + Moment(last.AtNs)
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
		return strings.Join(all[:most], ", ") + " and " + Count(len(all)-most, "more range")
	}
	return strings.Join(all, ", ")
}
