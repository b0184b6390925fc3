package checker

// replicas checks the final replicas of a partition: they must have applied the same entries and
// have equal content.
func (j *judge) replicas(p *partition) {
	all := p.log.Replicas
	for i := 1; i < len(all); i++ {
		j.checked[oConvergence]++
		if first := &all[0]; all[i].AppliedIndex != first.AppliedIndex {
			j.fail(oConvergence, Violation{}, "%v: replica %d applied up to %d, replica %d up to %d", p.key, all[i].Replica, all[i].AppliedIndex, first.Replica, first.AppliedIndex)
		}
		for k := range i {
			j.pair(p, &all[k], &all[i])
		}
	}
}

// pair compares two replicas. If they have the same applied index, their log start offsets,
// fingerprints and segments must be equal, except that one replica may have deleted more of its
// oldest segments. If their applied indexes differ and the log was never compacted, only two rules
// apply: segments with the same base offset and length must have equal bytes, and a replica must
// not have a gap between two of its segments where the other replica has a segment.
func (j *judge) pair(p *partition, a, b *ReplicaDigest) {
	even := a.AppliedIndex == b.AppliedIndex
	if even {
		j.checked[oReplicasEqual]++
		j.checked[oRetention]++
		if a.StartOffset != b.StartOffset {
			j.fail(oRetention, Violation{}, "%v: the logs of replicas %d and %d, which applied up to %d, start at offsets %d and %d", p.key, a.Replica, b.Replica, a.AppliedIndex, a.StartOffset, b.StartOffset)
		}
		if a.Fingerprint != b.Fingerprint {
			j.fail(oReplicasEqual, Violation{}, "%v: replicas %d and %d applied up to %d and have fingerprints %016x and %016x", p.key, a.Replica, b.Replica, a.AppliedIndex, a.Fingerprint, b.Fingerprint)
		}
	}
	if j.excused(oReplicasEqual, recordsCompacted, !even && p.log.CompactedTo > 0) {
		return // the segments may differ, because one replica may have compacted its log less often
	}
	i, k := 0, 0
	for i < len(a.Segments) && k < len(b.Segments) {
		x, y := &a.Segments[i], &b.Segments[k]
		switch {
		case x.Base == y.Base:
			j.segments(p, a, b, x, y, even)
			i, k = i+1, k+1
		case x.Base < y.Base:
			j.lonely(p, b, a, x, k > 0)
			i++
		default:
			j.lonely(p, a, b, y, i > 0)
			k++
		}
	}
	if even && (i < len(a.Segments) && k > 0 || k < len(b.Segments) && i > 0) {
		j.fail(oReplicasEqual, Violation{}, "%v: replicas %d and %d applied up to %d and have %d and %d segments", p.key, a.Replica, b.Replica, a.AppliedIndex, len(a.Segments), len(b.Segments))
	}
}

// segments compares two segments that begin at the same offset. If they have the same length, their
// bytes must be equal. If `even` is true, both replicas have the same applied index, so the lengths
// must be equal, too.
func (j *judge) segments(p *partition, a, b *ReplicaDigest, x, y *SegmentDigest, even bool) {
	if x.Bytes != y.Bytes {
		if even {
			j.checked[oReplicasEqual]++
			j.fail(oReplicasEqual, Violation{}, "%v: segment %d has %d bytes on replica %d and %d on replica %d, which have the same applied index", p.key, x.Base, x.Bytes, a.Replica, y.Bytes, b.Replica)
		}
		return
	}
	j.checked[oReplicasEqual]++
	if x.Sum != y.Sum {
		j.fail(oReplicasEqual, Violation{}, "%v: the %d bytes of segment %d differ on replicas %d and %d", p.key, x.Bytes, x.Base, a.Replica, b.Replica)
	}
}

// lonely judges a segment that only one of two replicas has. If `inside` is true, the other replica
// has segments before and after this one, so the missing segment is a violation. If `inside` is
// false, the other replica may have deleted the segment by retention.
func (j *judge) lonely(p *partition, without, with *ReplicaDigest, s *SegmentDigest, inside bool) {
	if !j.excused(oReplicasEqual, recordsDeleted, !inside) {
		j.checked[oReplicasEqual]++
		j.fail(oReplicasEqual, Violation{}, "%v: replica %d has a segment at offset %d, replica %d has not", p.key, with.Replica, s.Base, without.Replica)
	}
}
