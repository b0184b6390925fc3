package differential

import (
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// draw makes the random requests of a sequence.
type draw struct {
	*rand.Rand
	nodes    int
	versions []kmsg.ApiVersionsResponseApiKey // the requests that both clusters serve
}

// pick returns one of the values.
func pick[T any](d *draw, values ...T) T { return values[d.IntN(len(values))] }

// one returns true with a probability of 1/n.
func (d *draw) one(n int) bool { return d.IntN(n) == 0 }

// sequence returns random requests. The first ones create topics, and the last ones read everything
// that the sequence has changed.
func (d *draw) sequence() []step {
	steps := []step{{request: d.ordinaryTopic("a")}}
	if d.one(2) {
		steps = append(steps, step{request: d.ordinaryTopic("b")})
	}
	if d.one(2) {
		steps = append(steps, d.of(kmsg.InitProducerID))
	}
	for range 5 + d.IntN(20) {
		steps = append(steps, d.step())
	}
	return append(steps, d.all()...)
}

// weights says how often each kind of request is drawn. Kinds that are not listed have the weight 1.
var weights = map[kmsg.Key]int{
	kmsg.Produce: 12, kmsg.Fetch: 8, kmsg.ListOffsets: 4, kmsg.Metadata: 2, kmsg.DeleteRecords: 2, kmsg.OffsetForLeaderEpoch: 2,
	kmsg.CreateTopics: 3, kmsg.IncrementalAlterConfigs: 2, kmsg.AlterConfigs: 2,
}

func (d *draw) step() step {
	var keys []kmsg.Key
	for _, one := range d.versions {
		for range max(1, weights[kmsg.Key(one.ApiKey)]) {
			keys = append(keys, kmsg.Key(one.ApiKey))
		}
	}
	return d.of(pick(d, keys...))
}

// request returns an empty request of the given kind, in a random version.
func (d *draw) request(key kmsg.Key) kmsg.Request {
	r := kmsg.RequestForKey(key.Int16())
	for _, one := range d.versions {
		if one.ApiKey == key.Int16() {
			r.SetVersion(one.MinVersion + int16(d.IntN(int(one.MaxVersion-one.MinVersion)+1)))
		}
	}
	return r
}

// of returns a random request of the given kind, in a random version.
func (d *draw) of(key kmsg.Key) step {
	r := d.request(key)
	s := step{request: r, astray: d.one(20)}
	switch r := r.(type) {
	case *kmsg.ProduceRequest:
		s.batches = d.produce(r)
	case *kmsg.FetchRequest:
		d.fetch(r)
	case *kmsg.ListOffsetsRequest:
		d.listOffsets(r)
	case *kmsg.OffsetForLeaderEpochRequest:
		d.epochs(r)
	case *kmsg.DeleteRecordsRequest:
		d.deleteRecords(r)
	case *kmsg.InitProducerIDRequest:
		r.TransactionTimeoutMillis, r.ProducerID, r.ProducerEpoch = 60_000, -1, -1
	case *kmsg.MetadataRequest:
		d.metadata(r)
	case *kmsg.ApiVersionsRequest:
		r.ClientSoftwareName, r.ClientSoftwareVersion = "differential", "1"
	default:
		d.administration(r)
	}
	return s
}

// topic returns the name of a topic, which usually exists.
func (d *draw) topic() string { return pick(d, "a", "a", "a", "a", "b", "b", "missing") }

func (d *draw) partition() int32 { return pick[int32](d, 0, 0, 0, 0, 0, 1, 1, 2, 9, -1) }

// partitions returns different partitions of one or two topics, in random order.
func (d *draw) partitions() (out []place) {
	for range pick(d, 1, 1, 1, 2, 3) {
		at := place{d.topic(), d.partition()}
		twice := false
		for _, p := range out {
			twice = twice || p == at
		}
		if !twice {
			out = append(out, at)
		}
	}
	return out
}

func (d *draw) epoch() int32 {
	return pick[int32](d, noEpoch, noEpoch, currentEpoch, currentEpoch, newerEpoch, olderEpoch)
}

func (d *draw) produce(r *kmsg.ProduceRequest) (batches []batch) {
	r.Acks, r.TimeoutMillis = pick[int16](d, -1, -1, -1, -1, 1, 1, 0, 2), 10_000
	for _, at := range d.partitions() {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition = at.partition
		t := add(&r.Topics, at.topic, func(t *kmsg.ProduceRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
	codec := pick[int16](d, 0, 0, 1, 2, 3, 4)
	for i := range r.Topics {
		for range r.Topics[i].Partitions {
			b := d.batch(codec)
			if r.Acks == 0 && b.Fault == appendTime {
				// Apache Kafka accepts such a batch and this project refuses it, so the logs would differ. With
				// acks 0, no answer would show why.
				b.Fault = noFault
			}
			batches = append(batches, b)
		}
	}
	return batches
}

// add returns the topic of a request, and adds it if the request does not have it yet.
func add[T any](topics *[]T, name string, field func(*T) *string) *T {
	for i := range *topics {
		if *field(&(*topics)[i]) == name {
			return &(*topics)[i]
		}
	}
	var one T
	if d, ok := any(&one).(interface{ Default() }); ok {
		d.Default()
	}
	*field(&one) = name
	*topics = append(*topics, one)
	return &(*topics)[len(*topics)-1]
}

func (d *draw) batch(codec int16) batch {
	b := batch{
		Records: 1 + d.IntN(5), Bytes: pick(d, 0, 10, 100, 1000), Codec: codec,
		Time: int64(d.IntN(1000)), Producer: -1,
	}
	if d.one(2) {
		b.Producer = d.IntN(2)
		b.Sequence = pick(d, 0, 0, 0, 0, 0, -1, 1, -b.Records, 100)
		b.Epoch = pick(d, 0, 0, 0, 0, 0, 0, 1, -1)
	}
	switch {
	case d.one(15):
		b.Fault = pick(d, badChecksum, wrongCount, baseOffset, controlBatch, transactional, appendTime, oldMagic, twoBatches, cutOff, unknownCodec)
	case d.one(30):
		b.Bytes = 1 << 20
	case d.one(30):
		b.Time = pick[int64](d, 3*3_600_000, -1_000_000_000_000, -epochMs-1)
	}
	return b
}

func (d *draw) fetch(r *kmsg.FetchRequest) {
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(d.IntN(10)), pick[int32](d, 0, 1, 1, 500), pick[int32](d, 1<<20, 1<<20, 1<<20, 0, 1, 700)
	r.IsolationLevel = int8(d.IntN(2))
	if d.one(10) {
		r.SessionEpoch = 0
	}
	for _, at := range d.partitions() {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.CurrentLeaderEpoch, p.FetchOffset = at.partition, d.epoch(), pick(d, 0, int64(d.IntN(20)), int64(d.IntN(20)), -1, 1000)
		p.PartitionMaxBytes = pick[int32](d, 1<<20, 1<<20, 1<<20, 0, 1, 700)
		t := add(&r.Topics, at.topic, func(t *kmsg.FetchRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
}

func (d *draw) listOffsets(r *kmsg.ListOffsetsRequest) {
	r.ReplicaID, r.IsolationLevel = -1, int8(d.IntN(2))
	for _, at := range d.partitions() {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.CurrentLeaderEpoch = at.partition, d.epoch()
		p.Timestamp = pick(d, -1, -2, -3, -4, epochMs+int64(d.IntN(1100)), epochMs+int64(d.IntN(1100)), epochMs+int64(d.IntN(1100)), 0, epochMs+100*3_600_000)
		t := add(&r.Topics, at.topic, func(t *kmsg.ListOffsetsRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
}

func (d *draw) epochs(r *kmsg.OffsetForLeaderEpochRequest) {
	r.ReplicaID = -1
	for _, at := range d.partitions() {
		p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		p.Partition, p.CurrentLeaderEpoch, p.LeaderEpoch = at.partition, d.epoch(), d.epoch()
		t := add(&r.Topics, at.topic, func(t *kmsg.OffsetForLeaderEpochRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
}

func (d *draw) deleteRecords(r *kmsg.DeleteRecordsRequest) {
	r.TimeoutMillis = 10_000
	for _, at := range d.partitions() {
		p := kmsg.NewDeleteRecordsRequestTopicPartition()
		p.Partition, p.Offset = at.partition, pick(d, -1, int64(d.IntN(10)), int64(d.IntN(10)), int64(d.IntN(10)), 1000, -2)
		t := add(&r.Topics, at.topic, func(t *kmsg.DeleteRecordsRequestTopic) *string { return &t.Topic })
		t.Partitions = append(t.Partitions, p)
	}
}

func (d *draw) metadata(r *kmsg.MetadataRequest) {
	r.AllowAutoTopicCreation, r.IncludeClusterAuthorizedOperations, r.IncludeTopicAuthorizedOperations = d.one(2), d.one(5), d.one(5)
	switch {
	case d.one(3):
		return // this requests all topics
	case d.one(6):
		r.Topics = []kmsg.MetadataRequestTopic{} // this requests no topics, except in version 0
	}
	byID := r.Version >= 12 && d.one(2)
	for range 1 + d.IntN(2) {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = new(pick(d, "a", "b", "missing", "", "x/y"))
		if byID {
			t.Topic, t.TopicID = nil, [16]byte{pick[byte](d, 'a', 'b', 'z')}
		}
		r.Topics = append(r.Topics, t)
	}
}

// wholeLog is a limit for the size of a response that no sequence reaches.
const wholeLog = 1 << 24

// all returns requests that read everything that the earlier requests of the sequence may have
// changed.
func (d *draw) all() []step {
	metadata, configs, sizes := kmsg.NewPtrMetadataRequest(), kmsg.NewPtrDescribeConfigsRequest(), kmsg.NewPtrDescribeLogDirsRequest()
	metadata.Version, configs.Version, sizes.Version = 12, 4, 4
	out := []step{{request: metadata}, {request: configs}, {request: sizes}}
	for _, name := range []string{"a", "b"} {
		configs.Resources = append(configs.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
		fetch, offsets := kmsg.NewPtrFetchRequest(), kmsg.NewPtrListOffsetsRequest()
		fetch.Version, offsets.Version, fetch.MaxBytes = 12, 7, wholeLog
		from, of := kmsg.NewFetchRequestTopic(), kmsg.NewListOffsetsRequestTopic()
		from.Topic, of.Topic = name, name
		for i := range int32(3) {
			p, q := kmsg.NewFetchRequestTopicPartition(), kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.PartitionMaxBytes, q.Partition, q.Timestamp = i, 1<<22, i, -2
			from.Partitions, of.Partitions = append(from.Partitions, p), append(of.Partitions, q)
		}
		fetch.Topics, offsets.Topics = append(fetch.Topics, from), append(offsets.Topics, of)
		out = append(out, step{request: fetch}, step{request: offsets})
	}
	return out
}
