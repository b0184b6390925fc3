package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	mostStreams = 5        // that exist at one time
	mostBytes   = 24 << 20 // of large messages, on all servers together
)

// workload is what a run has drawn, and the streams that it has made.
type workload struct {
	load                  *expect.Load
	callers, firstStreams int
	burst                 int           // the most requests that a caller makes without a pause
	pause                 time.Duration // the mean time between its bursts
	rest                  time.Duration // between the faults and the last checks, for the servers' periodic work
	usualSize, subjects   int
	mix                   []*operation // each as often as its weight says
	operator              *caller      // of the system account; nil for a single server

	mu      sync.Mutex // for the rest, and for what changes in a stream; no request is made under it
	streams []*stream
	created int
	bytes   int
}

func drawWorkload() *workload {
	w := &workload{
		callers: expect.OneOf(1, 2, 4), firstStreams: expect.OneOf(1, 1, 2), burst: expect.OneOf(1, 4, 16),
		rest:      expect.OneOf(3*time.Second, 3*time.Second, 3*time.Second, 45*time.Second, 45*time.Second, 150*time.Second),
		usualSize: expect.OneOf(64, 64, 64, 1<<10, 16<<10, 256<<10),
	}
	requests := expect.OneOf(50, 50, 100, 100, 200, 500)
	if servers() == 1 {
		requests *= 2 // they cost much less
	}
	w.pause = *duration * time.Duration(w.callers*(w.burst+1)) / time.Duration(2*requests)
	w.load = expect.NewLoad(2*w.pause, timeout)
	w.subjects = w.load.Keys(expect.OneOf(1, 3, 20), 1000)
	w.mix = slices.Repeat([]*operation{publishing}, 16)
	oneOf := expect.OneOf(2, 4)
	for _, op := range operations {
		if expect.OneIn(oneOf) {
			w.mix = append(w.mix, slices.Repeat([]*operation{op}, max(1, op.weight>>rand.N(3)))...)
		}
	}
	return w
}

func (w *workload) String() string {
	var mix []string
	for _, op := range slices.Compact(slices.Clone(w.mix)) {
		mix = append(mix, op.name)
	}
	return fmt.Sprintf("%d callers, bursts of up to %d every %v, usually up to %d bytes, %d subjects, a rest of %v: %s",
		w.callers, w.burst, w.pause, w.usualSize, w.subjects, w.rest, strings.Join(mix, ", "))
}

// drawOperation returns an operation, and a stream that nobody has begun to delete.
func (w *workload) drawOperation() (*operation, *stream) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return expect.OneOf(w.mix...), expect.OneOf(w.living()...)
}

func (w *workload) living() []*stream {
	return slices.DeleteFunc(slices.Clone(w.streams), func(s *stream) bool { return s.doomed })
}

// drawSize returns the size of a message.
func (w *workload) drawSize() int {
	size := w.load.Size(w.usualSize, 1000<<10)
	if expect.OneIn(4) || w.bytes > mostBytes/servers() {
		size = min(size, rand.N(64))
	}
	w.bytes += size
	return size
}

// drawStream returns a stream that is yet to be created.
func (w *workload) drawStream() *stream {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.created++
	s := newStream(fmt.Sprint("S", w.created))
	c := &s.config
	c.Replicas = drawReplicas()
	if expect.OneIn(5) {
		c.Compression = jetstream.S2Compression
	}
	if expect.OneIn(4) {
		s.bucket, s.name, s.prefix = s.name, "KV_"+s.name, "$KV."+s.name+"."
		c.MaxMsgsPerSubject, c.AllowDirect = expect.OneOf[int64](1, 5, 64), true
	} else {
		c.Name, c.Subjects, c.AllowDirect = s.name, []string{s.prefix + "*"}, expect.OneIn(2)
		c.AllowAtomicPublish = slices.Contains(w.mix, batching)
		drawLimits(c)
		if expect.OneIn(10) {
			c.MaxAge = expect.OneOf(5*time.Second, time.Minute)
		}
		if slices.Contains(w.mix, consuming) {
			c.Retention = expect.OneOf(jetstream.LimitsPolicy, jetstream.LimitsPolicy, jetstream.WorkQueuePolicy, jetstream.InterestPolicy)
		}
	}
	s.allow(*c)
	return s
}

// drawReplicas returns a number of replicas. With damage, a minority of the servers must be a minority of these.
func drawReplicas() int {
	if damaged() || !expect.OneIn(4) {
		return servers()
	}
	return min(expect.OneOf(1, 3), servers())
}

func drawLimits(c *jetstream.StreamConfig) {
	c.MaxMsgs, c.MaxMsgsPerSubject, c.MaxBytes = 0, 0, 0
	if expect.OneIn(6) {
		c.MaxMsgs = expect.OneOf[int64](5, 50, 500)
	}
	if expect.OneIn(6) {
		c.MaxMsgsPerSubject = expect.OneOf[int64](1, 10)
	}
	if expect.OneIn(4) {
		c.MaxBytes = expect.OneOf[int64](100<<10, 1<<20, 16<<20)
	}
}
