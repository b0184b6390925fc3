package diskmodel

import (
	"errors"
	"io"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// opKind is the kind of an operation or a fault. Its number is part of the trace, so it must not
// change.
type opKind uint8

const (
	opRead opKind = iota + 1
	opWrite
	opTruncate
	opSize
	opSync
	opOpen
	opRename
	opRemove
	opMkdir
	opList
	opSyncDir
	opCrash
	opPowerLoss
	// The kinds up to opLoseEnd are faults. The trace has the beginning and the end of each.

	opRot
	opFailReads
	opMisdirect
	opLoseWrite
	opForgetWrites
	opStrayed
	opLoseEntry
	opFull
	opSyncErrors
	opFailSyncs
	opSlow
	opStall
	opThrottle
	opLose
	opReplace
	opLift
	opCapacity
	opShortage
	opStray
	opLoseEnd
	opLink // an operation, and no fault
	opKinds
)

func (k opKind) String() string {
	if k == 0 || k >= opKinds {
		return "op?"
	}
	return [...]string{
		"", "read", "write", "truncate", "size", "sync", "open", "rename", "remove", "mkdir", "list", "syncdir", "crash", "power loss",
		"rot", "unreadable", "misdirect the next write", "lose the next write", "forget orders", "strayed write", "lost entry",
		"full", "sync errors", "fail syncs", "slow", "stall", "throttle", "lost device", "new device", "faults lifted",
		"capacity", "shortage", "old write strayed", "lost end", "link",
	}[k]
}

// operation is one call of env.Disk or env.File. Operations are reused, so that a call does not
// allocate.
type operation struct {
	disk    *Disk
	process *mount
	queue   *queue
	kind    opKind
	mode    env.OpenMode
	node    *node // the file; nil for a directory operation
	p       []byte
	off     int64
	name    string
	to      string
	stamp   Stamp
	origin  Origin
	opening int // see node.opening

	// These fields are for syncs.
	cover    cover
	aside    bool       // see stepsAside
	dir      *node      // what the name of a directory referred to when its sync began
	syncsAll bool       // see SyncAll
	watch    *SyncWatch // of a program's descriptor

	replaces bool // whether this rename may replace an empty directory

	// readyAt and transferredAt are set while a throttled operation is being carried out. At
	// readyAt its latency has passed, and at transferredAt its bytes are transferred.
	readyAt, transferredAt sim.Time
	held                   bool // whether a stall delays the operation
	appends                bool // whether this write goes to the end of the file
	cached                 bool // see pageReads

	// requestedAt is when the process asked for the operation, and begunAt when the disk began it.
	requestedAt, begunAt sim.Time

	// These fields are the result of the operation.
	err      error
	injected bool // whether a fault caused err
	made     bool // whether this open created the file
	reopened bool // see Step.Reopened
	grows    bool // see Step.Grows
	n        int64
	file     *file
	names    []string
	infos    []Info

	// These are the callbacks. Only the one for this kind of operation is set.
	doneError func(error)
	doneRead  func(int, error)
	doneWrite func(int64, int, error)
	doneSize  func(int64, error)
	doneOpen  func(env.File, error)
	doneNames func([]string, error)
	doneInfos func([]Info, error)

	expire func() // the method `expired`, which the scheduler calls
	report func() // the method `reported`, which the process calls
}

func (m *mount) operation(kind opKind, q *queue) *operation {
	d := m.disk
	var op *operation
	if n := len(d.idle); n > 0 {
		op = d.idle[n-1]
		d.idle = d.idle[:n-1]
	} else {
		op = &operation{disk: d}
		op.expire = op.expired
		op.report = op.reported
	}
	op.process = m
	op.queue = q
	op.kind = kind
	op.requestedAt = d.scheduler.Now()
	op.stamp = m.stamp
	op.cover.end = forever
	op.origin = d.origin
	return op
}

// recycle clears the operation for reuse.
func (op *operation) recycle() {
	*op = operation{disk: op.disk, expire: op.expire, report: op.report}
	op.disk.idle = append(op.disk.idle, op)
}

// begin starts the timer of an operation that is the first in its queue.
func (op *operation) begin() {
	if op.stepsAside() {
		return
	}
	d := op.disk
	op.begunAt = d.scheduler.Now()
	slow := d.slow
	op.grows = op.kind == opWrite && op.process.program && op.node != nil &&
		(op.appends || op.off+int64(len(op.p)) > op.node.cache.size)
	if d.onBegin != nil && !op.closed() {
		slow -= d.onBegin(Step{Kind: StepKind(op.kind), Name: op.path(), To: op.to, Grows: op.grows, Origin: op.origin})
	}
	if slow > 0 {
		d.stats.Slowed++
		d.slowedUntil = max(d.slowedUntil, op.begunAt+sim.Time(slow))
	}
	l := &d.config.Entry
	bytes := int64(len(op.p))
	switch op.kind {
	case opRead, opSize:
		l = &d.config.Read
	case opWrite, opTruncate:
		l = &d.config.Write
	case opSync:
		l = &d.config.Sync
		bytes = op.node.dirty
		if op.aside {
			bytes = op.node.dirtyIn(op.cover)
		}
	case opSyncDir:
		l = &d.config.SyncDir
	default: // the other directory operations have the latency of Config.Entry
	}
	latency := l.draw(d.latency, bytes)
	if op.cached {
		latency = min(latency, cachedReadTime)
	}
	at := d.scheduler.Now() + sim.Time(max(latency+slow, 0))
	if d.bytesPerSecond > 0 && op.node != nil {
		at = d.transfer(op, bytes, at)
	}
	op.queue.timer = d.scheduler.At(at, op.expire)
}

// expired is called when the latency of the operation has passed. If a stall or a shortage delays
// the operation, the method starts the timer again. Otherwise it carries out the operation and
// begins the next one in the queue.
func (op *operation) expired() {
	d := op.disk
	if now := d.scheduler.Now(); now < d.stalledTo {
		op.held = true
		d.stats.Stalled++
		op.queue.timer = d.scheduler.At(d.stalledTo, op.expire)
		return
	}
	if op.waits() {
		return
	}
	op.queue.pop()
	op.carryOut()
	op.queue.begin()
	if d.observer != nil && !op.closed() {
		d.observer(op.step())
		if op.process.dead {
			op.recycle()
			return
		}
	}
	op.process.exec(op.report)
}

// closed reports whether the file was closed before the operation was requested. Such an operation
// is not carried out.
func (op *operation) closed() bool { return errors.Is(op.err, env.ErrClosed) }

// reported calls the callback, unless the process is dead.
func (op *operation) reported() {
	if op.watch != nil && !op.process.dead {
		op.tellFailures()
	}
	done := *op
	op.recycle()
	if done.process.dead {
		return
	}
	done.disk.origin = done.origin
	if done.injected {
		done.disk.stats.Errors++
	}
	switch {
	case done.doneError != nil:
		done.doneError(done.err)
	case done.doneRead != nil:
		done.doneRead(int(done.n), done.err)
	case done.doneWrite != nil:
		done.doneWrite(done.off, int(done.n), done.err)
	case done.doneSize != nil:
		done.doneSize(done.n, done.err)
	case done.doneNames != nil:
		done.doneNames(done.names, done.err)
	case done.doneInfos != nil:
		done.doneInfos(done.infos, done.err)
	case done.err != nil:
		done.doneOpen(nil, done.err)
	default:
		done.doneOpen(done.file, nil)
	}
}

// carryOut carries out the operation and adds it to the trace.
func (op *operation) carryOut() {
	if op.err != nil {
		return
	}
	if op.disk.lost {
		op.refuse()
	}
	op.disk.stamp = op.stamp
	if op.node != nil {
		op.carryOutFile()
	} else {
		op.carryOutEntry()
	}
}

func (op *operation) carryOutFile() {
	p := op.p
	switch {
	case op.err != nil: // the device is lost, so the operation has failed already
		p = nil
	case op.kind == opRead:
		p = op.read()
	case op.kind == opWrite:
		op.write(len(op.p))
	case op.kind == opTruncate:
		op.truncate()
	case op.kind == opSize:
		op.n = op.node.cache.size
	case op.kind == opSync:
		op.sync()
	default:
		panic("diskmodel: no file operation: " + op.kind.String())
	}
	op.record(p)
}

// read fills the operation's buffer from the file, and returns the part of the buffer that was
// filled.
func (op *operation) read() []byte {
	d, n := op.disk, op.node
	p := op.p[:n.cache.read(op.p, op.off)]
	d.stats.Reads++
	if n.overlay != nil && !n.show(p, op.off) {
		clear(p)
		d.stats.ReadErrors++
		op.inject(env.ErrIO)
		return nil
	}
	op.n = int64(len(p))
	if len(p) < len(op.p) {
		op.err = io.EOF
	}
	d.stats.BytesRead += uint64(op.n)
	return p
}

// write writes the given number of bytes to the file. It takes them from the beginning of the
// operation's buffer.
func (op *operation) write(bytes int) {
	d, n := op.disk, op.node
	if op.appends {
		op.off = n.cache.size
	}
	if op.off > d.config.MaxFileBytes-int64(bytes) {
		op.err = env.ErrNoSpace
		return
	}
	if d.limited() {
		bytes = op.fits(bytes)
	}
	op.n = int64(bytes)
	op.noteHoles(op.n)
	size := n.cache.size
	d.noteGap(n, op.off)
	n.write(op.p[:bytes], op.off, &d.pages)
	if bytes > 0 {
		d.dateChange(n)
		n.changes[len(n.changes)-1].opening = op.opening
		if n.diverged && d.process != nil && d.process.program {
			n.widenLastWrite()
		}
	}
	if n.cache.size > size {
		n.journaled = d.sequence
	}
	d.touch(n)
	if len(d.orders) > 0 && op.err == nil {
		d.meetOrder(n, op.off, int64(bytes))
	}
	d.stats.Writes++
	d.stats.BytesWritten += uint64(bytes)
	if n.dirty > d.config.DirtyBytes {
		d.commit(n.journaled)
		n.fillGaps(cover{upTo: d.sequence, end: forever})
		n.sync(&d.pages)
		d.stats.WrittenBack++
	}
}

func (op *operation) truncate() {
	d, n := op.disk, op.node
	if op.off > d.config.MaxFileBytes {
		op.err = env.ErrNoSpace
		return
	}
	if !op.extends() {
		return
	}
	if op.off <= n.cache.size {
		n.reserved = 0
	}
	d.noteGap(n, op.off)
	n.truncate(op.off, &d.pages)
	d.dateChange(n)
	d.journalTruncation(n)
	d.touch(n)
}

// inject makes the operation fail with an error that a fault has caused.
func (op *operation) inject(err error) {
	if op.node != nil {
		op.name = op.node.path()
	}
	op.fail(err)
	op.injected = true
}

// record adds a file operation to the trace. The comment above traceKindShift explains the fields.
func (op *operation) record(p []byte) {
	b := uint64(op.kind)<<traceKindShift | op.node.id
	if op.injected {
		b |= traceFailed
	}
	op.disk.scheduler.Record(sim.KindDisk, op.disk.entity, b, uint64(op.off), p)
}
