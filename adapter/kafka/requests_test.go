package kafka_test

import (
	"bytes"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	protocol "github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/record"
)

func accepting() *node {
	return &node{produce: func(_ engine.ProduceRequest, done func(engine.ProduceResponse)) { done(engine.ProduceResponse{}) }}
}

func (c *client) write(b []byte) {
	c.t.Helper()
	if _, err := c.Write(b); err != nil {
		c.t.Fatal(err)
	}
}

func (s *server) await(what string, condition func(kafka.Stats) bool) {
	s.t.Helper()
	if !livetest.Eventually(func() bool { return condition(s.Stats()) }) {
		s.t.Fatalf("timeout while waiting until %s: %+v", what, s.Stats())
	}
}

// TestMemoryFollowsTheBytes begins requests that announce more than the limit together.
func TestMemoryFollowsTheBytes(t *testing.T) {
	t.Parallel()
	const arrived = 300 << 10
	value := bytes.Repeat([]byte("0123456"), 1<<20)
	want := produceRequest(-1, value).Topics[0].Partitions[0].Records
	s := serve(t, &node{produce: func(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
		if !bytes.Equal(r.Batch, want) {
			t.Error("the node got another batch")
		}
		done(engine.ProduceResponse{})
	}}, kafka.Config{RequestBytes: 16 << 20})
	request := frame(produceRequest(-1, value), 1)
	var slow []*client
	for range 6 {
		slow = append(slow, s.dial())
		slow[len(slow)-1].write(request[:arrived])
	}
	s.await("the bytes are counted", func(s kafka.Stats) bool { return s.RequestBytes.Bytes >= 6*arrived })
	if use := s.Stats(); use.RequestBytes.Bytes > 4*6*arrived || use.FieldBytes.Bytes > 0 {
		t.Errorf("%d bytes have arrived: %+v, fields %+v", 6*arrived, use.RequestBytes, use.FieldBytes)
	}
	fast := s.dial()
	fast.write(request)
	fast.expect(1)
	var rest sync.WaitGroup
	for _, c := range slow {
		rest.Go(func() { _, _ = c.Write(request[arrived:]) })
	}
	for _, c := range slow {
		c.expect(1)
	}
	rest.Wait()
}

// TestSmallRequestsAlwaysGetThrough fills the budget with requests that the node does not answer.
func TestSmallRequestsAlwaysGetThrough(t *testing.T) {
	t.Parallel()
	const limit = 1 << 20
	s := serve(t, &node{produce: func(r engine.ProduceRequest, done func(engine.ProduceResponse)) {
		if len(r.Batch) < 50<<10 {
			done(engine.ProduceResponse{})
		}
	}}, kafka.Config{RequestBytes: limit})
	greedy, stuck := s.dial(), frame(produceRequest(-1, make([]byte, 60<<10)), 1)
	go func() { _, _ = greedy.Write(bytes.Repeat(stuck, 40)) }()
	fit := uint64(limit / len(stuck))
	half := fit/2 + 1
	s.await("one connection has half of the budget", func(s kafka.Stats) bool { return s.Requests["Produce"] == half+1 })
	for range fit - half {
		s.dial().send(produceRequest(-1, make([]byte, 60<<10)), 1)
	}
	s.await("the budget is full", func(s kafka.Stats) bool { return s.Requests["Produce"] == fit+1 })
	c := s.dial()
	c.works()
	for id := range 20 {
		c.send(produceRequest(-1, make([]byte, 40<<10)), id)
	}
	for id := range 20 {
		c.expect(id)
	}
	if stats := s.Stats(); stats.Requests["Produce"] != fit+1+20 || stats.RequestBytes.Bytes > limit {
		t.Errorf("a connection has more than one request beyond the limit: %+v", stats)
	}
}

// TestSlowRequestsMakeRoom lets clients stop in the middle of their requests, which fill the budget.
func TestSlowRequestsMakeRoom(t *testing.T) {
	t.Parallel()
	t.Run("new clients", func(t *testing.T) { slowRequestsMakeRoom(t, false) })
	t.Run("known clients", func(t *testing.T) { slowRequestsMakeRoom(t, true) })
}

