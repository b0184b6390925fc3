package adapter

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Parting says where the stopped replicas of a partition part.
type Parting struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Offset is the first offset at which two replicas have different records. If there is none, Conflict is false,
	// and Offset is the end of the shortest replica.
	Offset   int64           `json:"offset"`
	Conflict bool            `json:"conflict"`
	Replicas []PartedReplica `json:"replicas"`
	// Missing are the nodes whose replicas were not compared, because they do not answer or have not stopped.
	Missing []uint64 `json:"missing,omitempty"`
}

// PartedReplica is one of the replicas in a Parting.
type PartedReplica struct {
	Node     uint64 `json:"node"`
	LogStart int64  `json:"logStart"`
	LogEnd   int64  `json:"logEnd"`
	// AgreesWith are the nodes that have the same record wherever both have one.
	AgreesWith []uint64 `json:"agreesWith"`
	// Record is the first one at or after Parting.Offset, or nil if there is none.
	Record *StoredRecord `json:"record"`
}

// StoredRecord is a record as a stopped replica has it.
type StoredRecord struct {
	Offset      int64                 `json:"offset"`
	LeaderEpoch int32                 `json:"leaderEpoch"`
	TimestampMs int64                 `json:"timestampMs"`
	Key         []byte                `json:"key"`
	Value       []byte                `json:"value"`
	Headers     []record.RecordHeader `json:"headers,omitempty"`
	Marker      bool                  `json:"marker,omitempty"` // it ends a transaction, and consumers do not get it
}

func (r *StoredRecord) equal(o *StoredRecord) bool {
	return r.LeaderEpoch == o.LeaderEpoch && r.TimestampMs == o.TimestampMs && bytes.Equal(r.Key, o.Key) && bytes.Equal(r.Value, o.Value) &&
		slices.EqualFunc(r.Headers, o.Headers, func(a, b record.RecordHeader) bool { return a.Key == b.Key && bytes.Equal(a.Value, b.Value) })
}

// stoppedLog is a replica that is compared.
type stoppedLog struct {
	node       uint64
	start, end int64
	segments   []*clientpb.SegmentSum
	read       func(offset int64) (batches []byte, err error)
}

func (s *Status) openStopped(ctx context.Context, p *PartitionStatus, node uint64) (*stoppedLog, *rpc.Replicas, error) {
	conn, err := s.dialReplicas(ctx, node)
	if err != nil {
		return nil, nil, err
	}
	ask := func(offset int64) (*clientpb.ReadStoppedResponse, error) {
		return conn.ReadStopped(ctx, &clientpb.ReadStoppedRequest{Topic: p.Topic, Partition: p.Partition, Offset: offset})
	}
	r, err := ask(-1)
	if err != nil {
		conn.Close()
		return nil, nil, replicaError(node, err)
	}
	return &stoppedLog{node, r.GetLogStart(), r.GetLogEnd(), r.GetSegments(), func(offset int64) ([]byte, error) {
		r, err := ask(offset)
		if err != nil {
			return nil, replicaError(node, err)
		}
		return r.GetBatches(), nil
	}}, conn, nil
}

// records yields the records from an offset on. It ends after an error.
func (l *stoppedLog) records(from int64) iter.Seq2[*StoredRecord, error] {
	return func(yield func(*StoredRecord, error) bool) {
		for next := max(from, l.start); next < l.end; {
			batches, err := l.read(next)
			var some []*StoredRecord
			if err == nil {
				some, err = storedRecords(batches)
			}
			if err != nil {
				yield(nil, fmt.Errorf("read from offset %d: %w", next, err))
				return
			}
			for _, r := range some {
				if r.Offset >= next && !yield(r, nil) {
					return
				}
			}
			if len(batches) == 0 { // compaction has removed the rest
				return
			}
			next = record.End(batches)
		}
	}
}

