package wal

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// extent describes a segment in a checkpoint. A segment holds at least one batch. It begins at the
// offset at which the previous segment ends.
type extent struct {
	Base     int64  // offset of the first record
	End      int64  // offset after the last record
	Bytes    int64  // length of the file
	Interval int64  // Settings.IndexIntervalBytes when the segment began
	MaxTime  int64  // largest timestamp of its batches, ms since the Unix epoch
	Sum      uint32 // CRC32C of all its bytes
	// Generation is a number in the file's name, so that a new file does not replace one that is in
	// use. Replicas may have the same segment with different generations.
	Generation uint32
	// Compacted is true if compaction has written the segment. Offsets may then be missing, because
	// their records were removed. The other records keep their offsets. If offsets are missing
	// before a batch, the index entry of the batch has the first missing offset instead of the
	// batch's base offset. So a search for any of the missing offsets finds this batch.
	Compacted bool
	// Aborts is 1 plus the lowest offset that a marker in this segment aborts. It is 0 if there is no such
	// marker, and in compacted segments.
	Aborts int64
}

// same reports whether e and o describe segments with equal bytes.
func (e extent) same(o extent) bool {
	e.Generation = o.Generation
	return e == o
}

// segment is one file of whole batches, in offset order. Only the last segment of the log grows. It
// is called active, and the others are sealed.
//
// Invariants:
//  1. `issued` <= Bytes. The bytes from the position `issued` on are only in memory, in the newest
//     chunk of the log's tail.
//  2. The bytes before the position `issued` are in the file, or their write is under way, or they
//     are in the list `waiting`, oldest first. While this list is not empty, only its first piece
//     is being written.
//  3. The field `index` covers the whole segment, except for the part that the field `unloaded`
//     describes. For a sealed segment that was not read lately, `index` is nil.
type segment struct {
	extent
	file         *handle
	index        *index
	intact       *index // of the batches that readAround has found; nil unless ReadAround was called
	times        times
	unloaded     *extent  // part at the beginning for which `index` has no entries; nil if there is none
	hasIndexFile bool     // there is a file with the index
	indexWaits   []func() // wake the readers that wait while another one loads the index; nil if none does that
	hopeless     hopeless // the last failure of indexAround

	issued       int64   // number of bytes that were given to the disk, whether they are written already or not
	waiting      []piece // writes that failed because the disk is full, and the later writes behind them
	retrying     bool    // the first write in `waiting` is being tried again
	issuedAtSync int64   // value of `issued` at the last sync; used only in logs without a journal
	zeroed       int64   // the file has zeros up to this position, or they are being written

	old      bool          // the segment existed already when this process opened the log
	addedAt  time.Duration // monotonic time at which this process created or loaded the segment
	begunBy  uint64        // index of the entry that began the segment; 0 if the segment was loaded
	verified bool          // this process has read all bytes of the segment and found no damage
	marked   bool          // a file marks the segment as being repaired (repair_marks.go)
	repairs  int           // how often damaged bytes were replaced

	// standIns are the old segments that this compacted segment replaces. Readers use them until
	// the new file is on this disk. After that, standIns is nil (swap.go).
	standIns   []*segment
	job        *compactionJob // the compaction that writes the file of this segment; nil once it has ended
	missing    bool           // this replica could not write the file, and has to fetch it
	bequeathed bool           // its files now belong to a newer segment; see Log.inherit
	uncut      bool           // the disk had no room to cut its file after the last batch
	unfit      bool           // its file is missing or has the wrong length; see GiveUpMissingBytes
	overlong   bool           // its file has more than the batches that Rebuild has kept
}

// SegmentInfo describes one segment, including bytes that are only in memory.
type SegmentInfo struct {
	Base  int64  // offset of the first record
	End   int64  // offset after the last record
	Bytes int64  // length in bytes
	Name  string // name of the file, relative to the data directory
}

