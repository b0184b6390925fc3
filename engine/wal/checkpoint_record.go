package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// checkpoint is the content of a checkpoint record. Together with the segments it is all that
// Open needs to restore the log.
type checkpoint struct {
	id uint64
	// generation is a part of the file names of segments that begin after the checkpoint. Like id,
	// it may differ between replicas.
	generation uint32
	installed  bool   // the checkpoint was installed from a snapshot
	replica    uint64 // the replica's id, 0 if it is not known
	lastEntry  int64  // position of the last batch that the active segment's index lists, or 0
	state      state
	segments   []extent
	unfinished []byte // applied compactions whose new segments are not on this disk yet, see onDisk
	producers  []byte // the producer table
	meta       []byte // data of the engine, which the log only stores
}

// stored is a checkpoint together with the record that encodes it. A large producer table takes a
// megabyte, so the field `producers` shares memory with the field `record`.
type stored struct {
	checkpoint
	record []byte
}

func newStored(c checkpoint) *stored { return storedAs(c, c.encode()) }

// storedAs returns a checkpoint together with the record that encodes it.
func storedAs(c checkpoint, record []byte) *stored {
	end := len(record) - len(c.meta)
	c.producers = record[end-len(c.producers) : end]
	return &stored{c, record}
}

// ID implements checkpoints.Record.
func (s *stored) ID() uint64 { return s.id }

// Bytes implements checkpoints.Record.
func (s *stored) Bytes() []byte { return s.record }

// recordFormat tells package checkpoints how to read the checkpoint records of a log, and which
// errors to return.
var recordFormat = checkpoints.Format[*stored]{
	Suffix: checkpoints.LogSuffix,
	Parse: func(p []byte) (*stored, error) {
		p = unpadded(p)
		c, err := parseCheckpoint(p)
		if err != nil {
			return nil, err
		}
		return storedAs(c, p), nil
	},
	Supersedes:  func(a, b *stored) bool { return a.hasShed(&b.checkpoint) },
	IsFormatted: func(s *stored) bool { return s.state.index == 0 },
	Again: func(s *stored, id uint64) *stored {
		c := s.checkpoint
		c.id = id
		return newStored(c)
	},
	Damaged: ErrDamaged, Unread: ErrUnread, Version: ErrVersion, Foreign: ErrForeign,
}

// FileVersion is the version of a log's files. Each node announces this version to the others. It
// is the version of the checkpoint record, which determines how the other files are read.
const FileVersion = checkpointVersion

// CompactedFileVersion is the version of a log's files if the log has been compacted. Earlier
// releases cannot read it.
const CompactedFileVersion = plainVersion

// TransactionalFileVersion is the version of a log's files if the log has had a transaction. Earlier
// releases cannot read it.
const TransactionalFileVersion = transactionalVersion

// Format of a checkpoint record; see the package comment.
const (
	checkpointMagic       = 0x5043574c // "LWCP"
	checkpointVersion     = 4
	compactedVersion      = 5 // version of a record that includes the state of compaction
	plainVersion          = 6 // the same, if a plan has used the rule of plan.plain
	transactionalVersion  = 7 // the same, with extent.Aborts
	checkpointSumAt       = 12
	checkpointHeaderBytes = 176
	unfinishedAt          = checkpointHeaderBytes + compactionBytes + 8 // only if there is a state of compaction
	extentBytes           = 48
	termStartBytes        = 16

	installedFlag = 1 // bit 0 of the flags field

	compactedFlag = 1 << 62 // marks a compacted segment, in the field for its index interval
)

// extentSize returns the size of a segment's entry in a record of the given version.
func extentSize(version uint32) int {
	if version == transactionalVersion {
		return extentBytes + 8
	}
	return extentBytes
}

// public returns the part of the checkpoint that the engine uses.
func (c *checkpoint) public() machine.Checkpoint {
	return machine.Checkpoint{ID: c.id, Index: c.state.index, Term: c.state.term, Meta: c.meta, Installed: c.installed}
}

// bytes returns the length of the checkpoint record.
func (c *checkpoint) bytes() int {
	n := checkpointHeaderBytes
	if c.version() != checkpointVersion {
		n += compactionBytes + 8 + len(c.unfinished)
	}
	return n + len(c.segments)*extentSize(c.version()) + len(c.state.terms)*termStartBytes +
		len(c.producers) + len(c.meta)
}

// version returns the format version of the checkpoint record. It is the oldest one that can
// represent the state of the log, so that earlier programs can read it, too, if possible.
func (c *checkpoint) version() uint32 {
	switch {
	case c.state.transactional:
		return transactionalVersion
	case c.state.compaction == (compaction{}):
		return checkpointVersion
	case c.state.compaction.plain:
		return plainVersion
	default:
		return compactedVersion
	}
}

