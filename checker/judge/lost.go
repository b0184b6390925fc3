package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Group is a raft group with all copies of its data.
type Group struct {
	ID     env.GroupID
	Copies []Copy // one for each voter

	// Batches has the batches of the log's model, in the order of their offsets. It is nil if there is no model. Below
	// CompactedTo, the files may have other batches.
	Batches     []logmodel.Batch
	CompactedTo int64
}

// Copy is a replica and its disk.
type Copy struct {
	Node     env.NodeID
	Disk     world.Disk
	Segments []wal.SegmentInfo       // nil if the replica's log is not open
	Status   *engine.PartitionStatus // nil if the node does not serve
	End      *int64                  // where the log would end with all entries of its journal; nil if unknown
	Saved    Offsets                 // of the log in its newest checkpoint; empty if unknown

	Blank       bool // the disk was lost, and the new one is not formatted yet
	Reformatted bool // the disk was lost, and the new one was formatted
	Damaged     bool // the replica may have lost data
	Fenced      bool // the node does not use the replica, because its data may be damaged
}

// Offsets is a range of offsets that includes Start, but not End.
type Offsets struct{ Start, End int64 }

// Unrecoverable returns a proof that no correct system could recover the group, or "" if there is none. The
// proof uses the damage that the disk models have recorded, and replicas that could not be replaced
// after such damage.
//
// Two kinds of loss are final. First, a replica that may have forgotten an acknowledged entry or a
// vote must not take part in its group any more. It can be replaced only if the other replicas have
// a quorum. Second, a batch cannot be recovered if no replica has it whole.
func (g *Group) Unrecoverable() string {
	if proof := g.quorumLost(); proof != "" {
		return proof
	}
	return g.LostBatch(0, math.MaxInt64)
}

// quorumLost returns a proof that a group has lost its quorum, or "" if it has not. A replica
// counts towards the quorum only if it remembers all its votes and all entries that it
// acknowledged.
func (g *Group) quorumLost() string {
	var why []string
	for _, r := range g.Copies {
		if wound := r.whyForgotten(); wound != "" {
			why = append(why, fmt.Sprintf("node %d: %s", r.Node, wound))
		}
	}
	whole, quorum := len(g.Copies)-len(why), len(g.Copies)/2+1
	if whole >= quorum {
		return ""
	}
	return fmt.Sprintf("group %d needs %d undamaged replicas and has %d (%s)", g.ID, quorum, whole, strings.Join(why, "; "))
}

// whyForgotten returns why a replica may have forgotten a vote or an acknowledged entry, or "" if
// it remembers all of them. Votes and entries are in the journal. Any damage to the journal counts,
// because it is not known which replica the damaged bytes belonged to.
func (c *Copy) whyForgotten() string {
	switch {
	case c.Blank:
		return "its disk was lost"
	case c.Reformatted && c.Status != nil && c.Status.State != engine.StateServing:
		return "its disk was lost, and it has not received a fresh id"
	case c.Damaged && c.Status != nil && notFullMember(c.Status):
		return "it has no fresh id or no vote yet"
	case c.Damaged && c.Fenced:
		// The loop below looks for damage to the journal. It may miss the damage for which the replica
		// was fenced, because the journal file may have been recycled since.
		return "it was fenced after damage to its disk"
	}
	for _, d := range c.Disk.Damaged() {
		if area, _ := schedule.AreaOf(d.Name); area == schedule.AreaJournal {
			return Describe(d)
		}
	}
	return ""
}

// notFullMember reports whether a replica is not a full member yet. Only a
// quorum of the other members can make it a full member.
func notFullMember(s *engine.PartitionStatus) bool {
	return s.Learner || s.State == engine.StateAsking || s.State == engine.StateAdopting || s.State == engine.StateFenced
}

// Describe describes damage to a disk.
func Describe(d diskmodel.Damage) string {
	if d.N == 0 {
		return fmt.Sprintf("%s of %s", d.Kind, d.Name)
	}
	return fmt.Sprintf("%s in %s at %d", d.Kind, d.Name, d.Off)
}

