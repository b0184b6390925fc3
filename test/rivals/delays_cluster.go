package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// cluster is a rival in the part delays. Between two runs, it has no topic but the backlog.
type cluster struct {
	rival
	client      *kgo.Client
	admin       *kadm.Client
	warmed      map[load]bool
	backlog     string      // the topic that the rows deletion and backlog have filled, if any
	backlogDirs directories // the directories of that topic
}

func connect(r rival) (*cluster, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(r.addresses...), kgo.AlwaysRetryEOF(), kgo.MetadataMinAge(metadataAge))
	if err != nil {
		return nil, err
	}
	return &cluster{rival: r, client: client, admin: kadm.NewClient(client), warmed: map[load]bool{}}, nil
}

// retryEvery is how often a condition is checked between the runs.
const retryEvery = 200 * time.Millisecond

// create creates a topic, and waits until all its partitions are served by their preferred leaders.
func (c *cluster) create(ctx context.Context, topic string, partitions int, settings map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	t := newTopic(topic, int32(partitions), nodes)
	for name, value := range settings {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	if err := createTopics(ctx, c.client, t); err != nil {
		return fmt.Errorf("create a topic: %w", err)
	}
	return poll(ctx, retryEvery, func() error {
		err := c.checkPartitions(ctx, topic, func(p kadm.PartitionDetail) bool {
			return len(p.ISR) == nodes && p.Leader == p.Replicas[0]
		})
		if err != nil {
			return err
		}
		ends, err := c.admin.ListEndOffsets(ctx, topic) // only a leader that has opened its log answers
		return errors.Join(err, ends.Error())
	})
}

// checkInSync returns an error unless each partition has that many replicas in sync.
func (c *cluster) checkInSync(ctx context.Context, topic string, replicas int) error {
	return c.checkPartitions(ctx, topic, func(p kadm.PartitionDetail) bool { return len(p.ISR) == replicas })
}

func (c *cluster) checkPartitions(ctx context.Context, topic string, good func(kadm.PartitionDetail) bool) error {
	topics, err := c.admin.ListTopics(ctx, topic)
	if err := errors.Join(err, topics.Error()); err != nil {
		return err
	}
	if len(topics[topic].Partitions) == 0 {
		return fmt.Errorf("%s has no partitions", topic)
	}
	for _, p := range topics[topic].Partitions {
		if !good(p) {
			return fmt.Errorf("partition %d has the leader %d, and %v of %v in sync",
				p.Partition, p.Leader, p.ISR, p.Replicas)
		}
	}
	return nil
}

func (c *cluster) deleteTopic(ctx context.Context, topic string) error {
	return poll(ctx, retryEvery, func() error {
		_, err := c.admin.DeleteTopic(ctx, topic)
		if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return fmt.Errorf("delete a topic: %w", err)
		}
		return nil
	})
}

// remove deletes a topic, and waits until nothing of it can disturb the next run.
func (c *cluster) remove(ctx context.Context, topic string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := c.deleteTopic(ctx, topic); err != nil {
		return err
	}
	if err := c.awaitOnly(ctx, retryEvery, c.backlogDirs); err != nil {
		return err
	}
	c.rest(ctx)
	return nil
}

func (c *cluster) dropBacklog(ctx context.Context) error {
	topic := c.backlog
	if topic == "" {
		return nil
	}
	c.backlog = ""
	c.backlogDirs = nil
	return c.remove(ctx, topic)
}

// awaitOnly waits until the cluster stores hardly anything outside the given directories.
func (c *cluster) awaitOnly(ctx context.Context, every time.Duration, kept directories) error {
	const hardly = 1 << 20
	return poll(ctx, every, func() error {
		if left := c.stored().without(kept).bytes(); left > hardly {
			return fmt.Errorf("%d MB of a deleted topic are still on the disk", left/1e6)
		}
		return nil
	})
}

// rest waits until the cluster has stopped writing, and the disk has all that it wrote.
func (c *cluster) rest(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c.settle(ctx)
	syncDisks()
}

// poll calls check until it succeeds. If ctx ends first, it returns the last error.
func poll(ctx context.Context, every time.Duration, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}
		if ended := pause(ctx, every); ended != nil {
			return fmt.Errorf("%w: %w", ended, err)
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
