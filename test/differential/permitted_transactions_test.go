package differential

import (
	"reflect"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionPermissions has the intended differences that random requests of transactions show. In a long
// run, each of them must appear. transactionsOtherwise has those that histories show.
var transactionPermissions = []permission{
	{
		field: `InitProducerID\.ErrorCode`, kafka: "51", when: func(d *difference) bool { return fenced(d) && outdated(d) }, final: true,
		reason: "a producer with an outdated epoch cannot abort the transaction of its successor",
	},
	{
		field: `InitProducerID\.ErrorCode`, kafka: "0", when: func(d *difference) bool { return fenced(d) && outdated(d) && d.begun }, final: true, rare: true,
		reason: "a request for a new epoch is not taken for a repeated one after a transaction has begun in that epoch",
	},
	{
		field: `(InitProducerID|EndTxn)\.ErrorCode`, when: func(d *difference) bool { return fenced(d) && d.displaced }, final: true,
		reason: "a producer is fenced as soon as its successor has aborted its transaction; in Apache Kafka it can go on until the successor asks again",
	},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, kafka: "0", ours: "45", when: func(d *difference) bool { return byTransaction(d) && d.step.batches[0].Sequence > 0 },
		reason: "the first transaction of an epoch must begin with the sequence number 0 also without KIP-890, because otherwise a batch is missing",
	},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, kafka: "45", ours: "0", rare: true,
		when:   func(d *difference) bool { return d.idle && byTransaction(d) && d.step.batches[0].Sequence > 0 },
		reason: "a partition without a batch of an earlier transaction got no marker, so it does not know the producer, and accepts any sequence number",
	},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, ours: "0", when: fencedOutside,
		reason: "the coordinator fences producers, not a marker; so a batch outside of transactions is accepted, but no client with a transactional id sends one",
	},
	{
		field: `Produce\.Topics\.Partitions\.LogStartOffset`, kafka: "-1", when: byTransaction,
		reason: "the response also says where the log begins if the coordinator has refused the batch",
	},
	{
		field: `(Produce|TxnOffsetCommit)\.Topics\.Partitions\.ErrorCode`, when: abortableOrInvalid, rare: true,
		reason: "if Apache Kafka verifies the requests of several clients together, all get the error code for the version of one of them",
	},
	{
		field: `TxnOffsetCommit\.Topics\.Partitions\.ErrorCode`, kafka: unknownPartition, when: func(d *difference) bool { return d.ours != "0" },
		reason: "if the coordinator refuses the producer, unknown partitions get that error, too",
	},
	{
		field: `TxnOffsetCommit\.Topics\.Partitions\.ErrorCode`, kafka: "25", ours: "22",
		reason: "in a group without members, the generation is refused instead of the member; clients treat both alike",
	},
	{
		field: `OffsetFetch\.(Groups\.)?Topics\.Partitions\.ErrorCode`, kafka: "88", ours: "0", when: func(d *difference) bool { return d.overtaken },
		reason: "an open transaction cannot replace an offset that was committed after its own, so this offset is stable",
	},
	{
		field: `ListOffsets\.Topics\.Partitions\.(Offset|Timestamp|LeaderEpoch)`, when: func(d *difference) bool { return d.idle && byTime(d) },
		reason: "a partition without a batch of the transaction gets no marker, so no search by time finds one",
	},
	{
		field: producersOf, kafka: present, when: func(d *difference) bool { return d.idle },
		reason: "a partition without a batch of the transaction gets no marker, so it does not know the producer",
	},
	{
		field: producersOf + `\.ProducerEpoch`, when: higherInKafka,
		reason: "a marker has the epoch in which its transaction ran, so a partition shows the epoch of the last batch",
	},
	{field: producersOf + `\.LastSequence`, kafka: "-1", reason: "a marker does not begin a new epoch, so a partition shows the sequence number of the last batch"},
	{field: producersOf + `\.LastTimestamp`, reason: "it is the largest time in the partition after the producer's last batch, from which the producer expires"},
	{field: producersOf + `\.CoordinatorEpoch`, ours: "-1", reason: "coordinators have no epochs; a partition recognizes a late marker by its place in the coordinator's log"},
}

const producersOf = `DescribeProducers\.Topics\.Partitions\.ActiveProducers`

// outdated reports whether a request names another producer than the present one.
func outdated(d *difference) bool {
	return reflect.ValueOf(d.step.request).Elem().FieldByName("ProducerEpoch").Int() > presentInstance
}

// fenced reports whether this project answers with PRODUCER_FENCED, or with the code that older clients get instead.
func fenced(d *difference) bool { return d.ours == "90" || d.ours == "47" }

// fencedOutside reports whether a fenced producer sends a batch that is not part of a transaction.
func fencedOutside(d *difference) bool {
	b := d.step.batches[0]
	return b.Outside && (b.Epoch == previousInstance || d.displaced)
}

func byTransaction(d *difference) bool { return d.step.batches[0].By != "" }

func abortableOrInvalid(d *difference) bool {
	return d.kafka == "120" && d.ours == "48" || d.kafka == "48" && d.ours == "120"
}

// byTime reports whether a request for offsets searches by time, and not for an end of the log.
func byTime(d *difference) bool {
	at := d.step.request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Timestamp
	return at != -1 && at != -2
}

func higherInKafka(d *difference) bool {
	kafka, _ := strconv.Atoi(d.kafka)
	ours, _ := strconv.Atoi(d.ours)
	return kafka > ours
}
