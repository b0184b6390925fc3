package main

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
)

// mostOfOtherClients limits the records of all producers but franz-go. Some of them would need many minutes for a round
// of several GB, and all rounds stay on the disk.
const mostOfOtherClients = 600_000

// measureProduce measures how many bytes are acknowledged in a second, and the processor time that
// this takes.
func (c *contest) measureProduce(ctx context.Context, round int) error {
	few := min(c.records, mostOfOtherClients)
	turns := []turn{c.produceTurn("Lockstep, own client", &c.lockstep, few, func() (float64, error) {
		return c.produceOwn(ctx, few)
	})}
	for _, s := range c.producedTo() {
		turns = append(turns, s.configured(ctx, c.produceTurn(s.name+", franz-go", s.servers, c.records, func() (float64, error) {
			return c.produceGo(ctx, s.addresses, topic, c.records)
		})))
	}
	if c.jars != "" {
		slow := int(float64(few) * shareOfTool)
		// The nodes that store nothing run in this process. So their processor time counts as the client's.
		for _, s := range append(c.producedTo(), rival{"nothing stored", &servers{addresses: c.atOnce.addresses}}) {
			turns = append(turns, s.configured(ctx, c.produceTurn(s.name+", Kafka's tool", s.servers, slow, func() (float64, error) {
				return c.produceTool(ctx, s.addresses, topic, slow)
			})))
		}
	}
	if len(c.nats.addresses) > 0 {
		slow := int(float64(few) * shareOfNATS)
		turns = append(turns, c.produceTurn("NATS", &c.nats, slow, func() (float64, error) { return c.produceNATS(slow) }))
	}
	return inTurn(round, turns)
}

// produceTurn is like speedTurn, and also measures how much the nodes write.
func (c *contest) produceTurn(name string, s *servers, records int, produce func() (float64, error)) turn {
	measure := c.speedTurn("produce, "+name, s, records, produce)
	return func() error {
		before := s.written()
		if err := measure(); err != nil {
			return err
		}
		if written := s.written() - before; written > 0 {
			c.results.add("produce, "+name+", bytes written for each byte", written/float64(records*recordBytes))
		}
		return nil
	}
}

// speed returns MB/s.
func speed(records int, started time.Time) float64 {
	return float64(records) * recordBytes / 1e6 / time.Since(started).Seconds()
}

// produceOwn produces records with the client of this project, and returns the speed.
func (c *contest) produceOwn(ctx context.Context, records int) (float64, error) {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	client, err := adapter.Connect(limited, c.lockstep.own, adapter.ClientConfig())
	if err != nil {
		return 0, err
	}
	defer client.Close()
	p, err := client.NewProducer(limited, topic, adapter.ProducerConfig{})
	if err != nil {
		return 0, err
	}
	var failed atomic.Int64
	done := func(d adapter.Delivery) {
		if d.Err != engine.None {
			failed.Store(int64(d.Err))
		}
	}
	started := time.Now()
	for range records {
		if err := p.Send(ctx, adapter.Record{Value: c.value}, done); err != nil {
			return 0, err
		}
	}
	if err := p.Flush(ctx); err != nil {
		return 0, err
	}
	if code := failed.Load(); code != 0 {
		return 0, fmt.Errorf("a record was refused: %v", engine.Code(code))
	}
	return speed(records, started), nil
}

// produceGo produces records with the library franz-go, and returns the speed.
func (c *contest) produceGo(ctx context.Context, seeds []string, topic string, records int) (float64, error) {
	started := time.Now()
	err := c.produceEach(ctx, seeds, topic, records, func(int) int32 { return 0 })
	return speed(records, started), err
}

