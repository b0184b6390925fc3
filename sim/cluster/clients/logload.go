package clients

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// LogLoad is the default workload. Its clients produce unique values, fetch
// from their own positions, ask for the end of the log, and delete old records.
type LogLoad struct {
	cluster Cluster
	spec    schedule.WorkloadSpec
	parts   []engine.Partition
	live    []int // indexes in `parts` of the partitions in use; the others belong to deleted topics
	clients []*logClient
	ops     []checker.Op
	stamp   uint64 // logical time; it grows when an operation begins or ends
	pending int
	values  map[string]string // every value that was produced; see intern
	keys    map[string]string // the key of each value; empty if the topics are not compacted
	pace    *Pace
	reader  record.Reader // reads the answers to fetches
	prover  *logClient    // the client that produces once in each partition after the faults
	coarse  bool          // timestamps are whole seconds, so many ages are equal, or exactly those of a limit

	stock     []*StockClient
	stockPace *Pace
}

// logClient is a simulated client. It usually has one operation in progress. An idempotent producer
// can send several batches at once, and a Kafka client can fetch from two partitions at once.
type logClient struct {
	load    *LogLoad
	id      int
	draw    *sim.Rand
	api     *client.Client
	serial  int
	cursors []int64    // for each partition, the offset of the client's next fetch
	starts  []int64    // for each partition, the highest log start offset that the client has seen
	ends    []int64    // for each partition, the highest end of the log that the client has seen
	closing int        // only for LogLoad.prover: number of partitions in which it still has to produce
	kafka   *kafkaConn // nil if the client does not speak Kafka's protocol
	stock   bool       // the client is part of a StockClient, and only makes its batches and its history
	// senders has an idempotent producer for each partition. It is nil if the client does not use
	// idempotent producers, or has no id yet.
	senders  []*client.Producer
	producer int64    // id of the idempotent producers
	assigned bool     // the id comes from the cluster
	epoch    int32    // the highest leader epoch that the client has seen
	sentMs   []int64  // timestamps of the newest records
	strays   struct { // what the next stray batch has, see the method stray
		epoch int16
		next  int32
	}
}

// NewLogLoad returns the default workload.
func NewLogLoad(c Cluster) *LogLoad {
	l := &LogLoad{cluster: c, spec: c.Schedule().Workload, parts: c.Topology().Partitions, values: map[string]string{}, keys: map[string]string{}}
	l.pace = NewPace(c.Scheduler(), l.spec.Clients, l.rate())
	l.coarse = l.spec.AgeNs > 0 && c.Scheduler().Rand("coarse", 0).Chance(1, 2)
	for i := range l.parts {
		l.live = append(l.live, i)
	}
	for id := range l.spec.Clients {
		l.clients = append(l.clients, l.newClient(id, l.spec.AttemptTimeoutNs))
	}
	return l
}

func (l *LogLoad) newClient(id int, attemptNs int64) *logClient {
	k := l.cluster.Scheduler()
	cfg := client.DefaultConfig()
	cfg.Nodes = l.cluster.Nodes()
	cfg.AttemptTimeout = time.Duration(attemptNs)
	cfg.RetryUnknown = l.spec.RetryUnknown
	c := &logClient{
		load: l, id: id, draw: k.Rand("client", uint64(id)), cursors: make([]int64, len(l.parts)),
		starts: make([]int64, len(l.parts)), ends: make([]int64, len(l.parts)),
	}
	var link client.Conn = conn{l.cluster, id}
	if l.spec.KafkaClients > 0 && id >= l.spec.Clients-l.spec.KafkaClients {
		c.kafka = &kafkaConn{c: l.cluster, from: id, kafkaHabits: drawKafkaHabits(k.Rand("kafka", uint64(id))), nearby: newNearby(l.cluster.Schedule(), id)}
		link = c.kafka
	}
	if l.spec.FirstSequence > 0 {
		link = sequenced{link, int32(l.spec.FirstSequence)}
	}
	c.api = client.New(l.cluster.Clock(), link, k.Rand("client-retry", uint64(id)), cfg)
	if c.assigned = id < min(l.spec.AssignedIDs, l.spec.Producers); !c.assigned && id < l.spec.Producers {
		c.produceAs(l.chosenID(id))
	}
	return c
}

// SetNodes tells the clients which nodes are present.
func (l *LogLoad) SetNodes(nodes []env.NodeID) {
	for _, c := range l.clients {
		c.api.SetNodes(nodes)
	}
	if l.prover != nil {
		l.prover.api.SetNodes(nodes)
	}
}