// encode returns the checkpoint record, which is the content of the checkpoint's files.
func (c *checkpoint) encode() []byte {
	p := c.appendTables(make([]byte, 0, c.bytes()))
	p = append(append(p, c.producers...), c.meta...)
	binary.LittleEndian.PutUint32(p[checkpointSumAt:], sumAround(p, checkpointSumAt))
	return p
}

// appendTables appends the first part of the checkpoint record to the empty slice p: all of the
// record before the producer table. The checksum stays 0, because encode computes it from the whole
// record.
func (c *checkpoint) appendTables(p []byte) []byte {
	u32, u64 := binary.LittleEndian.AppendUint32, binary.LittleEndian.AppendUint64
	p = u32(p, checkpointMagic)
	p = u32(p, c.version())
	p = u32(p, uint32(c.bytes()))
	p = u32(p, 0) // the checksum, which encode fills in
	p = u64(p, c.id)
	p = u64(p, c.state.index)
	p = u64(p, c.state.term)
	p = u64(p, uint64(c.state.start))
	p = u64(p, uint64(c.state.end))
	p = u64(p, c.state.chain)
	p = appendSettings(p, c.state.settings)
	p = u32(p, c.generation)
	p = u32(p, uint32(len(c.segments)))
	p = u32(p, uint32(len(c.state.terms)))
	p = u32(p, uint32(len(c.producers)))
	p = u32(p, uint32(len(c.meta)))
	flags := uint32(0)
	if c.installed {
		flags = installedFlag
	}
	p = u32(p, flags)
	p = u64(p, c.replica)
	p = u64(p, uint64(c.lastEntry))
	p = append(p, make([]byte, checkpointHeaderBytes-len(p))...)
	if c.version() != checkpointVersion {
		p = u64(c.state.compaction.appendTo(p), uint64(len(c.unfinished)))
		p = append(p, c.unfinished...)
	}
	for _, e := range c.segments {
		interval := uint64(e.Interval)
		if e.Compacted {
			interval |= compactedFlag
		}
		p = u64(p, uint64(e.Base))
		p = u64(p, uint64(e.End))
		p = u64(p, uint64(e.Bytes))
		p = u64(p, interval)
		p = u64(p, uint64(e.MaxTime))
		p = u32(p, e.Sum)
		p = u32(p, e.Generation)
		if c.state.transactional {
			p = u64(p, uint64(e.Aborts))
		}
	}
	for _, t := range c.state.terms {
		p = u64(p, t.Term)
		p = u64(p, uint64(t.Start))
	}
	return p
}

// parseCheckpoint reads a record. The result shares no memory with p. The error is ErrVersion if
// another version of the program wrote the record, otherwise ErrDamaged. Every version must keep the
// place and the method of the checksum, because only the checksum tells these two cases apart.
func parseCheckpoint(p []byte) (checkpoint, error) {
	bad := func(format string, args ...any) (checkpoint, error) {
		return checkpoint{}, fmt.Errorf("%w: checkpoint record: %s", ErrDamaged, fmt.Sprintf(format, args...))
	}
	if len(p) < checkpointHeaderBytes {
		return bad("%d bytes, a header has %d", len(p), checkpointHeaderBytes)
	}
	u32 := func(at int) uint32 { return binary.LittleEndian.Uint32(p[at:]) }
	u64 := func(at int) uint64 { return binary.LittleEndian.Uint64(p[at:]) }
	known := u32(4) >= checkpointVersion && u32(4) <= transactionalVersion
	switch {
	case u32(0) != checkpointMagic:
		return bad("magic %08x", u32(0))
	case !known && u32(checkpointSumAt) == sumAround(p, checkpointSumAt):
		return checkpoint{}, fmt.Errorf("%w: checkpoint record: format %d, this program reads %d to %d", ErrVersion, u32(4), checkpointVersion, transactionalVersion)
	case u32(8) != uint32(len(p)):
		return bad("%d bytes, it says %d", len(p), u32(8))
	case u32(checkpointSumAt) != sumAround(p, checkpointSumAt):
		return bad("checksum %08x, it says %08x", sumAround(p, checkpointSumAt), u32(checkpointSumAt))
	}
	settings, err := parseSettings(p[64 : 64+settingsBytes])
	if err != nil {
		return bad("%v", err)
	}
	segments, terms, producers, meta := uint64(u32(124)), uint64(u32(128)), uint64(u32(132)), uint64(u32(136))
	tables := tablesAt(p)
	if want := tables + segments*uint64(extentSize(u32(4))) + terms*termStartBytes + producers + meta; want != uint64(len(p)) {
		return bad("%d bytes, its tables need %d", len(p), want)
	}
	c := checkpoint{
		id:         u64(16),
		generation: u32(120),
		installed:  u32(140)&installedFlag != 0,
		replica:    u64(144),
		lastEntry:  int64(u64(152)),
		state: state{
			index: u64(24), term: u64(32), start: int64(u64(40)), end: int64(u64(48)),
			chain: u64(56), settings: settings, transactional: u32(4) == transactionalVersion,
		},
	}
	if u32(4) != checkpointVersion {
		c.state.compaction = parseCompaction(p[checkpointHeaderBytes:])
		c.unfinished = slices.Clone(p[unfinishedAt:tables])
	}
	rest := c.parseTables(p[tables:], int(segments), int(terms))
	c.producers, c.meta = slices.Clone(rest[:producers]), slices.Clone(rest[producers:])
	if err := c.consistent(); err != nil {
		return bad("%v", err)
	}
	switch table, err := c.table(); {
	case errors.Is(err, producer.ErrVersion):
		return checkpoint{}, fmt.Errorf("%w: checkpoint record: %w", ErrVersion, err)
	case err != nil:
		return bad("%v", err)
	case table.End() > c.state.end:
		return bad("a producer's last batch ends at %d, the log at %d", table.End(), c.state.end)
	}
	if string(c.encode()) != string(p) { // re-encoding also finds reserved fields that are not 0
		return bad("unknown content")
	}
	return c, nil
}

