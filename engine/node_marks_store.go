package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// markFiles have the marks of other nodes (node_marks.go), and the time at which this node last ran (node_clock.go).
// They are written in the background, and no request waits for that. An outdated or lost mark only makes the node
// recognize fewer snapshots, and an outdated time only delays retention.
//
// There are two files. Changes go into one of them until it is synced, and then into the other, so a power
// loss spares one. The valid file with the higher counter applies. Numbers are little-endian.
//
//	offset  bytes
//	     0      4  CRC32 (IEEE) of everything from byte 4 to the end of the rows
//	     4      4  number of rows
//	     8      8  counter
//	    16     40  each row: node, disk, incarnation, era, position
//
// A trailer follows the rows. Release 0.8.0 and earlier ones neither read nor erase it.
//
//	bytes
//	    4  CRC32 (IEEE) of the counter and of the rest of the trailer
//	    4  length of the trailer
//	       uvarint: the identity of the file (env.File.Identity), or 0
//	    1  1 if the directory is a copy that waits for other nodes (node_copied.go)
//	       the clock (clocks.Steps.Save) and the hearsay (announce.AppendProgress), both with a uvarint length
var markFiles = [2]string{"journal.peers-0", "journal.peers-1"}

const (
	markHeaderBytes  = 16
	markRowBytes     = 40
	markTrailerBytes = 8    // without its fields
	markBlockBytes   = 1024 // zeros fill the files to a multiple of this, so that they can be written on a full disk

	writeMarksEvery = 50 * time.Millisecond // a crash of the process loses the marks of this time
	syncMarksEvery  = time.Second           // and a power loss those of this time
)

type markStore struct {
	files    [2]env.File // nil until the file is written for the first time
	ids      [2]uint64   // their identities
	valid    int         // how many of them had a valid trailer at the start
	clock    []byte      // the clock that was found at the start
	turn     int         // the file that gets the next write
	counter  uint64
	changed  bool // the marks have changed since the last write
	unsynced bool
	storing  bool // the task that writes runs
	closed   bool
	lock     env.Lock
}

// storedMarks is the content of a file.
type storedMarks struct {
	counter uint64 // 0 if the file is not valid
	nodes   []*peerMark

	hasTrailer bool
	identity   uint64
	copied     bool
	clock      []byte
	hearsay    []announce.Progress
}

// loadMarks reads the stored marks. It ignores files that are missing, damaged or unreadable.
func (n *Node) loadMarks(t *env.Task) {
	s := &n.marks.store
	var newest storedMarks
	for i, name := range markFiles {
		f, err := t.Open(n.env.Disk, name, env.OpenExisting)
		if err != nil {
			continue
		}
		b, err := t.ReadFile(f)
		identity := f.Identity()
		f.Close()
		if err != nil {
			continue
		}
		stored := parseMarks(b)
		if stored.hasTrailer {
			s.valid++
		}
		if stored.counter > newest.counter {
			newest = stored
			newest.copied = stored.copied || (identity != 0 && stored.identity != 0 && identity != stored.identity)
			s.turn = 1 - i
		}
	}
	s.counter = newest.counter
	s.clock = newest.clock
	n.marks.nodes = newest.nodes
	n.marks.origin.copied = newest.copied
	for _, known := range newest.nodes {
		if known.disk != 0 {
			n.marks.origin.oldDisks = append(n.marks.origin.oldDisks, known.disk)
		}
	}
	for _, one := range newest.hearsay {
		n.marks.of(env.NodeID(one.Node)).hear(sightingOf(one))
	}
}

// renewMarks stores the time of a start. It writes both files if one is missing, while the disk may still have room.
func (n *Node) renewMarks() {
	s := &n.marks.store
	n.tasks.Go("renew marks", func(t *env.Task) {
		for range max(len(markFiles)-s.valid, 1) {
			s.changed = true
			if err := n.storeMarks(t, true); err != nil {
				n.fail(err)
				return
			}
		}
	})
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
	if s.closed {
		return nil
	}
	var err error
	if s.changed {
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
		s.ids[s.turn] = f.Identity()
	}
	s.counter++
	stored := storedMarks{
		counter: s.counter, nodes: n.marks.nodes,
		identity: s.ids[s.turn], copied: n.marks.origin.copied, clock: n.clock.Save(nil),
	}
	for _, known := range n.marks.nodes {
		for _, heard := range known.hearsay {
			stored.hearsay = append(stored.hearsay, heard.progress(known.node))
		}
	}
	err := t.WriteAt(s.files[s.turn], stored.encode(), 0)
	s.unsynced = err == nil
	return err
}

