package main

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// feed writes to the measured partition whenever any node takes records, so that the gap of a consumer does not depend on
// the measured producers. It reads no metadata: while its last node fails, it tries all of them.
func (c *cluster) feed(progress *stream) {
	client := c.newClient(kgo.DialTimeout(time.Second))
	for _, node := range client.SeedBrokers() {
		go func() {
			leads := false
			for range time.Tick(pause) {
				if !leads && progress.quiet() < 3*pause/2 {
					continue
				}
				offset, err := c.produce(node)
				leads = err == nil
				if leads {
					progress.advance(offset)
				}
			}
		}()
	}
}

func (c *cluster) produce(node *kgo.Broker) (offset int64, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	value := []byte("feeder")
	if c.feedsLarge.Load() {
		value = make([]byte, 3000)
	}
	request := kmsg.NewPtrProduceRequest()
	request.Acks = -1
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: batch(value)}}
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, TopicID: c.topicID, Partitions: partitions}}
	response, err := request.RequestWith(ctx, node)
	if err != nil {
		return 0, err
	}
	p := response.Topics[0].Partitions[0]
	return p.BaseOffset, kerr.ErrorForCode(p.ErrorCode)
}

// batch encodes a batch with one record.
func batch(value []byte) []byte {
	const lengthAt, crcAt = 8, 17 // each field has four bytes, and covers all that follows it
	record := kmsg.Record{Value: value}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	b := kmsg.RecordBatch{
		Magic: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		NumRecords: 1, Records: record.AppendTo(nil),
	}
	encoded := b.AppendTo(nil)
	binary.BigEndian.PutUint32(encoded[lengthAt:], uint32(len(encoded[lengthAt+4:])))
	binary.BigEndian.PutUint32(encoded[crcAt:], crc32.Checksum(encoded[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return encoded
}
