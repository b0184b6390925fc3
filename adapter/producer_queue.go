package adapter

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/record"
)

// partitionQueue holds the records that a Producer sends to one partition. The producer's mutex
// protects the fields, unless noted otherwise. The method `send` and the functions that it calls
// run on the client's event loop.
type partitionQueue struct {
	producer *Producer
	number   int32
	pump     func()           // the method `send`, stored as a func value so that it is allocated only once
	sender   *client.Producer // must only be used on the event loop

	open      pendingBatch   // the batch to which records are added
	lastBytes int            // size of the last batch that was closed
	lastCount int            // number of records in the last batch that was closed
	full      []pendingBatch // closed batches that wait to be sent, the oldest first
	inFlight  int
	woken     bool // whether the method `send` was submitted to the event loop and has not run yet
	lingers   bool // whether a timer is running that will call the method `send`
}

// pendingBatch is a batch that has not been sent yet.
type pendingBatch struct {
	builder *record.Builder
	began   time.Time
	size    int    // sum of Record.size
	flushes uint64 // value of Producer.flushes when the batch was begun
	done    []func(Delivery)
}

func newPartitionQueue(p *Producer, number int32) *partitionQueue {
	q := &partitionQueue{producer: p, number: number}
	q.pump = q.send
	return q
}

// add adds a record to the open batch. If the record does not fit, the open batch is closed, and
// the record begins a new one. If `wake` is true, the caller must submit the method `send` to the
// event loop.
func (q *partitionQueue) add(r *Record, size int, done func(Delivery)) (wake bool) {
	cfg := &q.producer.cfg
	if q.open.size > 0 && q.open.size+size > cfg.BatchBytes {
		q.full = append(q.full, q.closeBatch())
	}
	at := r.Time
	if at.IsZero() {
		at = time.Now()
	}
	if q.open.builder == nil {
		q.open.began, q.open.builder = time.Now(), record.NewBuilder(at.UnixMilli())
		q.open.flushes = q.producer.flushes
		q.producer.unanswered[q.open.flushes]++
		// The next batch probably has a similar size as the last one.
		q.open.builder.Grow(max(q.lastBytes, size) + recordBytes)
		q.open.done = make([]func(Delivery), 0, q.lastCount+1)
	}
	q.open.builder.Add(at.UnixMilli(), r.Key, r.Value, r.Headers...)
	q.open.size += size
	q.open.done = append(q.open.done, done)
	if q.woken || q.inFlight >= cfg.InFlight || len(q.full) == 0 && !q.mayBeSent() {
		return false
	}
	q.woken = true
	return true
}

// mayBeSent reports whether the open batch may be sent before it is full. If Linger is not set,
// this is the case when no batch of the partition is in flight. Until then, the open batch can
// collect more records.
//
// If Linger is set, the result is false while a timer runs, because the timer will call the method
// `send`. If no timer runs, the result is true, and `send` decides: it sends the batch if the batch
// has waited long enough, and starts the timer if not.
func (q *partitionQueue) mayBeSent() bool {
	if q.producer.cfg.Linger > 0 {
		return !q.lingers
	}
	return q.inFlight == 0
}

// send sends the batches that may be sent now.
func (q *partitionQueue) send() {
	p := q.producer
	p.mu.Lock()
	q.woken = false
	for q.inFlight < p.cfg.InFlight {
		b, wait := q.take()
		if wait > 0 && !q.lingers {
			q.lingers = true
			p.client.loop.AfterFunc(wait, q.lingered)
		}
		if b.size == 0 {
			break
		}
		q.inFlight++
		p.mu.Unlock()
		if q.sender == nil {
			q.sender = p.client.client.NewProducer(p.topic, q.number, p.id, 0)
		}
		q.sender.Produce(b.builder.Build(), p.cfg.Timeout, func(r client.ProduceResult) { q.answered(b, r) })
		p.mu.Lock()
	}
	p.mu.Unlock()
}

// lingered is called when the open batch has waited for Linger.
func (q *partitionQueue) lingered() {
	q.producer.mu.Lock()
	q.lingers = false
	q.producer.mu.Unlock()
	q.send()
}

// take returns the next batch to send. If no batch may be sent yet, it returns a batch of size 0.
// If the open batch still has to wait because of the setting Linger, the result `wait` is the
// remaining time.
func (q *partitionQueue) take() (b pendingBatch, wait time.Duration) {
	if len(q.full) > 0 {
		b = q.full[0]
		q.full[0] = pendingBatch{}
		q.full = q.full[1:]
		return b, 0
	}
	if linger := q.producer.cfg.Linger; linger > 0 && q.open.size > 0 {
		if wait = linger - time.Since(q.open.began); wait > 0 {
			return b, wait
		}
	}
	if q.open.size > 0 && q.mayBeSent() {
		b = q.closeBatch()
	}
	return b, 0
}

// closeBatch closes the open batch and returns it.
func (q *partitionQueue) closeBatch() pendingBatch {
	b := q.open
	q.open, q.lastBytes, q.lastCount = pendingBatch{}, b.size, len(b.done)
	return b
}

// answered passes the result of a batch to the callers of Send.
func (q *partitionQueue) answered(b pendingBatch, r client.ProduceResult) {
	untold := 0
	for i, done := range b.done {
		if done == nil {
			untold++
			continue
		}
		d := Delivery{Outcome: r.Outcome, Partition: q.number, Offset: -1}
		if r.Err == engine.None {
			d.Offset = r.BaseOffset + int64(i)
		}
		done(d)
	}
	q.producer.mu.Lock()
	if r.Err != engine.None && untold > 0 {
		q.producer.failed += untold
		q.producer.failure = r.Outcome
	}
	q.inFlight--
	q.producer.free(&b)
	q.producer.mu.Unlock()
	q.producer.refresh()
	q.send()
}
