package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fill fills one partition of a topic after the other. So the batches are full, however fast the cluster takes them.
func (c *contest) fill(
	ctx context.Context, seeds []string, topic string, partitions, records int, options ...kgo.Opt,
) error {
	return c.produceEach(ctx, seeds, topic, records, func(i int) int32 { return int32(i * partitions / records) },
		append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
}

// measureConsume measures how fast records are read. The records are in the page cache.
func (c *contest) measureConsume(ctx context.Context, round int) error {
	return inTurn(round, c.consumeTurns(ctx, "consume", readTopic))
}

// consumeTurns returns a turn for each cluster and client, which reads a topic from the beginning.
func (c *contest) consumeTurns(ctx context.Context, name, topic string) (turns []turn) {
	for _, s := range c.speakingKafka() {
		turns = append(turns, c.speedTurn(name+", "+s.name+", franz-go", s.servers, c.records, func() (float64, error) {
			return consumeGo(ctx, s.addresses, topic, c.records)
		}))
		if c.jars != "" {
			turns = append(turns, c.speedTurn(name+", "+s.name+", Kafka's tool", s.servers, c.records, func() (float64, error) {
				return c.consumeTool(ctx, s.addresses, topic)
			}))
		}
	}
	return turns
}

// consumeGo reads all partitions and discards the records.
func consumeGo(ctx context.Context, seeds []string, topic string, records int) (float64, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.ConsumeTopics(topic))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	started, got := time.Now(), 0
	for got < records {
		fetched := client.PollFetches(ctx)
		if err := fetched.Err(); err != nil {
			return 0, err
		}
		got += fetched.NumRecords()
	}
	return speed(got, started), nil
}

// toolFetchSpeed is the index of a column in the output of ConsumerPerformance. The column contains
// the MiB that were read per second, without the time to join the consumer group.
const toolFetchSpeed = 8

// consumeTool reads all partitions with Kafka's own tool, and returns the speed.
func (c *contest) consumeTool(ctx context.Context, seeds []string, topic string) (float64, error) {
	out, err := c.java(ctx, "org.apache.kafka.tools.ConsumerPerformance", "--topic", topic, "--num-records", strconv.Itoa(c.records),
		"--bootstrap-server", strings.Join(seeds, ","), "--hide-header")
	if err != nil {
		return 0, err
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	columns := strings.Split(lines[len(lines)-1], ", ")
	if len(columns) <= toolFetchSpeed {
		return 0, fmt.Errorf("the tool says: %s", out)
	}
	v, err := strconv.ParseFloat(columns[toolFetchSpeed], 64)
	return v * (1 << 20) / 1e6, err
}