// Start begins the load.
func (l *LogLoad) Start() {
	for _, c := range l.clients {
		l.pace.Start(c.draw, c.operation)
	}
}

// Close stops the clients. An additional client then produces once in every partition, which proves
// that the healed nodes work. Each call begins that again, unless the client is still at it.
func (l *LogLoad) Close() {
	l.pace.Stop()
	l.closeStock()
	if l.pace.Idle() || l.spec.ProducesPerMinute == 0 {
		return
	}
	if l.prover == nil {
		l.prover = l.newClient(l.spec.Clients, min(l.spec.AttemptTimeoutNs, int64(time.Second)/2))
	}
	if l.prover.closing > 0 {
		return
	}
	l.prover.closing = len(l.parts)
	l.pending += len(l.parts)
	l.prover.prove()
}

// Pending returns the number of operations without an answer.
func (l *LogLoad) Pending() int { return l.pending }

// Stuck describes the oldest operation without an answer.
func (l *LogLoad) Stuck() string {
	for i := range l.ops {
		if op := &l.ops[i]; op.Return == 0 {
			return fmt.Sprintf("operation %d of client %d on %s/%d", op.Seq, op.Client, op.Topic, op.Partition)
		}
	}
	return "the closing produce"
}

// Operations returns all operations of the clients.
func (l *LogLoad) Operations() []checker.Op { return l.ops }

// rate returns the rate of all operations together, per minute.
func (l *LogLoad) rate() int64 {
	w := &l.spec
	return w.ProducesPerMinute + w.FetchesPerMinute + w.ListsPerMinute + w.SearchesPerMinute + w.DeletesPerMinute
}

// operation begins a random operation, and calls then() when it has ended.
func (c *logClient) operation(then func()) {
	l := c.load
	part := c.partition()
	dice := int64(c.draw.Below(uint64(l.rate())))
	switch {
	case dice < l.spec.ProducesPerMinute && l.spec.MaxBurst > 0 && c.draw.Chance(1, burstEvery):
		c.burst(part, then)
	case dice < l.spec.ProducesPerMinute:
		c.produce(part, func(bool) { then() })
	case dice < l.spec.ProducesPerMinute+l.spec.FetchesPerMinute:
		c.poll(part, then)
	case dice < l.rate()-l.spec.DeletesPerMinute-l.spec.SearchesPerMinute:
		c.listOffsets(part, then)
	case dice < l.rate()-l.spec.DeletesPerMinute:
		c.search(part, then)
	default:
		c.deleteRecords(part, then)
	}
}

// prove proves that the partitions work, one after another. It produces new batches in a partition
// until one is acknowledged. It omits partitions that need not acknowledge batches, for example
// because too few of their replicas are on healed nodes.
func (c *logClient) prove() {
	for c.closing > 0 && !c.load.mustAcknowledge(c.closing-1) {
		c.closing--
		c.load.pending--
	}
	if c.closing == 0 {
		return
	}
	c.produce(c.closing-1, func(ok bool) {
		if ok {
			c.closing--
			c.load.pending--
			c.prove()
			return
		}
		c.load.cluster.Scheduler().After(100*time.Millisecond, c.prove)
	})
}

// begin adds an operation to the history and returns its index.
func (c *logClient) begin(kind checker.OpKind, part int) int {
	l := c.load
	l.stamp++
	l.pending++
	p := &l.parts[part]
	l.ops = append(l.ops, checker.Op{
		Seq: uint64(len(l.ops)), Client: c.id, Kind: kind, Topic: p.Topic, Partition: p.Partition,
		Call: l.stamp, CallNs: l.cluster.Scheduler().Now(), Outcome: checker.Unknown, Offset: -1,
	})
	return len(l.ops) - 1
}

// end completes an operation and adds its result to the trace.
func (c *logClient) end(at int, out client.Outcome, digest []byte) *checker.Op {
	l := c.load
	l.stamp++
	l.pending--
	op := &l.ops[at]
	op.Return = l.stamp
	op.ReturnNs = l.cluster.Scheduler().Now()
	op.Code, op.Node, op.Attempts, op.UnknownAttempts = int(out.Err), uint64(out.Node), out.Attempts, out.UnknownAttempts
	switch {
	case out.Err == engine.None:
		op.Outcome = checker.OK
	case out.Unknown:
		op.Outcome = checker.Unknown
	default:
		op.Outcome = checker.Failed
	}
	l.cluster.Scheduler().Record(sim.KindClient, uint64(c.id)<<32|op.Seq, uint64(op.Offset),
		uint64(uint16(op.Code))<<32|uint64(out.Attempts)<<16|op.Node, digest)
	return op
}

