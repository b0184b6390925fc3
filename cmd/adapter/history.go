package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/record"
)

// recorder records the operations that a command carries out on a live cluster, and their results.
// "sim check" judges this history. The recorder keeps everything in memory until the method `save`
// is called.
type recorder struct {
	client  *adapter.Client
	reader  adapter.Reader // for all reads, so that the polls and the log are at one isolation level
	started time.Time
	once    bool // batches are sent idempotently, so a retry does not duplicate them

	mu       sync.Mutex // protects the fields below
	stamp    uint64
	calls    uint64
	history  checker.History
	consumed map[int32]*consumed
}

// consumed is what the recorder knows about a partition that is consumed.
type consumed struct {
	client int   // number of the client in the history that fetches from the partition
	first  int64 // lowest offset that was requested
}

func newRecorder(c *adapter.Client, meta checker.Meta) *recorder {
	return &recorder{
		client: c, reader: c.Uncommitted(), once: true, started: time.Now(),
		history: checker.History{Meta: meta}, consumed: map[int32]*consumed{},
	}
}

// tick returns the number of the next event in the history, and the time since the start. The
// caller must hold mu.
func (r *recorder) tick() (stamp uint64, ns int64) {
	r.stamp++
	return r.stamp, time.Since(r.started).Nanoseconds()
}

// call begins an operation. A client has at most one operation at a time.
func (r *recorder) call(client int, kind checker.OpKind, topic string, partition int32) checker.Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls++
	op := checker.Op{Seq: r.calls, Client: client, Kind: kind, Topic: topic, Partition: partition, Outcome: checker.OK}
	op.Call, op.CallNs = r.tick()
	return op
}

// returned adds an operation to the history, together with its result.
func (r *recorder) returned(op checker.Op, out client.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	op.Return, op.ReturnNs = r.tick()
	switch {
	case out.Unknown:
		op.Outcome = checker.Unknown
	case out.Err != engine.None:
		op.Outcome = checker.Failed
	}
	op.Code, op.Node = int(out.Err), uint64(out.Node)
	op.Attempts, op.UnknownAttempts = out.Attempts, out.UnknownAttempts
	r.history.Ops = append(r.history.Ops, op)
}

// produce sends a batch with the function `deliver`, and records the operation.
func (r *recorder) produce(ctx context.Context, topic string, partition int32, lines [][]byte, timeout time.Duration) (client.ProduceResult, error) {
	op := r.call(0, checker.Produce, topic, partition)
	for _, line := range lines {
		op.Values = append(op.Values, string(line))
	}
	result, err := deliver(ctx, r.client, r.once, topic, partition, build(lines), timeout)
	if err != nil {
		return result, err
	}
	op.Offset = result.BaseOffset
	if r.once {
		op.Idempotent, op.ProducerID = true, r.client.ProducerID()
	}
	r.returned(op, result.Outcome)
	return result, nil
}

// poll sends a consumer's fetch and records it. If ctx ends before the answer arrives, because of
// an interrupt or a timeout, the fetch is not recorded. In the history, a client has only one
// operation at a time, but several partitions can be polled at the same time. So the history has a
// separate client for each partition.
func (r *recorder) poll(ctx context.Context, request engine.FetchRequest, timeout time.Duration) (client.FetchResult, error) {
	op := r.call(r.consumes(&request), checker.Fetch, request.Topic, request.Partition)
	op.Offset = request.Offset
	answer, err := r.reader.Fetch(ctx, request, timeout)
	if exceptCode(err) != nil {
		return answer, err
	}
	op.HighWatermark, op.LogStart = max(answer.HighWatermark, 0), max(answer.LogStart, 0)
	op.Fetched, _ = fetched(request.Offset, answer.Batches) // the consumer reports the error
	r.returned(op, answer.Outcome)
	return answer, nil
}

// fetched returns the records of an answer from an offset on, up to the first error. The marker of a
// transaction counts as a record, because "sim check" would take its offset for a lost one. So does each
// aborted record that the node has left out.
func fetched(from int64, batches []byte) (all []checker.FetchedRecord, err error) {
	for batch, err := range record.Batches(batches) {
		if err != nil {
			return all, err
		}
		if m, ok := record.ParseMarker(batch); ok {
			all = append(all, checker.FetchedRecord{Offset: record.End(batch) - 1, Value: markerText(m)})
		}
		if h, err := record.ParseHeader(batch); err == nil && h.Transactional() && h.Count == 0 {
			for offset := max(from, h.BaseOffset); offset < h.NextOffset(); offset++ {
				all = append(all, checker.FetchedRecord{Offset: offset, Value: fmt.Sprintf("(%d is left out)", offset)})
			}
		}
		for rec, err := range record.RecordsFrom(from, batch) {
			if err != nil {
				return all, err
			}
			all = append(all, checker.FetchedRecord{Offset: rec.Offset, Value: string(rec.Value)})
		}
	}
	return all, nil
}

