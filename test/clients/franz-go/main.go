// Command franz-go is a Kafka client that uses the Go library franz-go. The documentation of package
// clients describes its arguments and its output.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	servers, topic := strings.Split(os.Args[2], ","), os.Args[3]
	switch os.Args[1] {
	case "produce":
		produce(servers, topic, os.Args[4])
	case "spread":
		produce(servers, topic, "none", kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	case "consume":
		consume(kgo.SeedBrokers(servers...), kgo.ConsumeTopics(topic), kgo.AlwaysRetryEOF())
	case "nearby":
		consume(kgo.SeedBrokers(servers...), kgo.ConsumeTopics(topic), kgo.AlwaysRetryEOF(), kgo.Rack(os.Args[4]))
	case "group":
		// The cluster assigns the partitions to the members of the group.
		consume(kgo.SeedBrokers(servers...), kgo.ConsumeTopics(topic), kgo.AlwaysRetryEOF(),
			kgo.ConsumerGroup(os.Args[4]), kgo.Balancers(kgo.StickyBalancer()), kgo.ServerSideBalancer())
	case "pattern":
		consume(kgo.SeedBrokers(servers...), kgo.ConsumeRegex(), kgo.ConsumeTopics(topic), kgo.AlwaysRetryEOF(), kgo.ConsumerGroup(os.Args[4]))
	case "copy":
		copyTopic(servers, topic, os.Args[4], os.Args[5])
	case "features":
		useFeatures(servers, os.Args[3])
	}
}

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression(),
	"snappy": kgo.SnappyCompression(),
	"lz4":    kgo.Lz4Compression(),
	"zstd":   kgo.ZstdCompression(),
}

// produce sends each line of the standard input as a record. Producers of franz-go are idempotent
// by default, so retries create no duplicates.
func produce(servers []string, topic, codec string, options ...kgo.Opt) {
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(servers...),
		kgo.DefaultProduceTopic(topic),
		kgo.ProducerBatchCompression(codecs[codec]),
		kgo.AllowAutoTopicCreation(),
		kgo.AlwaysRetryEOF(), // otherwise records fail if a node stops just after the client has connected
	)...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		client.Produce(context.Background(), kgo.StringRecord(lines.Text()), func(r *kgo.Record, err error) {
			if err != nil {
				log.Print(err)
				report("failed", r)
				return
			}
			report("acknowledged", r)
		})
	}
	if err := client.Flush(context.Background()); err != nil {
		log.Print(err)
	}
}

// consume reads all partitions from the beginning. As a member of a consumer group, it reads only
// the partitions that the cluster assigns to it, and continues at the offsets that the group has
// committed.
func consume(options ...kgo.Opt) {
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(r *kgo.Record) { report("consumed", r) })
	}
}

// report prints what has happened to a record.
func report(event string, r *kgo.Record) {
	printLine(map[string]any{"event": event, "partition": r.Partition, "offset": r.Offset, "value": string(r.Value)})
}

func printLine(fields map[string]any) {
	line, err := json.Marshal(fields)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := os.Stdout.Write(append(line, '\n')); err != nil {
		log.Fatal(err)
	}
}
