package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// markFiles have the marks of other nodes (node_marks.go). They are written in the background, and no request
// waits for that. An outdated or lost mark only makes the node recognize fewer snapshots.
//
// There are two files. Changes go into one of them until it is synced, and then into the other, so a power
// loss spares one. The valid file with the higher counter applies. Numbers are little-endian.
//
//	offset  bytes
//	     0      4  CRC32 (IEEE) of everything from byte 4 to the end of the rows
//	     4      4  number of rows
//	     8      8  counter
//	    16     40  each row: node, disk, incarnation, era, position
var markFiles = [2]string{"journal.peers-0", "journal.peers-1"}

const (
	markHeaderBytes = 16
	markRowBytes    = 40

	writeMarksEvery = 50 * time.Millisecond // a crash of the process loses the marks of this time
	syncMarksEvery  = time.Second           // and a power loss those of this time
)

type markStore struct {
	files    [2]env.File // nil until the file is written for the first time
	turn     int         // the file that gets the next write
	counter  uint64
	changed  bool // the marks have changed since the last write
	unsynced bool
	storing  bool // the task that writes runs
	closed   bool
	lock     env.Lock
}

// loadMarks reads the stored marks. It ignores files that are missing, damaged or unreadable.
func (n *Node) loadMarks(t *env.Task) {
	s := &n.marks.store
	for i, name := range markFiles {
		f, err := t.Open(n.env.Disk, name, env.OpenExisting)
		if err != nil {
			continue
		}
		b, err := t.ReadFile(f)
		f.Close()
		if counter, nodes := parseMarks(b); err == nil && counter > s.counter {
			s.counter, s.turn, n.marks.nodes = counter, 1-i, nodes
		}
	}
}

// storeMarksSoon is called when a mark has changed.
func (n *Node) storeMarksSoon() {
	s := &n.marks.store
	if s.changed = true; s.storing {
		return
	}
	s.storing = true
	n.tasks.Go("store marks", func(t *env.Task) {
		for syncAt := n.env.Clock.Monotonic() + syncMarksEvery; (s.changed || s.unsynced) && !s.closed; {
			now := n.env.Clock.Monotonic()
			sync := now >= syncAt
			if sync {
				syncAt = now + syncMarksEvery
			}
			if err := n.storeMarks(t, sync); err != nil {
				n.fail(err)
				return
			}
			t.Sleep(n.env.Clock, writeMarksEvery)
		}
		s.storing = false
	})
}

// storeMarks writes the marks if they have changed. On a full disk, they wait for their next change.
func (n *Node) storeMarks(t *env.Task, sync bool) error {
	s := &n.marks.store
	s.lock.Acquire(t)
	defer s.lock.Release()
	var err error
	if s.changed && !s.closed {
		s.changed = false
		err = n.writeMarks(t)
	}
	if err == nil && sync && s.unsynced {
		s.unsynced = false
		if err = t.Sync(s.files[s.turn]); err == nil {
			s.turn = 1 - s.turn
		}
	}
	if err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("engine: store %s: %w", markFiles[s.turn], err)
	}
	return nil
}

func (n *Node) writeMarks(t *env.Task) error {
	s := &n.marks.store
	if s.files[s.turn] == nil {
		f, err := t.Open(n.env.Disk, markFiles[s.turn], env.OpenCreate)
		if err != nil {
			return err
		}
		if err := t.SyncDir(n.env.Disk, "."); err != nil {
			f.Close()
			return err
		}
		s.files[s.turn] = f
	}
	s.counter++
	err := t.WriteAt(s.files[s.turn], encodeMarks(s.counter, n.marks.nodes), 0)
	s.unsynced = err == nil
	return err
}

// closeMarks makes the marks durable when the node stops.
func (n *Node) closeMarks(t *env.Task) error {
	err := n.storeMarks(t, true)
	s := &n.marks.store
	s.closed = true
	for _, f := range s.files {
		if f != nil {
			f.Close()
		}
	}
	return err
}

func encodeMarks(counter uint64, nodes []*peerMark) []byte {
	le := binary.LittleEndian
	b := make([]byte, markHeaderBytes, markHeaderBytes+len(nodes)*markRowBytes)
	for _, m := range nodes {
		for _, v := range [...]uint64{uint64(m.node), m.disk, m.mark.Incarnation, m.mark.Era, m.mark.Position} {
			b = le.AppendUint64(b, v)
		}
	}
	le.PutUint32(b[4:], uint32(len(nodes)))
	le.PutUint64(b[8:], counter)
	le.PutUint32(b, crc32.ChecksumIEEE(b[4:]))
	return b
}

// parseMarks decodes a file. The counter is 0 if the file is not valid.
func parseMarks(b []byte) (counter uint64, nodes []*peerMark) {
	if len(b) < markHeaderBytes {
		return 0, nil
	}
	le := binary.LittleEndian
	end := markHeaderBytes + int64(le.Uint32(b[4:]))*markRowBytes
	if end > int64(len(b)) || le.Uint32(b) != crc32.ChecksumIEEE(b[4:end]) {
		return 0, nil
	}
	for row := b[markHeaderBytes:end]; len(row) > 0; row = row[markRowBytes:] {
		nodes = append(nodes, &peerMark{
			node: env.NodeID(le.Uint64(row)), disk: le.Uint64(row[8:]),
			mark: journal.Mark{Incarnation: le.Uint64(row[16:]), Era: le.Uint64(row[24:]), Position: le.Uint64(row[32:])},
		})
	}
	return le.Uint64(b[8:]), nodes
}
