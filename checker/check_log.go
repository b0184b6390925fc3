package checker

// gapless checks that the offsets of the agreed log have no gaps, except in its compacted part.
func (j *judge) gapless(p *partition) {
	next := p.log.StartOffset
	for i := range p.stored {
		j.checked[oGaplessOffsets]++
		r := &p.stored[i]
		if r.Offset < next || r.Offset > next && r.Offset > p.log.CompactedTo {
			j.fail(oGaplessOffsets, Violation{}, "%v: the agreed log has offset %d where offset %d is expected", p.key, r.Offset, next)
		}
		next = r.Offset + 1
	}
}

// written checks that each batch in the log is complete, and that the log has no more copies of a
// batch than the client's attempts can explain. If `complete` is true, it also checks that clients
// produced all records of the agreed log. It always fills p.copies, which later checks use.
func (j *judge) written(p *partition, complete bool) {
	count := make(map[*Op]int, len(p.produces))
	for i := range p.log.Records {
		r := &p.log.Records[i]
		by, ok := p.owners[r.Value]
		if !ok {
			if complete {
				j.checked[oAbortedRead]++
				j.fail(oAbortedRead, Violation{}, "%v: no client produced the record %q at offset %d", p.key, r.Value, r.Offset)
			}
			continue
		}
		j.checked[oDuplicate]++
		if !p.wholeAt(by, r.Offset) {
			j.object(oLinearizability, by.op, "%v: produce %d of client %d: its record %q is at offset %d without the rest of its batch", p.key, by.op.Seq, by.op.Client, r.Value, r.Offset)
			continue
		}
		if by.place == 0 || r.Offset-int64(by.place) < p.log.StartOffset && r.Offset == p.log.StartOffset {
			count[by.op]++
			p.copies = append(p.copies, placed{by.op, r.Offset - int64(by.place)})
		}
	}
	for _, o := range p.produces {
		n := count[o]
		if end := o.Offset + int64(len(o.Values)); o.Outcome == OK && end <= p.log.StartOffset {
			p.copies = append(p.copies, placed{o, o.Offset}) // the batch was acknowledged, so it was in the log before its deletion
			n++
		}
		j.copies(p, o, n)
	}
}

// wholeAt reports whether the record at an offset has the same neighbours in the log as in its
// batch. The parameter `by` names the batch and the record's place in it. The previous record is not
// checked if it was deleted.
func (p *partition) wholeAt(by owner, offset int64) bool {
	prev, prevOK := p.at(offset - 1)
	next, nextOK := p.at(offset + 1)
	v, i := by.op.Values, by.place
	if i > 0 && offset > p.log.StartOffset && (!prevOK || prev != v[i-1]) {
		return false
	}
	return i == len(v)-1 || nextOK && next == v[i+1]
}

// copies checks n, the number of copies of a batch in the log. The outcome of the produce must
// allow this number. For example, a failed produce allows no copy.
func (j *judge) copies(p *partition, o *Op, n int) {
	if o.outcome() == Failed {
		j.checked[oAbortedRead]++
		if n > 0 {
			j.object(oAbortedRead, o, "%v: produce %d of client %d failed (code %d), but its value %q is in the agreed log", p.key, o.Seq, o.Client, o.Code, o.Values[0])
		}
		return
	}
	if n > o.copies() {
		j.object(oDuplicate, o, "%v: produce %d of client %d: its value %q is in the log %d times, but %s", p.key, o.Seq, o.Client, o.Values[0], n, o.copiesText())
	}
}

// acknowledged checks that every acknowledged batch is in the log at its acknowledged offset.
func (j *judge) acknowledged(p *partition) {
	for _, o := range p.produces {
		if o.Outcome != OK {
			continue
		}
		holds, end := p.holds(o, o.Offset), o.Offset+int64(len(o.Values))
		if holds && (j.removed(oLostWrite, p, o.Offset, end) || j.excused(oLostWrite, recordsReportedLost, p.log.lost(o.Offset))) {
			continue
		}
		if j.checked[oLostWrite]++; !holds {
			j.lost(p, o)
		}
	}
}

// lost adds a violation for an acknowledged batch that is not at its offset. The message names the
// first missing value.
func (j *judge) lost(p *partition, o *Op) {
	for i, v := range o.Values {
		offset := o.Offset + int64(i)
		got, ok := p.at(offset)
		if offset < p.log.StartOffset || p.log.lost(offset) || ok && got == v {
			continue
		}
		there := "nothing"
		if ok {
			there = "\"" + got + "\""
		}
		if elsewhere, ok := p.find(v); ok {
			j.object(oLostWrite, o, "%v: produce %d of client %d: %q was acknowledged at offset %d, but the agreed log has %s there and the value at offset %d", p.key, o.Seq, o.Client, v, offset, there, elsewhere)
		} else {
			j.object(oLostWrite, o, "%v: produce %d of client %d: %q was acknowledged at offset %d, but the agreed log has %s there and does not have the value", p.key, o.Seq, o.Client, v, offset, there)
		}
		return
	}
}
