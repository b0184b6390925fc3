package adapter

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	window "github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Record is a record for a Producer. A nil key or value is null.
type Record struct {
	Key, Value []byte
	Headers    []record.RecordHeader
	Time       time.Time // timestamp; the zero value means the current time
}

// Delivery is the result of sending a record.
type Delivery struct {
	client.Outcome
	Partition int32
	Offset    int64 // -1 unless the record was acknowledged
}

// ProducerConfig configures a Producer. A zero value selects the default.
type ProducerConfig struct {
	// BatchBytes is the maximum size of a batch. A larger record gets a batch of its own.
	// Default: 256 KiB.
	BatchBytes int

	// Linger is how long a batch waits for more records. With 0, a record is sent at once, unless
	// batches of its partition are in flight. In that case, the next batch collects records until it
	// is full, or until the batches in flight are answered. Default: 0.
	Linger time.Duration

	// InFlight is the number of batches in flight per partition. The maximum is 5, because a
	// partition remembers only that many batches of a producer. Default: 5.
	InFlight int

	// BufferBytes limits the records that wait for their acknowledgement. Beyond it, Send
	// blocks. Default: 32 MiB.
	BufferBytes int

	// Timeout limits how long a batch is retried. Default: 2 min.
	Timeout time.Duration
}

func (c *ProducerConfig) setDefaults() {
	set := func(field *int, value int) {
		if *field <= 0 {
			*field = value
		}
	}
	set(&c.BatchBytes, 256<<10)
	set(&c.InFlight, window.Window)
	c.InFlight = min(c.InFlight, window.Window)
	set(&c.BufferBytes, 32<<20)
	if c.Timeout <= 0 {
		c.Timeout = 2 * time.Minute
	}
}

// Producer combines records into batches, one for each partition, and sends them. It is
// idempotent: a record is appended only once, however often its batch is sent. Records that one
// goroutine sends to the same partition stay in order. Multiple goroutines may use a Producer
// at the same time. While it sends records, it learns within seconds of partitions that are added.
type Producer struct {
	client *Client
	topic  string
	cfg    ProducerConfig
	id     int64 // producer id, the same in all partitions

	mu         sync.Mutex
	partitions []*partitionQueue // the index is the number of the partition
	current    int               // index of the partition for records without a key
	// inCurrent is the size of the records without a key that were added to the partition `current`
	// since it was chosen.
	inCurrent int
	bytes     int           // size of the records that wait for their acknowledgement
	freed     chan struct{} // closed when memory is released while a caller waits
	waiting   int           // number of callers that wait for the channel `freed`

	flushes uint64 // number of calls of Flush
	// unanswered counts the batches that have no result yet. The key of the map is the value of
	// `flushes` when the batch was begun, so that Flush can ignore batches that were begun after
	// its call.
	unanswered map[uint64]int

	failed   int            // number of records without a function `done` that were not acknowledged
	reported int            // the value of `failed` when Flush last returned
	failure  client.Outcome // outcome of the last of these records

	refreshed time.Time // when the partitions were last requested; only used on the event loop
}

// NewProducer returns a producer for a topic. If the topic does not exist, the error matches
// ErrInput.
func (c *Client) NewProducer(ctx context.Context, topic string, cfg ProducerConfig) (*Producer, error) {
	cfg.setDefaults()
	numbers, err := c.Partitions(ctx, topic, cfg.Timeout)
	if err != nil {
		return nil, err
	}
	id, err := c.newProducerID(ctx, cfg.Timeout)
	if err != nil {
		return nil, err
	}
	p := &Producer{client: c, topic: topic, cfg: cfg, id: id, freed: make(chan struct{}), unanswered: map[uint64]int{}}
	p.refreshed = time.Now()
	for _, n := range numbers {
		p.partitions = append(p.partitions, newPartitionQueue(p, n))
	}
	return p, nil
}

// partitionsMaxAge is the time after which a producer that sends records asks for new partitions.
const partitionsMaxAge = 3 * time.Second

// refresh learns of added partitions in the background. Otherwise this producer would for ever send a key to
// another partition than younger producers do. It must be called on the event loop.
func (p *Producer) refresh() {
	if time.Since(p.refreshed) < partitionsMaxAge {
		return
	}
	p.refreshed = time.Now()
	p.client.client.Metadata([]string{p.topic}, partitionsMaxAge, func(m client.MetadataResult) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for i := range m.Partitions { // none after a failure
			s := &m.Partitions[i]
			for s.Err != engine.UnknownTopicOrPartition && len(p.partitions) <= int(s.Partition) {
				p.partitions = append(p.partitions, newPartitionQueue(p, int32(len(p.partitions))))
			}
		}
	})
}

// recordBytes is the overhead in memory that is assumed for each record, and for each of its
// headers.
const recordBytes = 64

// size returns the memory that the record is assumed to use.
func (r *Record) size() int {
	n := recordBytes + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += recordBytes + len(h.Key) + len(h.Value)
	}
	return n
}

// anyPartition lets the producer choose the partition.
const anyPartition int32 = -1

