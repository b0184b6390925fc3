package osenv

import (
	"os"
	"sync"
)

// A log is synced only at its checkpoints. If its data stayed in the page cache until then, each checkpoint would
// keep the device busy for a tenth of a second or more. So the pacer writes appended data early, as RocksDB does
// with bytes_per_sync. That makes nothing durable; it only leaves less to do for the sync.

const (
	// writeOutBytes is the most that is sent to the device at once.
	writeOutBytes = 512 << 10
	// leastEarlyBytes is the least that is worth a request to the device.
	leastEarlyBytes = 16 << 10
)

// pageBytes is the unit in which the system writes. A file's last page is not written early while it is
// incomplete, because the next append would make the system write it again.
var pageBytes = int64(os.Getpagesize())

// extent is a contiguous range of a file's bytes.
type extent struct{ from, to int64 }

func (e *extent) add(from, to int64) {
	if from != e.to {
		e.from = from
	}
	e.to = to
}

// earlyBytes returns how many bytes at the beginning of the extent should be written early in one step.
func (e extent) earlyBytes() int64 {
	end := min(e.to, e.from+writeOutBytes)
	if n := end - end%pageBytes - e.from; n >= leastEarlyBytes {
		return n
	}
	return 0
}

// earlyWrite is the chore that writes the unsynced data of a file. All handles of the file share it.
type earlyWrite struct {
	// mu is held while data is written out. The system reports a failed write only once for each descriptor, so
	// a sync that ran at the same time could succeed although data is lost.
	mu      sync.Mutex
	file    *File  // the handle of the last write
	cached  extent // the newest contiguous range of bytes that are only in the page cache
	waiting bool   // the pacer has this chore
	lost    error  // why a write to the device has failed; every later sync of the file fails with it
}

// wrote is called after a write of the bytes in [from, to) to the page cache.
func (w *earlyWrite) wrote(f *File, from, to int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.file = f
	w.cached.add(from, to)
	if !w.waiting && w.cached.earlyBytes() > 0 {
		w.waiting = true
		f.disk.pacer.add(laneWrite, w)
	}
}

// closes is called before a handle is closed. The system writes the rest of its data when it likes.
func (w *earlyWrite) closes(f *File) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.file == f {
		w.file = nil
		w.cached = extent{}
	}
}

// failed returns the error of a write to the device, or nil.
func (w *earlyWrite) failed() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

func (w *earlyWrite) step(closing bool) (more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.cached.earlyBytes(); n > 0 && !closing {
		w.writeOut(n, depthWrite)
	}
	w.waiting = w.cached.earlyBytes() > 0 && !closing
	return w.waiting
}

func (*earlyWrite) urgent() bool { return false }

// beforeSync writes what the pacer has not reached, without pauses, but in parts between which other syncs can
// proceed. It leaves the last part to the sync. The caller must treat an error like one of the sync.
func (w *earlyWrite) beforeSync() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.cached.to-w.cached.from > writeOutBytes {
		w.writeOut(w.cached.earlyBytes(), depthSync) // each part is progress, so that a long sync is no stall
	}
	w.cached = extent{}
	return w.lost
}

// writeOut writes the first n cached bytes to the device, and waits for that. The caller must hold mu.
func (w *earlyWrite) writeOut(n int64, d depth) {
	disk := w.file.disk
	write := disk.writerOut(w.file.os)
	if write != nil && w.lost == nil {
		w.lost = disk.progress.during(d, func() error { return write(w.cached.from, n) })
	}
	w.cached.from += n
}
