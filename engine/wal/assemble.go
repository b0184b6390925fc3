package wal

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Assemble puts a damaged segment together from this log's copy and those of other replicas, even if all
// of them are damaged: each batch comes from a copy in which it is good. It passes the bytes to write, in
// order. Each function in others reads n bytes at off from the copy of another replica.
//
// Assemble fails at the first batch that no copy has whole. The caller verifies the checksum of the
// whole segment, because a batch's own checksum does not cover all of its header. In a compacted segment, a batch
// with a wrong base offset can look good. If copies differ in that way, Assemble tries their combinations until that
// checksum is right.
func (l *Log) Assemble(t *env.Task, file machine.FileInfo, others []func(t *env.Task, off int64, n int) ([]byte, error), write func([]byte) error) error {
	i := slices.IndexFunc(l.bad, func(b BadFile) bool { return b.Info() == file })
	if i < 0 || l.dead {
		return fmt.Errorf("%w: %s is not damaged", env.ErrNotExist, file.Name)
	}
	b := l.bad[i]
	s := l.toRepair(b.Base)
	if s == nil {
		return fmt.Errorf("%w: the segment that begins at %d was removed", env.ErrNotExist, b.Base)
	}
	e, terms, own := s.extent, l.state.terms, l.readHeld
	e.Bytes, e.End, e.Sum = b.Bytes, b.End, b.Sum
	if !l.opened {
		terms, own = l.durable.state.terms, l.readSegment
		defer s.file.retire(nil)
	}
	copies := []*segmentCopy{{read: func(t *env.Task, off int64, n int) ([]byte, error) { return own(t, s, off, n) }}}
	for _, read := range others {
		copies = append(copies, &segmentCopy{read: read})
	}
	a := assembly{copies: copies, e: e, terms: terms}
	for try := 0; e.Compacted && try < mostAssemblies; try++ {
		sum := uint32(0)
		err := a.run(t, func(p []byte) error { sum = crc32.Update(sum, castagnoli, p); return nil })
		if (err == nil && sum == e.Sum) || !a.nextCombination() {
			break
		}
	}
	if err := a.run(t, write); err != nil {
		return fmt.Errorf("%s: %w", b.File, err)
	}
	return nil
}

// mostAssemblies limits the combinations that Assemble tries, because it reads all copies for each.
const mostAssemblies = 64

// assembly puts a segment together from its copies.
type assembly struct {
	copies []*segmentCopy
	e      extent
	terms  []termStart
	forks  []fork // the batches of which the copies have different versions that look good, as far as the last run came
}

// fork says which of several versions of a batch is taken.
type fork struct{ taken, versions int }

// run passes the bytes of the segment to write.
func (a *assembly) run(t *env.Task, write func([]byte) error) error {
	var good []byte
	forks := 0
	next := a.e.Base
	for pos := int64(0); pos < a.e.Bytes; {
		versions, err := a.versionsAt(t, pos, next)
		if len(versions) == 0 {
			return fmt.Errorf("%w: no copy has a good batch at %d, offset %d: %w", ErrDamaged, pos, next, err)
		}
		v := versions[0]
		if len(versions) > 1 {
			if forks == len(a.forks) {
				a.forks = append(a.forks, fork{versions: len(versions)})
			}
			v = versions[min(a.forks[forks].taken, len(versions)-1)]
			forks++
		}
		good = append(good, v.batch...)
		next = v.header.NextOffset()
		pos += int64(v.header.Bytes)
		if len(good) >= scanBytes || pos == a.e.Bytes {
			if err := write(good); err != nil {
				return err
			}
			good = nil
		}
	}
	return nil
}

// nextCombination takes another version at the last fork that has one left. It returns false if there is none.
func (a *assembly) nextCombination() bool {
	for i, f := range slices.Backward(a.forks) {
		if f.taken+1 < f.versions {
			a.forks[i].taken++
			a.forks = a.forks[:i+1]
			return true
		}
	}
	return false
}

// batchVersion is a batch as one or several copies have it.
type batchVersion struct {
	batch  []byte
	header record.Header
	copies int
}

// versionsAt returns the versions of the batch at the position pos that look good, the most frequent first. Unless the segment
// is compacted, the first one that looks good is right.
func (a *assembly) versionsAt(t *env.Task, pos, next int64) (all []batchVersion, why error) {
	for _, c := range a.copies {
		batch, h, err := c.batch(t, pos, next, a.e, a.terms)
		if err != nil {
			why = errors.Join(why, err)
			continue
		}
		if i := slices.IndexFunc(all, func(v batchVersion) bool { return bytes.Equal(v.batch, batch) }); i >= 0 {
			all[i].copies++
			continue
		}
		if all = append(all, batchVersion{batch, h, 1}); !a.e.Compacted {
			break
		}
	}
	slices.SortStableFunc(all, func(x, y batchVersion) int { return y.copies - x.copies })
	return all, why
}

// segmentCopy reads the batches of one copy of a segment.
type segmentCopy struct {
	read   func(t *env.Task, off int64, n int) ([]byte, error)
	window []byte // the bytes that were read last
	from   int64  // position of the window
}

// batch returns the batch at the position pos, if it is good.
func (c *segmentCopy) batch(t *env.Task, pos, next int64, e extent, terms []termStart) ([]byte, record.Header, error) {
	left := e.Bytes - pos
	if pos < c.from || pos > c.from+int64(len(c.window)) {
		c.window, c.from = nil, pos
	}
	h, err := verified(c.window[pos-c.from:], next, left, terms, e.Compacted)
	if err == nil && int64(h.Bytes) > c.from+int64(len(c.window))-pos {
		// If a part of the disk cannot be read, the batch before that part still can.
		if err = c.load(t, pos, min(left, scanBytes)); err != nil {
			err = c.load(t, pos, min(left, record.HeaderBytes))
		}
		if err == nil {
			h, err = verified(c.window, next, left, terms, e.Compacted)
		}
		if err == nil && h.Bytes > len(c.window) {
			if err = c.load(t, pos, int64(h.Bytes)); err == nil {
				h, err = verified(c.window, next, left, terms, e.Compacted)
			}
		}
	}
	if err != nil {
		return nil, h, err
	}
	return c.window[pos-c.from:][:h.Bytes], h, nil
}

func (c *segmentCopy) load(t *env.Task, pos, n int64) (err error) {
	if c.window, err = c.read(t, pos, int(n)); err != nil {
		c.window = nil
	}
	c.from = pos
	return err
}
