package wal_test

import (
	"cmp"
	"io"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// platter is a disk that outlives the processes that use it. It keeps two states of its files: the
// state that a process reads, and the state that survives a power loss. It carries out one
// operation at a time. The order is random, except that operations on one file keep their order.
//
// Package diskmodel has a more realistic disk, which the tests in crashpoints_test.go and
// model_test.go use. The other tests use a platter for three reasons:
//
//   - It has no latencies, so it can carry out and complete operations in more different orders.
//   - It panics if a buffer changes while its write is under way.
//   - Tests can edit its files directly.
type platter struct {
	rng     *rand.Rand
	names   map[string]*inode // files as a process reads them
	durable map[string]*inode // files as they are after a power loss
	changes []entryChange     // changes of names since the last SyncDir
	dirs    map[string]bool   // existing directories; they are durable at once
	syncs   int               // number of syncs so far
	failAt  int               // number of the sync that must fail; 0: none
	failure error             // error of that sync; nil: env.ErrIO
	full    bool              // no file can grow

	// unreadable reports whether the operation "open" or "read" fails for a file; nil: none does.
	unreadable func(op, name string) bool

	openFiles int // how many files a process may keep open (wal.Pool); 0: no limit
}

type entryChange struct {
	name, from string
	node       *inode // content of the file; nil: the name was removed
}

// inode is a file's content.
type inode struct {
	data    []byte
	durable []byte
	writes  []write // writes since the last sync
}

// write is one change to a file. If size is at least 0, it truncates the file to this size.
// Otherwise it writes p at off.
type write struct {
	off  int64
	p    []byte
	size int64
}

func newPlatter(seed uint64) *platter {
	return &platter{
		rng: rand.New(rand.NewPCG(seed, 1)), names: map[string]*inode{}, durable: map[string]*inode{},
		dirs: map[string]bool{".": true},
	}
}

func (w write) apply(data []byte) []byte {
	if w.size >= 0 {
		return resize(data, w.size)
	}
	if end := w.off + int64(len(w.p)); end > int64(len(data)) {
		data = resize(data, end)
	}
	copy(data[w.off:], w.p)
	return data
}

func resize(data []byte, size int64) []byte {
	if size <= int64(len(data)) {
		return data[:size]
	}
	return append(data, make([]byte, size-int64(len(data)))...)
}

func (n *inode) do(w write) {
	n.data = w.apply(n.data)
	n.writes = append(n.writes, w)
}

// loss says how much of the unsynced changes survives a power loss.
type loss int

const (
	crashOnly  loss = iota // no power loss: only the process ends
	loseAll                // all unsynced changes are lost
	keepPrefix             // a prefix of each file's writes and of the directory's changes survives
	keepSubset             // a random part of the changes survives; the last write may be torn
	losses
)

func (k loss) String() string {
	return [...]string{"crash", "lose-all", "keep-prefix", "keep-subset"}[k]
}

// powerLoss replaces the files that a process reads by the files that survive a power loss.
func (d *platter) powerLoss(kind loss) {
	if kind == crashOnly {
		return
	}
	survives := func(i, n int) bool {
		switch kind {
		case keepPrefix:
			return i < n
		case keepSubset:
			return d.rng.IntN(2) == 0
		default:
			return false
		}
	}
	prefix := d.rng.IntN(len(d.changes) + 1)
	// If the power loss undoes a change of a file's name, it also undoes all later changes of that
	// name. The map `lost` has the files to which this happened.
	lost := map[*inode]bool{}
	for i, c := range d.changes {
		if survives(i, prefix) && !lost[c.node] {
			c.apply(d.durable)
		} else if c.node != nil {
			lost[c.node] = true
		}
	}
	d.changes = nil
	d.names = maps.Clone(d.durable)
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		n := d.names[name]
		prefix := d.rng.IntN(len(n.writes) + 1)
		data := slices.Clone(n.durable)
		for i, w := range n.writes {
			if !survives(i, prefix) {
				continue
			}
			if kind == keepSubset && w.size < 0 && i == len(n.writes)-1 {
				w.p = w.p[:d.rng.IntN(len(w.p)+1)]
			}
			data = w.apply(data)
		}
		n.data, n.durable, n.writes = data, slices.Clone(data), nil
	}
}

