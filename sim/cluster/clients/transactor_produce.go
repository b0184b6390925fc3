package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// newBatch returns the next batch for a partition. Its records have few different keys, so that compaction has
// something to do.
func (p *transactor) newBatch(partition int32) *clientside.Batch {
	nowMs, count := p.q.c.Clock().Wall()/int64(time.Millisecond), int32(p.draw.Between(1, 3))
	builder := record.NewBuilder(nowMs)
	for range count {
		value := fmt.Appendf(nil, "%s #%d", p.id.Name, p.q.next())
		if p.draw.Chance(1, 8) {
			value = nil
		}
		builder.Add(nowMs, fmt.Appendf(nil, "key-%d", p.draw.Pick(12)), value)
	}
	b := &clientside.Batch{Partition: partition, Sequence: p.sequences[partition], Bytes: builder.Build(), Base: -1}
	record.SetProducer(b.Bytes, p.self.ID, p.self.Epoch, b.Sequence)
	record.SetTransactional(b.Bytes)
	p.sequences[partition] = producer.NextSequence(b.Sequence, count)
	return b
}

// produce sends the batches of a transaction, all at once, and repeats those that have failed. It reports
// whether all were acknowledged. Sometimes it does not wait for the answers, so that the batches race with the
// abort.
func (p *transactor) produce(t *env.Task, x *clientside.Transaction) bool {
	hasty, failed := !p.calm && p.draw.Chance(1, 10), false
	if hasty && p.draw.Chance(1, 2) {
		p.straggle(t, x.Batches[0])
		return false
	}
	for tries := p.draw.Between(2, 12); tries > 0 && !failed && p.step(t); tries-- {
		left := slices.DeleteFunc(slices.Clone(x.Batches), func(b *clientside.Batch) bool { return b.Base >= 0 })
		nodes := make([]env.NodeID, len(left))
		for i, b := range left {
			nodes[i] = p.leader(t, b.Partition)
		}
		t.Await(func(done func()) {
			waiting := len(left)
			for i, b := range left {
				next := !slices.ContainsFunc(left[:i], func(before *clientside.Batch) bool {
					return before.Partition == b.Partition
				})
				p.sendBatch(x, b, nodes[i], next, func(final bool) {
					failed = failed || final
					if waiting--; waiting == 0 && !hasty {
						done()
					}
				})
			}
			if hasty {
				p.q.c.Scheduler().After(p.draw.Duration(0, 5*time.Millisecond), done)
			}
		})
		if hasty {
			p.abandoned = true
			return false
		}
		if !slices.ContainsFunc(left, func(b *clientside.Batch) bool { return b.Base < 0 }) {
			return true
		}
		p.q.sleep(t, p.draw.Duration(0, coordinatorPause))
	}
	return false
}

// straggle hands a batch to a leader that is slow between the permit and the proposal, so that the batch may follow
// the marker by seconds. On the simulated links alone, a marker hardly ever overtakes a permit.
func (p *transactor) straggle(t *env.Task, b *clientside.Batch) {
	p.abandoned = true
	ask := engine.PermitRequest{TransactionalID: p.id.Name, Add: p.modern}
	ask.Producer.ID, ask.Producer.Epoch = p.self.ID, p.self.Epoch
	p.q.c.Straggle(p.id.number, b.Partition, ask, b.Bytes, p.draw.Duration(0, 3*time.Second))
	p.q.sleep(t, p.draw.Duration(0, 200*time.Millisecond))
}

// sendBatch sends a batch once. `next` is true if all earlier batches of its partition are acknowledged. `done`
// gets true if the batch was refused for good.
func (p *transactor) sendBatch(
	x *clientside.Transaction, b *clientside.Batch, node env.NodeID, next bool, done func(final bool),
) {
	request := kmsg.NewPtrProduceRequest()
	request.Version = int16(p.draw.Between(3, 11))
	request.TransactionID = &p.id.Name
	request.Acks = -1
	request.TimeoutMillis = 1500
	parts := []kmsg.ProduceRequestTopicPartition{{Partition: b.Partition, Records: b.Bytes}}
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: TransactionTopic, Partitions: parts}}
	if p.modern {
		request.Version = 12
	}
	p.send(node, request, func(response kmsg.Response) {
		a, ok := response.(*kmsg.ProduceResponse)
		if !ok {
			p.leaders[b.Partition] = 0
			done(false)
			return
		}
		got := &a.Topics[0].Partitions[0]
		switch code := engine.Code(got.ErrorCode); {
		case code == engine.None:
			b.Base = got.BaseOffset
			done(false)
		case code.Retriable():
			p.leaders[b.Partition] = 0
			done(false)
		case code == engine.OutOfOrderSequenceNumber:
			if next && p.modern {
				p.q.c.Findings().Violate(clientside.OracleAtomic, fmt.Sprintf(
					"%v: its next batch for partition %d is refused as out of order", x, b.Partition))
			}
			done(next)
		case code == engine.InvalidTimestamp: // the clocks of the nodes may be wrong
			done(true)
		default:
			if p.self.ID == x.Producer && p.self.Epoch == x.Epoch {
				p.refused(request, got.ErrorCode)
			}
			done(true)
		}
	})
}
