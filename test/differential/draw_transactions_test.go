package differential

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionalIDs has the transactional ids of a sequence. No producer ever registers the last one.
var transactionalIDs = []string{"x", "y", "nobody"}

// client draws the requests of the producers that use one transactional id.
type client struct {
	*draw
	id     string
	modern bool // the producer uses KIP-890
}

// transactions returns random requests of producers with transactions, and of their readers. Near the end, they
// read everything that the sequence has changed.
func (d *draw) transactions() []step {
	topic := d.ordinaryTopic("a")
	topic.Topics[0].ReplicaAssignment = nil
	d.assign(&topic.Topics[0], 2, false)
	steps := []step{{request: topic}}
	var clients []*client
	for _, id := range transactionalIDs {
		clients = append(clients, &client{d, id, d.one(2)})
	}
	steps = append(steps, clients[0].start(noInstance), clients[1].start(noInstance))
	for range 10 + d.IntN(20) {
		c := pick(d, clients[0], clients[0], clients[1])
		if d.one(30) {
			c = clients[2]
		}
		steps = append(steps, c.act()...)
	}
	for _, c := range clients[:2] {
		steps = append(steps, c.describe(), c.fetchOffsets(), c.producers())
	}
	for partition := range int32(2) {
		steps = append(steps, d.read(partition, 0, 0), d.read(partition, 1, 0))
	}
	outside := clients[0].produce()
	outside.batches[0].Outside, outside.batches[0].Epoch = true, pick(d, presentInstance, presentInstance, previousInstance)
	return append(steps, outside)
}

// act returns the requests for one thing that a client does.
func (c *client) act() []step {
	switch n := c.IntN(40); {
	case n < 11:
		return c.write()
	case n < 15:
		return c.commitOffsets()
	case n < 23:
		return c.end()
	case n < 26 && c.id != transactionalIDs[2]:
		return c.restart()
	case n < 28:
		return []step{c.addPartitions(c.partitions()...)}
	}
	other := pick(c.draw, c.describe, c.list, c.producers, c.fetchOffsets, c.fetchOffsets, c.listOffsets, c.listOffsets, c.plainCommit, c.plainWrite,
		func() step { return c.read(int32(c.IntN(2)), 1, int64(c.IntN(6))) },
		func() step { return c.read(int32(c.IntN(2)), 1, 0) })()
	return []step{other}
}

// between returns a version from `first` to `last`.
func (d *draw) between(first, last int16) int16 { return first + int16(d.IntN(int(last-first)+1)) }

// version returns `modern` if the producer uses KIP-890, and otherwise an older version from `first` on.
func (c *client) version(first, modern int16) int16 {
	if c.modern {
		return modern
	}
	return c.between(first, modern-1)
}

// who returns the placeholder for the sender of a request, which usually is the present producer.
func (c *client) who() int16 {
	if c.one(6) {
		return pick[int16](c.draw, previousInstance, previousInstance, previousInstance, futureInstance, foreignInstance)
	}
	return presentInstance
}

func (c *client) start(who int16) step {
	r := kmsg.NewPtrInitProducerIDRequest()
	r.Version, r.TransactionalID, r.TransactionTimeoutMillis, r.ProducerEpoch = c.between(0, 5), &c.id, 600_000, who
	if who != noInstance {
		r.Version = c.between(3, 5)
	}
	return step{request: r}
}

// restart starts another producer, or asks for a new epoch. The first attempt fails if it has to abort a
// transaction.
func (c *client) restart() []step {
	who := pick(c.draw, noInstance, noInstance, noInstance, previousInstance, c.who(), c.who())
	if who == noInstance && c.one(3) {
		c.modern = !c.modern
	}
	steps := []step{c.start(who), c.start(who)}
	if c.one(10) {
		steps[0].request.(*kmsg.InitProducerIDRequest).TransactionTimeoutMillis = pick[int32](c.draw, 0, -1, 900_000, 900_001)
	}
	return steps[:pick(c.draw, 1, 2, 2)]
}

