// Client checks what Kafka promises to an idempotent producer, with franz-go: each acknowledged record is in its
// partition exactly once, and in order. It records appends and a last read of each partition, which the simulator judges
// as logs.
//
// Usage: client HOST:PORT,HOST:PORT,...
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const topic, partitions, replicas = "events", 3, 3

var acknowledged = expect.Sometimes("a record is acknowledged during the faults")

func main() {
	createTopic()
	var group sync.WaitGroup
	for partition := range int32(partitions) {
		group.Go(func() { consume(partition, produce(partition)) })
	}
	group.Wait()
}

// createTopic tries until the cluster is up and has the topic.
func createTopic() {
	admin := kadm.NewClient(connect())
	defer admin.Close()
	for ; ; time.Sleep(250 * time.Millisecond) {
		_, err := admin.CreateTopic(context.Background(), partitions, replicas, nil, topic)
		if err == nil || errors.Is(err, kerr.TopicAlreadyExists) {
			return
		}
		log.Printf("create the topic: %v", err)
	}
}

// produce appends records until one has been acknowledged after the end of the faults, and returns its offset.
func produce(partition int32) (last int64) {
	client := connect(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	for i := 0; ; i++ {
		record := &kgo.Record{Topic: topic, Partition: partition, Value: fmt.Append(nil, "record-", i)}
		op := expect.Append(fmt.Sprint(topic, "-", partition), string(record.Value))
		err := client.ProduceSync(context.Background(), record).FirstErr()
		op.Done(err)
		if err != nil {
			log.Printf("produce to partition %d: %v", partition, err)
		} else if expect.DuringFaults().Err() != nil {
			return record.Offset
		}
		acknowledged(err == nil)
		time.Sleep(rand.N(100 * time.Millisecond))
	}
}

// consume reads the partition from its beginning to the offset last.
func consume(partition int32, last int64) {
	client := connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	op := expect.Read(fmt.Sprint(topic, "-", partition))
	var values []string
	for offset := int64(-1); offset < last; {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Printf("fetch from partition %d: %v", partition, err) })
		for _, record := range fetches.Records() {
			values, offset = append(values, string(record.Value)), record.Offset
		}
	}
	op.OK(values...)
	log.Printf("partition %d has %d records", partition, len(values))
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}