// produce sends a batch. An idempotent producer sometimes sends several batches without waiting for
// an answer.
func (c *logClient) produce(part int, then func(ok bool)) {
	if c.assigned && c.senders == nil {
		c.newIDs(1, func() { then(false) })
		return
	}
	if c.senders != nil && c.load.spec.InFlight > 1 {
		for i := range c.draw.Pick(c.load.spec.InFlight) {
			c.produceOne(c.beside(part, i), func(bool) {})
		}
	}
	c.produceOne(part, then)
}

// beside is used when a client begins additional operations together with an operation on `part`.
// It returns the partition for the additional operation with the number n, counted from 0. A Kafka
// client uses another partition, so that one request has several partitions. Any other client uses
// the same partition.
func (c *logClient) beside(part, n int) int {
	at := slices.Index(c.load.live, part)
	if c.kafka == nil || at < 0 {
		return part
	}
	return c.load.live[(at+n+1)%len(c.load.live)]
}

func (c *logClient) produceOne(part int, then func(ok bool)) {
	at := c.begin(checker.Produce, part)
	p := &c.load.parts[part]
	batch := c.batch(&c.load.ops[at])
	timeout := time.Duration(c.load.spec.DeadlineNs)
	done := func(r client.ProduceResult) {
		c.load.ops[at].Offset = r.BaseOffset
		op := c.end(at, r.Outcome, nil)
		if op.Outcome == checker.OK {
			c.sawEnd(part, op.Offset+int64(len(op.Values)))
		}
		c.load.cluster.Produced(op, p.Group, len(batch))
		then(op.Outcome == checker.OK)
	}
	if c.senders == nil {
		c.api.Produce(p.Topic, p.Partition, batch, timeout, done)
		return
	}
	if c.load.cluster.KeepsProducers(p.Group) {
		c.load.ops[at].Idempotent, c.load.ops[at].ProducerID = true, c.producer
	}
	c.senders[part].Produce(batch, timeout, done)
}

// batch builds a batch of unique values, such as "c3-000017", with padding. It adds the values to the
// operation that sends the batch.
func (c *logClient) batch(op *checker.Op) []byte {
	l := c.load
	now := l.cluster.Clock().Wall() / int64(time.Millisecond)
	b := record.NewBuilder(now)
	count := 1
	if l.spec.MaxRecords > 1 && c.draw.Chance(1, 4) {
		count = int(c.draw.Between(1, int64(l.spec.MaxRecords)))
	}
	size := l.spec.ValueBytes
	if c.large() {
		count, size = 1, l.spec.LargeBytes
	}
	op.Values = make([]string, 0, count)
	for range count {
		c.addRecord(b, now, size, op)
	}
	batch := b.Build()
	switch {
	case !l.pace.stopped && !c.stock && l.spec.CarelessPPM > 0 && c.draw.PPM(l.spec.CarelessPPM):
		batch = c.careless(batch, now)
	case l.spec.Compacted():
		batch = c.compressKeyed(batch)
	case c.kafka != nil && c.kafka.codec != 0:
		batch = record.WithCompressed(batch, c.kafka.codec, packed(c.kafka.codec, batch[record.HeaderBytes:]))
	}
	return batch
}

// large reports whether the next batch is large. Only schedules with LargePPM have large batches.
// Idempotent producers never send them: if one were refused, the batches after it would be out of
// order.
//
// During the load, the method decides at random. After the load, every batch is large if all nodes
// were healed, because they must then accept large batches again.
func (c *logClient) large() bool {
	l := c.load
	if l.spec.LargePPM == 0 || c.senders != nil || c.stock {
		return false
	}
	return l.pace.stopped && l.cluster.AllHealed() || !l.pace.stopped && c.draw.PPM(l.spec.LargePPM)
}

func (c *logClient) value(size int) []byte {
	text := make([]byte, 0, max(size, 32))
	text = append(text, 'c')
	text = strconv.AppendInt(text, int64(c.id), 10)
	text = append(text, '-')
	for lead := 100_000; lead > max(c.serial, 1) && lead > 1; lead /= 10 {
		text = append(text, '0')
	}
	text = strconv.AppendInt(text, int64(c.serial), 10)
	c.serial++
	for len(text) < size {
		text = append(text, '.')
	}
	return text
}

