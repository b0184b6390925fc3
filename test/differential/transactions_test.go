package differential

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// TestTransactionsAreThoseOfApacheKafka is like TestAnswersAreThoseOfApacheKafka, with the requests of
// producers that have transactional ids, and of those who read what they write.
func TestTransactionsAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	compareSequences(t, (*draw).transactions, transactionPermissions, func(key kmsg.Key) bool {
		return key != kmsg.WriteTxnMarkers && slices.Contains(ofTransactions, key)
	})
}

// ofTransactions has the requests that exist only for transactions. WriteTxnMarkers bypasses the coordinator,
// so it is not drawn; one of the histories has it.
var ofTransactions = []kmsg.Key{
	kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.WriteTxnMarkers,
	kmsg.DescribeProducers, kmsg.DescribeTransactions, kmsg.ListTransactions,
}

// These are the first versions of KIP-890, with which each transaction has an epoch of its own.
const (
	firstAddingProduce = 12
	firstAddingCommit  = 5
	firstNewEpoch      = 5
)

// instance is the id and the epoch of a producer with a transactional id.
type instance struct {
	id    int64
	epoch int16
}

// These constants are placeholders in the field ProducerEpoch of a request. world.identify replaces them.
const (
	noInstance       = iota - 1 // a new producer, which has no id yet
	presentInstance             // what the cluster has told last
	previousInstance            // what it has told before that
	futureInstance              // the present id with a much higher epoch
	foreignInstance             // an id that the cluster has given to nobody
)

// told remembers the id and the epoch that a producer has got. The transactional id may be empty.
func (w *world) told(id string, one instance) {
	if !slices.Contains(w.producers, one.id) {
		w.producers = append(w.producers, one.id)
	}
	if all := w.instances[id]; id != "" && !slices.Contains(all, one) {
		w.instances[id] = append(all, one)
	}
}

// committed remembers who has committed an offset for a partition.
func (w *world) committed(id string, at place) {
	last := w.committer[at]
	w.committer[at], w.overtaken[at] = id, w.overtaken[at] || last != "" && last != id
}

// instance returns the producer of a transactional id for which a placeholder stands.
func (w *world) instance(id string, symbol int) instance {
	all := w.instances[id]
	switch {
	case symbol == noInstance:
		return instance{-1, -1}
	case symbol == foreignInstance || len(all) == 0:
		return instance{id: 1 << 40}
	case symbol == futureInstance:
		return instance{all[len(all)-1].id, 1000}
	case symbol == previousInstance && len(all) > 1:
		return all[len(all)-2]
	}
	return all[len(all)-1]
}

// identify replaces the placeholders for producers in a request.
func (w *world) identify(r kmsg.Request) {
	if list, ok := r.(*kmsg.ListTransactionsRequest); ok {
		for i, number := range list.ProducerIDFilters {
			list.ProducerIDFilters[i] = w.instance(transactionalIDs[number], presentInstance).id
		}
	}
	v := reflect.ValueOf(r).Elem()
	if epoch := v.FieldByName("ProducerEpoch"); epoch.IsValid() {
		one := w.instance(sender(r), int(epoch.Int()))
		v.FieldByName("ProducerID").SetInt(one.id)
		epoch.SetInt(int64(one.epoch))
	}
}

func (w *world) producerShown(id int64) string {
	if i := slices.Index(w.producers, id); i >= 0 {
		return "producer " + strconv.Itoa(i)
	}
	return strconv.FormatBool(id >= 0)
}

// sign writes the producer s.By into the encoded batch.
func (s *batch) sign(b []byte, w *world, at place) {
	by := w.instance(s.By, s.Epoch)
	key := stream{slices.Index(w.producers, by.id), at, by.epoch}
	sequence := w.written[key].next + int32(s.Sequence)
	if s.Again && w.signed.stream == key {
		sequence = w.signed.next - int32(s.Records)
	}
	record.SetProducer(b, by.id, by.epoch, sequence)
	if !s.Outside {
		record.SetTransactional(b)
	}
	w.signed = sent{key, position{by.epoch, sequence + int32(s.Records)}, true}
	w.sent = append(w.sent, w.signed)
}

// sender returns the transactional id of the producer that sends a request, or "".
func sender(r kmsg.Request) string {
	for _, name := range []string{"TransactionalID", "TransactionID"} {
		if id := reflect.ValueOf(r).Elem().FieldByName(name); id.IsValid() {
			return text(id)
		}
	}
	return ""
}

// mayEnd reports whether a request may end a transaction.
func mayEnd(r kmsg.Request) bool {
	return sender(r) != "" && (r.Key() == kmsg.EndTxn.Int16() || r.Key() == kmsg.InitProducerID.Int16())
}