// LostBatch looks for a batch that no replica of a group has whole any more, because each of them is
// damaged there or has never got it. It returns a text that names the batch and the damage, or "" if there is
// none. It looks only at segments with offsets from `from` up to, but not including, `end`.
//
// Replicas may be damaged in different batches of a segment. This is no loss, because each batch is then
// whole on some disk.
func (g *Group) LostBatch(from, end int64) string {
	if !slices.ContainsFunc(g.Copies, func(c Copy) bool { return c.Blank || c.Damaged || len(c.Disk.Damaged()) > 0 }) {
		return ""
	}
	for _, s := range g.Segments() {
		if s.Base >= end || s.End <= from {
			continue
		}
		if proof := g.lostIn(s); proof != "" {
			return fmt.Sprintf("group %d has lost %s", g.ID, proof)
		}
	}
	return ""
}

// Segments returns the segments of the longest log that is open, and those that only a log has which cannot be opened.
// These are found by their files, so their size is unknown. The last one ends with the newest checkpoint, because later
// batches are in the journal.
func (g *Group) Segments() (segments []wal.SegmentInfo) {
	var end, saved int64
	for _, r := range g.Copies {
		if s := r.Segments; len(s) > 0 && (segments == nil || s[len(s)-1].End > end) {
			segments = s
			end = s[len(s)-1].End
		}
		if len(r.Segments) == 0 && r.whyForgotten() == "" {
			saved = max(saved, r.Saved.End)
		}
	}
	bases := g.basesOfFiles()
	if last := len(segments) - 1; last >= 0 {
		if saved <= end || end < g.CompactedTo { // a compacted log has other files than one that lags
			return segments
		}
		bases = slices.DeleteFunc(bases, func(base int64) bool { return base < end || base >= saved })
		bases = slices.Compact(slices.Insert(bases, 0, segments[last].Base))
		segments = slices.Clip(segments[:last])
	}
	for i, base := range bases {
		s := wal.SegmentInfo{Base: base, End: saved, Bytes: math.MaxInt64}
		if i+1 < len(bases) {
			s.End = bases[i+1]
		}
		segments = append(segments, s)
	}
	return segments
}

// basesOfFiles returns the base offsets of the segments that some disk has or has lost, in ascending order. It leaves
// out lost ones that a compaction may have replaced.
func (g *Group) basesOfFiles() (bases []int64) {
	for _, r := range g.Copies {
		names := slices.Clip(r.Disk.Files())
		for _, d := range r.Disk.Damaged() {
			if d.Kind == diskmodel.KindLostEntry && schedule.BaseOf(d.Name) >= g.CompactedTo {
				names = append(names, d.Name)
			}
		}
		for _, name := range names {
			if area, group := schedule.AreaOf(name); area == schedule.AreaSegment && group == g.ID {
				bases = append(bases, schedule.BaseOf(name))
			}
		}
	}
	slices.Sort(bases)
	return slices.Compact(bases)
}

// lostIn returns the first batch of a segment that every replica lacks, or "".
func (g *Group) lostIn(s wal.SegmentInfo) string {
	copies := make([]segmentFile, len(g.Copies))
	for i, r := range g.Copies {
		copies[i] = r.segmentFile(g.ID, s.Base)
	}
	for pos, next := int64(0), s.Base; pos < s.Bytes && next < s.End; {
		whole, proof := batchOnAny(copies, pos, next)
		if proof != "" {
			return proof
		}
		if whole.Bytes > 0 {
			pos, next = pos+int64(whole.Bytes), whole.NextOffset()
			continue
		}
		// A replica may have this batch only in its journal. A later one can be lost all the same.
		i := slices.IndexFunc(g.Batches, func(b logmodel.Batch) bool { return b.Base == next })
		if i < 0 || next < g.CompactedTo || g.Batches[i].Control { // the model does not know the length of a marker
			return ""
		}
		pos += int64(g.Batches[i].Bytes)
		next = g.Batches[i].Next
	}
	return ""
}

