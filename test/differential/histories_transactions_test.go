package differential

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// TestHistoriesOfTransactionsAreThoseOfApacheKafka does not run in parallel with the other tests, because
// some error codes of Apache Kafka depend on what other producers send at the same time.
func TestHistoriesOfTransactionsAreThoseOfApacheKafka(t *testing.T) {
	compareHistories(t, "transaction", transactionHistories, transactionsOtherwise)
}

// transactionsOtherwise has the histories in which the clusters differ on purpose.
var transactionsOtherwise = map[string]otherwise{
	"a partition is added and gets no batch": {
		kafka: `error 0, markers ["epoch 0 with 0 headers"]`, ours: "error 0, markers []",
		reason: "a marker is written only if it ends a batch, so one that is sent twice changes nothing",
	},
	"one transaction is committed and one is aborted, with KIP-890": {
		kafka:  `errors [0 0 0 0], markers ["epoch 1 with 0 headers" "epoch 2 with 0 headers"]`,
		ours:   `errors [0 0 0 0], markers ["epoch 0 with 0 headers" "epoch 1 with 0 headers"]`,
		reason: "a marker has the epoch in which its transaction ran; consumers read only its producer id and its key",
	},
	"the end of a transaction is repeated at once": {
		kafka: "the client has to ask again: true", ours: "the client has to ask again: false",
		reason: "the decision is final when it is replicated, and the answer waits up to a second for the markers",
	},
	"the topic with the states of transactions is looked for": {
		kafka: "error 0", ours: "error 3", reason: "the partitions of __consumer_offsets also store the transactional ids",
	},
	"an operator commits a transaction": {
		kafka: "error 0, stable to 2 of 2", ours: "error 42, stable to 0 of 1",
		reason: "coordinators do not use WriteTxnMarkers, and Kafka's tools only abort with it",
	},
}

