package engine

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// removeDropped removes the files of groups that have no replica on this node any more. If the
// topic of a group was deleted, it also reports to the controller that the replica is gone.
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

// removeFiles removes the directories of groups. It renames them first if the disk allows it. Then a crash cannot
// leave some of a log's files where a later replica of the group looks for them.
func (m *managed) removeFiles(t *env.Task, groups []env.GroupID) error {
	if len(groups) == 0 {
		return nil
	}
	disk := m.n.env.Disk
	var renamed, inPlace []string
	for _, g := range groups {
		dir := machineDir(g)
		to := dir + removedSuffix
		for slices.Contains(m.emptying, to) { // the files of an earlier replica of the group
			to += removedSuffix
		}
		if t.Rename(m.n.disk, dir, to) == nil { // this disk does not wait for room
			renamed = append(renamed, to)
		} else { // for example on a full disk; the files must still go
			inPlace = append(inPlace, dir)
		}
	}
	if err := t.SyncDir(disk, groupsDir); err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("engine: sync %s: %w", groupsDir, err)
	}
	for _, dir := range inPlace {
		if err := removeInPlace(t, disk, dir); err != nil {
			return fmt.Errorf("engine: remove %s: %w", dir, err)
		}
	}
	m.removeRenamed(t, renamed)
	// A directory that has kept its name must not come back with some of its files after a power loss.
	if err := t.SyncDir(disk, groupsDir); err != nil {
		return fmt.Errorf("engine: sync %s: %w", groupsDir, err)
	}
	return nil
}

// removeInPlace removes a directory that has kept its name. The checkpoints go first, so that a crash leaves none that
// lacks its segments. The next process knows what a missing checkpoint may mean (see mayBeRemoved).
func removeInPlace(t *env.Task, disk env.Disk, dir string) error {
	names, err := t.List(disk, dir)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// An earlier process may have removed a checkpoint, and ended before its sync.
	if err := t.SyncDir(disk, dir); err != nil {
		return err
	}
	// The sorted names begin with the oldest checkpoint, which must not become the newest.
	for _, name := range names {
		if !checkpoints.Owns(name) {
			continue
		}
		if err := t.Remove(disk, dir+"/"+name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		if err := t.SyncDir(disk, dir); err != nil {
			return err
		}
	}
	return removeAll(t, disk, dir, disk.Remove)
}

// removalWait is how long other changes of replicas wait for the removal of files, which may take minutes.
const removalWait = time.Second

// removeRenamed removes directories whose names end with removedSuffix, without haste. After removalWait it returns,
// and the removal goes on in the background. If the node ends meanwhile, findLeftover finds the rest.
func (m *managed) removeRenamed(t *env.Task, dirs []string) {
	if len(dirs) == 0 {
		return
	}
	n := m.n
	m.emptying = append(m.emptying, dirs...)
	t.Await(func(done func()) {
		timer := n.env.Clock.AfterFunc(removalWait, done)
		n.tasks.Go("remove files", func(t *env.Task) {
			for _, dir := range dirs {
				if err := removeAll(t, n.env.Disk, dir, n.env.Disk.RemoveSlowly); err != nil {
					n.fail(fmt.Errorf("engine: remove %s: %w", dir, err))
					return
				}
				m.emptying = slices.DeleteFunc(m.emptying, func(other string) bool { return other == dir })
			}
			if timer.Stop() {
				done()
			}
		})
	})
}

// removeAll removes a directory, and each file in it with the given function. A missing directory is not an error.
// On a damaged disk the emptied directory may stay, which is harmless.
func removeAll(t *env.Task, disk env.Disk, dir string, remove func(name string, done func(error))) error {
	names, err := t.List(disk, dir)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		err := t.AwaitError(func(done func(error)) { remove(dir+"/"+name, done) })
		if err != nil && !errors.Is(err, env.ErrNotExist) {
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
	var renamed []string
	for _, name := range names {
		if dir := groupsDir + "/" + name; strings.HasSuffix(name, removedSuffix) && !slices.Contains(m.emptying, dir) {
			renamed = append(renamed, dir)
		}
		g, err := strconv.ParseUint(name, 10, 64)
		if err == nil && m.n.partitionOf(env.GroupID(g)) == nil {
			m.leftover = append(m.leftover, env.GroupID(g))
		}
	}
	m.removeRenamed(t, renamed)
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
