package logmodel

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
)

// compaction is what the model knows about the compactions of a log.
type compaction struct {
	plan  plan
	cover []covered
	last  uint64 // index of the command that ended the last compaction
	clean int64  // offset up to which the log was compacted last
	exact bool   // the model knows exactly which records the last compaction has left
	// Tombstones below the offset doubted may have outlived their plan. They stay until another plan names them.
	doubted int64
}

// plan is a command that begins a compaction of the log below the offset `end`.
type plan struct {
	index        uint64 // 0 if no compaction is planned
	end, deleted int64  // tombstones below `deleted` are removed
	nowMs        int64
	shares       uint32 // number of plans among which the keys are divided
	empties      bool   // the last record may be removed, too
}

// covered says when the log below an offset was first compacted.
type covered struct{ end, atMs int64 }

func (c *compaction) cancel() { c.plan = plan{} }

// PlannedAt reports whether the entry at the index has planned the present compaction.
func (p *Partition) PlannedAt(index uint64) bool { return p.plan.index == index }

// WrongPlan says what is wrong if the entry at the index has planned a compaction. The plan must leave alone records
// that are younger than minLagMs, and remove only tombstones that an earlier compaction has found keepsMs ago. Plans
// contain the latest possible time, so wrong clocks are no excuse for the removal of tombstones. But while nodes doubt the
// time, a plan may contain records that are too young without being noticed here.
func (p *Partition) WrongPlan(index uint64, keepsMs, minLagMs int64) string {
	c := &p.plan
	if !p.PlannedAt(index) {
		return ""
	}
	if largest, untimed := p.Largest(p.start, c.end); minLagMs > 0 && !p.Excuses.Excuses(checker.Compaction, untimedRecords, untimed) &&
		largest != math.MinInt64 && largest > c.nowMs-minLagMs {
		return fmt.Sprintf("a plan to compact the log up to %d, where a record is only %d ms old", c.end, c.nowMs-largest)
	}
	if c.deleted == 0 {
		return ""
	}
	if !slices.ContainsFunc(p.cover, func(one covered) bool { return one.end >= c.deleted && c.nowMs-one.atMs >= keepsMs }) {
		return fmt.Sprintf("a plan at %d ms to remove the tombstones below %d, which no compaction has found %d ms earlier", c.nowMs, c.deleted, keepsMs)
	}
	return ""
}

func (p *Partition) plans(index uint64, body []byte) (wrong string) {
	if len(body) != 1+3*8+2*4 {
		return fmt.Sprintf("a plan of %d bytes", len(body))
	}
	next := plan{
		index: index, end: number(body[1:]), deleted: number(body[9:]), nowMs: number(body[17:]),
		shares: binary.LittleEndian.Uint32(body[29:]),
	}
	if next.end <= 0 || next.end > p.Decided() || next.shares == 0 {
		return fmt.Sprintf("a plan to compact the log up to %d, whose transactions have ended up to %d, in %d parts", next.end, p.Decided(), next.shares)
	}
	if next.deleted == math.MaxInt64 {
		next.deleted = next.end
		next.empties = true
	}
	p.plan = next
	return ""
}

// swap executes the command that ends a compaction. It marks the records that are not in the log any
// more. The command is for nothing if its plan was cancelled meanwhile.
func (p *Partition) swap(index uint64, body []byte) (wrong string) {
	const header, each = 1 + 8 + 1 + 4, 4*8 + 4
	if len(body) < header+each || (len(body)-header)%each != 0 {
		return fmt.Sprintf("the end of a compaction with %d bytes", len(body))
	}
	if c := &p.plan; c.index == 0 || uint64(number(body[1:])) != c.index || number(body[len(body)-each+8:]) != c.end {
		return ""
	}
	done := p.plan
	p.cancel()
	p.last = index
	p.clean = done.end
	p.exact = done.shares == 1 && done.deleted >= p.doubted
	if !p.exact {
		p.doubted = max(p.doubted, done.deleted)
	}
	p.cover = append(p.cover, covered{done.end, done.nowMs})
	tombstones := p.remove(index, number(body[header:]), &done)
	if p.Excuses.Excuses(logState, partialCompaction, !p.exact) {
		return ""
	}
	if says := body[9] == 1; says != tombstones {
		return fmt.Sprintf("the end of a compaction that says whether tombstones are left: %v instead of %v", says, tombstones)
	}
	for at := header; at < len(body); at += each {
		base, end, says := number(body[at:]), number(body[at+8:]), number(body[at+24:])
		if largest, untimed := p.Largest(base, end); says != largest && largest != math.MinInt64 && !p.Excuses.Excuses(logState, untimedRecords, untimed) {
			return fmt.Sprintf("a compacted segment from %d to %d whose largest timestamp is %d instead of %d", base, end-1, says, largest)
		}
	}
	return ""
}

