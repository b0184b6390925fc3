package main

import (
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
	sent         time.Time
	deferred     bool
	acknowledged bool
}

// newTopic draws a topic and its channels, and creates them.
func newTopic(name string) *topic {
	t := &topic{name: name, buffers: rand.N(4) == 0, byBody: map[string]*message{}}
	eventually("nsqd answers", func() error { return post("/topic/create", name, "") })
	if t.buffers {
		t.channels = []*channel{newChannel(t, "channel-0", 0)}
		return t
	}
	for i := range oneOf(1, 2, 3) {
		c := newChannel(t, fmt.Sprint("channel-", i), oneOf(0, 0, 1, 2))
		eventually("nsqd answers", func() error { return post("/channel/create", name, c.name) })
		t.channels = append(t.channels, c)
	}
	return t
}

// record draws n messages, lets send publish them, and notes whether nsqd has acknowledged them.
func (t *topic) record(n int, deferred bool, send func(bodies [][]byte) error) error {
	var bodies [][]byte
	t.mu.Lock()
	first := len(t.messages)
	for i := range n {
		m := &message{number: first + i, sent: time.Now(), deferred: deferred}
		body := fmt.Sprint(t.name, " ", m.number, " ", strings.Repeat(".", rand.N(maxPadding)))
		t.messages, t.byBody[body], bodies = append(t.messages, m), m, append(bodies, []byte(body))
	}
	t.mu.Unlock()
	err := send(bodies)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range t.messages[first : first+n] {
		m.acknowledged = err == nil
	}
	return err
}

// newConfig draws the settings of a connection.
func newConfig() *nsq.Config {
	c := nsq.NewConfig()
	c.ReadTimeout, c.HeartbeatInterval = 5*time.Second, 2*time.Second
	c.LookupdPollInterval = time.Second // also the pause before a consumer connects again
	c.MsgTimeout = oneOf(time.Second, 5*time.Second)
	c.MaxInFlight, c.MaxAttempts = oneOf(1, 10, 200), 0
	c.Snappy = rand.N(8) == 0
	return c
}

type producer struct{ connection *nsq.Producer }

func newProducer() *producer {
	p, err := nsq.NewProducer(*host+":4150", newConfig())
	if err != nil {
		panic(err) // the settings are valid
	}
	p.SetLoggerLevel(nsq.LogLevelMax)
	return &producer{p}
}

func (p *producer) publish(t *topic) { published(p.send(t, 1, 0) == nil) }

func (p *producer) publishMany(t *topic) { publishedMany(p.send(t, 2+rand.N(8), 0) == nil) }

func (p *producer) publishDeferred(t *topic) {
	publishedDeferred(p.send(t, 1, time.Millisecond+rand.N(2*time.Second)) == nil)
}

func (p *producer) send(t *topic, n int, delay time.Duration) error {
	return t.record(n, delay > 0, func(bodies [][]byte) error {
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
	publishedOverHTTP(t.record(1, false, func(bodies [][]byte) error {
		_, err := request(http.MethodPost, "/pub", t.name, "", bodies[0])
		return err
	}) == nil)
}
