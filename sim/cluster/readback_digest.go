package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// digestAgain limits how often the digests of a group are computed. They are computed again if a
// replica has changed meanwhile, for example because damaged data was repaired.
var digestAgain = int(judge.DigestTime.Limit(0))

// digest returns the digests of a group's replicas, if possible all at the same applied index. It
// omits replicas on broken nodes and replicas that may still be damaged.
func (rd *reader) digest(g *view.Group) []checker.ReplicaDigest {
	c := rd.c
	rd.awaitCompactions(g)
	var all []checker.ReplicaDigest
	for try := 1; try <= digestAgain; try++ {
		all = all[:0]
		still := true
		for _, r := range g.Members {
			if !c.judge.Logs.Comparable(r) {
				continue
			}
			// The cluster may settle while the newest segment of a log is still damaged. If the log
			// begins another segment after that, the digest of the damaged segment is computed from
			// its file. The replica would then seem to differ from the others. So wait until the
			// segment is repaired.
			if try < digestAgain && c.judge.Recovery.Unrepaired(r, r.Host.Status(g.ID)) != "" {
				still = false
				break
			}
			d, err := rd.digestReplica(r)
			if err != nil {
				if proof := c.judge.Recovery.LostBatch(checker.ReplicasEqual, g); proof != "" {
					c.proof = proof
					continue
				}
			}
			if err != nil && try == digestAgain {
				c.found.Violate(checker.ReplicasEqual, fmt.Sprintf("group %d on node %d cannot be read back: %v", g.ID, r.Host.ID, err))
				return all
			}
			if err != nil { // the read has found damage, which is now being repaired
				still = false
				break
			}
			all = append(all, d)
			now := r.AppliedIndex()
			still = still && d.AppliedIndex == all[0].AppliedIndex && now == d.AppliedIndex
		}
		if still {
			break
		}
		c.wait()
	}
	return all
}

// awaitCompactions waits until the replicas of a group have written the files of their compacted
// segments, but no longer than the time limit of the recovery. This can take long, because a
// replica that has joined late repeats all compactions in the log, one after the other.
func (rd *reader) awaitCompactions(g *view.Group) {
	c := rd.c
	late := slices.DeleteFunc(slices.Clone(g.Members), func(r *view.Replica) bool { return !c.MustKeepUp(r) || c.judge.Recovery.Hidden(r) })
	c.world.Until(time.Duration(c.judge.Recovery.Patience()), func() bool {
		return !slices.ContainsFunc(late, func(r *view.Replica) bool {
			log := r.Host.Process.LogOf(g)
			return log != nil && log.Compacting()
		})
	})
}

// errCompacting means that a replica has not written its newest compacted segments yet.
var errCompacting = errors.New("the log is still being compacted")

// digestReplica returns the digest of a replica's state and, if the state machine is a log, the digests
// of its segments.
func (rd *reader) digestReplica(r *view.Replica) (checker.ReplicaDigest, error) {
	if !r.Host.RunsNode() {
		return checker.ReplicaDigest{}, errDown(r.Host)
	}
	m := rd.c.host(r.Host.ID).process.node.Machine(r.Group.ID)
	if m == nil || r.Group.IsMetadata && r.Current() == nil {
		return checker.ReplicaDigest{}, fmt.Errorf("node %d has not opened its replica", r.Host.ID)
	}
	d := checker.ReplicaDigest{
		Node: uint64(r.Host.ID), Replica: uint64(r.ID), AppliedIndex: r.AppliedIndex(), Fingerprint: m.Fingerprint(),
	}
	if !r.Group.IsMetadata {
		d.Replica = uint64(r.Host.Status(r.Group.ID).Replica)
	}
	log, ok := m.(*wal.Log)
	if !ok {
		return d, nil
	}
	if log.Compacting() {
		return d, errCompacting
	}
	d.StartOffset = log.StartOffset()
	segments := log.Segments()
	newest := len(segments) - 1 // the last segment that has a file
	for newest > 0 && r.Host.Disk().Size(segments[newest].Name) == 0 {
		newest--
	}
	for i, s := range segments {
		bytes, whole := r.Host.Disk().ReadRaw(s.Name)
		// Usually the digest of a segment is computed from its file. In three cases, the segment is
		// instead read through the log, as for a client's fetch: its file is missing or has the
		// wrong length, the log starts in the middle of the segment, or its file is the newest one
		// of the log. The newest file needs this for two reasons: its end may not be on the disk
		// yet, and it may have damage that is repaired only after a read has found it.
		if i >= newest || !whole || int64(len(bytes)) != s.Bytes || s.Base < d.StartOffset {
			read, err := rd.readSegment(r.Host, log, s)
			if err != nil {
				return d, err
			}
			bytes = read
		}
		d.Segments = append(d.Segments, checker.SegmentDigest{Base: s.Base, Bytes: int64(len(bytes)), Sum: sim.Sum(bytes)})
	}
	return d, nil
}

// readSegment reads a segment through the log, as for a client's fetch, and not directly from the
// file. The result begins at the log start offset if that is in the segment.
func (rd *reader) readSegment(h *view.Host, log *wal.Log, s wal.SegmentInfo) ([]byte, error) {
	var all []byte
	for next := max(s.Base, log.StartOffset()); next < s.End; {
		got, after, err := rd.read(h, log, next, s.End)
		if err != nil {
			return nil, err
		}
		all, next = append(all, got...), after
	}
	return all, nil
}

// read returns at least one complete batch of a log, beginning with the one that contains the
// offset `next`. It also returns the offset after the last batch.
func (rd *reader) read(h *view.Host, log *wal.Log, next, end int64) (got []byte, after int64, err error) {
	if !h.RunsNode() {
		return nil, 0, errDown(h)
	}
	answered, p := false, rd.c.host(h.ID).process
	p.loop.Do(func() {
		log.Read(next, end, readBackBytes, func(b []byte, e error) { got, err, answered = b, e, true })
	})
	if !rd.c.world.Until(readBudget, func() bool { return answered || !p.Alive() }) || !answered {
		return nil, 0, fmt.Errorf("no answer to a read of offset %d", next)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("node %d: %w", h.ID, err)
	}
	if after, err = clients.AfterBatches(got, next); err != nil {
		return nil, 0, err
	}
	if after <= next {
		return nil, 0, fmt.Errorf("node %d: a read from offset %d returned nothing although the segment ends at %d", h.ID, next, end)
	}
	return got, after, nil
}