// poll fetches from a partition. A Kafka client fetches from a second partition at the same time. It
// sends a single request if both partitions have the same leader.
func (c *logClient) poll(part int, then func()) {
	linearizable, other := c.draw.PPM(c.load.spec.LinearizablePPM), c.beside(part, 0)
	if other == part {
		c.fetch(part, linearizable, then)
		return
	}
	pending := 2
	one := func() {
		if pending--; pending == 0 {
			then()
		}
	}
	c.fetch(part, linearizable, one)
	c.fetch(other, linearizable, one)
}

func (c *logClient) fetch(part int, linearizable bool, then func()) {
	at := c.begin(checker.Fetch, part)
	p, op := &c.load.parts[part], &c.load.ops[at]
	linearizable = linearizable && c.kafka == nil // Kafka's protocol has no linearizable fetches
	if c.load.spec.FromStartPPM > 0 && c.draw.PPM(c.load.spec.FromStartPPM) {
		c.cursors[part] = c.starts[part]
	}
	op.Offset, op.Linearizable = c.cursors[part], linearizable
	request := engine.FetchRequest{
		Topic: p.Topic, Partition: p.Partition, Offset: op.Offset,
		MaxBytes: c.load.spec.FetchBytes, Linearizable: linearizable,
	}
	if c.kafka != nil {
		request.MaxWait = c.kafka.maxWait
	}
	c.api.Fetch(request, time.Duration(c.load.spec.DeadlineNs), func(r client.FetchResult) {
		op := &c.load.ops[at]
		op.LogStart = max(r.LogStart, 0)
		c.starts[part] = max(c.starts[part], op.LogStart)
		if r.Err == engine.OffsetOutOfRange {
			op.HighWatermark = max(r.HighWatermark, 0)
			c.cursors[part] = max(r.LogStart, op.Offset) // fetch next from LogStart, because the records before it were deleted
		}
		if r.Err == engine.None {
			op.HighWatermark = r.HighWatermark
			c.sawEnd(part, r.HighWatermark)
			if len(r.Batches) > 0 {
				op.Fetched, c.cursors[part] = c.load.parse(r.Batches, op.Offset)
				more := c.cursors[part] < r.HighWatermark
				clientside.JudgeFetch(c.load.cluster.Findings(), &request, r.Batches, more)
			}
		}
		c.end(at, r.Outcome, r.Batches)
		then()
	})
}

// parse returns the records of an answer, beginning with the offset `from`. The result `next` is
// the offset after the last batch. Unreadable bytes become one record with an impossible offset,
// which the oracles report.
func (l *LogLoad) parse(b []byte, from int64) (out []checker.FetchedRecord, next int64) {
	unreadable := func(err error) ([]checker.FetchedRecord, int64) {
		return append(out, checker.FetchedRecord{Offset: -1, Value: "unreadable: " + err.Error()}), 0
	}
	for batch, err := range record.Batches(b) {
		if err != nil {
			return unreadable(err)
		}
		header, err := l.validBatch(batch)
		if err != nil {
			return unreadable(err)
		}
		next = header.NextOffset()
		for r, err := range l.reader.Records(batch) {
			if err != nil {
				return unreadable(err)
			}
			if r.Offset >= from {
				out = append(out, checker.FetchedRecord{Offset: r.Offset, Value: l.Text(r)})
			}
		}
	}
	return out, next
}

// AfterBatches returns the offset after the last of the given complete batches, or `next` if there
// are no batches.
func AfterBatches(batches []byte, next int64) (int64, error) {
	for batch, err := range record.Batches(batches) {
		if err != nil {
			return next, err
		}
		header, err := record.ParseHeader(batch)
		if err != nil {
			return next, err
		}
		next = header.NextOffset()
	}
	return next, nil
}

// intern returns the value as a string. It allocates no memory if a client has produced this value.
func (l *LogLoad) intern(b []byte) string {
	if s, ok := l.values[string(b)]; ok {
		return s
	}
	return string(b)
}

func (c *logClient) listOffsets(part int, then func()) {
	at := c.begin(checker.ListOffsets, part)
	p := &c.load.parts[part]
	c.api.ListOffsets(p.Topic, p.Partition, engine.Latest, time.Duration(c.load.spec.DeadlineNs), func(r client.ListOffsetsResult) {
		c.load.ops[at].Offset = r.Offset
		c.epoch = max(c.epoch, r.LeaderEpoch)
		c.sawEnd(part, r.Offset)
		c.end(at, r.Outcome, nil)
		then()
	})
}

// sawEnd updates the highest end of the log that a client has seen.
func (c *logClient) sawEnd(part int, end int64) { c.ends[part] = max(c.ends[part], end) }