func (c *client) addPartitions(all ...place) step {
	r := kmsg.NewPtrAddPartitionsToTxnRequest()
	r.Version, r.TransactionalID, r.ProducerEpoch = c.between(0, 3), c.id, c.who()
	for _, at := range all {
		t := add(&r.Topics, at.topic, func(t *kmsg.AddPartitionsToTxnRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, at.partition)
	}
	return step{request: r, astray: c.one(30)}
}

// write sends a batch of the transaction. Apache Kafka remembers the epoch and the sequence number even of a
// batch that it refuses, and then refuses correct ones. So no batch has an epoch that is too high, or a sequence
// number that is too low.
func (c *client) write() (steps []step) {
	s := c.produce()
	b := &s.batches[0]
	if b.Epoch == futureInstance {
		b.Epoch = previousInstance
	}
	if !c.modern && !c.one(6) {
		steps = append(steps, c.addPartitions(*first(s.request)))
	}
	steps = append(steps, s)
	switch {
	case c.one(20):
		b.Sequence = 1
	case c.one(10):
		r, again := *s.request.(*kmsg.ProduceRequest), *b
		again.Again = true
		steps = append(steps, step{request: &r, batches: []batch{again}})
	}
	return steps
}

func (c *client) produce() step {
	s := c.plainWrite()
	r := s.request.(*kmsg.ProduceRequest)
	r.Version, r.TransactionID = c.version(pick[int16](c.draw, 3, 11), firstAddingProduce), &c.id
	s.batches[0].By, s.batches[0].Epoch = c.id, int(c.who())
	return s
}

// plainWrite writes a batch that has no producer.
func (c *client) plainWrite() step {
	r := produceOf("a", int32(c.IntN(2)), "")
	r.Version = c.between(9, firstAddingProduce)
	r.Topics[0].Partitions[0].Records = nil
	return step{request: r, batches: []batch{{Records: 1 + c.IntN(2), Bytes: 10, Time: int64(c.IntN(1000)), Producer: -1}}}
}

func (c *client) end() []step {
	r := kmsg.NewPtrEndTxnRequest()
	r.Version, r.TransactionalID, r.ProducerEpoch, r.Commit = c.version(0, firstNewEpoch), c.id, c.who(), c.one(2)
	steps := []step{{request: r, astray: c.one(30)}}
	if again := *r; c.one(5) { // the answer was lost
		if again.Commit = r.Commit != c.one(4); c.modern {
			again.ProducerEpoch = previousInstance
		}
		steps = append(steps, step{request: &again})
	}
	return steps
}

// group is the consumer group of a sequence. It has no members.
const group = "g"

func (c *client) commitOffsets() (steps []step) {
	if !c.modern && !c.one(6) {
		r := kmsg.NewPtrAddOffsetsToTxnRequest()
		r.Version, r.TransactionalID, r.ProducerEpoch, r.Group = c.between(0, 4), c.id, c.who(), group
		steps = append(steps, step{request: r})
	}
	r := kmsg.NewPtrTxnOffsetCommitRequest()
	r.Version, r.TransactionalID, r.ProducerEpoch, r.Group = c.version(0, firstAddingCommit), c.id, c.who(), group
	if c.one(12) {
		r.Generation, r.MemberID = pick[int32](c.draw, -1, 0, 3), pick(c.draw, "", "a member")
	}
	all := []place{{"a", int32(c.IntN(2))}}
	if c.one(6) {
		all = append(all, pick(c.draw, place{"a", 1 - all[0].partition}, place{"a", 9}, place{"missing", 0}))
	}
	for _, at := range all {
		p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.Metadata = at.partition, int64(c.IntN(100)), pick(c.draw, nil, new("text"))
		t := add(&r.Topics, at.topic, func(t *kmsg.TxnOffsetCommitRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
	return append(steps, step{request: r, astray: c.one(30)})
}

// plainCommit commits an offset outside of transactions.
func (c *client) plainCommit() step {
	return step{request: new(cluster).commit(group, "a", int32(c.IntN(2)), int64(c.IntN(100)), "plain")}
}

func (c *client) fetchOffsets() step {
	r := offsetsOf(group, "a", 0, 1)
	r.Version, r.RequireStable = c.between(6, 9), !c.one(4)
	r.Groups = []kmsg.OffsetFetchRequestGroup{{Group: group, MemberEpoch: -1, Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: "a", Partitions: []int32{0, 1}}}}}
	if c.one(3) {
		r.Topics, r.Groups[0].Topics = nil, nil
	}
	return step{request: r}
}

func (c *client) describe() step {
	id := c.id
	if c.one(20) {
		id = ""
	}
	return step{request: &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}, astray: c.one(20)}
}

func (c *client) list() step {
	r := kmsg.NewPtrListTransactionsRequest()
	r.Version, r.DurationFilterMillis = c.between(0, 2), pick[int64](c.draw, -1, -1, 3_600_000)
	r.StateFilters = pick(c.draw, nil, nil, []string{"Ongoing"}, []string{"Empty", "CompleteAbort", "Dead"}, []string{"CompleteCommit", "ongoing"}, []string{"none"})
	r.ProducerIDFilters = pick(c.draw, nil, nil, []int64{0}, []int64{1, 2})
	if r.TransactionalIDPattern = pick(c.draw, nil, new(""), new("x"), new("[xy]")); r.StateFilters == nil && c.one(4) {
		r.TransactionalIDPattern = new("(")
	}
	return step{request: r}
}

func (c *client) producers() step {
	at := place{"a", int32(c.IntN(2))}
	if c.one(10) {
		at = place{c.topic(), c.partition()}
	}
	r := &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{{Topic: at.topic, Partitions: []int32{at.partition}}}}
	return step{request: r}
}

func (c *client) listOffsets() step {
	r, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	r.Version, r.ReplicaID, r.IsolationLevel = c.between(2, 7), -1, pick[int8](c.draw, 0, 1, 1)
	p.Partition, p.Timestamp = int32(c.IntN(2)), pick(c.draw, -1, -1, -2, -3, epochMs+int64(c.IntN(1100)), epochMs+int64(c.IntN(1100)))
	r.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "a", Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	return step{request: r}
}

// read fetches from a partition of the topic. With the isolation level 1, it gets only what is stable.
func (d *draw) read(partition int32, isolation int8, offset int64) step {
	r, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	r.Version, r.MaxBytes, r.IsolationLevel = d.between(4, 12), wholeLog, isolation
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, wholeLog
	if offset > 0 && d.one(2) {
		p.PartitionMaxBytes = 1
	}
	r.Topics = []kmsg.FetchRequestTopic{{Topic: "a", Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	return step{request: r}
}