func (c entryChange) apply(names map[string]*inode) {
	if c.node == nil {
		delete(names, c.name)
		return
	}
	maps.DeleteFunc(names, func(_ string, n *inode) bool { return n == c.node })
	names[c.name] = c.node
}

func (d *platter) change(c entryChange) {
	c.apply(d.names)
	d.changes = append(d.changes, c)
}

// mount is the simulated disk (platter) as one process uses it. It implements env.Disk.
type mount struct {
	neverAfter time.Duration // timers of at least this length never fire, unless it is 0

	*platter
	env.Clock // only timers work; a timer fires when nothing else is left to do
	timers    []func()
	// queues has the operations that are not carried out yet. The first queue is for directories,
	// and each open file has a further queue. Calling an operation carries it out and returns the
	// function that reports its completion.
	queues  [][]func() func()
	done    []func()
	files   []string // name of the file of each queue
	stuck   string   // operations on files whose names contain this text never happen; "" has no effect
	open    int
	reads   int
	stopped bool
	now     time.Duration // monotonic time, which only tests change
}

func (d *platter) mount() *mount {
	return &mount{platter: d, queues: make([][]func() func(), 1), files: make([]string, 1)}
}

// step carries out an operation, delivers a completion or fires a timer. It returns false if
// there is nothing left to do.
func (m *mount) step() bool {
	var busy []int
	for i, q := range m.queues {
		if len(q) > 0 && (m.stuck == "" || !strings.Contains(m.files[i], m.stuck)) {
			busy = append(busy, i)
		}
	}
	switch n := len(busy); {
	case m.stopped || n == 0 && len(m.done) == 0 && len(m.timers) == 0:
		return false
	case n == 0 && len(m.done) == 0:
		f := m.timers[0]
		m.timers = m.timers[1:]
		f()
	case len(m.done) > 0 && (n == 0 || m.rng.IntN(2) == 0):
		f := m.done[0]
		m.done = m.done[1:]
		f()
	default:
		i := busy[m.rng.IntN(n)]
		op := m.queues[i][0]
		m.queues[i] = m.queues[i][1:]
		m.done = append(m.done, op())
	}
	return true
}

func (m *mount) AfterFunc(d time.Duration, f func()) env.Timer {
	if m.neverAfter == 0 || d < m.neverAfter {
		m.timers = append(m.timers, f)
	}
	return nil
}

func (m *mount) Monotonic() time.Duration { return m.now }

func (m *mount) Post(f func()) { m.done = append(m.done, f) }

func (m *mount) dir(op func() func()) { m.queues[0] = append(m.queues[0], op) }

func (m *mount) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	m.dir(func() func() {
		n := m.names[name]
		switch {
		case n == nil && mode == env.OpenExisting, !m.dirs[path.Dir(name)]:
			return func() { done(nil, env.ErrNotExist) }
		case m.unreadable != nil && m.unreadable("open", name):
			return func() { done(nil, env.ErrIO) }
		case n != nil && mode == env.OpenNew:
			return func() { done(nil, env.ErrExist) }
		case n == nil && m.full:
			return func() { done(nil, env.ErrNoSpace) }
		case n == nil:
			n = &inode{}
			m.change(entryChange{name: name, node: n})
		}
		m.queues, m.files = append(m.queues, nil), append(m.files, name)
		m.open++
		f := &fakeFile{m: m, name: name, node: n, queue: len(m.queues) - 1}
		return func() { done(f, nil) }
	})
}

func (m *mount) Rename(from, to string, done func(error)) {
	m.dir(func() func() {
		n := m.names[from]
		if n == nil {
			return func() { done(env.ErrNotExist) }
		}
		m.change(entryChange{name: to, from: from, node: n})
		return func() { done(nil) }
	})
}

func (m *mount) Remove(name string, done func(error)) {
	m.dir(func() func() {
		if m.names[name] == nil {
			return func() { done(env.ErrNotExist) }
		}
		m.change(entryChange{name: name})
		return func() { done(nil) }
	})
}

func (m *mount) Mkdir(dir string, done func(error)) {
	m.dir(func() func() {
		for ; !m.dirs[dir]; dir = path.Dir(dir) {
			m.dirs[dir] = true
		}
		return func() { done(nil) }
	})
}

