package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Item describes one part of a file that Inspect has read.
type Item struct {
	Offset, Length int64  // bytes
	What           string // a description for the user
	Err            error  // describes the damage; nil if the item is undamaged
}

// ErrNotOurs is returned by Inspect for a file that this package does not write.
var ErrNotOurs = errors.New("not a file of a log")

// Inspect verifies a single file of a log, and calls the function `visit` for each part of it in
// order: the batches of a segment, the entries of an index, the fields and tables of a checkpoint
// record. The parameter `name` may be a path. Its last element determines the kind of file. If no
// file of a log has such a name, the error is ErrNotOurs.
//
// Inspect also calls `visit` for the first damaged part. It then ends and returns the Err of that
// Item. It cannot check the length and the terms of a segment, because only the checkpoint record
// has the right values.
func Inspect(r io.ReaderAt, size int64, name string, visit func(Item)) error {
	return inspect(r, size, name, false, visit)
}

// InspectAlone is like Inspect, but for a log without a journal. The newest segment of such a log
// may end in zeros.
func InspectAlone(r io.ReaderAt, size int64, name string, visit func(Item)) error {
	return inspect(r, size, name, true, visit)
}

func inspect(r io.ReaderAt, size int64, name string, alone bool, visit func(Item)) error {
	name = path.Base(name)
	base, generation, ok := parseSegmentName(name)
	made := strings.TrimSuffix(name, checkpoints.Temporary)
	_, isRecord := recordFormat.ID(made)
	if ok && name == (extent{Base: base, Generation: generation}).fileName() {
		return inspectSegment(r, size, extent{Base: base, Compacted: generation >= compactedGenerations}, alone, visit)
	}
	if !ok && !isRecord && made != leftoversName {
		return fmt.Errorf("%w: %s", ErrNotOurs, name)
	}
	p := make([]byte, size)
	if n, err := r.ReadAt(p, 0); err != nil && (n < len(p) || !errors.Is(err, io.EOF)) {
		visit(Item{Length: size, What: "unreadable", Err: err})
		return err
	}
	item := Item{Length: size}
	switch {
	case ok:
		inspectIndex(p, &item, visit)
	case isRecord:
		inspectRecord(p, made, &item, visit)
	default:
		var leftovers []leftover
		leftovers, item.Err = parseLeftovers(p)
		item.What = fmt.Sprintf("%d leftover segments", len(leftovers))
		visit(item)
	}
	return item.Err
}

// SegmentsOf returns the segments that a checkpoint needs, given the content of one of its files. Their names are relative
// to the directory of the log.
func SegmentsOf(file []byte) ([]SegmentInfo, error) {
	c, err := parseCheckpoint(unpadded(file))
	if err != nil {
		return nil, err
	}
	segments := make([]SegmentInfo, len(c.segments))
	for i, e := range c.segments {
		segments[i] = SegmentInfo{Base: e.Base, End: e.End, Bytes: e.Bytes, Name: e.fileName()}
	}
	return segments, nil
}

// zerosOnly reports whether a file has only zeros from a position on.
func zerosOnly(r io.ReaderAt, from, size int64) bool {
	p := make([]byte, min(size-from, 64<<10))
	for at := from; at < size; at += int64(len(p)) {
		chunk := p[:min(size-at, int64(len(p)))]
		if n, err := r.ReadAt(chunk, at); n < len(chunk) && err != nil {
			return false
		}
		if slices.ContainsFunc(chunk, func(b byte) bool { return b != 0 }) {
			return false
		}
	}
	return true
}

func inspectSegment(r io.ReaderAt, size int64, e extent, alone bool, visit func(Item)) error {
	next, sum := e.Base, uint32(0)
	head := make([]byte, record.HeaderBytes)
	pos := int64(0)
	for pos < size {
		damage := func(n int64, err error) error {
			visit(Item{Offset: pos, Length: n, What: fmt.Sprintf("batch at offset %d", next), Err: err})
			return err
		}
		if alone && zerosOnly(r, pos, size) {
			visit(Item{Offset: pos, Length: size - pos, What: "zeros, ahead of the log's end"})
			break
		}
		if size-pos < record.HeaderBytes {
			return damage(size-pos, record.ErrTruncated)
		}
		if _, err := r.ReadAt(head, pos); err != nil && !errors.Is(err, io.EOF) {
			return damage(int64(len(head)), err)
		}
		h, err := record.ParseHeader(head)
		switch {
		case err != nil:
			return damage(int64(len(head)), err)
		case h.BaseOffset < next, h.BaseOffset > next && !e.Compacted:
			return damage(int64(len(head)), fmt.Errorf("%w: base offset %d, want %d", ErrDamaged, h.BaseOffset, next))
		case int64(h.Bytes) > size-pos:
			return damage(size-pos, record.ErrTruncated)
		}
		p := make([]byte, h.Bytes)
		if _, err := r.ReadAt(p, pos); err != nil && !errors.Is(err, io.EOF) {
			return damage(int64(h.Bytes), err)
		}
		if _, err := validate(p, e.Compacted); err != nil {
			return damage(int64(h.Bytes), err)
		}
		visit(Item{Offset: pos, Length: int64(h.Bytes), What: fmt.Sprintf("batch at offset %d, %d records, epoch %d", h.BaseOffset, h.Count, h.LeaderEpoch)})
		sum = crc32.Update(sum, castagnoli, p)
		next = h.NextOffset()
		pos += int64(h.Bytes)
	}
	visit(Item{Length: pos, What: fmt.Sprintf("segment of offsets %d to %d, sum %08x", e.Base, next, sum)})
	return nil
}