// Send sends a record. Its key determines the partition. Records without a key go to all partitions
// in turn, about BatchBytes to each. The caller may change the record's bytes afterwards. While the
// records that wait for their acknowledgement take up BufferBytes, Send blocks until there is room
// or ctx ends. If Send returns an error, the record was not accepted.
//
// The function `done`, which may be nil, is called once with the result. It runs on a goroutine
// that all records share, so it must not block and must not call Send. Without it, Flush reports a
// failure.
//
// Client.Close ends the producer, too. After that, Send returns ErrStopped. If a record has no result when
// Close stops waiting, it never gets one: `done` is not called for it, and Flush returns ErrStopped.
func (p *Producer) Send(ctx context.Context, r Record, done func(Delivery)) error {
	return p.SendTo(ctx, anyPartition, r, done)
}

// SendTo is like Send, with a partition that the caller chooses. If the partition does not
// exist, the error matches ErrInput.
func (p *Producer) SendTo(ctx context.Context, partition int32, r Record, done func(Delivery)) error {
	if p.client.loop.Stopped() {
		return ErrStopped
	}
	size := r.size()
	p.mu.Lock()
	for p.bytes > 0 && p.bytes+size > p.cfg.BufferBytes {
		if err := p.awaitRoom(ctx); err != nil {
			p.mu.Unlock()
			return err
		}
	}
	q, err := p.choose(partition, r.Key, size)
	if err != nil {
		p.mu.Unlock()
		p.client.loop.Submit(p.refresh) // the partition may be new, and the caller may try again
		return err
	}
	if p.bytes == 0 {
		p.client.busy.Store(p, nil)
	}
	p.bytes += size
	wake := q.add(&r, size, done)
	p.mu.Unlock()
	if wake {
		// If the client was closed since the check above, Submit does nothing, and the record never
		// gets a result.
		p.client.loop.Submit(q.pump)
	}
	return nil
}

// awaitRoom waits until a batch has been answered. The caller must hold mu, which awaitRoom releases
// while it waits.
func (p *Producer) awaitRoom(ctx context.Context) error {
	freed := p.freed
	p.waiting++
	p.mu.Unlock()
	defer p.mu.Lock()
	select {
	case <-freed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-p.client.loop.Done():
		return ErrStopped
	}
}

// free removes an answered batch from the counts of waiting records and batches. It also wakes the
// calls that wait in awaitRoom. The caller must hold mu.
func (p *Producer) free(b *pendingBatch) {
	if p.bytes -= b.size; p.bytes == 0 {
		p.client.busy.Delete(p)
	}
	if p.unanswered[b.flushes]--; p.unanswered[b.flushes] == 0 {
		delete(p.unanswered, b.flushes)
	}
	if p.waiting > 0 {
		p.waiting = 0
		close(p.freed)
		p.freed = make(chan struct{})
	}
}

// choose returns the queue of the record's partition. The caller must hold mu.
func (p *Producer) choose(partition int32, key []byte, size int) (*partitionQueue, error) {
	switch {
	case partition != anyPartition:
		for _, q := range p.partitions {
			if q.number == partition {
				return q, nil
			}
		}
		return nil, inputf("topic %s has no partition %d", p.topic, partition)
	case key != nil:
		return p.partitions[partitionOf(key, len(p.partitions))], nil
	}
	if p.inCurrent += size; p.inCurrent > p.cfg.BatchBytes {
		p.current, p.inCurrent = (p.current+1)%len(p.partitions), size
	}
	return p.partitions[p.current], nil
}

// Flush waits until every record that was sent before the call has a result. Records that other
// goroutines send in the meantime delay it only if they are added to the same batches.
//
// Flush returns an error if records that were sent without a function `done` were not acknowledged, unless
// a Flush that returned before this call has reported them.
func (p *Producer) Flush(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	reported := p.reported
	if err := p.awaitResults(ctx); err != nil {
		return err
	}
	if p.reported = p.failed; p.failed == reported {
		return nil
	}
	state := "was not written"
	if p.failure.Unknown {
		state = "may have been written"
	}
	return fmt.Errorf("topic %s: records that were not acknowledged: %d; the last one failed with %v, and %s",
		p.topic, p.failed-reported, p.failure.Err, state)
}

// finish sends the accepted records without lingering, and waits for their results until ctx ends.
func (p *Producer) finish(ctx context.Context) {
	p.mu.Lock()
	p.cfg.Linger = 0
	queues := p.partitions
	p.mu.Unlock()
	for _, q := range queues {
		p.client.loop.Submit(q.pump)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = p.awaitResults(ctx) // a later Flush reports what is missing
}

// awaitResults waits until each batch that was begun before the call has a result. The caller must hold mu.
func (p *Producer) awaitResults(ctx context.Context) error {
	last := p.flushes
	p.flushes++
	for p.unansweredUntil(last) {
		if err := p.awaitRoom(ctx); err != nil {
			return err
		}
	}
	return nil
}

// unansweredUntil reports whether a batch that was begun before a certain call of Flush still has
// no result. The parameter `last` is the value that p.flushes had before that call. The caller must
// hold mu.
func (p *Producer) unansweredUntil(last uint64) bool {
	for begun := range p.unanswered {
		if begun <= last {
			return true
		}
	}
	return false
}
