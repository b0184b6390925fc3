package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nsqio/go-nsq"
)

var (
	finished    = expect.Sometimes("a message is finished")
	requeued    = expect.Sometimes("a message is requeued")
	touched     = expect.Sometimes("the timeout of a message is renewed")
	redelivered = expect.Sometimes("a message is delivered again")
	survived    = expect.Sometimes("a message has waited on disk during a restart")

	// hesitations are what consumers of this run may do instead of finishing a message at once.
	hesitations = someOf(requeue, touch, ignore)
)

type channel struct {
	topic     *topic
	name      string
	consumers int // while faults last

	firstConsumed time.Time
	finished      map[*message]bool
}

func newChannel(t *topic, name string, consumers int) *channel {
	return &channel{topic: t, name: name, consumers: consumers, finished: map[*message]bool{}}
}

// subscribe starts a consumer, which connects again by itself if its connection breaks.
func (c *channel) subscribe(config *nsq.Config) (*nsq.Consumer, error) {
	c.topic.mu.Lock()
	if c.firstConsumed.IsZero() {
		c.firstConsumed = time.Now()
	}
	c.topic.mu.Unlock()
	consumer, err := nsq.NewConsumer(c.topic.name, c.name, config)
	if err != nil {
		return nil, err
	}
	consumer.SetLoggerLevel(nsq.LogLevelMax)
	consumer.AddHandler(nsq.HandlerFunc(c.handle))
	if err := consumer.ConnectToNSQD(*host + ":4150"); err != nil {
		consumer.Stop()
		return nil, err
	}
	return consumer, nil
}

func (c *channel) consumeForAWhile(int) {
	if consumer, err := c.subscribe(newConfig()); err == nil {
		select {
		case <-time.After(rand.N(10 * time.Second)):
		case <-expect.DuringFaults().Done():
		}
		consumer.Stop()
	}
	time.Sleep(expect.OneOf(0, rand.N(4*time.Second)))
}

func (c *channel) handle(delivery *nsq.Message) error {
	delivery.DisableAutoResponse()
	load.Stall() // the connection is not read meanwhile
	redelivered(delivery.Attempts > 1)
	c.topic.mu.Lock()
	m := c.topic.byBody[string(delivery.Body)]
	c.topic.mu.Unlock()
	expect.Always(m != nil, "a message is delivered as it was published", fmt.Sprintf("%s of %s has %.60q", c.name, c.topic.name, delivery.Body))
	if len(hesitations) > 0 && expect.DuringFaults().Err() == nil && expect.OneIn(8) {
		expect.OneOf(hesitations...)(delivery)
		return nil
	}
	c.topic.mu.Lock()
	c.finished[m] = true
	c.topic.mu.Unlock()
	delivery.Finish()
	finished(true)
	return nil
}

func requeue(delivery *nsq.Message) {
	delivery.RequeueWithoutBackoff(expect.OneOf(0, rand.N(2*time.Second)))
	requeued(true)
}

func touch(delivery *nsq.Message) {
	delivery.Touch()
	touched(true)
	ignore(delivery)
}

// ignore answers so late that the message may have timed out.
func ignore(delivery *nsq.Message) {
	time.AfterFunc(rand.N(3*time.Second), func() { delivery.RequeueWithoutBackoff(0) })
}

// drain consumes what is left, and checks that nothing is missing that NSQ promises to deliver.
func (c *channel) drain(runningSince time.Time) {
	config := newConfig()
	config.MaxInFlight = 200
	expect.Eventually("nsqd accepts consumers", func(context.Context) error {
		_, err := c.subscribe(config)
		return err
	})
	for i, promise := range []string{"a running nsqd delivers every message", "a message on disk survives a restart"} {
		expect.Eventually(promise, func(context.Context) error {
			// A request to pause may arrive late. If these fail, messages stay missing.
			_ = errors.Join(post("/topic/unpause", c.topic.name, ""), post("/channel/unpause", c.topic.name, c.name))
			return c.missing(runningSince, i == 0)
		})
	}
}

// missing returns an error if messages are still due: either the recent ones, which the running process has
// acknowledged, or the older ones that were never only in memory.
func (c *channel) missing(runningSince time.Time, recent bool) error {
	c.topic.mu.Lock()
	defer c.topic.mu.Unlock()
	onDisk := *memQueueSize == 0 && c.firstConsumed.After(runningSince)
	var due []int
	for _, m := range c.topic.messages {
		switch {
		case !m.acknowledged, m.sent.After(runningSince) != recent, !recent && (!onDisk || m.deferred):
		case c.finished[m]:
			survived(runningSince.Sub(m.sent) > time.Second)
		default:
			due = append(due, m.number)
		}
	}
	if len(due) == 0 {
		return nil
	}
	return fmt.Errorf("%s of %s misses %d, beginning with %v", c.name, c.topic.name, len(due), due[:min(len(due), 5)])
}
