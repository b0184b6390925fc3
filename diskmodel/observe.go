package diskmodel

import "time"

// StepKind is the kind of an operation.
type StepKind uint8

// The kinds of Step: one for each operation of env.Disk and env.File, and one for Link.
const (
	StepRead     = StepKind(opRead)
	StepWrite    = StepKind(opWrite)
	StepTruncate = StepKind(opTruncate)
	StepSize     = StepKind(opSize)
	StepSync     = StepKind(opSync)
	StepOpen     = StepKind(opOpen)
	StepRename   = StepKind(opRename)
	StepRemove   = StepKind(opRemove)
	StepMkdir    = StepKind(opMkdir)
	StepList     = StepKind(opList)
	StepSyncDir  = StepKind(opSyncDir)
	StepLink     = StepKind(opLink)
)

// String names the kind.
func (k StepKind) String() string { return opKind(k).String() }

// Step is one operation that was carried out.
type Step struct {
	Kind  StepKind
	Name  string // name of the file or directory; for a rename or a link, the old name
	To    string // for a rename or a link, the new name
	Off   int64  // for a truncation, the new size
	Bytes int    // number of bytes that the operation read, should have written, or made durable
	Made  bool   // whether this open created the file
	Err   error  // the error that the process will get

	// Grows is set for a program's write beyond the end that the file had when the write began.
	Grows bool
	// Unsynced is set for a rename if the file has unsynced changes.
	Unsynced bool
	// Reopened is set for a sync that covers writes after which the same process has closed the file. An operating system
	// may have failed to write them back meanwhile, and need not report that to a later sync.
	Reopened bool

	// RequestedNs is when the process asked for the operation. BegunNs is when the disk began it, after
	// the earlier operations on the same file.
	RequestedNs, BegunNs int64

	Origin Origin
}

// Origin says who has asked for an operation.
type Origin struct {
	Process int
	Site    string // the place in its code
}

// SetOrigin sets the origin of the operations that are asked for from now on. Those that the callback of an operation
// asks for inherit its origin.
func SetOrigin(d *Disk, o Origin) { d.origin = o }

// OriginOf returns the origin that an operation would get now.
func OriginOf(d *Disk) Origin { return d.origin }

// Observe sets a function f. The disk calls f after it has carried out an operation, and before the
// process gets the result. So a test can end a process at a chosen operation: if f calls Crash,
// PowerLoss, Replace or Mount, the process never gets the result. If f calls Lose, the process
// still gets the result. Crash may carry out some of the waiting operations, and f is not called
// for these. f is not called for operations on a closed file either. Observe(nil) removes f.
func (d *Disk) Observe(f func(Step)) { d.observer = f }

// ObserveBegin sets a function f that is called when the disk begins an operation. The step has only its kind, origin,
// names and Grows. f returns the part of the delay of SetSlow that this operation is spared, and must not use the disk.
// ObserveBegin(nil) removes f.
func (d *Disk) ObserveBegin(f func(Step) (spared time.Duration)) { d.onBegin = f }

// path returns the name of the operation's file or directory.
func (op *operation) path() string {
	if op.node != nil {
		return op.node.path()
	}
	return op.name
}

func (op *operation) step() Step {
	s := Step{
		Kind: StepKind(op.kind), Name: op.path(), To: op.to, Off: op.off, Bytes: int(op.n), Made: op.made, Err: op.err,
		RequestedNs: op.requestedAt, BegunNs: op.begunAt, Reopened: op.reopened, Grows: op.grows, Origin: op.origin,
	}
	switch op.kind {
	case opWrite:
		s.Bytes = len(op.p)
	case opSize:
		s.Bytes = 0
	case opRename:
		n := op.disk.lookup(op.to)
		s.Unsynced = op.err == nil && n != nil && len(n.changes) > 0
	default: // for the other kinds, n is a number of bytes
	}
	return s
}

// coversClosedWrites reports whether the file has unsynced bytes that the process wrote before it last closed the file.
func (op *operation) coversClosedWrites() bool {
	var left extents
	for i := range op.node.changes {
		if ch := &op.node.changes[i]; ch.opening > op.process.openings && ch.opening < op.opening {
			left = left.with(ch.covers())
		} else if len(left) > 0 {
			left = left.without(ch.covers())
		}
	}
	return len(left) > 0
}

// Lost is a change, or a part of a write, that a power loss has undone.
type Lost struct {
	// Kind is StepWrite, StepTruncate, StepRename, StepRemove, or StepOpen for the creation of a file, link or directory.
	Kind       StepKind
	Name, To   string // as in Step
	Off, Bytes int64  // the lost range of a write; for a truncation, Off is the size that it had set
	AtNs       int64  // when the change was made
}

// ObserveLoss sets a function f that PowerLoss calls for everything that it undoes: first for the names, and then
// for the contents of each file that still has a name, in the order of the changes. f must not use the disk.
// ObserveLoss(nil) removes f.
func (d *Disk) ObserveLoss(f func(Lost)) { d.onLoss = f }

// dateChange notes that the newest change of a file was made now.
func (d *Disk) dateChange(n *node) {
	ch := &n.changes[len(n.changes)-1]
	ch.madeAt = d.scheduler.Now()
	ch.sequence = d.nextSequence()
}

// part returns the place and the time of some bytes of a write.
func (ch *change) part(from, to int64) change {
	return change{off: ch.off + from, n: to - from, madeAt: ch.madeAt}
}

// tell passes lost changes of the file to the observer.
func (l loss) tell(changes ...change) {
	if l.disk.onLoss == nil {
		return
	}
	for _, ch := range changes {
		lost := Lost{Kind: StepWrite, Name: l.node.path(), Off: ch.off, Bytes: ch.n, AtNs: ch.madeAt}
		if ch.truncate {
			lost.Kind = StepTruncate
		}
		l.disk.onLoss(lost)
	}
}

func (d *Disk) tellLostEntry(c *entryChange) {
	switch {
	case d.onLoss == nil:
	case !c.from.set():
		d.onLoss(Lost{Kind: StepOpen, Name: join(c.to.dir, c.to.base), AtNs: c.madeAt})
	case !c.to.set():
		d.onLoss(Lost{Kind: StepRemove, Name: join(c.from.dir, c.from.base), AtNs: c.madeAt})
	default:
		d.onLoss(Lost{Kind: StepRename, Name: join(c.from.dir, c.from.base), To: join(c.to.dir, c.to.base), AtNs: c.madeAt})
	}
}