func markerText(m record.Marker) string {
	if m.Commit {
		return fmt.Sprintf("(producer %d commits)", m.ProducerID)
	}
	return fmt.Sprintf("(producer %d aborts)", m.ProducerID)
}

// consumes returns the number of the client for the partition of a fetch, because the history has a
// separate client for each partition (see poll). For readBack, it also updates the lowest offset
// that was requested from this partition.
func (r *recorder) consumes(request *engine.FetchRequest) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.consumed[request.Partition]
	if c == nil {
		c = &consumed{client: len(r.consumed), first: request.Offset}
		r.consumed[request.Partition] = c
	}
	c.first = min(c.first, request.Offset)
	return c.client
}

// finish reads the partitions back and saves the history in `file`. If a partition cannot be read
// back, the method removes the file. `timeout` limits the time for all requests together, and
// `attempt` limits the time for each request.
func (r *recorder) finish(ctx context.Context, topic string, partitions []int32, timeout, attempt time.Duration, file *os.File) error {
	readCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	for _, partition := range partitions {
		if _, err := r.readBack(readCtx, topic, partition, attempt); err != nil {
			if errors.Is(err, context.DeadlineExceeded) {
				err = fmt.Errorf("it takes longer than %v", timeout)
			}
			return errors.Join(discard(file), fmt.Errorf("no history: %s/%d could not be read back: %w", topic, partition, err))
		}
	}
	return r.save(file)
}

// readBack reads a partition up to its end, and adds the records to the history as the partition's
// log. "sim check" compares the recorded operations with this log. If a consumer recorded the history,
// the log begins at the lowest offset that the consumer has requested. Earlier records count as
// deleted.
func (r *recorder) readBack(ctx context.Context, topic string, partition int32, timeout time.Duration) (checker.Log, error) {
	log := checker.Log{Topic: topic, Partition: partition}
	start, err := r.reader.ListOffsets(ctx, topic, partition, engine.Earliest, timeout)
	if err = codeError(err, start.Err); err != nil {
		return log, err
	}
	op := r.call(0, checker.ListOffsets, topic, partition)
	end, err := r.reader.ListOffsets(ctx, topic, partition, engine.Latest, timeout)
	if err = codeError(err, end.Err); err != nil {
		return log, err
	}
	op.Offset = end.Offset
	r.returned(op, end.Outcome)
	log.StartOffset = start.Offset
	if c := r.consumed[partition]; c != nil {
		log.StartOffset = max(start.Offset, min(c.first, end.Offset))
	}
	for next := log.StartOffset; next < end.Offset; {
		records, err := r.fetch(ctx, topic, partition, next, timeout)
		if err != nil {
			return log, err
		}
		for _, f := range records {
			log.Records = append(log.Records, checker.LogRecord(f))
			next = f.Offset + 1
		}
	}
	r.history.Logs = append(r.history.Logs, log)
	return log, nil
}

func (r *recorder) fetch(ctx context.Context, topic string, partition int32, from int64, timeout time.Duration) ([]checker.FetchedRecord, error) {
	op := r.call(0, checker.Fetch, topic, partition)
	op.Offset, op.Linearizable = from, true
	answer, err := r.reader.Fetch(ctx, engine.FetchRequest{
		Topic: topic, Partition: partition, Offset: from, MaxBytes: 1 << 20, Linearizable: true,
	}, timeout)
	if err = codeError(err, answer.Err); err != nil {
		return nil, err
	}
	op.HighWatermark = answer.HighWatermark
	if op.Fetched, err = fetched(from, answer.Batches); err != nil {
		return nil, err
	}
	if len(op.Fetched) == 0 {
		return nil, fmt.Errorf("%s/%d: no record at offset %d, although the log ends later", topic, partition, from)
	}
	r.returned(op, answer.Outcome)
	return op.Fetched, nil
}

// codeError replaces the error of a failed request by the explanation of its code.
func codeError(err error, code engine.Code) error {
	if errors.Is(err, adapter.ErrRequestFailed) {
		return errors.New(explainCode(code))
	}
	return err
}

// exceptCode returns nil for the error of a failed request, and else err. The caller must handle the result's code.
func exceptCode(err error) error {
	if errors.Is(err, adapter.ErrRequestFailed) {
		return nil
	}
	return err
}

// createHistory creates the history file, before the first record is sent or read. It does not
// overwrite an existing file.
func createHistory(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, usage{fmt.Errorf("--history: %s already exists; choose another name or remove it", name)}
	case err != nil:
		return nil, usage{fmt.Errorf("--history: %w; choose a file that can be created", err)}
	}
	return f, nil
}

// discard removes a history file to which nothing was written.
func discard(f *os.File) error {
	_ = f.Close() // the file is empty, so this error does not matter
	return os.Remove(f.Name())
}

// save writes the history and closes the file.
func (r *recorder) save(f *os.File) error {
	return errors.Join(checker.WriteHistory(f, &r.history), f.Close())
}
