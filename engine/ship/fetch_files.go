package ship

import (
	"cmp"
	"errors"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// filesAtOnce limits the files that one transfer fetches or verifies concurrently.
const filesAtOnce = 8

// getAll fetches files in batches, and makes their names durable. The files of a batch share one
// sync of the directory, because a disk carries out the operations on all directories in order.
func (x *transfer) getAll(t *env.Task, files []machine.FileInfo) error {
	for {
		n := batchLength(files, x.s.cfg.syncBytes())
		if err := x.getBatch(t, files[:n]); err != nil {
			return err
		}
		files = files[n:]
		if len(files) == 0 {
			return t.SyncDir(x.s.env.Disk, x.at.dir)
		}
		if x.unnamed >= x.s.cfg.syncBytes() {
			x.unnamed = 0
			if err := t.SyncDir(x.s.env.Disk, x.at.dir); err != nil {
				return err
			}
		}
	}
}

// batchLength returns how many of the first files are fetched together. A file of more than
// syncBytes is fetched alone, because it needs the progress file, which describes only one part.
func batchLength(files []machine.FileInfo, syncBytes int64) int {
	var total int64
	for i, f := range files {
		total += f.Bytes
		if f.Bytes > syncBytes || total > filesAtOnce*syncBytes {
			return max(i, 1)
		}
	}
	return len(files)
}

// getBatch fetches files concurrently. The first error stops the transfer. A later error of the
// disk takes precedence, because the node must react to it.
func (x *transfer) getBatch(t *env.Task, files []machine.FileInfo) error {
	var failed, full error
	first := t.Each(len(files), filesAtOnce, func(t *env.Task, i int) error {
		err := x.get(t, files[i])
		switch {
		case err == nil:
			return nil
		case errors.Is(classify(err), ErrDisk):
			failed = err
		case errors.Is(err, env.ErrNoSpace):
			full = err
		}
		x.stop(err)
		return err
	})
	return cmp.Or(failed, full, first)
}

// get fetches one file, unless it is complete already.
func (x *transfer) get(t *env.Task, info machine.FileInfo) error {
	if err := x.check(); err != nil {
		return err
	}
	p, err := x.openPart(t, info)
	if p == nil || err != nil {
		return err
	}
	defer p.close()
	if err := x.receive(t, p); err != nil {
		return err
	}
	return p.finish(t)
}

// receive fetches the missing bytes of a part, until its checksum is right.
func (x *transfer) receive(t *env.Task, p *part) error {
	share := share{of: &x.window}
	defer share.shrink(0)
	share.grow(t, x.s.cfg.piecesAtOnce(p.info.Bytes-p.have))
	if err := x.check(); err != nil {
		return err
	}
	d := x.download(Ref{}, p.info, x.sources(), p.have)
	d.pace = x.pace
	defer func() {
		x.holders = d.copies()
		d.close()
	}()
	for {
		for p.have < p.info.Bytes {
			data, err := d.take(t, x.check)
			if err != nil {
				return err
			}
			x.learn(d)
			share.shrink(x.s.cfg.piecesAtOnce(p.info.Bytes - p.have - int64(len(data))))
			if err := p.append(t, data); err != nil {
				return err
			}
		}
		if p.sum == p.info.Sum {
			return nil
		}
		if err := p.restart(t); err != nil {
			return err
		}
		if err := d.restart(); err != nil {
			return err
		}
		share.grow(t, x.s.cfg.piecesAtOnce(p.info.Bytes))
	}
}

// learn lets later downloads begin with the pace and the source of d, so that they do not wait for
// the timeouts of a node that is down. But if x.first has answered that it cannot deliver the file,
// it is up, and stays the first.
func (x *transfer) learn(d *download) {
	x.pace = d.pace
	if slices.Contains(d.sources, x.first) {
		x.first = d.sources[d.current]
	}
}

// delivered is called when a node has sent a piece. The node works, so the downloads that wait for it
// forget their failures. It also has room for a request now, so one refused piece need not wait any longer.
func (x *transfer) delivered(from env.NodeID) {
	room := true
	for _, d := range x.fetching {
		if d.err != nil || d.sources[d.current] != from {
			continue
		}
		d.failures = 0
		d.misses = 0
		d.busy = 0
		i := slices.IndexFunc(d.pieces, func(p *piece) bool { return p.refused && !p.asked && p.data == nil })
		if room && i >= 0 {
			room = false
			d.pieces[i].due = d.pieces[i].allowed
			d.pieces[i].refused = false
			d.requestDue()
		}
	}
}

// A window shares Config.Window among the files of a transfer, in the order in which they ask. So
// many small files put no more load on a link or a source than a large one.
type window struct {
	free int      // pieces
	turn env.Lock // held by the task that is served next
	wake func()   // resumes that task; nil if it does not wait
}

// A share is the part of a window that one file holds.
type share struct {
	of     *window
	pieces int
}

// grow waits until the window has room. The share must be empty, or two files could wait for each other.
func (s *share) grow(t *env.Task, pieces int) {
	w := s.of
	w.turn.Acquire(t)
	defer w.turn.Release()
	for w.free < pieces {
		t.Await(func(done func()) { w.wake = done })
	}
	w.free -= pieces
	s.pieces = pieces
}

// shrink keeps the given number of pieces, and hands the others back.
func (s *share) shrink(pieces int) {
	w := s.of
	w.free += s.pieces - pieces
	s.pieces = pieces
	if wake := w.wake; wake != nil {
		w.wake = nil
		wake()
	}
}
