package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep-log/lockstep/internal/processes"
)

// spreadTopic has thousands of partitions with three replicas, all of which get records at the same time.
const spreadTopic = "spread"

// produceSpread sends one record to each partition in turn, with franz-go.
func (c *contest) produceSpread(ctx context.Context, seeds []string, records int) error {
	next := func(i int) int32 { return int32(i % c.wide) }
	return c.produceEach(ctx, seeds, spreadTopic, records, next, kgo.RecordPartitioner(kgo.ManualPartitioner()))
}

// measureSpread measures the speed that a producer to all partitions sustains.
func (c *contest) measureSpread(ctx context.Context, round int) error {
	var turns []turn
	for _, s := range c.producedTo() {
		add := func(client string, produce func(context.Context) error) {
			name := "spread, " + s.name + ", " + client
			turns = append(turns, s.configured(ctx, func() error {
				if err := c.sustain(ctx, name, s.servers, produce); err != nil {
					return fmt.Errorf("%s: %w", name, err)
				}
				return nil
			}))
		}
		add("franz-go", func(ctx context.Context) error { return c.produceSpread(ctx, s.addresses, math.MaxInt32) })
		if c.jars != "" {
			add("Kafka's tool", func(ctx context.Context) error {
				_, err := c.produceTool(ctx, s.addresses, spreadTopic, math.MaxInt32)
				return err
			})
		}
	}
	return inTurn(round, turns)
}

// sustain runs a producer without end, and measures by how much the partitions grow. The producer first runs for a
// quarter of the measured time, in which it starts.
func (c *contest) sustain(ctx context.Context, name string, s *servers, produce func(context.Context) error) error {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(s.addresses...), kgo.RequestTimeoutOverhead(patience))
	if err != nil {
		return err
	}
	defer admin.Close()
	defer s.settle(ctx)
	running, stop := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	go func() {
		stop(errors.Join(errors.New("the producer has ended"), produce(running)))
		close(ended)
	}()
	defer func() {
		stop(nil)
		<-ended
	}()
	s.watchMemory(running, c.sustainTime/4)
	before, errBefore := committed(running, admin)
	began := time.Now()
	cpu := s.cpu()
	written := s.written()
	memory := s.watchMemory(running, c.sustainTime)
	after, errAfter := committed(running, admin)
	if err := errors.Join(context.Cause(running), errBefore, errAfter); err != nil {
		return err
	}
	c.results.add(name+", MB/s", speed(after-before, began))
	gib := float64(max(after-before, 1)) * recordBytes / (1 << 30)
	c.results.add(name+", processor time of the nodes, s/GiB", (s.cpu()-cpu).Seconds()/gib)
	c.results.add(name+", bytes written for each byte", (s.written()-written)/(gib*(1<<30)))
	c.results.add(name+", most memory of a node, GiB", float64(memory)/(1<<30))
	return nil
}

// committed returns the number of records in spreadTopic that consumers can read.
func committed(ctx context.Context, admin *kadm.Client) (records int, err error) {
	for began := time.Now(); ; <-time.After(100 * time.Millisecond) {
		ends, err := admin.ListEndOffsets(ctx, spreadTopic)
		if err = errors.Join(err, ends.Error()); err == nil {
			ends.Each(func(end kadm.ListedOffset) { records += int(end.Offset) })
			return records, nil
		}
		if ctx.Err() != nil || time.Since(began) > patience {
			return 0, err
		}
	}
}

// watchMemory waits for a time, and returns the most resident memory that it has seen in one of the processes.
func (s *servers) watchMemory(ctx context.Context, d time.Duration) (most int64) {
	for began := time.Now(); time.Since(began) < d && ctx.Err() == nil; <-time.After(200 * time.Millisecond) {
		for _, p := range s.running {
			_, memory := processes.Of(p.Pid)
			most = max(most, memory)
		}
	}
	return most
}