// Segments lists all segments in offset order.
func (l *Log) Segments() []SegmentInfo {
	infos := make([]SegmentInfo, len(l.segments))
	for i, s := range l.segments {
		infos[i] = SegmentInfo{Base: s.Base, End: s.End, Bytes: s.Bytes, Name: s.file.name}
	}
	return infos
}

// segmentAt returns the segment that covers `offset`, or nil if there is none.
func (l *Log) segmentAt(offset int64) *segment {
	i, found := slices.BinarySearchFunc(l.segments, offset, func(s *segment, at int64) int {
		return cmp.Compare(s.Base, at)
	})
	if !found {
		i--
	}
	if i < 0 || offset >= l.segments[i].End {
		return nil
	}
	return l.segments[i]
}

// active returns the last segment, or nil if there is none. If it has ended (Sealed), it may be a compacted one.
func (l *Log) active() *segment {
	if len(l.segments) == 0 {
		return nil
	}
	return l.segments[len(l.segments)-1]
}

// roll seals the active segment and begins the next one.
func (l *Log) roll() *segment {
	l.flush()
	l.rollNext, l.state.compaction.sealed = false, false
	l.ages.begin()
	if s := l.active(); s != nil {
		if s.unloaded == nil {
			// If there is an index file, it was written for an earlier checkpoint and may lack the
			// newest entries. So the next checkpoint must write it again.
			s.hasIndexFile = false
		}
		if l.cfg.Alone {
			l.cut(s)
		}
	}
	s := l.newSegment(extent{
		Base: l.state.end, End: l.state.end, Interval: l.state.settings.IndexIntervalBytes,
		MaxTime: math.MinInt64, Generation: l.generation,
	})
	s.index, s.begunBy = &index{}, l.state.index
	s.file.create = true
	l.segments = append(l.segments, s)
	return s
}

func (l *Log) newSegment(e extent) *segment {
	return &segment{extent: e, file: l.newHandle(e), addedAt: l.env.Clock.Monotonic()}
}

func (l *Log) newHandle(e extent) *handle {
	return &handle{log: l, name: l.store.Path(e.fileName())}
}

func (e extent) fileName() string { return logicalName(e.Base) + generationSuffix(e.Generation) }

// manifestName returns the name of the segment in the manifest of a snapshot and in transfers. The
// name has no generation, because generations differ between replicas. The name of a compacted
// segment also has its checksum, because an older segment with other bytes may begin at the same
// offset.
func (e extent) manifestName() string {
	if e.Compacted {
		return fmt.Sprintf("%020d.compacted.%08x", e.Base, e.Sum)
	}
	return logicalName(e.Base)
}

func (e extent) indexFile() string { return indexName(e.Base) + generationSuffix(e.Generation) }

// The names of segments and indexes end in their generation. Each snapshot that is installed begins
// a new generation, so its files never replace files that the log still uses. Manifests use the
// names without the generation.

func logicalName(base int64) string { return padded(base) + ".log" }

func indexName(base int64) string { return padded(base) + ".index" }

// padded returns an offset with twenty digits. It avoids package fmt, because the simulator names segments very often.
func padded(base int64) string {
	const zeros = "00000000000000000000"
	digits := strconv.FormatInt(base, 10)
	return zeros[len(digits):] + digits
}

func generationSuffix(generation uint32) string {
	if generation == 0 {
		return ""
	}
	return fmt.Sprintf(".%08x", generation)
}

// parseSegmentName reads the name of a segment or index file.
func parseSegmentName(name string) (base int64, generation uint32, ok bool) {
	number, rest, _ := strings.Cut(name, ".")
	kind, suffix, _ := strings.Cut(rest, ".")
	base, err := strconv.ParseInt(number, 10, 64)
	if err != nil || base < 0 {
		return 0, 0, false
	}
	g := uint64(0)
	if suffix != "" {
		if g, err = strconv.ParseUint(suffix, 16, 32); err != nil {
			return 0, 0, false
		}
	}
	made := logicalName(base)
	if kind == "index" {
		made = indexName(base)
	}
	return base, uint32(g), name == made+generationSuffix(uint32(g))
}