func (m *mount) List(dir string, done func([]string, error)) {
	m.dir(func() func() {
		if !m.dirs[dir] {
			return func() { done(nil, env.ErrNotExist) }
		}
		var names []string
		for _, name := range slices.Sorted(maps.Keys(m.names)) {
			if rest, ok := strings.CutPrefix(name, dir+"/"); ok {
				names = append(names, rest)
			}
		}
		return func() { done(names, nil) }
	})
}

func (m *mount) SyncDir(dir string, done func(error)) {
	m.dir(func() func() {
		if !m.dirs[dir] {
			return func() { done(env.ErrNotExist) }
		}
		err := m.syncFault()
		var others []entryChange
		for _, c := range m.changes {
			switch {
			case path.Dir(c.name) != dir:
				others = append(others, c)
			case err == nil:
				c.apply(m.durable)
			}
		}
		m.changes = others
		return func() { done(err) }
	})
}

// syncFault returns an error if this sync must fail. A process can read the changes that a failed
// sync covers, but no later sync makes them durable.
func (d *platter) syncFault() error {
	if d.syncs++; d.syncs == d.failAt {
		return cmp.Or(d.failure, env.ErrIO)
	}
	return nil
}

// fakeFile implements env.File.
type fakeFile struct {
	m      *mount
	name   string
	node   *inode
	queue  int
	closed bool
}

func (f *fakeFile) op(refused func(), op func() func()) {
	if f.closed {
		f.m.done = append(f.m.done, refused)
		return
	}
	f.m.queues[f.queue] = append(f.m.queues[f.queue], op)
}

func (f *fakeFile) Name() string { return f.name }

func (f *fakeFile) WriteAt(p []byte, off int64, done func(error)) {
	sent := slices.Clone(p)
	f.op(func() { done(env.ErrClosed) }, func() func() {
		if string(sent) != string(p) {
			panic("bytes changed while the disk had them")
		}
		if room := int64(len(f.node.data)) - off; f.m.full && room < int64(len(p)) {
			if room = f.m.rng.Int64N(int64(len(p))); off <= int64(len(f.node.data)) {
				f.node.do(write{off: off, p: sent[:room], size: -1})
			}
			return func() { done(env.ErrNoSpace) }
		}
		f.node.do(write{off: off, p: sent, size: -1})
		return func() { done(nil) }
	})
}

func (f *fakeFile) ReadAt(p []byte, off int64, done func(int, error)) {
	f.op(func() { done(0, env.ErrClosed) }, func() func() {
		f.m.reads++
		if f.m.unreadable != nil && f.m.unreadable("read", f.name) {
			return func() { done(0, env.ErrIO) }
		}
		n := 0
		if off < int64(len(f.node.data)) {
			n = copy(p, f.node.data[off:])
		}
		if n < len(p) {
			return func() { done(n, io.EOF) }
		}
		return func() { done(n, nil) }
	})
}

func (f *fakeFile) Truncate(size int64, done func(error)) {
	f.op(func() { done(env.ErrClosed) }, func() func() {
		if f.m.full && size > int64(len(f.node.data)) {
			return func() { done(env.ErrNoSpace) }
		}
		f.node.do(write{size: size})
		return func() { done(nil) }
	})
}

func (f *fakeFile) Size(done func(int64, error)) {
	f.op(func() { done(0, env.ErrClosed) }, func() func() {
		n := int64(len(f.node.data))
		return func() { done(n, nil) }
	})
}

func (f *fakeFile) Sync(done func(error)) {
	f.op(func() { done(env.ErrClosed) }, func() func() {
		err := f.m.syncFault()
		if err == nil {
			for _, w := range f.node.writes {
				f.node.durable = w.apply(f.node.durable)
			}
		}
		f.node.writes = nil
		return func() { done(err) }
	})
}

func (f *fakeFile) Close() {
	if !f.closed {
		f.closed = true
		f.m.open--
	}
}

func (m *mount) RemoveSlowly(name string, done func(error)) { m.Remove(name, done) }
func (m *mount) MakeBuffer() []byte                         { return nil }
func (m *mount) Stalled() time.Duration                     { return 0 }
func (m *mount) FreeBytes() (int64, bool)                   { return 0, false }

func (f *fakeFile) Identity() uint64 { return 0 }
func (f *fakeFile) DropCache(int64)  {}