// transactionHistories is like histories, for transactions.
var transactionHistories = map[string]func(c *cluster, name string) string{
	"a partition is added and gets no batch": func(c *cluster, name string) string {
		w := c.newWriter(name, false, longTimeout)
		w.add()
		return fmt.Sprint("error ", w.end(true), ", ", w.log())
	},
	"one transaction is committed and one is aborted, with KIP-890": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		return fmt.Sprint("errors ", []int16{w.write(), w.end(true), w.write(), w.end(false)}, ", ", w.log())
	},
	"the end of a transaction is repeated at once": func(c *cluster, name string) string {
		w, concurrent := c.newWriter(name, false, longTimeout), false
		for range 20 {
			w.write()
			answers := c.pipelined(c.transactionCoordinator(name), w.ending(true), w.ending(true))
			concurrent = concurrent || errorOf(answers[1]) == concurrentTransactions
			w.settle()
		}
		return fmt.Sprint("the client has to ask again: ", concurrent)
	},
	"the topic with the states of transactions is looked for": func(c *cluster, name string) string {
		c.newWriter(name, true, longTimeout)
		r := kmsg.NewPtrMetadataRequest()
		r.Version, r.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: new("__transaction_state")}}
		return fmt.Sprint("error ", c.do(r).(*kmsg.MetadataResponse).Topics[0].ErrorCode)
	},
	"a transaction times out": func(c *cluster, name string) string {
		var seen []string
		for i, modern := range []bool{false, true} {
			w := c.timedOut(fmt.Sprint(name, "-", i), modern)
			seen = append(seen, fmt.Sprint(w.ends(), ", errors ", []int16{w.produce(firstAddingProduce - 1 + int16(i)), w.end(true)}))
		}
		return strings.Join(seen, "; ")
	},
	"a producer wants to go on after a timeout": func(c *cluster, name string) string {
		var seen []int16
		for i, modern := range []bool{false, true} {
			seen = append(seen, c.timedOut(fmt.Sprint(name, "-", i), modern).start(longTimeout))
		}
		return fmt.Sprint("it asks for a new epoch: ", seen, ", it aborts with KIP-890: ", c.timedOut(name, true).end(false))
	},
	"a request for a new epoch is repeated": func(c *cluster, name string) string {
		w := c.newWriter(name, false, longTimeout)
		again := *w
		return fmt.Sprint("errors ", []int16{w.start(longTimeout), again.start(longTimeout)}, ", epochs ", []int16{w.epoch, again.epoch})
	},
	"a producer writes to a partition that it has not added": func(c *cluster, name string) string {
		w := c.newWriter(name, false, longTimeout)
		return fmt.Sprint("errors ", []int16{w.produce(10), w.produce(11), errorOf(c.do(w.offset(3, 1))), errorOf(c.do(w.offset(4, 1)))})
	},
	"an operator aborts a transaction": func(c *cluster, name string) string {
		w := c.newWriter(name, false, longTimeout)
		w.write()
		return fmt.Sprint(w.ends(), ", error ", w.force(false), ", ", w.ends())
	},
	"an operator commits a transaction": func(c *cluster, name string) string {
		w := c.newWriter(name, false, longTimeout)
		w.write()
		return fmt.Sprint("error ", w.force(true), ", ", w.ends())
	},
	"requests for a producer id are invalid": func(c *cluster, name string) string {
		c.newWriter(name, true, longTimeout)
		var seen []int16
		for _, r := range []kmsg.Request{
			&kmsg.InitProducerIDRequest{Version: 4, TransactionalID: new(""), TransactionTimeoutMillis: 1000, ProducerID: -1, ProducerEpoch: -1},
			&kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &name, TransactionTimeoutMillis: 1000, ProducerID: -1},
			&kmsg.InitProducerIDRequest{Version: 4, TransactionalID: &name, TransactionTimeoutMillis: 1000, ProducerEpoch: -1},
			&kmsg.EndTxnRequest{Version: 3},
			&kmsg.AddOffsetsToTxnRequest{Version: 3, Group: name},
		} {
			seen = append(seen, errorOf(c.do(r)))
		}
		return fmt.Sprint("errors ", seen)
	},
	"records of an open transaction are deleted": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		w.write()
		w.write()
		r := kmsg.NewPtrDeleteRecordsRequest()
		r.TimeoutMillis = timeoutMillis
		r.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
		return fmt.Sprint("error ", errorOf(c.do(r)), ", ", w.ends(), ", error ", w.end(false), ", ", w.ends(), ", aborted from ", w.aborted(1))
	},
	"the topic of an open transaction is deleted": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		w.write()
		c.do(&kmsg.DeleteTopicsRequest{Version: 3, TimeoutMillis: timeoutMillis, TopicNames: []string{name}})
		return fmt.Sprint("error ", w.end(true), ", ", w.state())
	},
	"an offset is committed in a transaction": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		c.do(c.commit(name, name, 0, 1, ""))
		var seen []string
		for _, commit := range []bool{false, true} {
			c.do(w.offset(firstAddingCommit, 2))
			seen = append(seen, w.committed(false), w.committed(true))
			w.end(commit)
			seen = append(seen, w.committed(true))
		}
		return strings.Join(seen, ", ")
	},
	"the offset of an open transaction is deleted": func(c *cluster, name string) string {
		var seen []string
		for i := range 2 {
			one := fmt.Sprint(name, "-", i)
			w := c.newWriter(one, true, longTimeout)
			c.do(c.commit(one, one, 0, 1, ""))
			c.do(w.offset(firstAddingCommit, 2))
			r := []kmsg.Request{
				&kmsg.OffsetDeleteRequest{Group: one, Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: one, Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)}}},
				&kmsg.DeleteGroupsRequest{Groups: []string{one}},
			}[i]
			seen = append(seen, fmt.Sprint("errors ", errorOf(asked[kmsg.Response](c, c.coordinator(one), r)), " and ", w.end(true), ", ", w.committed(true)))
		}
		return strings.Join(seen, "; ")
	},
	"members of a group commit in a transaction": func(c *cluster, name string) string {
		w := c.newWriter(name, true, longTimeout)
		joined := asked[*kmsg.JoinGroupResponse](c, c.coordinator(name), &kmsg.JoinGroupRequest{
			Version: 3, Group: name, SessionTimeoutMillis: 60_000, RebalanceTimeoutMillis: 60_000, ProtocolType: "test", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "any"}},
		})
		var seen []int16
		for range 2 { // before and after the assignment
			for _, member := range []string{joined.MemberID, "another", ""} {
				for _, generation := range []int32{joined.Generation, joined.Generation - 1, -1} {
					r := w.offset(firstAddingCommit, 1)
					r.MemberID, r.Generation = member, generation
					seen = append(seen, errorOf(c.do(r)))
				}
			}
			asked[kmsg.Response](c, c.coordinator(name), &kmsg.SyncGroupRequest{Version: 2, Group: name, MemberID: joined.MemberID, Generation: joined.Generation})
		}
		return fmt.Sprint("errors ", seen)
	},
}

// longTimeout is a timeout for transactions that no history reaches, in milliseconds.
const longTimeout = 600_000

// writer is a producer with transactions. Its transactional id, its topic and its group have the same name.
type writer struct {
	*cluster
	instance
	topic    string
	modern   bool // it uses KIP-890
	sequence int32
}

// newWriter creates a topic with one partition, and starts a producer.
func (c *cluster) newWriter(name string, modern bool, timeoutMs int32) *writer {
	c.create(name, 1, nil)
	w := &writer{cluster: c, instance: instance{-1, -1}, topic: name, modern: modern}
	if code := w.start(timeoutMs); code != 0 {
		panic(fmt.Sprintf("%s gives no producer id: error %d", c.name, code))
	}
	return w
}

// timedOut returns a producer whose transaction, with one batch, was aborted after its timeout.
func (c *cluster) timedOut(name string, modern bool) *writer {
	w := c.newWriter(name, modern, 2000)
	if w.write(); !livetest.Eventually(func() bool { return w.state() == "CompleteAbort" }) {
		panic(c.name + " does not abort a transaction after its timeout")
	}
	return w
}

