package osenv

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// queue holds the operations on one file, or those on directories, in order. At most one worker
// at a time executes its operations. It is guarded by Disk.mu, unless noted otherwise.
type queue struct {
	pending []operation
	spare   []operation // empty slice that the last worker left for reuse
	busy    bool        // whether a worker uses the queue, or the queue waits for a worker

	// urgent means that the file has had a direct write, as those of the journal have. It does not wait for a
	// worker behind thousands of logs.
	urgent bool

	// dirty means that the file may have unsynced data. Only workers use this field. It has no
	// meaning for the queue of directories.
	dirty bool

	early earlyWrite // has its own lock

	// handles is the number of open handles of the file. Only the event loop uses it.
	handles int

	// hasMore reports whether pending is not empty. This function value is allocated only once for each
	// queue. Only workers use it.
	hasMore func() bool
}

// verb is the kind of an operation, as error messages name it.
type verb string

const (
	verbWrite    verb = "write"
	verbRead     verb = "read"
	verbTruncate verb = "truncate"
	verbSize     verb = "stat"
	verbSync     verb = "sync"
	verbDrop     verb = "drop cache"
	verbClose    verb = "close"
	verbOpen     verb = "open"
	verbRename   verb = "rename"
	verbRemove   verb = "remove"
	verbMkdir    verb = "mkdir"
	verbList     verb = "list"
	verbSyncDir  verb = "sync directory"
)

// operation is one operation on a file or a directory. A worker sets n and err. The event loop then
// calls the callback. Only one of the three callbacks `done`, `read` and `sized` is set. All kinds
// of operations share this struct. Queues store it by value, so a write does not allocate memory.
type operation struct {
	verb verb
	file *File
	name string // name of the file or directory, if file is nil
	to   string // new name in a rename
	act  func() error

	p   []byte
	off int64 // offset of a read or write, or the new size for a truncation
	n   int64
	err error

	executed bool

	done  func(error)
	read  func(int, error)
	sized func(int64, error)
}

// complete calls the callback. It must be called on the event loop.
func (op *operation) complete() {
	if op.file != nil {
		op.file.pending--
	}
	switch {
	case op.done != nil:
		op.done(op.err)
	case op.read != nil:
		op.read(int(op.n), op.err)
	case op.sized != nil:
		op.sized(op.n, op.err)
	}
}

// push queues an operation and makes sure that a worker will execute it.
func (d *Disk) push(q *queue, op operation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return
	}
	q.pending = append(q.pending, op)
	if q.busy {
		return
	}
	q.busy = true
	if d.workers < d.limit {
		d.workers++
		go d.work(q)
		return
	}
	d.await(q)
}

// await lets a queue wait for a worker. An urgent one goes behind the first that is not, so that
// the others still advance. The caller must hold mu.
func (d *Disk) await(q *queue) {
	at := len(d.waiting)
	if q.urgent {
		if first := slices.IndexFunc(d.waiting, func(other *queue) bool { return !other.urgent }); first >= 0 {
			at = first + 1
		}
	}
	d.waiting = slices.Insert(d.waiting, at, q)
}

// work executes the operations of q, then those of queues that wait for a worker, and then ends.
// The completion of a write is reported together with that of the next operation on the file, so
// the event loop is woken once instead of twice. This hardly ever delays a caller, because the next
// operation is nearly always a sync, for which the caller waits anyway.
func (d *Disk) work(q *queue) {
	for q != nil {
		ops := d.begin(q)
		held := 0 // the operations ops[held:i] have been executed but not reported
		for i := range ops {
			if q == &d.dirs && !ops[i].executed && i < len(ops)-1 {
				d.executeInDirs(ops[i:])
			}
			d.execute(ops, i)
			if ops[i].verb != verbWrite && i < len(ops)-1 {
				if d.finish(ops[held : i+1]) {
					d.loop.Submit(d.drainEvent)
				}
				held = i + 1
			}
		}
		if d.finish(ops[held:]) && !d.report(q) {
			return
		}
		q = d.next(q, ops)
	}
}

