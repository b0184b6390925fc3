package wal

import (
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// removals is the queue of segments whose files are being removed. A disk carries out the operations on all its
// directories in order. If the removals of a long log were requested at once, the journal could not begin its next
// file until all of them had ended, and the node could neither vote nor acknowledge. So one segment goes at a time.
// Each log has its own queue, so the wait still grows with the number of logs that remove files at the same time.
type removals struct {
	queue []removal // the first one is under way
	wake  func()    // called when the queue is empty; nil if no task waits
}

// removal names the files of a segment.
type removal struct {
	extent
	marked bool // the segment has the mark of a repair
}

// removeSegments removes the files of trimmed segments. The caller must make sure that no durable
// checkpoint names these segments. A segment joins the queue when its last reader has ended.
func (l *Log) removeSegments(trimmed []*segment) {
	for _, s := range trimmed {
		if s.standIns != nil {
			continue // the segment has no file yet; a compaction may be writing a file with its name
		}
		l.dropWaiting(s)
		if s.bequeathed {
			s.file.retire(nil)
			continue
		}
		s.file.retire(func() { l.removeLater(removal{s.extent, s.marked}) })
	}
}

// removeReplaced removes the files in the list `names` that a snapshot has made useless. It does not wait for those
// of the old log's segments, because the replica cannot vote until the snapshot is installed.
func (l *Log) removeReplaced(t *env.Task, names []string) error {
	queued := map[string]bool{}
	note := func(e extent) {
		queued[e.fileName()] = true
		queued[e.indexFile()] = true
	}
	for _, r := range l.removals.queue {
		note(r.extent)
	}
	strays := l.strays(names, nil)
	for _, name := range strays {
		base, generation, ok := parseSegmentName(name)
		e := extent{Base: base, Generation: generation}
		// A name of the new generation must be free at once, because the log may need it.
		if ok && name == e.fileName() && generation != l.generation && !queued[name] {
			note(e)
			l.removeLater(removal{extent: e})
		}
	}
	return l.store.Remove(t, slices.DeleteFunc(strays, func(name string) bool { return queued[name] })...)
}

func (l *Log) removeLater(r removal) {
	l.removals.queue = append(l.removals.queue, r)
	if len(l.removals.queue) == 1 {
		l.removeNext()
	}
}

// removeNext removes the files of the first segment in the queue, and then goes on with the others. A closed log
// leaves them to the next Open.
func (l *Log) removeNext() {
	r := &l.removals
	if len(r.queue) == 0 || l.dead {
		wake := r.wake
		*r = removals{}
		if wake != nil {
			wake()
		}
		return
	}
	check := func(err error) {
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			l.failed(err)
		}
	}
	s := r.queue[0]
	l.env.Disk.RemoveSlowly(l.store.Path(s.fileName()), check)
	if s.marked {
		l.env.Disk.Remove(l.store.Path(s.repairMark()), check)
	}
	// RemoveSlowly may answer long after it has had its turn. The index is small, so its removal sets the pace.
	l.env.Disk.Remove(l.store.Path(s.indexFile()), func(err error) {
		check(err)
		r.queue = r.queue[1:]
		l.removeNext()
	})
}

// awaitRemovals returns when the queue is empty. The caller must hold the store's lock.
func (l *Log) awaitRemovals(t *env.Task) {
	if r := &l.removals; len(r.queue) > 0 {
		t.Await(func(done func()) { r.wake = done })
	}
}
