package engine

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// removeDropped removes the files of groups that have no replica on this node any more. If the
// topic of a group was deleted, it also reports to the controller that the files are gone.
func (m *managed) removeDropped(t *env.Task, groups []env.GroupID) error {
	if err := m.removeFiles(t, groups); err != nil {
		return err
	}
	for _, g := range groups {
		if p := m.state.Partition(g); p != nil && m.state.Verdict(g) == metadata.Drop {
			m.submit(metadata.ReportDropped{Node: m.n.cfg.Node, Group: g})
		}
	}
	return nil
}

// removedSuffix ends the name of a group's directory while its files are being removed.
const removedSuffix = ".removed"

// removeFiles removes the directories of groups. It renames them first. Otherwise a crash could leave some of a
// log's files, and a later replica of the group would report the others as damage.
func (m *managed) removeFiles(t *env.Task, groups []env.GroupID) error {
	if len(groups) == 0 {
		return nil
	}
	disk, dirs := m.n.env.Disk, make([]string, len(groups))
	for i, g := range groups {
		// If the new name is refused, for example on a full disk, the files must still go.
		if dirs[i] = machineDir(g); t.Rename(disk, dirs[i], dirs[i]+removedSuffix) == nil {
			dirs[i] += removedSuffix
		}
	}
	if err := t.SyncDir(disk, groupsDir); err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("engine: sync %s: %w", groupsDir, err)
	}
	for _, dir := range dirs {
		if err := removeAll(t, disk, dir); err != nil {
			return fmt.Errorf("engine: remove %s: %w", dir, err)
		}
	}
	// A directory that has kept its name must not come back with some of its files after a power loss.
	if err := t.SyncDir(disk, groupsDir); err != nil {
		return fmt.Errorf("engine: sync %s: %w", groupsDir, err)
	}
	return nil
}

// removeAll removes a directory and all files in it. A missing directory is not an error. On a
// damaged disk the emptied directory may stay, which is harmless.
func removeAll(t *env.Task, disk env.Disk, dir string) error {
	names, err := t.List(disk, dir)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := t.Remove(disk, dir+"/"+name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	if t.Remove(disk, dir) != nil {
		return t.SyncDir(disk, dir)
	}
	return nil
}

// findLeftover finds directories of groups that are not in the journal. They exist if the node
// crashed while it created or removed replicas. It finishes removals that had begun.
func (m *managed) findLeftover(t *env.Task) error {
	names, err := t.List(m.n.env.Disk, groupsDir)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("engine: list %s: %w", groupsDir, err)
	}
	for _, name := range names {
		if dir := groupsDir + "/" + name; strings.HasSuffix(name, removedSuffix) {
			if err := removeAll(t, m.n.env.Disk, dir); err != nil {
				return fmt.Errorf("engine: remove %s: %w", dir, err)
			}
		}
		g, err := strconv.ParseUint(name, 10, 64)
		if err == nil && m.n.partitionOf(env.GroupID(g)) == nil {
			m.leftover = append(m.leftover, env.GroupID(g))
		}
	}
	m.leftoverKnown = true
	return nil
}

// removeLeftover removes the directories that findLeftover has found, once the metadata says that
// their groups need no replica on this node.
func (m *managed) removeLeftover(t *env.Task) error {
	var wrecks []env.GroupID
	m.leftover = slices.DeleteFunc(m.leftover, func(g env.GroupID) bool {
		if m.n.partitionOf(g) != nil {
			return true
		}
		if p := m.state.Partition(g); m.state.Verdict(g) == metadata.Wait || p != nil && slices.Contains(p.Holders(), m.n.cfg.Node) {
			return false
		}
		wrecks = append(wrecks, g)
		return true
	})
	return m.removeDropped(t, wrecks)
}