// closeMarks makes the marks and the time durable when the node stops.
func (n *Node) closeMarks(t *env.Task) error {
	s := &n.marks.store
	s.changed = true
	err := n.storeMarks(t, true)
	s.lock.Acquire(t) // another task may have begun to store them meanwhile
	defer s.lock.Release()
	s.closed = true
	for _, f := range s.files {
		if f != nil {
			f.Close()
		}
	}
	return err
}

func (s *storedMarks) encode() []byte {
	le := binary.LittleEndian
	b := make([]byte, markHeaderBytes, markBlockBytes)
	for _, m := range s.nodes {
		for _, v := range [...]uint64{uint64(m.node), m.disk, m.mark.Incarnation, m.mark.Era, m.mark.Position} {
			b = le.AppendUint64(b, v)
		}
	}
	le.PutUint32(b[4:], uint32(len(s.nodes)))
	le.PutUint64(b[8:], s.counter)
	le.PutUint32(b, crc32.ChecksumIEEE(b[4:]))

	rowsEnd := len(b)
	b = append(b, make([]byte, markTrailerBytes)...)
	copied := byte(0)
	if s.copied {
		copied = 1
	}
	b = append(binary.AppendUvarint(b, s.identity), copied)
	for _, field := range [][]byte{s.clock, announce.AppendProgress(nil, s.hearsay)} {
		b = append(binary.AppendUvarint(b, uint64(len(field))), field...)
	}
	le.PutUint32(b[rowsEnd+4:], uint32(len(b)-rowsEnd))
	le.PutUint32(b[rowsEnd:], trailerSum(b, b[rowsEnd:]))
	return append(b, make([]byte, markBlockBytes-1-(len(b)-1)%markBlockBytes)...)
}

// trailerSum returns the checksum of a trailer. It covers the file's counter, so an old trailer is not valid.
func trailerSum(file, trailer []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(file[8:markHeaderBytes]), crc32.IEEETable, trailer[4:])
}

// parseMarks decodes a file.
func parseMarks(b []byte) (s storedMarks) {
	if len(b) < markHeaderBytes {
		return s
	}
	le := binary.LittleEndian
	end := markHeaderBytes + int64(le.Uint32(b[4:]))*markRowBytes
	if end > int64(len(b)) || le.Uint32(b) != crc32.ChecksumIEEE(b[4:end]) {
		return s
	}
	s.counter = le.Uint64(b[8:])
	for row := b[markHeaderBytes:end]; len(row) > 0; row = row[markRowBytes:] {
		mark := journal.Mark{Incarnation: le.Uint64(row[16:]), Era: le.Uint64(row[24:]), Position: le.Uint64(row[32:])}
		seen := sighting{disk: le.Uint64(row[8:]), mark: mark}
		s.nodes = append(s.nodes, &peerMark{node: env.NodeID(le.Uint64(row)), sighting: seen})
	}
	s.parseTrailer(b, b[end:])
	return s
}

// parseTrailer decodes what follows the rows of a file, if that is a valid trailer.
func (s *storedMarks) parseTrailer(file, rest []byte) {
	if len(rest) < markTrailerBytes {
		return
	}
	le := binary.LittleEndian
	length := int64(le.Uint32(rest[4:]))
	if length < markTrailerBytes || length > int64(len(rest)) || le.Uint32(rest) != trailerSum(file, rest[:length]) {
		return
	}
	r := varints.Reader{B: rest[markTrailerBytes:length]}
	s.identity = r.Uvarint()
	s.copied = r.Flag()
	s.clock = []byte(r.Text(math.MaxInt))
	hearsay, err := announce.DecodeProgress([]byte(r.Text(math.MaxInt)))
	s.hearsay = hearsay
	s.hasTrailer = err == nil && !r.Bad
}
