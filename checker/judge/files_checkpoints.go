package judge

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	stored "github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleCheckpointFiles asks after each step of a checkpoint, a trim, a compaction, an installation or a recovery
// what all possible power losses would leave.
var oracleCheckpointFiles = checker.Declare(checker.Oracle{
	Name: "checkpoint-files",
	About: "whichever checkpoint a power loss would leave as the newest one has all its segments; a checkpoint is durable " +
		"before a replica relies on it, and before an older one is removed",
	Meaning: "A power loss at that moment could have left a replica without its checkpoint, or without a part of its log.",
})

const checkpointPrefix = "checkpoint-"

// checkpointOf returns the part of a file's name that the two files of a checkpoint share. It sorts like their id. The
// result is "" for other files, and for unfinished ones.
func checkpointOf(name string) string {
	base := path.Base(name)
	if !strings.HasPrefix(base, checkpointPrefix) || strings.HasSuffix(base, stored.Temporary) {
		return ""
	}
	id, _, _ := strings.Cut(base, ".")
	return id
}

// otherFileOf returns the name of the second file of the same checkpoint.
func otherFileOf(name string) string {
	if first, isCopy := strings.CutSuffix(name, ".b"); isCopy {
		return first
	}
	return name + ".b"
}

// judgeCheckpointFiles judges the operations that can add a checkpoint, or take something away from one.
func (c *Files) judgeCheckpointFiles(p *view.Process, s *diskmodel.Step) {
	if s.Kind != diskmodel.StepRename && s.Kind != diskmodel.StepRemove && s.Kind != diskmodel.StepTruncate && s.Kind != diskmodel.StepMkdir {
		return
	}
	own, dir := c.processes.of(p), path.Dir(s.Name)
	if dir == groupsDir && s.Kind != diskmodel.StepRemove { // a node renames a directory before it removes the files
		if own.leaving == nil {
			own.leaving = map[string]bool{}
		}
		own.leaving[s.Name] = s.Kind == diskmodel.StepRename
		return
	}
	id, ok := schedule.GroupOfFile(s.Name)
	if !ok || s.Err != nil || own.leaving[dir] || int(id) > len(c.Groups) {
		return
	}
	area, _ := schedule.AreaOf(s.Name)
	added, removed := checkpointOf(s.To), checkpointOf(s.Name)
	if (added == "" && removed == "" && area != schedule.AreaSegment && !strings.Contains(s.To, ".log")) ||
		c.found.Excuses(oracleCheckpointFiles, dataDamaged, p.Host.Damage.LastsInFiles(id)) {
		return
	}
	files, problem := possiblyNewest(p.Host, dir), ""
	switch {
	case removed != "" && s.To == s.Name+stored.Temporary && p.Host.Disk().Size(otherFileOf(s.Name)) > 0:
		// The checkpoint stays, so it may also be the one that is being made durable.
		if len(files) == 0 || !files[0].Certain {
			problem = "no checkpoint is durable"
		}
	case removed != "":
		if len(files) == 0 || !files[0].Certain || checkpointOf(files[0].Name) < removed {
			problem = "no later checkpoint is durable"
		}
	case added != "":
		problem = c.lacksSegment(p.Host, c.Groups[id-1], dir, files, func(string) bool { return true })
	default:
		problem = c.lacksSegment(p.Host, c.Groups[id-1], dir, files, func(name string) bool { return name == path.Base(s.Name) || name == path.Base(s.To) })
	}
	if problem != "" {
		problem = fmt.Sprintf("node %d, %v %s: %s", p.Host.ID, s.Kind, s.Name, problem)
	}
	c.found.Rule(oracleCheckpointFiles, problem)
}

// possiblyNewest returns the files of the checkpoints that may be the newest one after a power loss, the oldest first. If
// the oldest of them is durable, its first file is certain to remain.
func possiblyNewest(h *view.Host, dir string) []diskmodel.Remnant {
	files := h.Disk().Remnants(dir, checkpointPrefix) // a new list
	files = slices.DeleteFunc(files, func(r diskmodel.Remnant) bool { return checkpointOf(r.Name) == "" })
	for i, r := range slices.Backward(files) {
		if r.Certain {
			first := slices.IndexFunc(files, func(o diskmodel.Remnant) bool { return checkpointOf(o.Name) == checkpointOf(r.Name) })
			files[first], files[i] = r, files[first]
			return files[first:]
		}
	}
	return files
}

// lacksSegment describes a checkpoint that a power loss could leave without a segment, or returns "". It looks only at
// segments whose names match.
func (c *Files) lacksSegment(h *view.Host, g *view.Group, dir string, files []diskmodel.Remnant, matches func(name string) bool) string {
	for len(files) > 0 {
		id := checkpointOf(files[0].Name)
		var needed []wal.SegmentInfo // if the two files differ, the one with fewer segments counts
		for ; len(files) > 0 && checkpointOf(files[0].Name) == id; files = files[1:] {
			if some := c.parsed.of(g).segmentsOf(files[0]); needed == nil || some != nil && len(some) < len(needed) {
				needed = some
			}
		}
		for _, s := range needed {
			if matches(s.Name) && !h.Disk().Keeps(dir+"/"+s.Name, s.Bytes) {
				return fmt.Sprintf("a power loss could leave %s as the newest one, without the %d bytes of its segment %s", id, s.Bytes, s.Name)
			}
		}
	}
	return ""
}

// parsedCheckpoint is the record of a group that was read last. Most often, the next one is the same.
type parsedCheckpoint struct {
	record   []byte
	segments []wal.SegmentInfo
}

// segmentsOf returns the segments that a file names. It returns nil if the file is torn, or belongs to no log.
func (p *parsedCheckpoint) segmentsOf(file diskmodel.Remnant) []wal.SegmentInfo {
	if strings.Contains(file.Name, stored.StateSuffix) {
		return nil
	}
	if record := file.Bytes(); !bytes.Equal(record, p.record) {
		p.record = record
		p.segments, _ = wal.SegmentsOf(record)
	}
	return p.segments
}

// judgeReliance is called when a replica reports that it has made its newest checkpoint, or starts from it.
func (c *Files) judgeReliance(p *view.Process, e *env.Event) {
	disk, dir := p.Host.Disk(), fmt.Sprint(groupsDir, "/", e.Group)
	files := possiblyNewest(p.Host, dir)
	if len(files) == 0 || c.found.Excuses(oracleCheckpointFiles, ownFiles, c.OwnMachine) ||
		c.found.Excuses(oracleCheckpointFiles, dataDamaged, p.Host.Damage.LastsInFiles(e.Group)) {
		return
	}
	newest, problem := checkpointOf(files[len(files)-1].Name), ""
	if !slices.ContainsFunc(files, func(r diskmodel.Remnant) bool {
		name := dir + "/" + r.Name
		return checkpointOf(name) == newest && disk.Durable(name, 0, disk.Size(name))
	}) {
		problem = fmt.Sprintf("node %d relies on %s/%s, which a power loss could remove", p.Host.ID, dir, newest)
	}
	c.found.Rule(oracleCheckpointFiles, problem)
}