// tablesAt returns the position of the table of segments in a record. If the position is not within
// the record, the record is damaged.
func tablesAt(p []byte) uint64 {
	switch {
	case binary.LittleEndian.Uint32(p[4:]) == checkpointVersion:
		return checkpointHeaderBytes
	case len(p) < unfinishedAt:
		return unfinishedAt
	}
	return unfinishedAt + min(uint64(len(p)), binary.LittleEndian.Uint64(p[unfinishedAt-8:]))
}

func (c *checkpoint) table() (*producer.Table, error) {
	return producer.Decode(c.producers, c.state.settings.producers())
}

// empty returns the checkpoint of an empty log at index 0.
func (l *Log) empty(id uint64, meta []byte) checkpoint {
	return checkpoint{
		id: id, replica: l.cfg.Replica, meta: meta, state: state{chain: chainSeed, settings: l.cfg.Genesis},
		producers: producer.New(l.cfg.Genesis.producers()).AppendTo(nil),
	}
}

// parseTables reads the tables of segments and terms from p, and returns the bytes after them. The
// caller has checked that p is long enough.
func (c *checkpoint) parseTables(p []byte, segments, terms int) (rest []byte) {
	u64 := func(at int) uint64 { return binary.LittleEndian.Uint64(p[at:]) }
	c.segments = make([]extent, segments)
	for i := range c.segments {
		c.segments[i] = extent{
			Base: int64(u64(0)), End: int64(u64(8)), Bytes: int64(u64(16)), Interval: int64(u64(24) &^ compactedFlag),
			MaxTime: int64(u64(32)), Sum: binary.LittleEndian.Uint32(p[40:]), Generation: binary.LittleEndian.Uint32(p[44:]),
			Compacted: u64(24)&compactedFlag != 0,
		}
		if c.state.transactional {
			c.segments[i].Aborts = int64(u64(extentBytes))
		}
		p = p[extentSize(c.version()):]
	}
	c.state.terms = make([]termStart, terms)
	for i := range c.state.terms {
		c.state.terms[i] = termStart{Term: u64(0), Start: int64(u64(8))}
		p = p[termStartBytes:]
	}
	return p
}

// consistent checks that the fields of a record do not contradict each other.
func (c *checkpoint) consistent() error {
	s := &c.state
	if c.id == 0 || s.start < 0 || s.end < s.start {
		return fmt.Errorf("id %d, offsets %d to %d", c.id, s.start, s.end)
	}
	if err := s.compaction.consistent(s.index, s.end); err != nil {
		return err
	}
	if _, err := parseUnfinished(c.unfinished); err != nil {
		return err
	}
	next := s.start
	if len(c.segments) > 0 {
		next = c.segments[0].Base
	}
	if next < 0 || next > s.start {
		return fmt.Errorf("segments begin at %d, the log at %d", next, s.start)
	}
	for i, e := range c.segments {
		if e.Base != next || e.End <= e.Base || e.Bytes < 1 || e.Interval < 1 || e.Aborts < 0 || e.Aborts >= e.End {
			return fmt.Errorf("segment %d: offsets %d to %d after %d, %d bytes, index interval %d", i, e.Base, e.End, next, e.Bytes, e.Interval)
		}
		next = e.End
	}
	if next != s.end {
		return fmt.Errorf("segments end at %d, the log at %d", next, s.end)
	}
	active := int64(0)
	if n := len(c.segments); n > 0 {
		active = c.segments[n-1].Bytes
	}
	if c.lastEntry < 0 || c.lastEntry > max(0, active-1) {
		return fmt.Errorf("the active segment has %d bytes, its index ends at %d", active, c.lastEntry)
	}
	for i, t := range s.terms {
		if t.Start >= s.end || t.Term > s.term || i > 0 && (t.Term <= s.terms[i-1].Term || t.Start <= s.terms[i-1].Start) {
			return fmt.Errorf("term %d begins at %d, log ends at %d in term %d", t.Term, t.Start, s.end, s.term)
		}
	}
	return nil
}
