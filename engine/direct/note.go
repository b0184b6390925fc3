package direct

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Format of the file "durable"; see the package comment.
const (
	noteName    = "durable"
	noteMagic   = 0x45444b4c // "LKDE"
	noteVersion = 1
	slotBytes   = 28
	slotApart   = 4096
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// note contains what this process knows about the file "durable". The file stores the durable end,
// which is the offset up to which the log is durable.
type note struct {
	counter uint64 // counter in the newest slot of the file
	end     int64  // durable end that the file or the last checkpoint contains
	at      int64  // value of Log.appended when the file was last written
	base    int64  // base offset of the segment that was active when the file was last written
	running bool   // the file is being written
	armed   bool   // the idle timer is running
	seen    int64  // durable end when the idle timer was started
}

// covered is called when a checkpoint has stored the offset up to which the log is durable. This
// offset need not be written to the file "durable" as well.
func (n *note) covered(end int64) { n.end = max(n.end, end) }

func encodeSlot(counter uint64, end int64) []byte {
	p := make([]byte, 0, slotBytes)
	p = binary.LittleEndian.AppendUint32(p, noteMagic)
	p = binary.LittleEndian.AppendUint32(p, noteVersion)
	p = binary.LittleEndian.AppendUint64(p, counter)
	p = binary.LittleEndian.AppendUint64(p, uint64(end))
	return binary.LittleEndian.AppendUint32(p, crc32.Checksum(p, castagnoli))
}

func parseSlot(p []byte) (counter uint64, end int64, err error) {
	if len(p) < slotBytes {
		return 0, 0, fmt.Errorf("%w: record of the durable end has %d bytes, want %d", wal.ErrDamaged, len(p), slotBytes)
	}
	if m := binary.LittleEndian.Uint32(p); m != noteMagic {
		return 0, 0, fmt.Errorf("%w: magic %08x, want %08x", wal.ErrDamaged, m, uint32(noteMagic))
	}
	if got, want := crc32.Checksum(p[:24], castagnoli), binary.LittleEndian.Uint32(p[24:]); got != want {
		return 0, 0, fmt.Errorf("%w: checksum mismatch: bytes give %08x, slot says %08x", wal.ErrDamaged, got, want)
	}
	if v := binary.LittleEndian.Uint32(p[4:]); v != noteVersion {
		return 0, 0, fmt.Errorf("%w: durable end of version %d, want %d", wal.ErrVersion, v, noteVersion)
	}
	counter, end = binary.LittleEndian.Uint64(p[8:]), int64(binary.LittleEndian.Uint64(p[16:]))
	if end < 0 {
		return 0, 0, fmt.Errorf("%w: durable end %d", wal.ErrDamaged, end)
	}
	return counter, end, nil
}

// parseNote returns the counter and the durable end from the newest slot that is not damaged.
func parseNote(p []byte) (counter uint64, end int64, err error) {
	found := false
	for _, at := range []int{0, slotApart} {
		c, e, err := parseSlot(p[min(at, len(p)):])
		switch {
		case errors.Is(err, wal.ErrVersion):
			return 0, 0, err
		case err == nil && (!found || c > counter):
			counter, end, found = c, e, true
		}
	}
	if !found {
		return 0, 0, fmt.Errorf("%w: both records of the durable end are damaged", wal.ErrDamaged)
	}
	return counter, end, nil
}

func (l *Log) notePath() string { return l.cfg.Log.Dir + "/" + noteName }

// readNote reads the durable end from the file "durable". If the first attempt fails, it tries once
// more.
func (l *Log) readNote(t *env.Task) error {
	var err error
	for range 2 {
		var p []byte
		if p, err = l.readFile(t, l.notePath()); err == nil {
			l.note.counter, l.note.end, err = parseNote(p)
		}
		switch {
		case err == nil:
			return nil
		case errors.Is(err, env.ErrNotExist):
			return fmt.Errorf("%w: %s: %w", wal.ErrDamaged, l.notePath(), err)
		}
	}
	if !errors.Is(err, wal.ErrDamaged) && !errors.Is(err, wal.ErrVersion) {
		err = fmt.Errorf("%w: %w", wal.ErrUnread, err)
	}
	return fmt.Errorf("%s: %w", l.notePath(), err)
}

func (l *Log) readFile(t *env.Task, name string) ([]byte, error) {
	f, err := t.Open(l.env.Disk, name, env.OpenExisting)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	p := make([]byte, slotApart+slotBytes)
	n, err := t.ReadAt(f, p, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return p[:n], nil
}

// renewNote is called after a recovery. It first writes the newest slot again, because the contents
// may exist only in the page cache. Then it writes the current durable end to the other slot. So at
// most one slot is not durable at any time.
func (l *Log) renewNote(t *env.Task) error {
	if err := l.writeSlot(t, l.note.counter, l.note.end); err != nil {
		return err
	}
	return l.writeNote(t)
}

// writeNote writes the durable end of the log to the file "durable". It overwrites the older of the
// file's two slots.
func (l *Log) writeNote(t *env.Task) error {
	n := &l.note
	end, at, base := l.end, l.appended, l.wal.Active()
	if err := l.writeSlot(t, n.counter+1, end); err != nil {
		return err
	}
	n.counter++
	n.end, n.at, n.base = max(n.end, end), at, base
	l.cfg.Trace(env.Event{Kind: env.EventDurableEnd, Offset: end})
	return nil
}

// errNoteRefused means that the disk had no room to overwrite a slot. Unlike a failed sync, that can be tried again.
var errNoteRefused = fmt.Errorf("the slot was not written: %w", env.ErrNoSpace)

// writeSlot writes one slot and syncs it.
func (l *Log) writeSlot(t *env.Task, counter uint64, end int64) error {
	f, err := t.Open(l.env.Disk, l.notePath(), env.OpenExisting)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.WriteAt(f, encodeSlot(counter, end), slotApart*int64(counter%2)); errors.Is(err, env.ErrNoSpace) {
		return errNoteRefused
	} else if err != nil {
		return err
	}
	return t.Sync(f)
}

// noteLater is called when the durable end has risen. It writes the new durable end to the file
// "durable" at once if at least Config.NoteBytes bytes were appended since the last write of this
// file, or if a segment has begun since then. Otherwise it waits until the log is idle.
func (l *Log) noteLater() {
	n := &l.note
	if l.appended-n.at >= l.cfg.NoteBytes || l.wal.Active() != n.base {
		l.noteNow()
		return
	}
	if !n.armed && !n.running && l.end > n.end {
		l.armNote()
	}
}

func (l *Log) armNote() {
	n := &l.note
	n.armed, n.seen = true, l.end
	l.env.Clock.AfterFunc(l.cfg.NoteAfter, func() {
		n.armed = false
		switch {
		case l.closed || l.end <= n.end:
		case l.end != n.seen || l.commit.running:
			l.armNote()
		default:
			l.noteNow()
		}
	})
}

// noteNow writes the durable end to the file "durable", unless the file is already being written.
func (l *Log) noteNow() {
	n := &l.note
	if n.running {
		return
	}
	n.running = true
	l.tasks.Go("direct note", func(t *env.Task) {
		err := l.writeNote(t)
		n.running = false
		if l.closed {
			return
		}
		if err != nil && !errors.Is(err, errNoteRefused) {
			l.failed(fmt.Errorf("direct: record the durable end: %w", err))
			return
		}
		if l.serves() && l.end > n.end && !n.armed {
			l.armNote()
		}
	})
}
