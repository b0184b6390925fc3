package osenv

import (
	"path"
	"sync"
	"sync/atomic"
)

// Each log has a directory, and its checkpoint waits for the disk in several operations on it. One after the other,
// they would allow only a few dozen checkpoints a second on a busy disk. So operations in different directories run
// concurrently if none can change the result of another. Their callbacks keep their order.

// dirsAtOnce is the maximum number of directories in which operations run concurrently.
const dirsAtOnce = 32

// scope returns the only directory that an operation reads or changes, and the names that it may change there.
// dir is empty if there may be several directories.
func (op *operation) scope() (dir string, changed []string) {
	switch op.verb {
	case verbSyncDir, verbList:
		return op.name, nil
	case verbOpen, verbRemove:
		return path.Dir(op.name), []string{op.name}
	case verbRename:
		if path.Dir(op.name) == path.Dir(op.to) {
			return path.Dir(op.name), []string{op.name, op.to}
		}
	default:
	}
	return "", nil
}

// independent groups the positions of the first operations by directory. It stops before an operation whose
// directory, or one above it, an earlier one may change, or the other way round.
func independent(ops []operation) (groups [][]int) {
	groupOf, used, changed := map[string]int{}, map[string]bool{}, map[string]bool{}
	for i := range ops {
		dir, names := ops[i].scope()
		if dir == "" {
			return groups
		}
		for above := dir; !used[above]; above = path.Dir(above) {
			if changed[above] {
				return groups
			}
			used[above] = true
		}
		for _, name := range names {
			if used[name] {
				return groups
			}
			changed[name] = true
		}
		g, known := groupOf[dir]
		if !known {
			g = len(groups)
			groupOf[dir], groups = g, append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}
	return groups
}

// executeInDirs executes the first operations of the queue for directories, as far as they are independent.
func (d *Disk) executeInDirs(ops []operation) {
	groups := independent(ops)
	var taken atomic.Int64
	work := func() {
		for g := int(taken.Add(1)); g <= len(groups); g = int(taken.Add(1)) {
			d.executeInDir(ops, groups[g-1])
		}
	}
	var others sync.WaitGroup
	for range min(len(groups), dirsAtOnce) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
}

// executeInDir executes operations of one directory in order. Syncs that follow each other share one system call.
func (d *Disk) executeInDir(ops []operation, positions []int) {
	var previous *operation
	for _, i := range positions {
		op := &ops[i]
		if previous != nil && previous.verb == verbSyncDir && op.verb == verbSyncDir {
			op.executed, op.err = true, previous.err
			d.tally.add(op, op.name, 0)
		}
		d.execute(ops, i)
		previous = op
	}
}