// execute runs ops[i] on a worker. It does nothing if ops[i] was already executed together with an
// earlier operation.
func (d *Disk) execute(ops []operation, i int) {
	op := &ops[i]
	if d.abandoned.Load() && !op.executed {
		op.executed, op.err = true, mapError(op.verb, op.name, env.ErrClosed)
	}
	if op.executed {
		return
	}
	name, started := op.name, time.Now()
	syncFollows := op.verb == verbWrite && i+1 < len(ops) && ops[i+1].verb == verbSync
	if op.verb == verbSync || syncFollows {
		d.pacer.noteSync(started)
	}
	if op.act != nil {
		d.retry(op, name, op.act)
	} else {
		name = op.file.opened
		if next := i + 1; syncFollows && op.file.writeThrough(op, &ops[next]) {
			d.record(&ops[next], name, time.Since(started))
			// The write and the sync were a single system call. Its whole duration counts for the sync,
			// and the write is recorded with a duration of almost 0.
			started = time.Now()
		} else {
			d.retry(op, name, func() error { return op.file.execute(op) })
		}
	}
	d.record(op, name, time.Since(started))
}

// record stores the result of an operation and updates the statistics.
func (d *Disk) record(op *operation, name string, elapsed time.Duration) {
	op.executed, op.err = true, mapError(op.verb, name, op.err)
	d.tally.add(op, name, elapsed)
}

// begin removes all operations from q and returns them.
func (d *Disk) begin(q *queue) []operation {
	d.mu.Lock()
	defer d.mu.Unlock()
	ops := q.pending
	q.pending, q.spare = q.spare, nil
	return ops
}

// next is called when a worker has executed ops, which came from q. If q has more operations, it is
// added to the queues that wait for a worker. The result is the queue that has waited longest, or
// nil if none waits.
func (d *Disk) next(q *queue, ops []operation) *queue {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := ops[0].file; f != nil {
		q.urgent = f.direct.file != nil
	}
	clear(ops)
	q.spare = ops[:0]
	if len(q.pending) > 0 {
		d.await(q)
	} else {
		q.busy = false
	}
	if len(d.waiting) == 0 {
		d.workers--
		d.ended.Broadcast()
		return nil
	}
	q = d.waiting[0]
	d.waiting[0] = nil
	d.waiting = d.waiting[1:]
	return q
}

// finish adds operations to the list of completed ones. It returns true if the event loop has to be
// notified. This is not necessary if an earlier notification is still pending, because the event
// loop then handles all completed operations at once.
func (d *Disk) finish(ops []operation) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	first := len(d.finished) == 0 && len(ops) > 0
	d.finished = append(d.finished, ops...)
	return first
}

// report is called by a worker that has completed operations. It arranges that their callbacks are
// called. If no other operation waits for a worker and the event loop is idle, the worker calls the
// callbacks itself (see RunInline). Otherwise, the event loop calls them.
//
// A callback may close the disk, and Close waits until d.workers is 0. So d.workers does not
// include this worker while it calls callbacks. If the disk was closed, the result is false, and
// the worker must end.
func (d *Disk) report(q *queue) bool {
	d.mu.Lock()
	if len(q.pending) > 0 || len(d.waiting) > 0 {
		d.mu.Unlock()
		d.loop.Submit(d.drainEvent)
		return true
	}
	d.workers--
	d.ended.Broadcast()
	d.mu.Unlock()
	if q.hasMore == nil {
		q.hasMore = func() bool {
			d.mu.Lock()
			defer d.mu.Unlock()
			return len(q.pending) > 0
		}
	}
	d.loop.RunInline(d.drainEvent, q.hasMore)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return false
	}
	d.workers++
	return true
}

// drain calls the callbacks of completed operations. It must be called on the event loop.
func (d *Disk) drain() {
	d.mu.Lock()
	d.draining, d.finished = d.finished, d.draining[:0]
	d.mu.Unlock()
	d.loop.diskEvents++
	for i := range d.draining {
		if d.loop.stopped.Load() {
			return
		}
		op := d.draining[i]
		d.draining[i] = operation{}
		op.complete()
	}
}
