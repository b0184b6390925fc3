package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const membersEach = 3

// pace is the time between two records of the producer.
const pace = 5 * time.Millisecond

// load controls the clients that use the cluster.
type load struct {
	c       *cluster
	judge   *judge
	cancel  context.CancelFunc
	running sync.WaitGroup // the producer, and the programs that watch the groups
	admin   *kadm.Client
	members []*member
	ended   chan struct{} // closed when the producer must send no more records
	flushed chan struct{} // closed when the producer has the outcome of all records
}

// client returns a client that soon notices changes of the cluster.
func (c *cluster) client(opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.seeds...), kgo.MetadataMinAge(250 * time.Millisecond), kgo.AlwaysRetryEOF(),
		kgo.DialTimeout(3 * time.Second), kgo.RetryBackoffFn(func(int) time.Duration { return 250 * time.Millisecond }),
	}, opts...)...)
}

func startLoad(ctx context.Context, c *cluster, j *judge) (*load, error) {
	watched, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l := &load{c: c, judge: j, cancel: cancel, ended: make(chan struct{}), flushed: make(chan struct{})}
	admin, err := c.client()
	if err != nil {
		return l, err
	}
	l.admin = kadm.NewClient(admin)
	producer, err := c.client(kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return l, err
	}
	for _, group := range []string{"classic", "consumer"} {
		for i := range membersEach {
			l.members = append(l.members, &member{c: c, judge: j, group: group, name: fmt.Sprintf("%s-%d", group, i+1)})
		}
		for partition := range int32(partitions) {
			j.committed(group, partition, 0) // so that the judge knows the partition
		}
	}
	for _, m := range l.members {
		if err := m.join(); err != nil {
			return l, err
		}
	}
	l.running.Go(func() { l.produce(watched, producer) })
	l.running.Go(func() { l.watch(watched) })
	return l, nil
}

// awaitReaders waits until each group reads all partitions.
func (l *load) awaitReaders(ctx context.Context) error {
	return await(ctx, "the groups to read the first records", func() bool {
		l.judge.mu.Lock()
		defer l.judge.mu.Unlock()
		for _, r := range l.judge.readings {
			if r.end == 0 {
				return false
			}
		}
		return true
	})
}

// produce sends records until the load ends. It then waits for the last acknowledgements.
func (l *load) produce(ctx context.Context, client *kgo.Client) {
	defer close(l.flushed)
	defer client.Close()
	for i := 0; ; i++ {
		select {
		case <-l.ended:
			if err := client.Flush(ctx); err != nil {
				log.Printf("the last records: %v", err)
			}
			return
		case <-time.After(pace):
		}
		value := fmt.Sprintf("record %d", i)
		client.Produce(ctx, &kgo.Record{Partition: int32(i % partitions), Value: []byte(value)}, func(r *kgo.Record, err error) {
			if err != nil {
				log.Printf("%s: %v", value, err)
				return
			}
			l.judge.acknowledged(r.Partition, r.Offset, value)
		})
	}
}

// watch asks for the committed offsets of the groups, and looks for records that nobody reads.
func (l *load) watch(ctx context.Context) {
	for ctx.Err() == nil {
		for _, group := range []string{"classic", "consumer"} {
			limited, cancel := context.WithTimeout(ctx, time.Second)
			found, err := l.admin.FetchOffsets(limited, group)
			cancel()
			if err != nil {
				continue // the coordinator does not answer at the moment
			}
			found.Each(func(o kadm.OffsetResponse) {
				if o.Err == nil && o.At >= 0 {
					l.judge.committed(group, o.Partition, o.At)
				}
			})
		}
		l.judge.watch()
		wait(ctx, 200*time.Millisecond)
	}
}

// finish ends the load. It waits until the groups have read all records, and then checks that every
// acknowledged record is in the log.
func (l *load) finish(ctx context.Context) error {
	close(l.ended)
	<-l.flushed
	err := await(ctx, "the groups to read all records", func() bool { return l.judge.behind() == 0 })
	if err == nil {
		err = l.compare(ctx)
	}
	l.stop()
	return err
}

// compare reads the whole topic, and compares it with the acknowledged records.
func (l *load) compare(ctx context.Context) error {
	var ends kadm.ListedOffsets
	var refused error
	if err := await(ctx, "the end offsets", func() bool { // leaders may still move
		if ends, refused = l.admin.ListEndOffsets(ctx, topic); refused == nil {
			refused = ends.Error()
		}
		return refused == nil
	}); err != nil {
		return errors.Join(err, refused)
	}
	reader, err := l.c.client(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer reader.Close()
	values, left := map[spot]string{}, int64(0)
	ends.Each(func(o kadm.ListedOffset) { left += o.Offset })
	times := map[string]int{}
	for left > 0 && ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			values[spot{fmt.Sprint(r.Offset), r.Partition}] = string(r.Value)
			times[string(r.Value)]++
			left--
		})
	}
	j := l.judge
	j.mu.Lock()
	defer j.mu.Unlock()
	for partition := range j.acked {
		for _, w := range j.acked[partition] {
			if got := values[spot{fmt.Sprint(w.offset), int32(partition)}]; got != w.value {
				j.fail("partition %d has %q at the offset %d, but %q was acknowledged there", partition, got, w.offset, w.value)
			}
			if times[w.value] != 1 {
				j.fail("%s is in the log %d times", w.value, times[w.value])
			}
		}
	}
	return ctx.Err()
}

func (l *load) stop() {
	l.cancel()
	for _, m := range l.members {
		m.leave()
	}
}