func storedRecords(batches []byte) (all []*StoredRecord, err error) {
	for batch, err := range record.Batches(batches) {
		if err != nil {
			return nil, err
		}
		h, err := record.ParseHeader(batch)
		if err != nil {
			return nil, err
		}
		for r, err := range record.Records(batch) {
			if err != nil {
				return nil, err
			}
			all = append(all, &StoredRecord{r.Offset, h.LeaderEpoch, r.Timestamp, r.Key, r.Value, slices.Clone(r.Headers), h.Control()})
		}
	}
	return all, nil
}

// conflict returns the first offset at which both logs have a record, but not the same one. It is -1 if there is
// none. Records that retention or compaction has removed from one of the logs are no conflict.
func (l *stoppedLog) conflict(other *stoppedLog) (int64, error) {
	from := max(l.start, other.start)
	for _, s := range l.segments {
		same := func(o *clientpb.SegmentSum) bool {
			return o.GetBase() == s.GetBase() && o.GetEnd() == s.GetEnd() && o.GetSum() == s.GetSum()
		}
		if s.GetBase() <= from && from < s.GetEnd() && slices.ContainsFunc(other.segments, same) {
			from = s.GetEnd()
		}
	}
	next, stop := iter.Pull2(other.records(from))
	defer stop()
	its := &StoredRecord{Offset: -1}
	for own, err := range l.records(from) {
		for err == nil && its.Offset < own.Offset {
			var more bool
			if its, err, more = next(); !more {
				return -1, nil
			}
		}
		if err != nil {
			return -1, err
		}
		if its.Offset == own.Offset && !own.equal(its) {
			return own.Offset, nil
		}
	}
	return -1, nil
}

// CompareReplicas finds the offset at which the replicas of a partition part. The partition must have stopped
// because they differ. Nothing is changed.
func (a *Admin) CompareReplicas(ctx context.Context, topic string, number int32) (Parting, error) {
	s, p, err := a.stoppedPartition(ctx, topic, number)
	if err != nil {
		return Parting{}, err
	}
	var logs []*stoppedLog
	missing := slices.Clone(p.Replicas)
	for _, r := range p.Held {
		if !stopped(r) {
			continue
		}
		l, conn, err := s.openStopped(ctx, p, r.Node)
		if err != nil {
			return Parting{}, err
		}
		defer conn.Close()
		logs, missing = append(logs, l), slices.DeleteFunc(missing, func(node uint64) bool { return node == r.Node })
	}
	parting, err := partingOf(logs)
	parting.Topic, parting.Partition, parting.Missing = topic, number, missing
	return parting, err
}

func partingOf(logs []*stoppedLog) (p Parting, err error) {
	p.Offset = logs[0].end
	for _, l := range logs {
		p.Offset = min(p.Offset, l.end)
		p.Replicas = append(p.Replicas, PartedReplica{Node: l.node, LogStart: l.start, LogEnd: l.end, AgreesWith: []uint64{}})
	}
	for i, l := range logs {
		for k := i + 1; k < len(logs); k++ {
			switch at, err := l.conflict(logs[k]); {
			case err != nil:
				return p, err
			case at < 0:
				p.Replicas[i].AgreesWith = append(p.Replicas[i].AgreesWith, logs[k].node)
				p.Replicas[k].AgreesWith = append(p.Replicas[k].AgreesWith, l.node)
			case !p.Conflict || at < p.Offset:
				p.Offset, p.Conflict = at, true
			}
		}
	}
	for i, l := range logs {
		for p.Replicas[i].Record, err = range l.records(p.Offset) {
			break
		}
		if err != nil {
			return p, err
		}
	}
	return p, nil
}

// ReadStopped calls `each` with the records of a stopped replica from an offset on, until it returns an error.
func (a *Admin) ReadStopped(ctx context.Context, topic string, number int32, node uint64, from int64, each func(*StoredRecord) error) error {
	s, p, err := a.stoppedPartition(ctx, topic, number)
	if err == nil {
		err = checkStopped(p, node)
	}
	if err != nil {
		return err
	}
	l, conn, err := s.openStopped(ctx, p, node)
	if err != nil {
		return err
	}
	defer conn.Close()
	for r, err := range l.records(from) {
		if err == nil {
			err = each(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