// remove marks the records that the compaction removes. These are all records with a newer one of the same
// key, those without a key, tombstones that are old enough, aborted records and markers. The last record
// stays unless the plan says otherwise, and its whole batch if that is aborted. The result
// says whether tombstones stay, at or after the offset `from`, that a later compaction has to remove.
func (p *Partition) remove(index uint64, from int64, c *plan) (tombstones bool) {
	newest := map[string]int64{}
	end, last := p.from(c.end), c.end-1
	if i := slices.IndexFunc(p.batches, func(b Batch) bool { return b.Next == c.end }); i >= 0 && p.FateAt(last) == Aborted {
		last = p.batches[i].Base
	}
	for i := range p.records[:end] {
		if r := &p.records[i]; r.removed == 0 && r.Keyed && !r.fate.hidden() {
			newest[r.Key] = r.Offset
		}
	}
	for i := range p.records[:end] {
		r := &p.records[i]
		needed := !r.fate.hidden() && r.Keyed && newest[r.Key] == r.Offset && (!r.Tombstone || r.Offset >= c.deleted)
		switch {
		case r.removed != 0:
		case needed:
			tombstones = tombstones || r.Tombstone && r.Offset >= from
		case r.Offset < last, c.empties && !r.fate.hidden():
			r.removed = index
		}
	}
	return tombstones
}

// Compacted returns the offset up to which the log was compacted last, and the index of the command that
// ended this compaction.
func (p *Partition) Compacted() (end int64, index uint64) { return p.clean, p.last }

// Tombstone reports whether the log still has a tombstone below an offset.
func (p *Partition) Tombstone(below int64) bool {
	for _, r := range p.between(p.start, below) {
		if r.Tombstone && r.Keyed && r.removed == 0 && !r.fate.hidden() {
			return true
		}
	}
	return false
}

// Leaves compares the batches that a compaction has written with the records that it must leave. The
// batches begin at the offset `from`. It returns the first difference, or "".
func (p *Partition) Leaves(from int64, batches []byte) string {
	all, err := p.reader.Read(batches)
	if err != nil {
		return err.Error()
	}
	var found []Record
	for i := range all {
		found = append(found, all[i].Records...)
	}
	for _, r := range p.between(from, p.clean) {
		there := len(found) > 0 && found[0].Offset == r.Offset
		switch {
		case there && !found[0].same(&r):
			return fmt.Sprintf("the record at offset %d has changed", r.Offset)
		case there && r.removed != 0 && !p.Excuses.Excuses(checker.Compaction, partialCompaction, !p.exact):
			return fmt.Sprintf("the record at offset %d with the key %q is still there, although the key has a newer one", r.Offset, r.Key)
		case !there && r.removed == 0:
			return fmt.Sprintf("the record at offset %d is gone, although it is the newest one with the key %q", r.Offset, r.Key)
		}
		if there {
			found = found[1:]
		}
	}
	if len(found) > 0 {
		return fmt.Sprintf("there is a record at offset %d, which is not in the log", found[0].Offset)
	}
	return ""
}

// same reports whether two records are equal, wherever they are.
func (r *Record) same(o *Record) bool {
	return r.Offset == o.Offset && r.TimeMs == o.TimeMs && r.Key == o.Key && r.Keyed == o.Keyed && r.Tombstone == o.Tombstone &&
		r.Content == o.Content && r.epoch == o.epoch
}