// produceEach produces records with franz-go. The function `partition` matters only if an option says so.
func (c *contest) produceEach(ctx context.Context, seeds []string, topic string, records int, partition func(i int) int32, options ...kgo.Opt) error {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(seeds...), kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.UnknownTopicRetries(-1))...) // on a busy machine, it takes a while until all nodes know a new topic
	if err != nil {
		return err
	}
	defer client.Close()
	var failed atomic.Pointer[error]
	done := func(_ *kgo.Record, err error) {
		if err != nil {
			failed.Store(&err)
		}
	}
	for i := 0; i < records && ctx.Err() == nil && failed.Load() == nil; i++ {
		client.Produce(ctx, &kgo.Record{Value: c.value, Partition: partition(i)}, done)
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// toolSpeed matches the speeds in the output of ProducerPerformance. The last one is the result.
var toolSpeed = regexp.MustCompile(`\(([0-9.]+) MB/sec\)`)

// produceTool produces records with Kafka's own tool, and returns the speed. The unit MB in the tool's
// output means MiB. The first half of the records is not counted, because Java is still compiling the
// program then.
func (c *contest) produceTool(ctx context.Context, seeds []string, topic string, records int) (float64, error) {
	out, err := c.java(ctx, "org.apache.kafka.tools.ProducerPerformance", "--topic", topic, "--num-records", strconv.Itoa(records), "--warmup-records", strconv.Itoa(records/2),
		"--record-size", strconv.Itoa(recordBytes), "--throughput", "-1", "--bootstrap-server", strings.Join(seeds, ","), "--command-property", "acks=all")
	if err != nil {
		return 0, err
	}
	found := toolSpeed.FindAllStringSubmatch(out, -1)
	if len(found) == 0 {
		return 0, fmt.Errorf("the tool says: %s", out)
	}
	v, err := strconv.ParseFloat(found[len(found)-1][1], 64)
	return v * (1 << 20) / 1e6, err
}

func (c *contest) produceNATS(records int) (float64, error) {
	client, err := leaderOf(&c.nats)
	if err != nil {
		return 0, err
	}
	defer func() { _ = client.socket.Close() }()
	started := time.Now()
	if err := client.produce(records, c.value); err != nil {
		return 0, err
	}
	return speed(records, started), nil
}

// measureSingle measures how long the answer to a record takes if each record waits for the answer
// to the previous one.
func (c *contest) measureSingle(ctx context.Context, round int, when string) error {
	turns := []turn{func() error {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.lockstep.addresses...), kgo.DefaultProduceTopic(topic),
			kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
		if err != nil {
			return err
		}
		defer client.Close()
		return c.single("Lockstep, franz-go"+when, func() error {
			return client.ProduceSync(ctx, &kgo.Record{Value: c.value}).FirstErr()
		})
	}}
	if len(c.nats.addresses) > 0 {
		turns = append(turns, func() error {
			client, err := leaderOf(&c.nats)
			if err != nil {
				return err
			}
			defer func() { _ = client.socket.Close() }()
			return c.single("NATS"+when, func() error {
				_, err := client.ask(natsStream, c.value)
				return err
			})
		})
	}
	return inTurn(round, turns)
}

// single measures how long each call of the function `produce` takes. It does not count the first
// calls, because they may include the time to connect.
func (c *contest) single(name string, produce func() error) error {
	var times []time.Duration
	const first = 100
	for i := range first + c.singles {
		started := time.Now()
		if err := produce(); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if i >= first {
			times = append(times, time.Since(started))
		}
	}
	c.results.addTimes("one after the other, "+name, times)
	return nil
}

// busyPrograms is how many other programs keep the processors busy.
const busyPrograms = 4

// measureBusy measures how long the answer to a single record takes while other programs use the
// processors.
func (c *contest) measureBusy(ctx context.Context, round int) error {
	limited, cancel := context.WithCancel(ctx)
	for range busyPrograms {
		cmd := exec.CommandContext(limited, "sha256sum", "/dev/zero")
		if err := cmd.Start(); err != nil {
			cancel()
			return err
		}
		defer func() { _ = cmd.Wait() }() // Wait returns an error because the process was killed
	}
	defer cancel()
	return c.measureSingle(ctx, round, ", busy machine")
}
