package cluster

import (
	"cmp"
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// reader reads the logs at the end of a run.
type reader struct {
	c        *Cluster
	logs     []checker.Log
	readable bool // all logs could be read, except those of unrecoverable groups
}

// readBackBytes limits the size of each answer when the logs are read at the end of a run.
const readBackBytes = 1 << 20

// readBack reads the agreed log of every partition from its leader, and computes a digest of every
// replica's copy. It must be called only when the cluster has recovered from the faults, and all
// replicas agree. It leaves out the groups that are proven unrecoverable.
func (rd *reader) readBack() {
	c := rd.c
	rd.readable = true
	for _, g := range c.Groups {
		log := checker.Log{Topic: g.Part.Topic, Partition: g.Part.Partition}
		switch {
		case g.Deleted, g.Unrecoverable != "":
			continue
		case g.IsMetadata, g.Coordinates, g.Part.Topic == clients.TransactionTopic:
			log.Replicas = rd.digest(g)
			rd.logs = append(rd.logs, log)
			continue
		case g.Unreplicated != nil:
			rd.readBackUnreplicated(g, log)
			continue
		}
		if err := rd.readAgreed(g, &log); err != nil {
			if g.Unrecoverable = c.judge.Recovery.LostBatch(checker.Convergence, g); g.Unrecoverable != "" {
				c.proof = cmp.Or(c.proof, g.Unrecoverable)
				continue
			}
			rd.readable = false
			c.found.Violate(checker.Convergence, fmt.Sprintf("the agreed log of group %d cannot be read back: %v", g.ID, err))
			continue
		}
		log.Replicas = rd.digest(g)
		c.judge.Logs.Complete(g, &log)
		rd.logs = append(rd.logs, log)
	}
	if j, ok := c.load.(Judge); ok && c.proof == "" { // a user's oracle needs all groups
		c.found.Include(j.Judge()...)
	}
}

// readAgreed reads a partition from its leader, as a client would do, but without the simulated
// network.
func (rd *reader) readAgreed(g *view.Group, log *checker.Log) error {
	c := rd.c
	if c.OwnMachine {
		return nil // only the default state machine has a log to read
	}
	h, texts, compactions := g.Leader.Host, rd.texts(), g.Compactions
	log.StartOffset = h.Status(g.ID).LogStart
	deadline := c.Now() + c.judge.Recovery.Patience()
	// The function `late` reports whether the read must wait for the replica to finish a compaction.
	// Until then, the log still has records that other replicas have already removed. After the
	// deadline, the read does not wait any more.
	late := func() bool {
		own := h.Process.LogOf(g)
		return own != nil && own.Compacting() && c.Now() < deadline
	}
	for next := log.StartOffset; ; {
		wasLate := late()
		r, err := rd.fetch(h, engine.FetchRequest{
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
			c.wait()
			log.Records, next = nil, log.StartOffset
			continue
		case g.Compactions != compactions:
			// The log was compacted during the read, so begin again. Otherwise the result could have
			// a deleted record, but not the tombstone that deletes it.
			log.Records, next, compactions = nil, log.StartOffset, g.Compactions
			continue
		case (r.Err == engine.NotLeaderOrFollower || r.Err == engine.OffsetNotAvailable) && c.Now() < deadline:
			// The leader has transferred its leadership, because its files are damaged or because
			// another node is the preferred leader. Continue with the next leader. It returns
			// OFFSET_NOT_AVAILABLE until it has committed an entry in its term.
			c.wait()
			if moved := g.LeaderHost(); moved != nil {
				h = moved
			}
			continue
		case r.Err == engine.KafkaStorageError && c.Now() < deadline:
			c.wait() // the read has found damage, which is now being repaired
			continue
		case r.Err != engine.None:
			return fmt.Errorf("a fetch from offset %d returned %v", next, r.Err)
		}
		if next, err = rd.addFetched(g, log, &r, next, texts); err != nil || next >= r.HighWatermark {
			if own := h.Process.LogOf(g); own != nil && !own.Compacting() {
				log.CleanTo = own.CleanTo()
			}
			return err
		}
	}
}

// addFetched adds the records of a response to a log. It returns the offset of the next fetch.
func (rd *reader) addFetched(g *view.Group, log *checker.Log, r *engine.FetchResponse, from int64, text func(record.Record) string) (next int64, err error) {
	rd.c.k.Record(sim.KindClient, uint64(g.ID), uint64(from), uint64(r.HighWatermark), r.Batches)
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
func (rd *reader) texts() func(record.Record) string {
	if l, ok := rd.c.load.(*clients.LogLoad); ok {
		return l.Text
	}
	return func(r record.Record) string { return string(r.Value) }
}

// fetch sends a request directly to a node and runs the simulation until the node answers.
func (rd *reader) fetch(h *view.Host, request engine.FetchRequest) (answer engine.FetchResponse, err error) {
	if !h.RunsNode() {
		return answer, errDown(h)
	}
	answered := false
	p := rd.c.host(h.ID).process
	p.loop.Do(func() {
		p.node.Fetch(request, func(r engine.FetchResponse) { answer, answered = r, true })
	})
	if !rd.c.world.Until(readBudget, func() bool { return answered || !p.Alive() }) || !answered {
		return answer, fmt.Errorf("no answer to a fetch from offset %d", request.Offset)
	}
	return answer, nil
}

// errDown says that nothing can be read from the host. A node may stop itself while the logs are read.
func errDown(h *view.Host) error { return fmt.Errorf("node %d does not run%s", h.ID, h.Because()) }

// readBackUnreplicated reads an unreplicated log at the end of the run. It skips records that the
// log reports as lost. If the log does not answer because it is damaged, or its machine is lost or was
// given up, nothing is read, and the whole log counts as unread.
func (rd *reader) readBackUnreplicated(g *view.Group, log checker.Log) {
	c := rd.c
	if c.judge.Recovery.Unreadable(g) {
		log.Unread = []checker.OffsetRange{{Base: 0, End: maxBytes}}
	} else if err := rd.readUnreplicated(g, &log); err != nil {
		rd.readable = false
		c.found.Violate(checker.Convergence, fmt.Sprintf("the unreplicated log of group %d cannot be read back: %v", g.ID, err))
		return
	}
	c.judge.Logs.Complete(g, &log)
	rd.logs = append(rd.logs, log)
}

func (rd *reader) readUnreplicated(g *view.Group, log *checker.Log) error {
	c := rd.c
	h, texts := g.Members[0].Host, rd.texts()
	log.StartOffset = h.Status(g.ID).LogStart
	deadline := c.Now() + c.judge.Recovery.Patience()
	for next := log.StartOffset; ; {
		r, err := rd.fetch(h, engine.FetchRequest{Topic: log.Topic, Partition: log.Partition, Offset: next, MaxBytes: readBackBytes, LeaderEpoch: -1})
		switch {
		case err != nil:
			return err
		case r.Err == engine.OffsetOutOfRange && r.LogStart > next:
			// The log was trimmed during the read, so begin again at its new start.
			log.StartOffset, log.Records, log.Unread, next = r.LogStart, nil, nil, r.LogStart
			continue
		case r.Err == engine.KafkaStorageError && c.Now() < deadline:
			if lost, named := rd.reportedLoss(g, next); named {
				log.Unread = append(log.Unread, lost)
				next = lost.End
			} else {
				c.wait()
			}
			continue
		case r.Err != engine.None:
			return fmt.Errorf("a fetch from offset %d returned %v", next, r.Err)
		}
		c.judge.Logs.ToldEnd(h.ID, log.Topic, log.Partition, r.Err, r.HighWatermark)
		if next, err = rd.addFetched(g, log, &r, next, texts); err != nil || next >= r.HighWatermark {
			return err
		}
	}
}

// reportedLoss reports whether a damaged log has reported the record at the given offset as lost.
// If so, it also returns the range of lost records that begins with this offset.
func (rd *reader) reportedLoss(g *view.Group, offset int64) (checker.OffsetRange, bool) {
	r := g.Members[0]
	for _, d := range r.Host.Status(g.ID).Damaged {
		if r.Damaged() && d.Everywhere && offset >= d.Base && offset < d.End {
			return checker.OffsetRange{Base: offset, End: d.End}, true
		}
	}
	return checker.OffsetRange{}, false
}
