package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/processes"
)

// wideTopic has thousands of partitions with three replicas. It is filled before the first round, with batches of
// the size that Java's producer makes.
const wideTopic = "wide"

// measureCatchUp measures how fast one consumer reads all partitions from the beginning.
func (c *contest) measureCatchUp(ctx context.Context, round int) error {
	return inTurn(round, c.consumeTurns(ctx, "catch up", wideTopic))
}

// tail is a consumer that waits for new records in all partitions of wideTopic.
type tail struct {
	values chan string
	cpu    func() time.Duration
	stop   func()
}

// measureIdle measures what a consumer costs that has read everything, and how soon it gets a new record.
func (c *contest) measureIdle(ctx context.Context, round int) error {
	var turns []turn
	for _, s := range c.speakingKafka() {
		add := func(client string, start func(context.Context, []string) (*tail, error)) {
			turns = append(turns, func() error {
				name := s.name + ", " + client
				if err := c.idle(ctx, name, s.servers, start); err != nil {
					return fmt.Errorf("%s: %w", name, err)
				}
				return nil
			})
		}
		add("franz-go", tailGo)
		if c.jars != "" {
			add("Kafka's tool", c.tailTool)
		}
	}
	return inTurn(round, turns)
}

func (c *contest) idle(ctx context.Context, name string, s *servers, start func(context.Context, []string) (*tail, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience+c.idleTime)
	defer cancel()
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.addresses...), kgo.DefaultProduceTopic(wideTopic), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer producer.Close()
	t, err := start(ctx, s.addresses)
	if err != nil {
		return err
	}
	defer t.stop()
	// The consumer begins at the end, so it misses the records that are written while it starts. Most of the
	// further records only let Java compile.
	sent := 0
	pass := func(within time.Duration) (time.Duration, error) {
		sent++
		return t.pass(ctx, producer, &kgo.Record{Partition: int32(sent % c.wide), Value: []byte(strconv.Itoa(sent))}, within)
	}
	for arrived := 0; arrived < c.singles/10; {
		if _, err := pass(time.Second / 2); err == nil {
			arrived++
		} else if !errors.Is(err, errLate) {
			return err
		}
	}
	var times []time.Duration
	for range c.singles/10 + 1 {
		took, err := pass(patience)
		if err != nil {
			return err
		}
		times = append(times, took)
	}
	c.results.addTimes("from producer to consumer, "+name, times)
	<-time.After(time.Second) // wait for the background work of these records
	nodes, client, started := s.cpu(), t.cpu(), time.Now()
	<-time.After(c.idleTime)
	percent := 100 / time.Since(started).Seconds()
	c.results.add("idle, "+name+", nodes, % of a core", (s.cpu()-nodes).Seconds()*percent)
	c.results.add("idle, "+name+", client, % of a core", (t.cpu()-client).Seconds()*percent)
	return nil
}

var errLate = errors.New("the consumer has not got a record")

// pass produces a record, and returns how long it takes until the consumer has it.
func (t *tail) pass(ctx context.Context, producer *kgo.Client, r *kgo.Record, within time.Duration) (time.Duration, error) {
	started, want := time.Now(), string(r.Value)
	if err := producer.ProduceSync(ctx, r).FirstErr(); err != nil {
		return 0, err
	}
	for late := time.After(within); ; {
		select {
		case value, ok := <-t.values:
			if !ok {
				return 0, errors.New("the consumer has ended")
			}
			if value == want {
				return time.Since(started), nil
			}
		case <-late:
			return 0, errLate
		}
	}
}

// drain waits until the consumer has ended.
func (t *tail) drain() {
	for open := true; open; {
		_, open = <-t.values
	}
}

// tailGo starts a consumer of franz-go.
func tailGo(ctx context.Context, seeds []string) (*tail, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.ConsumeTopics(wideTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	if err != nil {
		return nil, err
	}
	t := &tail{values: make(chan string), cpu: processes.ProcessorTime}
	t.stop = func() {
		client.Close()
		t.drain()
	}
	go func() {
		defer close(t.values)
		for fetched := client.PollFetches(ctx); fetched.Err() == nil; fetched = client.PollFetches(ctx) {
			fetched.EachRecord(func(r *kgo.Record) { t.values <- string(r.Value) })
		}
	}()
	return t, nil
}

// tailTool starts Kafka's console consumer.
func (c *contest) tailTool(ctx context.Context, seeds []string) (*tail, error) {
	cmd := exec.CommandContext(ctx, "java", c.javaArgs("org.apache.kafka.tools.consumer.ConsoleConsumer", "--topic", wideTopic,
		"--bootstrap-server", strings.Join(seeds, ","))...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	t := &tail{values: make(chan string)}
	t.cpu = func() time.Duration {
		used, _ := processes.Of(cmd.Process.Pid)
		return used
	}
	t.stop = func() {
		_ = cmd.Process.Kill() // it may have ended by itself
		t.drain()
		_ = cmd.Wait() // Wait returns an error because the process was killed
	}
	go func() {
		defer close(t.values)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			t.values <- lines.Text()
		}
	}()
	return t, nil
}
