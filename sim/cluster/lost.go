package cluster

import (
	"bytes"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// maxBytes is more than any file or log of a run has.
const maxBytes = int64(1) << 40

// tail has the newest writes to the newest journal file.
type tail struct {
	file   string
	starts [16]int64 // offsets of the newest writes; write number i is at starts[i%16]
	n      int
	end    int64 // offset after the newest write
}

// tailMargin is the assumed maximum size of what precedes the records in a journal batch: the
// header, and the list of the records. sealedEnd subtracts it from the offset of a record to get a
// position that is surely before the batch.
const tailMargin = 8 * world.SectorBytes

// sealedEnd returns the position in a journal file up to which all bytes are proven to have been
// durable. The proof is a later batch, a later file, or a seal, which the journal writes when it has
// been idle for a while.
func (h *host) sealedEnd(file string) int64 {
	switch t := &h.tail; {
	case t.file == "" || file > t.file:
		return 0
	case h.hasDurableAfter(file):
		return maxBytes
	case file < t.file: // a crash has interrupted the creation of the later file, which therefore proves nothing
		return h.lastSeal(file)
	default:
		return max(slices.Min(t.starts[:min(t.n, len(t.starts))])-tailMargin, h.lastSeal(file))
	}
}

// hasDurableAfter reports whether a later journal file than the given one is durable.
func (h *host) hasDurableAfter(file string) bool {
	return slices.ContainsFunc(h.Disk().Files(), func(later string) bool {
		area, _ := schedule.AreaOf(later)
		return area == schedule.AreaJournal && later > file && h.Disk().Durable(later, 0, world.SectorBytes)
	})
}

// lastSeal returns the position of the last durable seal in a journal file, or 0 if there is none.
// A seal proves that everything before it was durable.
func (h *host) lastSeal(file string) (end int64) {
	raw, _ := h.Disk().ReadRaw(file)
	// Inspect may report earlier damage, which does not matter for seals.
	_ = journal.Inspect(bytes.NewReader(raw), int64(len(raw)), file, func(i journal.Item) {
		if i.Seal && h.Disk().Durable(file, i.Offset, i.Length) {
			end = i.Offset
		}
	})
	return end
}

// tailOf returns where the unprotected tail of a journal file begins. The journal cannot notice
// that bytes of this tail are lost, because nothing that was written later proves that they
// existed. The tail begins at the position that sealedEnd returns. If that is 0, the tail begins
// with the newest write or, if only the file's header was written, after the header. The result is
// 0 if no write to this file is known.
func (h *host) tailOf(file string) int64 {
	t := &h.tail
	if sealed := h.sealedEnd(file); t.file != file || sealed > 0 {
		return sealed
	}
	if newest := t.starts[(t.n-1)%len(t.starts)]; newest > 0 {
		return newest
	}
	return t.end
}

func (t *tail) recordWrite(file string, off, n int64) {
	if t.file != file {
		*t = tail{file: file}
	}
	t.starts[t.n%len(t.starts)] = off
	t.n++
	t.end = off + n
}

// keptWritten is how many entries the list host.written has at least before recordWrite removes the
// durable writes from it. The list must also be twice as long as after the last removal. So
// recordWrite seldom searches the list, even if many writes are not durable.
const keptWritten = 64

// recordWrite adds a write to host.written, because a power loss may destroy the write until it is
// durable.
func (h *host) recordWrite(file string, off, n int64) {
	if area, _ := schedule.AreaOf(file); area == schedule.AreaJournal {
		h.tail.recordWrite(file, off, n)
	}
	if len(h.written) >= max(keptWritten, 2*h.undurable) {
		h.forgetDurable()
	}
	h.written = append(h.written, world.Extent{File: file, Off: off, N: n})
}

func (h *host) forgetDurable() {
	h.written = slices.DeleteFunc(h.written, func(e world.Extent) bool { return h.Disk().Durable(e.File, e.Off, e.N) })
	h.undurable = len(h.written)
}

// recycled is called when a journal file will be reused. It removes the recorded writes to this
// file.
func (h *host) recycled(file string) {
	h.written = slices.DeleteFunc(h.written, func(e world.Extent) bool { return e.File == file })
}

// unsyncedBytes returns, for each recorded write that a power loss may destroy, what the file now
// has at the place of this write. It must be called after the process has ended, because the disk
// then has no pending operations.
func (h *host) unsyncedBytes() [][]byte {
	h.forgetDurable()
	return h.readWritten()
}

// reportLost tells the oracles which bytes a power loss has changed. The parameter `before` is the
// result of unsyncedBytes before the power loss.
func (h *host) reportLost(before [][]byte) {
	after := h.readWritten()
	for i, e := range h.written {
		if first, last, differ := difference(before[i], after[i]); differ {
			h.c.judge.Feed(checker.Event{
				Kind: checker.EventLost, Node: uint64(h.ID),
				File: e.File, Offset: e.Off + int64(first), Length: int64(last - first),
			})
		}
	}
	h.written = h.written[:0]
}

// readWritten returns, for each recorded write, the bytes that the file now has at its place. If
// the file is too short, some bytes are missing.
func (h *host) readWritten() [][]byte {
	files := map[string][]byte{}
	out := make([][]byte, len(h.written))
	for i, e := range h.written {
		raw, read := files[e.File]
		if !read {
			raw, _ = h.Disk().ReadRaw(e.File)
			files[e.File] = raw
		}
		size := int64(len(raw))
		out[i] = raw[min(e.Off, size):min(e.Off+e.N, size)]
	}
	return out
}

// difference returns the first position at which two versions of the same bytes differ, and the
// position after the last difference. If one version is longer, its additional bytes count as
// different.
func difference(was, is []byte) (first, last int, differ bool) {
	if bytes.Equal(was, is) {
		return 0, 0, false
	}
	n := min(len(was), len(is))
	for first < n && was[first] == is[first] {
		first++
	}
	last = max(len(was), len(is))
	if len(was) == len(is) {
		for was[last-1] == is[last-1] {
			last--
		}
	}
	return first, last, true
}
