package checker

// fetched checks the answers to fetches. The records must be those of the agreed log, include the
// requested offset, have no gaps and be below the high watermark. The high watermark of a fetch
// that is not linearizable may be old, but it must not be beyond the end of the agreed log.
func (j *judge) fetched(p *partition) {
	for _, o := range p.fetches {
		j.contiguous(p, o)
		j.watermark(p, o)
		for _, r := range o.Fetched {
			agreed, ok := p.at(r.Offset)
			same := ok && agreed == r.Value
			if (same || r.Offset < p.log.StartOffset) && j.removed(oAbortedRead, p, r.Offset, r.Offset+1) {
				continue
			}
			if j.checked[oAbortedRead]++; same {
				continue
			}
			if _, ok := p.find(r.Value); !ok {
				j.object(oAbortedRead, o, "%v: fetch %d of client %d returned %q at offset %d, which is not in the agreed log", p.key, o.Seq, o.Client, r.Value, r.Offset)
			}
		}
	}
}

// contiguous checks the offsets of one answer. An answer consists of whole batches, so it may begin
// before the requested offset, but must include that offset. Only records that compaction has
// removed may be missing.
func (j *judge) contiguous(p *partition, o *Op) {
	records := o.Fetched
	if len(records) == 0 {
		return
	}
	j.checked[oPollSkip]++
	j.checked[oNonmonotonicPoll]++
	if first := records[0].Offset; first > o.Offset && !p.compactedAway(o.Offset, first) {
		j.object(oPollSkip, o, "%v: fetch %d of client %d requested offset %d, but the answer began at offset %d", p.key, o.Seq, o.Client, o.Offset, first)
	}
	for i := 1; i < len(records); i++ {
		prev, now := records[i-1].Offset, records[i].Offset
		switch {
		case now <= prev:
			j.object(oNonmonotonicPoll, o, "%v: fetch %d of client %d returned offset %d after offset %d", p.key, o.Seq, o.Client, now, prev)
		case now > prev+1 && !p.compactedAway(prev+1, now):
			j.object(oPollSkip, o, "%v: fetch %d of client %d returned offset %d after offset %d", p.key, o.Seq, o.Client, now, prev)
		}
	}
	if last := records[len(records)-1].Offset; last < o.Offset && !p.compactedAway(o.Offset, o.Offset+1) {
		j.object(oNonmonotonicPoll, o, "%v: fetch %d of client %d requested offset %d, but the answer ended at offset %d", p.key, o.Seq, o.Client, o.Offset, last)
	}
}

func (j *judge) watermark(p *partition, o *Op) {
	j.checked[oMonotoneHighWatermark]++
	if o.HighWatermark > p.end {
		j.object(oMonotoneHighWatermark, o, "%v: fetch %d of client %d returned high watermark %d, but the agreed log ends at %d", p.key, o.Seq, o.Client, o.HighWatermark, p.end)
	}
	for _, r := range o.Fetched {
		if r.Offset >= o.HighWatermark {
			j.object(oMonotoneHighWatermark, o, "%v: fetch %d of client %d returned offset %d, but high watermark %d", p.key, o.Seq, o.Client, r.Offset, o.HighWatermark)
			return
		}
	}
}

// sighting is a value that was seen at an offset, and the first operation that returned it.
type sighting struct {
	value string
	op    *Op // nil if the value is from the agreed log
}

// seen checks that an offset always has the same value: in the agreed log, in all acknowledgements
// and in the answers to all fetches.
func (j *judge) seen(p *partition) {
	first := map[int64]sighting{} // for offsets that the agreed log does not have
	see := func(o *Op, offset int64, value string) {
		known := sighting{}
		if agreed, ok := p.at(offset); ok {
			known.value = agreed
		} else if known, ok = first[offset]; !ok {
			first[offset] = sighting{value, o}
			return
		}
		if j.checked[oInconsistentOffsets]++; known.value != value {
			j.inconsistent(p, o, offset, value, known)
		}
	}
	for _, o := range p.produces {
		if o.Outcome == OK {
			for i, v := range o.Values {
				see(o, o.Offset+int64(i), v)
			}
		}
	}
	for _, o := range p.fetches {
		for _, r := range o.Fetched {
			see(o, r.Offset, r.Value)
		}
	}
}

func (j *judge) inconsistent(p *partition, o *Op, offset int64, value string, known sighting) {
	if known.op == nil {
		j.object(oInconsistentOffsets, o, "%v: at offset %d %v %d of client %d saw %q, the agreed log holds %q", p.key, offset, o.Kind, o.Seq, o.Client, value, known.value)
		return
	}
	j.object(oInconsistentOffsets, o, "%v: at offset %d %v %d of client %d saw %q, %v %d of client %d saw %q",
		p.key, offset, o.Kind, o.Seq, o.Client, value, known.op.Kind, known.op.Seq, known.op.Client, known.value)
}
