package memstate

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// pieceBytes is the size of the pieces in which a large state is written, and the default of Config.KeptBytes.
const pieceBytes = 1 << 20

// stream is a call of Config.Stream.
type stream struct {
	write func(io.Writer) error
	end   func()
	wake  func() // of the task that waits for the two functions
}

func (m *Machine[S]) beginStream() *stream {
	st := new(stream)
	m.stream(m.state, func(write func(io.Writer) error, end func()) {
		if st.write, st.end = write, end; st.wake != nil {
			st.wake()
		}
	})
	return st
}

func (st *stream) await(t *env.Task) {
	if st.write == nil {
		t.Await(func(done func()) { st.wake = done })
	}
}

// run writes the state, and turns a panic into an error.
func (st *stream) run(w io.Writer) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("%w: %w", machine.ErrBroken, stack.Recovered(v))
		}
	}()
	return st.write(w)
}

// aside runs work in the background, and waits for it.
func (m *Machine[S]) aside(t *env.Task, work func()) {
	t.Await(func(done func()) { m.background(work, done) })
}

// exportStream passes the whole state to done.
func (m *Machine[S]) exportStream(done func(machine.Result)) {
	st, size := m.beginStream(), m.store.durable.stateBytes()
	m.store.Tasks.Go("memstate export", func(t *env.Task) {
		var r machine.Result
		st.await(t)
		m.aside(t, func() {
			b := bytes.NewBuffer(make([]byte, 0, size+size/16))
			if r.Err = st.run(b); r.Err == nil {
				r.Data = b.Bytes()
			}
		})
		st.end()
		done(r)
	})
}

// loadAside is like load, but loads a state that is streamed in the background.
func (m *Machine[S]) loadAside(t *env.Task, r *record) (state S, err error) {
	if m.stream == nil {
		return m.load(r)
	}
	m.aside(t, func() { state, err = m.load(r) })
	return state, err
}

// cutter cuts what is written to it into pieces. The first piece has Config.KeptBytes, and each of the next is
// twice as large, up to pieceBytes. It fills two buffers in turn, so one piece may be written while the next is made.
type cutter struct {
	piece, spare []byte
	limit        int
	yield        func([]byte) bool // nil once the reader of the pieces has given up

	bytes int64
	sum   uint32 // CRC32C of all pieces
	last  bool   // the state has ended with the newest piece
	err   error
}

var errGivenUp = errors.New("the checkpoint was given up")

func (c *cutter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(c.piece) == c.limit {
			c.pass()
		}
		if c.yield == nil {
			return 0, errGivenUp
		}
		n := min(len(rest), c.limit-len(c.piece))
		if len(c.piece)+n > pieceBytes/32 { // growing step by step would leave four times as much garbage
			c.piece = slices.Grow(c.piece, c.limit-len(c.piece))
		}
		c.piece, rest = append(c.piece, rest[:n]...), rest[n:]
	}
	return len(p), nil
}

func (c *cutter) pass() {
	c.bytes, c.sum = c.bytes+int64(len(c.piece)), crc32.Update(c.sum, castagnoli, c.piece)
	if c.yield != nil && !c.yield(c.piece) {
		c.yield = nil
	}
	c.piece, c.spare, c.limit = c.spare[:0], c.piece, min(2*c.limit, pieceBytes)
}

// pieces returns the pieces of a stream. There is at least one.
func (c *cutter) pieces(st *stream) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		c.yield = yield
		c.err = st.run(c)
		c.last = true
		c.pass()
	}
}

// commitStream makes a checkpoint of a stream. If the state fits into the first piece, the checkpoint is like any
// other. A larger one goes to its files piece by piece, and is not kept in memory.
func (m *Machine[S]) commitStream(t *env.Task, st *stream, meta []byte, h header) (refused, failed error) {
	st.await(t)
	c := &cutter{limit: m.keptBytes}
	pull, stop := iter.Pull(c.pieces(st))
	pulling := false
	defer func() {
		if !pulling || !m.concurrent { // otherwise the node has ended, and another goroutine may still encode
			stop()
		}
	}()
	next := func() (piece []byte) {
		pulling = true
		m.aside(t, func() { piece, _ = pull() })
		if pulling = false; c.last {
			st.end()
		}
		return piece
	}
	head, first := beginRecord(meta, 0), next()
	switch {
	case c.err != nil:
		return unsaved(c.err, nil)
	case c.last:
		return m.commit(t, sealRecord(append(head, first...), h, len(meta)))
	}
	w := m.store.beginFiles(t, h.id)
	defer w.close()
	// If the disk is full, the rest is still encoded, because its size says how much room is needed.
	for piece, at := first, int64(len(head)); ; {
		if w.begin(piece, at); c.last {
			break
		}
		at += int64(len(piece))
		piece = next()
		w.wait(t)
	}
	w.wait(t)
	if c.err != nil {
		return unsaved(c.err, w.remove(t))
	}
	r := sealHead(head, h, c.bytes, c.sum)
	return m.commitBy(r, func() (full, failed error) { return w.commit(t, r) })
}

// unsaved returns the errors of a checkpoint whose stream has failed. The parameter `disk` is an error of the disk, or nil.
func unsaved(err, disk error) (refused, failed error) {
	if errors.Is(err, machine.ErrBroken) {
		return err, disk
	}
	return nil, errors.Join(fmt.Errorf("the state cannot be saved: %w", err), disk)
}