// inspectIndex verifies an index file and visits its entries. It does not read the segment.
func inspectIndex(p []byte, item *Item, visit func(Item)) {
	item.What = "index"
	e, err := indexSubject(p)
	var x *index
	if err == nil {
		x, err = parseIndex(p, e)
	}
	if err != nil {
		item.Err = err
		visit(*item)
		return
	}
	for i, entry := range x.entries {
		visit(Item{
			Offset: int64(indexHeaderBytes + i*indexEntryBytes), Length: indexEntryBytes,
			What: fmt.Sprintf("offset %d at %d", entry.Offset, entry.Pos),
		})
	}
	for i, a := range x.aborted {
		visit(Item{
			Offset: int64(indexHeaderBytes + len(x.entries)*indexEntryBytes + i*abortedBytes), Length: abortedBytes,
			What: fmt.Sprintf("aborted transaction of producer %d, offsets %d to %d", a.ProducerID, a.First, a.Marker),
		})
	}
	item.What = fmt.Sprintf("index of segment %d with %d bytes, sum %08x", e.Base, e.Bytes, e.Sum)
	visit(*item)
}

func inspectRecord(p []byte, name string, item *Item, visit func(Item)) {
	id, _ := recordFormat.ID(name)
	c, err := parseCheckpoint(unpadded(p))
	if err == nil && c.id != id {
		err = fmt.Errorf("%w: its content is checkpoint %d", ErrDamaged, c.id)
	}
	if item.Err = err; err != nil {
		item.What = "checkpoint record"
		visit(*item)
		return
	}
	s := &c.state
	visit(Item{Length: checkpointHeaderBytes, What: fmt.Sprintf(
		"checkpoint %d of replica %d at index %d in term %d, offsets %d to %d, generation %d, installed %t, settings %+v",
		c.id, c.replica, s.index, s.term, s.start, s.end, c.generation, c.installed, s.settings)})
	at := int64(checkpointHeaderBytes)
	if c.version() != checkpointVersion {
		at = inspectCompaction(&c, at, visit)
	}
	for _, e := range c.segments {
		visit(Item{Offset: at, Length: int64(extentSize(c.version())), What: fmt.Sprintf("segment %s of offsets %d to %d, %d bytes, sum %08x", e.fileName(), e.Base, e.End, e.Bytes, e.Sum)})
		at += int64(extentSize(c.version()))
	}
	for _, t := range s.terms {
		visit(Item{Offset: at, Length: termStartBytes, What: fmt.Sprintf("term %d begins at offset %d", t.Term, t.Start)})
		at += termStartBytes
	}
	at = inspectProducers(&c, at, visit)
	visit(Item{Offset: at, Length: int64(len(c.meta)), What: fmt.Sprintf("%d bytes of meta", len(c.meta))})
}

// inspectCompaction visits the state of compaction of an undamaged checkpoint. This state begins at
// position `at` of the checkpoint's file. The result is the position after the state.
func inspectCompaction(c *checkpoint, at int64, visit func(Item)) int64 {
	s := &c.state.compaction
	visit(Item{Offset: at, Length: unfinishedAt - checkpointHeaderBytes, What: fmt.Sprintf("compacted up to offset %d, plan %+v, round %+v", s.clean, s.plan, s.round)})
	at += unfinishedAt - checkpointHeaderBytes
	if n := int64(len(c.unfinished)); n > 0 {
		visit(Item{Offset: at, Length: n, What: "compactions whose new segments were not on this disk yet"})
		at += n
	}
	return at
}

// inspectProducers visits the producer table of an undamaged checkpoint. The table begins at position
// `at` of the checkpoint's file. The result is the position after the table.
func inspectProducers(c *checkpoint, at int64, visit func(Item)) int64 {
	table, err := c.table()
	if err != nil {
		panic("wal: the checkpoint's producer table was good and is not: " + err.Error())
	}
	end := at + int64(len(c.producers))
	header := Item{Offset: at, Length: producer.HeaderBytes, What: fmt.Sprintf("%d producers at log time %d ms", table.Len(), table.TimeMs())}
	packed := table.Told() > 0 // the producers have no places of their own
	if packed {
		header.Length, header.What = end-at, fmt.Sprintf("%s, open transactions %+v", header.What, table.Transactions())
	}
	visit(header)
	at += header.Length
	for _, s := range table.States() {
		n := int64(s.EncodedBytes())
		if packed {
			n = 0
		}
		visit(Item{Offset: at, Length: n, What: fmt.Sprintf(
			"producer %d in epoch %d, %d batches, the last one with sequence %d at offset %d, at log time %d ms",
			s.ProducerID, s.Epoch, s.Batches, s.LastSequence, s.LastOffset, s.LastTimeMs)})
		at += n
	}
	if at < end {
		visit(Item{Offset: at, Length: end - at, What: fmt.Sprintf("open transactions %+v", table.Transactions())})
	}
	return end
}
