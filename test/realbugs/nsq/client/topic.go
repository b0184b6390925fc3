package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nsqio/go-nsq"
)

var (
	published         = expect.Sometimes("a message is published")
	publishedMany     = expect.Sometimes("several messages are published at once")
	publishedDeferred = expect.Sometimes("a deferred message is published")
	publishedOverHTTP = expect.Sometimes("a message is published over HTTP")
)

type topic struct {
	name     string
	channels []*channel
	buffers  bool // its only channel is created after the faults, so the topic itself keeps the messages

	mu       sync.Mutex // also for the channels
	messages []*message
	byBody   map[string]*message
}

type message struct {
	number       int
	sent         time.Time // for the last time
	deferred     bool
	acknowledged bool
}

// newTopic draws a topic and its channels, and creates them.
func newTopic(name string) *topic {
	t := &topic{name: name, buffers: expect.OneIn(4), byBody: map[string]*message{}}
	expect.Eventually("nsqd answers", func(context.Context) error { return post("/topic/create", name, "") })
	if t.buffers {
		t.channels = []*channel{newChannel(t, "channel-0", 0)}
		return t
	}
	for i := range expect.OneOf(1, 2, 3) {
		c := newChannel(t, fmt.Sprint("channel-", i), expect.OneOf(0, 0, 1, 2))
		expect.Eventually("nsqd answers", func(context.Context) error { // a restart may have taken the topic
			return errors.Join(post("/topic/create", name, ""), post("/channel/create", name, c.name))
		})
		t.channels = append(t.channels, c)
	}
	return t
}

// record draws n messages, lets send publish them, perhaps several times, and notes whether nsqd has acknowledged them.
func (t *topic) record(n int, deferred bool, send func(ctx context.Context, bodies [][]byte) error) error {
	var bodies [][]byte
	t.mu.Lock()
	first := len(t.messages)
	for i := range n {
		m := &message{number: first + i, deferred: deferred}
		body := fmt.Sprint(t.name, " ", m.number, " ", strings.Repeat(".", load.Size(usualPadding, 32<<10)))
		t.messages, t.byBody[body], bodies = append(t.messages, m), m, append(bodies, []byte(body))
	}
	t.mu.Unlock()
	return load.Repeat(func(ctx context.Context) error {
		sent := time.Now()
		err := send(ctx, bodies)
		t.mu.Lock()
		defer t.mu.Unlock()
		for _, m := range t.messages[first : first+n] {
			m.sent, m.acknowledged = sent, err == nil
		}
		return err
	})
}

// newConfig draws the settings of a connection.
func newConfig() *nsq.Config {
	c := nsq.NewConfig()
	c.ReadTimeout, c.HeartbeatInterval = 5*time.Second, 2*time.Second
	c.LookupdPollInterval = time.Second // also the pause before a consumer connects again
	c.MsgTimeout = expect.OneOf(time.Second, 5*time.Second)
	c.MaxInFlight, c.MaxAttempts = expect.OneOf(1, 10, 200), 0
	c.Snappy = expect.OneIn(8)
	return c
}

// producer has no connection at first, and after a request was canceled.
type producer struct{ connection *nsq.Producer }

func (p *producer) publish(t *topic) { published(p.send(t, 1, 0) == nil) }

func (p *producer) publishMany(t *topic) { publishedMany(p.send(t, 2+rand.N(8), 0) == nil) }

func (p *producer) publishDeferred(t *topic) {
	publishedDeferred(p.send(t, 1, time.Millisecond+rand.N(2*time.Second)) == nil)
}

func (p *producer) send(t *topic, n int, delay time.Duration) error {
	return t.record(n, delay > 0, func(ctx context.Context, bodies [][]byte) (err error) {
		if p.connection == nil {
			if p.connection, err = nsq.NewProducer(*host+":4150", newConfig()); err != nil {
				return err
			}
			p.connection.SetLoggerLevel(nsq.LogLevelMax)
		}
		keep := context.AfterFunc(ctx, p.connection.Stop) // nothing else ends a request
		defer func() {
			if !keep() {
				p.connection = nil
			}
		}()
		switch {
		case delay > 0:
			return p.connection.DeferredPublish(t.name, delay, bodies[0])
		case n > 1:
			return p.connection.MultiPublish(t.name, bodies)
		default:
			return p.connection.Publish(t.name, bodies[0])
		}
	})
}

func (*producer) publishOverHTTP(t *topic) {
	publishedOverHTTP(t.record(1, false, func(ctx context.Context, bodies [][]byte) error {
		_, err := request(ctx, http.MethodPost, "/pub", t.name, "", bodies[0])
		return err
	}) == nil)
}