// errorOf returns the highest error code in an answer.
func errorOf(answer kmsg.Response) int16 { return int16(slices.Max(codes(reflect.ValueOf(answer)))) }

func (w *writer) start(timeoutMs int32) int16 {
	a := w.do(&kmsg.InitProducerIDRequest{
		Version: 5, TransactionalID: &w.topic, TransactionTimeoutMillis: timeoutMs, ProducerID: w.id, ProducerEpoch: w.epoch,
	}).(*kmsg.InitProducerIDResponse)
	w.instance, w.sequence = instance{a.ProducerID, a.ProducerEpoch}, 0
	return a.ErrorCode
}

func (w *writer) add() {
	w.do(&kmsg.AddPartitionsToTxnRequest{
		Version: 3, TransactionalID: w.topic, ProducerID: w.id, ProducerEpoch: w.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: w.topic, Partitions: []int32{0}}},
	})
}

// write adds a record to the transaction, and returns the error code. Like a client, it repeats the batch after
// NOT_ENOUGH_REPLICAS, which both clusters answer if the leader cannot reach the coordinator for a moment.
func (w *writer) write() (code int16) {
	version := int16(firstAddingProduce)
	if !w.modern {
		w.add()
		version--
	}
	livetest.Eventually(func() bool {
		code = w.produce(version)
		return code != notEnoughReplicas
	})
	return code
}

func (w *writer) produce(version int16) int16 {
	r := produceOf(w.topic, 0, "value")
	r.Version, r.TransactionID = version, &w.topic
	batch := r.Topics[0].Partitions[0].Records
	record.SetProducer(batch, w.id, w.epoch, w.sequence)
	record.SetTransactional(batch)
	code := errorOf(w.do(r))
	if code == 0 {
		w.sequence++
	}
	return code
}

func (w *writer) offset(version int16, offset int64) *kmsg.TxnOffsetCommitRequest {
	return &kmsg.TxnOffsetCommitRequest{
		Version: version, TransactionalID: w.topic, Group: w.topic, ProducerID: w.id, ProducerEpoch: w.epoch, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: w.topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}
}

func (w *writer) ending(commit bool) *kmsg.EndTxnRequest {
	r := &kmsg.EndTxnRequest{Version: firstNewEpoch - 1, TransactionalID: w.topic, ProducerID: w.id, ProducerEpoch: w.epoch, Commit: commit}
	if w.modern {
		r.Version = firstNewEpoch
	}
	return r
}

// end commits or aborts the transaction, waits for its markers, and returns the error code.
func (w *writer) end(commit bool) int16 {
	a := w.do(w.ending(commit)).(*kmsg.EndTxnResponse)
	if w.settle(); a.ErrorCode == 0 && w.modern {
		w.instance, w.sequence = instance{a.ProducerID, a.ProducerEpoch}, 0
	}
	return a.ErrorCode
}

func (w *writer) settle() {
	if err := w.awaitMarkers(w.topic); err != nil {
		panic(fmt.Sprintf("%s: %v", w.name, err))
	}
}

// force writes a marker without the coordinator, and returns the error code.
func (w *writer) force(commit bool) int16 {
	return errorOf(w.do(&kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID: w.id, ProducerEpoch: w.epoch, Committed: commit,
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: w.topic, Partitions: []int32{0}}},
	}}}))
}

func (w *writer) state() string {
	return w.transactionAt(w.transactionCoordinator(w.topic), w.topic).State
}

// ends says where the log ends for readers with both isolation levels.
func (w *writer) ends() string {
	end := func(isolation int8) int64 {
		return w.do(&kmsg.ListOffsetsRequest{Version: 4, ReplicaID: -1, IsolationLevel: isolation, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: w.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -1}},
		}}}).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset
	}
	return fmt.Sprintf("stable to %d of %d", end(1), end(0))
}

// aborted returns the first offsets of the aborted transactions that a reader at an offset is told.
func (w *writer) aborted(offset int64) (all []int64) {
	r, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	r.Version, r.MaxBytes, r.IsolationLevel, p.FetchOffset, p.PartitionMaxBytes = 11, wholeLog, 1, offset, wholeLog
	r.Topics = []kmsg.FetchRequestTopic{{Topic: w.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	for _, one := range w.do(r).(*kmsg.FetchResponse).Topics[0].Partitions[0].AbortedTransactions {
		all = append(all, one.FirstOffset)
	}
	return all
}

// committed describes the offset of the group.
func (w *writer) committed(stable bool) string {
	r := offsetsOf(w.topic, w.topic, 0)
	r.Version, r.RequireStable = 7, stable
	p := w.do(r).(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0]
	return fmt.Sprintf("offset %d with error %d", p.Offset, p.ErrorCode)
}

// log describes the markers in the partition.
func (w *writer) log() string {
	var all []string
	w.eachBatch(1, place{w.topic, 0}, func(b []byte) {
		if m, is := markerIn(b); is {
			all = append(all, m.own)
		}
	})
	return fmt.Sprintf("markers %q", all)
}
