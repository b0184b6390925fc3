package cluster

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// readBackBytes limits the size of each answer when the logs are read at the end of a run.
const readBackBytes = 1 << 20

// readBack reads the agreed log of every partition from its leader, and computes a digest of every
// replica's copy. It must be called only when the cluster has recovered from the faults, and all
// replicas agree.
func (c *Cluster) readBack() {
	c.readable = true
	for _, g := range c.groups {
		log := checker.Log{Topic: g.part.Topic, Partition: g.part.Partition}
		switch {
		case g.deleted:
			continue
		case g.isMetadata, g.coordinates, g.part.Topic == clients.TransactionTopic:
			log.Replicas = c.digest(g)
			c.logs = append(c.logs, log)
			continue
		case g.unreplicated != nil:
			c.readBackUnreplicated(g, log)
			continue
		}
		if err := c.readAgreed(g, &log); err != nil {
			c.readable = false
			if proof := g.copies().LostBatch(0, math.MaxInt64); proof != "" && c.schedule.Beyond {
				c.proof = proof
				continue
			}
			c.found.Violate(checker.Convergence, fmt.Sprintf("the agreed log of group %d cannot be read back: %v", g.id, err))
			continue
		}
		log.Replicas = c.digest(g)
		trimmed := c.monitor.TrimmedTo(uint64(g.id))
		log.TrimmedTo = &trimmed
		log.Retention = &checker.LogRetention{Bytes: g.part.RetentionBytes, Ms: g.part.RetentionMs}
		log.Expired, log.CompactedTo, log.Tombstones = g.expired, g.compactedTo, c.tombstoneLimits(g)
		c.logs = append(c.logs, log)
	}
	if j, ok := c.load.(Judge); ok {
		c.found.Include(j.Judge()...)
	}
}

// readAgreed reads a partition from its leader, as a client would do, but without the simulated
// network.
func (c *Cluster) readAgreed(g *group, log *checker.Log) error {
	if c.options.NewMachine != nil {
		return nil // only the default state machine has a log to read
	}
	h, texts, compactions := g.leader.host, c.texts(), g.compactions
	log.StartOffset = h.status(g.id).LogStart
	deadline := c.k.Now() + c.schedule.HealNs
	// The function `late` reports whether the read must wait for the replica to finish a compaction.
	// Until then, the log still has records that other replicas have already removed. After the
	// deadline, the read does not wait any more.
	late := func() bool {
		own := h.process.logOf(g)
		return own != nil && own.Compacting() && c.k.Now() < deadline
	}
	for next := log.StartOffset; ; {
		wasLate := late()
		r, err := c.fetch(h, engine.FetchRequest{
			Topic: log.Topic, Partition: log.Partition, Offset: next, MaxBytes: readBackBytes,
			LeaderEpoch: -1, Linearizable: true,
		})
		switch {
		case err != nil:
			return err
		case r.Err == engine.OffsetOutOfRange && r.LogStart > next:
			// The log was trimmed during the read, so begin again at its new start.
			log.StartOffset, log.Records, next = r.LogStart, nil, r.LogStart
			continue
		case wasLate || late():
			c.k.Run(c.k.Now() + sim.Time(lookEvery))
			log.Records, next = nil, log.StartOffset
			continue
		case g.compactions != compactions:
			// The log was compacted during the read, so begin again. Otherwise the result could have
			// a deleted record, but not the tombstone that deletes it.
			log.Records, next, compactions = nil, log.StartOffset, g.compactions
			continue
		case (r.Err == engine.NotLeaderOrFollower || r.Err == engine.OffsetNotAvailable) && c.k.Now() < deadline:
			// The leader has transferred its leadership, because its files are damaged or because
			// another node is the preferred leader. Continue with the next leader. It returns
			// OFFSET_NOT_AVAILABLE until it has committed an entry in its term.
			c.k.Run(c.k.Now() + sim.Time(lookEvery))
			if moved := g.leaderHost(); moved != nil {
				h = moved
			}
			continue
		case r.Err == engine.KafkaStorageError && c.k.Now() < deadline:
			c.k.Run(c.k.Now() + sim.Time(lookEvery)) // the read has found damage, which is now being repaired
			continue
		case r.Err != engine.None:
			return fmt.Errorf("a fetch from offset %d returned %v", next, r.Err)
		}
		if next, err = c.addFetched(g, log, &r, next, texts); err != nil || next >= r.HighWatermark {
			if own := h.process.logOf(g); own != nil && !own.Compacting() {
				log.CleanTo = own.CleanTo()
			}
			return err
		}
	}
}