func slowRequestsMakeRoom(t *testing.T, known bool) {
	t.Parallel()
	s := serve(t, accepting(), kafka.Config{RequestBytes: 4 << 20, StallTime: time.Hour})
	request := frame(produceRequest(-1, make([]byte, 1000<<10)), 1)
	for range 4 {
		c := s.dial()
		if !known {
			c.write(request[:len(request)-1])
			continue
		}
		c.write(request)
		c.expect(1)
		c.write(request[:100]) // after a whole request, the next one gets its buffer at once
	}
	s.await("the budget is full", func(s kafka.Stats) bool { return s.RequestBytes.Bytes > 4000<<10 })
	c := s.dial()
	c.write(request)
	c.expect(1)
	if log := s.log.String(); !strings.Contains(log, "other requests wait for the memory (tuning.requestBytes)") || s.log.count() > 2 {
		t.Errorf("log: %s", log)
	}
}

// TestARequestHasATotalTime sends without a long pause, but too slowly.
func TestARequestHasATotalTime(t *testing.T) {
	t.Parallel()
	const stall = time.Second
	request := frame(produceRequest(-1, make([]byte, 40<<20)), 1)
	for name, step := range map[string]int{"each part is too slow": 1, "only the whole is too slow": 1 << 20} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, accepting(), kafka.Config{StallTime: stall})
			c := s.dial()
			c.write(request[:100])
			for at := 100; s.log.count() == 0; at += step {
				if at > 100+32*step { // at least 8 times the stall time
					t.Fatal("the connection stays open")
				}
				_, _ = c.Write(request[at : at+step])
				<-time.After(stall / 4)
			}
			c.ended()
			if log := s.log.String(); !strings.Contains(log, "each MiB may take only 1s, and a request 4s") {
				t.Errorf("log: %s", log)
			}
			s.await("the memory is free", func(s kafka.Stats) bool { return s.RequestBytes.Bytes == 0 })
		})
	}
}

// TestUnreadAnswersMakeRoom lets a client leave an answer unread that takes nearly all of the budget.
func TestUnreadAnswersMakeRoom(t *testing.T) {
	t.Parallel()
	b := record.NewBuilder(0)
	b.Add(0, nil, make([]byte, 7<<19))
	batch := b.Build()
	answers := map[int64][]byte{0: bytes.Repeat(batch, 4), 1: batch, 2: make([]byte, 60<<10)}
	limits := make(chan int, 100)
	s := serve(t, &node{fetch: func(r engine.FetchRequest, done func(engine.FetchResponse)) {
		limits <- r.MaxBytes
		done(engine.FetchResponse{Batches: answers[r.Offset]})
	}}, kafka.Config{AnswerBytes: 16 << 20, StallTime: time.Hour})
	at := func(offset int64) *kmsg.FetchRequest {
		r := fetchRequest()
		r.Topics[0].Partitions[0].FetchOffset = offset
		return r
	}
	slow, c := s.dial(), s.dial()
	_ = slow.Conn.(*net.TCPConn).SetReadBuffer(4096)
	slow.send(at(0), 1)
	s.await("the budget is full", func(s kafka.Stats) bool { return s.AnswerBytes.Bytes >= 14<<20 })
	if c.send(at(2), 1); len(c.expect(1)) < len(answers[2]) || s.log.count() > 0 {
		t.Errorf("a small answer has lost its records, or has ended a connection: %s", s.log.String())
	}
	if first, second := <-limits, <-limits; first != 8<<20 || second != (16<<20-len(answers[0]))/2 {
		t.Errorf("fetches may read %d and %d bytes, which is not half of what was free", first, second)
	}
	for try := 0; ; try++ {
		if c.send(at(1), 2); len(c.expect(2)) > len(answers[1]) {
			break
		}
		if try > 1 {
			t.Fatal("a large answer gets no room")
		}
	}
	if log := s.log.String(); !strings.Contains(log, "other answers wait for the memory (tuning.answerBytes)") {
		t.Errorf("log: %s", log)
	}
}

// silentMetadata never answers a request for metadata.
type silentMetadata struct{ protocol.Node }

func (silentMetadata) AskMetadata([]string, time.Duration, func(engine.MetadataResponse)) {}

// TestUnsentAnswersDoNotPileUp checks that a connection has only a few requests under way whose answers may be large.
func TestUnsentAnswersDoNotPileUp(t *testing.T) {
	t.Parallel()
	s := serve(t, &node{Node: silentMetadata{}}, kafka.Config{})
	c := s.dial()
	c.write(bytes.Repeat(frame(kmsg.NewPtrMetadataRequest(), 1), 20))
	s.await("requests arrive", func(s kafka.Stats) bool { return s.Requests["Metadata"] >= 4 })
	<-time.After(200 * time.Millisecond) // enough for the other requests, if they do not wait
	if n := s.Stats().Requests["Metadata"]; n != 4 {
		t.Errorf("%d requests are under way", n)
	}
}