// batchOnAny returns the header of the batch at the position pos if a replica has it whole, or else a proof that none
// has. Both are empty if what a replica has there is unknown, or wrong without damage to its disk.
func batchOnAny(copies []segmentFile, pos, offset int64) (whole record.Header, proof string) {
	var why []string
	for _, f := range copies {
		h, damage := f.batch(pos, offset)
		if h.Bytes > 0 {
			return h, ""
		}
		if damage != "" && f.copy.needsNoFileFor(offset) {
			damage = cmp.Or(f.copy.whyForgotten(), f.copy.endsBefore(offset))
		}
		if damage != "" {
			why = append(why, fmt.Sprintf("node %d: %s", f.copy.Node, damage))
		}
	}
	if len(why) < len(copies) {
		return record.Header{}, ""
	}
	proof = fmt.Sprintf("the batch at offset %d, because no disk has it whole (%s)", offset, strings.Join(why, "; "))
	return record.Header{}, proof
}

// segmentFile is a replica's file of a segment.
type segmentFile struct {
	copy    *Copy
	name    string
	content []byte
	// If there is no file, these say which damage has removed it. They are "" if there is no such damage.
	forgotten, nameLost string
}

func (c *Copy) segmentFile(id env.GroupID, base int64) segmentFile {
	f := segmentFile{copy: c}
	isIt := func(name string) bool {
		area, group := schedule.AreaOf(name)
		return area == schedule.AreaSegment && group == id && schedule.BaseOf(name) == base
	}
	for _, name := range c.Disk.Files() {
		if isIt(name) {
			f.name = name
		}
	}
	for _, s := range c.Segments {
		if s.Base == base {
			f.name = s.Name // there may be older files of the same segment
		}
	}
	if f.name != "" {
		f.content, _ = c.Disk.ReadRaw(f.name)
		return f
	}
	f.forgotten = c.whyForgotten()
	for _, d := range c.Disk.Damaged() {
		if d.Kind == diskmodel.KindLostEntry && isIt(d.Name) {
			f.nameLost = Describe(d)
		}
	}
	return f
}

// batch returns the header of the batch at the position pos, if the batch is whole. If not, it
// returns why: the disk is damaged, or the replica is behind. Without such a reason, both results are empty.
func (f *segmentFile) batch(pos, next int64) (record.Header, string) {
	if pos >= int64(len(f.content)) {
		return record.Header{}, cmp.Or(f.nameLost, f.forgotten, f.damage(pos, 1), f.copy.endsBefore(next))
	}
	if damage := f.damage(pos, record.HeaderBytes); damage != "" {
		return record.Header{}, damage
	}
	rest := f.content[pos:]
	h, err := record.ParseHeader(rest)
	if err != nil || h.BaseOffset < next {
		return record.Header{}, ""
	}
	if damage := f.damage(pos, int64(h.Bytes)); damage != "" || h.Bytes > len(rest) {
		return record.Header{}, damage
	}
	if _, err := record.ValidateCompacted(rest[:h.Bytes]); err != nil {
		return record.Header{}, ""
	}
	return h, ""
}

// needsNoFileFor reports whether the log is not open, and its checkpoint does not have an offset. Damage to a segment
// proves nothing then: earlier batches were deleted, and later ones are in the journal.
func (c *Copy) needsNoFileFor(offset int64) bool {
	return len(c.Segments) == 0 && (offset < c.Saved.Start || offset >= c.Saved.End)
}

// endsBefore says so if neither the replica's log nor its journal has reached an offset, and returns "" otherwise.
func (c *Copy) endsBefore(offset int64) string {
	if c.End != nil && *c.End <= offset {
		return fmt.Sprintf("its entries end at offset %d", *c.End)
	}
	return ""
}

// damage describes the damage to n bytes at the position pos.
func (f *segmentFile) damage(pos, n int64) string {
	for _, d := range f.copy.Disk.Damaged() {
		if d.Name == f.name && d.N > 0 && d.Off < pos+n && pos < d.Off+d.N {
			return Describe(d)
		}
	}
	return ""
}