// addFetched adds the records of a response to a log. It returns the offset of the next fetch.
func (c *Cluster) addFetched(g *group, log *checker.Log, r *engine.FetchResponse, from int64, text func(record.Record) string) (next int64, err error) {
	c.k.Record(sim.KindClient, uint64(g.id), uint64(from), uint64(r.HighWatermark), r.Batches)
	next, err = appendRecords(log, r.Batches, from, text)
	if err == nil && next <= from && next < r.HighWatermark {
		err = fmt.Errorf("a fetch from offset %d returned nothing although the high watermark is %d", from, r.HighWatermark)
	}
	return next, err
}

// appendRecords adds the records of complete batches to a log. The log may begin within the first
// batch. appendRecords returns the offset after the last batch, or `next` if there is no batch.
func appendRecords(log *checker.Log, batches []byte, next int64, texts func(record.Record) string) (int64, error) {
	for rec, err := range record.RecordsFrom(log.StartOffset, batches) {
		if err != nil {
			return next, err
		}
		log.Records = append(log.Records, checker.LogRecord{Offset: rec.Offset, Value: texts(rec)})
	}
	return clients.AfterBatches(batches, next)
}

// texts returns the function that gets the unique text of a record. With the default workload, that
// function does not allocate memory.
func (c *Cluster) texts() func(record.Record) string {
	if l, ok := c.load.(*clients.LogLoad); ok {
		return l.Text
	}
	return func(r record.Record) string { return string(r.Value) }
}

// fetch sends a request directly to a node and runs the simulation until the node answers.
func (c *Cluster) fetch(h *host, request engine.FetchRequest) (answer engine.FetchResponse, err error) {
	if !h.runsNode() {
		return answer, h.errDown()
	}
	answered := false
	p := h.process
	p.loop.Do(func() {
		p.node.Fetch(request, func(r engine.FetchResponse) { answer, answered = r, true })
	})
	if !c.until(readBudget, func() bool { return answered || !p.loop.Alive() }) || !answered {
		return answer, fmt.Errorf("no answer to a fetch from offset %d", request.Offset)
	}
	return answer, nil
}

// errDown says that nothing can be read from the host. A node may stop itself while the logs are read.
func (h *host) errDown() error { return fmt.Errorf("node %d does not run%s", h.id, because(h.lastErr)) }

// digestAgain limits how often the digests of a group are computed. They are computed again if a
// replica has changed meanwhile, for example because damaged data was repaired.
const digestAgain = 200

// digest returns the digests of a group's replicas, if possible all at the same applied index. It
// omits replicas on broken nodes and replicas that may still be damaged.
func (c *Cluster) digest(g *group) []checker.ReplicaDigest {
	c.awaitCompactions(g)
	var all []checker.ReplicaDigest
	for try := 1; try <= digestAgain; try++ {
		all = all[:0]
		still := true
		for _, r := range g.members {
			if !c.mustKeepUp(r) || c.hidden(r) {
				continue
			}
			// The cluster may settle while the newest segment of a log is still damaged. If the log
			// begins another segment after that, the digest of the damaged segment is computed from
			// its file. The replica would then seem to differ from the others. So wait until the
			// segment is repaired.
			if try < digestAgain && c.unrepaired(r, r.host.status(g.id)) != "" {
				still = false
				break
			}
			d, err := c.digestReplica(r)
			if err != nil && c.schedule.Beyond {
				if proof := g.copies().LostBatch(0, math.MaxInt64); proof != "" {
					c.proof = proof
					continue
				}
			}
			if err != nil && try == digestAgain {
				c.found.Violate(checker.ReplicasEqual, fmt.Sprintf("group %d on node %d cannot be read back: %v", g.id, r.host.id, err))
				return all
			}
			if err != nil { // the read has found damage, which is now being repaired
				still = false
				break
			}
			all = append(all, d)
			now := r.applied()
			still = still && d.AppliedIndex == all[0].AppliedIndex && now == d.AppliedIndex
		}
		if still {
			break
		}
		c.k.Run(c.k.Now() + sim.Time(lookEvery))
	}
	return all
}

// awaitCompactions waits until the replicas of a group have written the files of their compacted
// segments, but no longer than the time limit of the recovery. This can take long, because a
// replica that has joined late repeats all compactions in the log, one after the other.
func (c *Cluster) awaitCompactions(g *group) {
	late := slices.DeleteFunc(slices.Clone(g.members), func(r *replica) bool { return !c.mustKeepUp(r) || c.hidden(r) })
	c.until(time.Duration(c.schedule.HealNs), func() bool {
		return !slices.ContainsFunc(late, func(r *replica) bool {
			log := r.host.process.logOf(g)
			return log != nil && log.Compacting()
		})
	})
}