// settleTransaction waits for the markers of a transactional id, and finds out which markers are idle.
//
// Apache Kafka also writes a marker to a partition in which the transaction has no batch, and this project
// does not. Such idle markers shift all later offsets, so offsets are compared as if they were missing.
func (w *world) settleTransaction(id string) error {
	if err := w.awaitMarkers(w.name(id)); err != nil {
		return err
	}
	for at, p := range w.partitions {
		open := map[int64]bool{}
		w.idle[at] = nil
		w.eachBatch(int(p.leader), place{w.name(at.topic), at.partition}, func(b []byte) {
			h, err := record.ParseHeader(b)
			if err != nil {
				panic(err)
			}
			if h.Control() && !open[h.ProducerID] {
				w.idle[at] = append(w.idle[at], int64(binary.BigEndian.Uint64(b)))
			}
			open[h.ProducerID] = h.Transactional() && !h.Control()
		})
	}
	return nil
}

// withoutIdle returns the offset that a batch would have without idle markers.
func (w *world) withoutIdle(at place, offset int64) int64 {
	before, _ := slices.BinarySearch(w.idle[at], offset)
	return offset - int64(before)
}

// withIdle is the inverse of withoutIdle. It never returns the offset of an idle marker.
func (w *world) withIdle(at place, offset int64) int64 {
	for _, marker := range w.idle[at] {
		if marker <= offset {
			offset++
		}
	}
	return offset
}

// tidyAborted removes the differences between lists of aborted transactions that no client notices. Clients sort
// these lists, and Apache Kafka may also list transactions that begin after the batches of the response.
func tidyAborted(a *kmsg.FetchResponse) {
	type aborted = kmsg.FetchResponseTopicPartitionAbortedTransaction
	for _, t := range a.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			end := record.End(p.RecordBatches)
			p.AbortedTransactions = slices.DeleteFunc(p.AbortedTransactions, func(one aborted) bool { return one.FirstOffset >= end })
			slices.SortFunc(p.AbortedTransactions, func(a, b aborted) int { return cmp.Compare(a.FirstOffset, b.FirstOffset) })
		}
	}
}

// marker describes a control batch.
type marker struct {
	common string // what is the same in both clusters
	own    string // what differs on purpose; one of the histories compares it
}

func markerIn(b []byte) (m marker, is bool) {
	h, err := record.ParseHeader(b)
	var one kmsg.Record
	if err != nil || !h.Control() || one.ReadFrom(b[headerBytes:]) != nil {
		return m, false
	}
	be := binary.BigEndian
	sound := crc32.Checksum(b[attributesAt:], castagnoli) == be.Uint32(b[checksumAt:])
	m.common = fmt.Sprintf("marker %x attributes %d time %s sequence %d records %d value of %d bytes, checksum %v", one.Key,
		be.Uint16(b[attributesAt:]), timeShown(int64(be.Uint64(b[lastDeltaAt+12:]))), int32(be.Uint32(b[producerAt+10:])), h.Count, len(one.Value), sound)
	m.own = fmt.Sprintf("epoch %d with %d headers", h.ProducerEpoch, len(one.Headers))
	return m, true
}

// listTransactions asks all nodes, because each knows only the transactional ids that it coordinates.
func (c *cluster) listTransactions(r kmsg.Request) (kmsg.Response, error) {
	var all *kmsg.ListTransactionsResponse
	for i := range c.addresses {
		answer, err := c.ask(i+1, r)
		if err != nil {
			return nil, err
		}
		one := answer.(*kmsg.ListTransactionsResponse)
		if all != nil {
			one.ErrorCode, one.TransactionStates = max(one.ErrorCode, all.ErrorCode), append(one.TransactionStates, all.TransactionStates...)
		}
		all = one
	}
	return all, nil
}

// transactionCoordinator returns the node that coordinates a transactional id. It waits until there is one.
func (c *cluster) transactionCoordinator(id string) (node int) {
	const notFound = 105
	r := kmsg.NewPtrFindCoordinatorRequest()
	r.Version, r.CoordinatorType, r.CoordinatorKey = 2, 1, id
	if !livetest.Eventually(func() bool {
		found := asked[*kmsg.FindCoordinatorResponse](c, 1, r)
		node = int(found.NodeID)
		return found.ErrorCode == 0 && slices.Contains([]int16{0, notFound}, c.transactionAt(node, id).ErrorCode)
	}) {
		panic(c.name + " has no coordinator of transactions")
	}
	return node
}

func (c *cluster) transactionAt(node int, id string) kmsg.DescribeTransactionsResponseTransactionState {
	return asked[*kmsg.DescribeTransactionsResponse](c, node, &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}).TransactionStates[0]
}

// awaitMarkers waits until the coordinator of a transactional id has no markers left to send.
func (c *cluster) awaitMarkers(id string) error {
	node := c.transactionCoordinator(id)
	for started := time.Now(); time.Since(started) < patience; pause() {
		if !strings.HasPrefix(c.transactionAt(node, id).State, "Prepare") {
			return nil
		}
	}
	return fmt.Errorf("a transaction is still in the state %s after %v", c.transactionAt(node, id).State, patience)
}
