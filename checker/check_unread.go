package checker

// incomplete reports whether a partition has lost a part of its log, which excuses most oracles.
func (j *judge) incomplete(p *partition) (lost bool) {
	for _, oracle := range logIncomplete.Oracles {
		lost = j.excuses.Excuses(oracle, logIncomplete, len(p.log.Unread) > 0)
	}
	return lost
}

// unread judges a partition that has lost a part of its log for good. The remaining records must be
// in order, in whole batches and not duplicated. Every acknowledged record must be there or be reported as lost. All clients must have
// seen the same value at an offset. Linearizability cannot be judged without the lost part.
func (j *judge) unread(p *partition, complete bool) {
	j.unreadGaps(p)
	j.written(p, complete)
	j.acknowledged(p)
	for _, o := range p.fetches {
		j.contiguous(p, o)
	}
	j.seen(p)
}

// unreadGaps checks that the agreed log has no gaps, except at offsets that were reported as lost
// (Log.Unread).
func (j *judge) unreadGaps(p *partition) {
	next := p.log.StartOffset
	for i := range p.log.Records {
		j.checked[oGaplessOffsets]++
		r := &p.log.Records[i]
		for next < r.Offset && j.excused(oGaplessOffsets, recordsReportedLost, p.log.lost(next)) {
			next++
		}
		if r.Offset != next {
			j.fail(oGaplessOffsets, Violation{}, "%v: the agreed log has offset %d where offset %d is expected, which was not reported as lost", p.key, r.Offset, next)
		}
		next = r.Offset + 1
	}
}

// lost reports whether the record at an offset was reported as lost.
func (l *Log) lost(offset int64) bool {
	for _, u := range l.Unread {
		if offset >= u.Base && offset < u.End {
			return true
		}
	}
	return false
}
