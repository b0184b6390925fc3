package judge

import (
	"fmt"
	"path"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// unusedFile looks for a file that a node's replicas do not need any more, such as a segment whose records
// were deleted. Its space must be given back soon, even if no more records arrive. unusedFile returns a
// description of the first such file, or "". The parameter `files` has all files of the node, sorted.
func (c *Recovery) unusedFile(node env.NodeID, files []string, n *view.Node) string {
	var group env.GroupID
	var used map[string]bool // nil if the group's files are not judged
	var checkpoint string    // the first file of a checkpoint
	for _, name := range files {
		id, ok := schedule.GroupOfFile(name)
		if !ok && strings.HasPrefix(name, "groups/") {
			return fmt.Sprintf("node %d still has %s, which belongs to no group", node, name)
		} else if !ok {
			continue
		}
		if id != group {
			group, used, checkpoint = id, usedFiles(n, id), ""
		}
		base := path.Base(name)
		if c.found.Excuses(checker.Convergence, filesUnknown, used == nil) || used[base] {
			continue
		}
		if id, _, _ := strings.Cut(base, "."); strings.HasPrefix(id, "checkpoint-") {
			if checkpoint == "" {
				checkpoint = name
			}
			if strings.HasPrefix(path.Base(checkpoint), id) {
				continue
			}
			name = checkpoint // `name` is newer, so the replica does not need the earlier checkpoint
		}
		return fmt.Sprintf("node %d still has %s, which its replica does not need", node, name)
	}
	return ""
}

// usedFiles returns the names of the files that a replica needs, except the files of its checkpoint. It
// returns nil if it cannot know them: an unreplicated log may keep files for longer, and a compaction writes
// files before they are part of the log.
func usedFiles(n *view.Node, id env.GroupID) map[string]bool {
	if !n.Opened(id) {
		return nil
	}
	used := map[string]bool{}
	if log, ok := n.Log(id); ok {
		if log.Planned() || log.Compacting() {
			return nil
		}
		for _, s := range log.Segments() {
			name := path.Base(s.Name)
			used[name], used[strings.Replace(name, ".log", ".index", 1)] = true, true
		}
	}
	return used
}