// hidden reports whether a replica has damaged files that the engine could not repair. There are
// two possible reasons. Without scrubbing, the damage is not found until the files are read. If
// Schedule.Beyond is set, there may be no undamaged copy.
func (c *Cluster) hidden(r *replica) bool {
	return (c.schedule.Engine.ScrubBytesPerSecond == 0 || c.schedule.Beyond) && slices.ContainsFunc(r.host.disk.Damaged(), func(d diskmodel.Damage) bool {
		_, group := schedule.AreaOf(d.Name)
		return group == r.group.id
	})
}

// errCompacting means that a replica has not written its newest compacted segments yet.
var errCompacting = errors.New("the log is still being compacted")

// digestReplica returns the digest of a replica's state and, if the state machine is a log, the digests
// of its segments.
func (c *Cluster) digestReplica(r *replica) (checker.ReplicaDigest, error) {
	if !r.host.runsNode() {
		return checker.ReplicaDigest{}, r.host.errDown()
	}
	m := r.host.process.node.Machine(r.group.id)
	if m == nil || r.group.isMetadata && r.current() == nil {
		return checker.ReplicaDigest{}, fmt.Errorf("node %d has not opened its replica", r.host.id)
	}
	d := checker.ReplicaDigest{
		Node: uint64(r.host.id), Replica: uint64(r.id), AppliedIndex: r.applied(), Fingerprint: m.Fingerprint(),
	}
	if !r.group.isMetadata {
		d.Replica = uint64(r.host.status(r.group.id).Replica)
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
	for newest > 0 && r.host.disk.Size(segments[newest].Name) == 0 {
		newest--
	}
	for i, s := range segments {
		bytes, whole := r.host.disk.ReadRaw(s.Name)
		// Usually the digest of a segment is computed from its file. In three cases, the segment is
		// instead read through the log, as for a client's fetch: its file is missing or has the
		// wrong length, the log starts in the middle of the segment, or its file is the newest one
		// of the log. The newest file needs this for two reasons: its end may not be on the disk
		// yet, and it may have damage that is repaired only after a read has found it.
		if i >= newest || !whole || int64(len(bytes)) != s.Bytes || s.Base < d.StartOffset {
			read, err := c.readSegment(r.host, log, s)
			if err != nil {
				return d, err
			}
			bytes = read
		}
		d.Segments = append(d.Segments, checker.SegmentDigest{Base: s.Base, Bytes: int64(len(bytes)), Sum: sim.Sum(bytes)})
	}
	return d, nil
}

// applied returns the replica's applied index. For the metadata group, the index comes from the
// events of the replica, because the status of a node does not include this group.
func (r *replica) applied() uint64 {
	if m := r.current(); m != nil && r.group.isMetadata {
		return m.applied
	}
	return r.host.status(r.group.id).Applied
}

// readSegment reads a segment through the log, as for a client's fetch, and not directly from the
// file. The result begins at the log start offset if that is in the segment.
func (c *Cluster) readSegment(h *host, log *wal.Log, s wal.SegmentInfo) ([]byte, error) {
	var all []byte
	for next := max(s.Base, log.StartOffset()); next < s.End; {
		got, after, err := c.read(h, log, next, s.End)
		if err != nil {
			return nil, err
		}
		all, next = append(all, got...), after
	}
	return all, nil
}

// read returns at least one complete batch of a log, beginning with the one that contains the
// offset `next`. It also returns the offset after the last batch.
func (c *Cluster) read(h *host, log *wal.Log, next, end int64) (got []byte, after int64, err error) {
	if !h.runsNode() {
		return nil, 0, h.errDown()
	}
	answered, p := false, h.process
	p.loop.Do(func() {
		log.Read(next, end, readBackBytes, func(b []byte, e error) { got, err, answered = b, e, true })
	})
	if !c.until(readBudget, func() bool { return answered || !p.loop.Alive() }) || !answered {
		return nil, 0, fmt.Errorf("no answer to a read of offset %d", next)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("node %d: %w", h.id, err)
	}
	if after, err = clients.AfterBatches(got, next); err != nil {
		return nil, 0, err
	}
	if after <= next {
		return nil, 0, fmt.Errorf("node %d: a read from offset %d returned nothing although the segment ends at %d", h.id, next, end)
	}
	return got, after, nil
}
