package checker

import "math"

// TombstoneLimits are the limits for the removal of tombstones from a compacted log. They follow from
// the setting delete.retention.ms and from the times at which compactions have ended. A tombstone must
// stay for a while, so that consumers learn that its key was deleted, and must then be removed.
type TombstoneLimits struct {
	// KeptFromNs is a time. If a tombstone was produced later, compaction must have kept it, unless
	// its key has a newer record. The time includes a tolerance for wrong clocks.
	KeptFromNs int64 `json:"keptFromNs"`
	// GoneBelow is an offset. Compaction must have removed the tombstones below it.
	GoneBelow int64 `json:"goneBelow"`
}

// newestRecord is the record that was appended last with a certain key. Compaction may have removed
// it from the agreed log.
type newestRecord struct {
	LogRecord
	by        owner
	tombstone bool
	older     int64 // offset of the key's previous record in the agreed log, or -1
}

// compaction checks which records compaction has removed. The rules are the guarantees in Kafka's
// documentation, section "Log Compaction": a consumer that reads the whole log gets at least the
// final value of each key. So the newest record of a key must stay. A tombstone is the exception:
// it may be removed once no older record of its key is left. If an older record were left, the
// deleted key would have a value again.
//
// All older records of a key may be removed. Below the offset Log.CleanTo, they must be.
func (j *judge) compaction(p *partition) {
	if p.log.CompactedTo == 0 {
		return
	}
	j.replacedRecords(p)
	var keys []string // in the order in which the log has them
	newest := map[string]newestRecord{}
	for _, r := range p.log.Records {
		by := p.owners[r.Value]
		key, tombstone, ok := by.key()
		if !ok {
			continue
		}
		next := newestRecord{LogRecord: r, by: by, tombstone: tombstone, older: -1}
		if last, known := newest[key]; !known {
			keys = append(keys, key)
		} else if next.older = last.older; !p.compactedAway(last.Offset, last.Offset+1) {
			next.older = last.Offset
		}
		newest[key] = next
	}
	for _, key := range keys {
		r := newest[key]
		limits := p.log.Tombstones
		if limits == nil || j.excused(oCompaction, tombstoneUnacknowledged, r.tombstone && r.by.op.Outcome != OK) {
			limits = &TombstoneLimits{KeptFromNs: math.MaxInt64}
		}
		if r.Offset < p.log.CompactedTo { // compaction has not touched later records
			j.checked[oCompaction]++
		}
		switch {
		case !p.compactedAway(r.Offset, r.Offset+1):
			if r.tombstone && r.older < 0 && r.Offset < limits.GoneBelow {
				j.object(oCompaction, r.by.op, "%v: produce %d of client %d: its record %q at offset %d deleted the key %q, and is still there although delete.retention.ms has passed and the log was compacted again",
					p.key, r.by.op.Seq, r.by.op.Client, r.Value, r.Offset, key)
			}
		case r.tombstone && r.older >= 0:
			j.object(oCompaction, r.by.op, "%v: produce %d of client %d: its record %q at offset %d deleted the key %q, and is gone although the agreed log still has the older record at offset %d",
				p.key, r.by.op.Seq, r.by.op.Client, r.Value, r.Offset, key, r.older)
		case r.tombstone && r.by.op.CallNs > limits.KeptFromNs:
			j.object(oCompaction, r.by.op, "%v: produce %d of client %d: its record %q at offset %d deleted the key %q, and is gone although delete.retention.ms has not passed",
				p.key, r.by.op.Seq, r.by.op.Client, r.Value, r.Offset, key)
		case !r.tombstone && !j.excused(oCompaction, tombstoneUnacknowledged, p.perhapsDeleted(key, r.Offset)):
			j.object(oCompaction, r.by.op, "%v: produce %d of client %d: its record %q at offset %d is the newest one with the key %q, and is gone from the agreed log",
				p.key, r.by.op.Seq, r.by.op.Client, r.Value, r.Offset, key)
		}
	}
}

// replacedRecords looks for records that compaction should have removed.
func (j *judge) replacedRecords(p *partition) {
	last := map[string]int64{} // the offset of each key's previous record
	for _, r := range p.stored {
		by := p.owners[r.Value]
		key, _, ok := by.key()
		if !ok || r.Offset >= p.log.CleanTo {
			continue
		}
		j.checked[oCompaction]++
		if older, known := last[key]; known {
			j.object(oCompaction, by.op, "%v: produce %d of client %d: its record %q at offset %d has the key %q, and the older record at offset %d is still there although the log was compacted",
				p.key, by.op.Seq, by.op.Client, r.Value, r.Offset, key, older)
		}
		last[key] = r.Offset
	}
}

// perhapsDeleted reports whether the record with this key and offset may have been deleted by a
// tombstone that no client has read. This is possible if a produce with an unknown outcome sent
// such a tombstone, and the log has a gap that is large enough for its batch.
func (p *partition) perhapsDeleted(key string, offset int64) bool {
	for _, o := range p.produces {
		known := 0
		for _, i := range o.Tombstones {
			if o.Keys[i] != key || !p.room(offset+1-int64(i), int64(len(o.Values))) {
				continue
			}
			for _, c := range p.copies {
				if c.op == o {
					known++
				}
			}
			if known < o.copies() {
				return true
			}
			break
		}
	}
	return false
}

// room reports whether the log has a gap of at least n records, at or after the offset `from`. In
// such a gap, compaction may have removed a batch that no client has read. A removed record leaves
// no gap if its offset is known, because the method `complete` has put the record back into p.log.
func (p *partition) room(from, n int64) bool {
	next := p.log.StartOffset
	for _, r := range p.log.Records {
		if r.Offset-max(next, from) >= n {
			return true
		}
		next = r.Offset + 1
	}
	return p.log.CompactedTo-max(next, from) >= n
}
