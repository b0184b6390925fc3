package schedule

import (
	"path"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
)

// DurableEnd is the name of the file with the offset up to which an unreplicated log is durable.
const DurableEnd = "durable"

// GroupOfFile returns the group that a file in the directory groups/ belongs to.
func GroupOfFile(name string) (env.GroupID, bool) {
	dir, _ := path.Split(name)
	if !strings.HasPrefix(dir, "groups/") {
		return 0, false
	}
	id, err := strconv.ParseUint(path.Base(dir), 10, 64)
	return env.GroupID(id), err == nil
}

// AreaOf returns the kind of a file, such as AreaJournal or AreaSegment. For a file of a group, it
// also returns the group. Both results are empty for files whose content does not matter, such as spare
// journal files.
func AreaOf(name string) (area string, group env.GroupID) {
	if strings.HasPrefix(name, "journal/j-") {
		return AreaJournal, 0
	}
	id, ok := GroupOfFile(name)
	base := path.Base(name)
	switch {
	case !ok || strings.HasPrefix(base, "stage."):
		return "", 0
	case strings.HasPrefix(base, "checkpoint-"), base == DurableEnd:
		return AreaCheckpoint, id
	case strings.Contains(base, ".index"):
		return AreaIndex, id
	case strings.Contains(base, ".log"):
		return AreaSegment, id
	}
	return "", 0
}

// BaseOf returns the first offset of a segment, which is in the name of its file.
func BaseOf(name string) int64 {
	digits, _, _ := strings.Cut(path.Base(name), ".")
	base, _ := strconv.ParseInt(digits, 10, 64)
	return base
}
