package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	mostStreams = 5        // that exist at one time
	mostBytes   = 24 << 20 // of large messages, on all servers together
)

// workload is what a run has drawn, and the streams that it has made.
type workload struct {
	callers, firstStreams int
	burst                 int           // the most requests that a caller makes without a pause
	pause                 time.Duration // the mean time between its bursts
	rest                  time.Duration // between the faults and the last checks, for the servers' periodic work
	largest, subjects     int
	mix                   []*operation // each as often as its weight says
	operator              *caller      // of the system account; nil for a single server

	mu      sync.Mutex // for the rest, and for what changes in a stream; no request is made under it
	streams []*stream
	created int
	bytes   int
}

func pick[T any](values ...T) T { return values[rand.N(len(values))] }

func oneIn(n int) bool { return rand.N(n) == 0 }

func drawWorkload() *workload {
	w := &workload{
		callers: pick(1, 2, 4), firstStreams: pick(1, 1, 2), burst: pick(1, 4, 16), subjects: pick(1, 3, 20),
		rest:    pick(3*time.Second, 3*time.Second, 3*time.Second, 45*time.Second, 45*time.Second, 150*time.Second),
		largest: pick(64, 64, 64, 1<<10, 16<<10, 1000<<10),
	}
	requests := pick(25, 50, 50, 100, 100, 200, 500)
	if servers() == 1 {
		requests *= 2 // they cost much less
	}
	w.pause = *duration * time.Duration(w.callers*(w.burst+1)) / time.Duration(2*requests)
	w.mix = slices.Repeat([]*operation{publishing}, 16)
	oneOf := pick(2, 4)
	for _, op := range operations {
		if oneIn(oneOf) {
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
	return fmt.Sprintf("%d callers, bursts of up to %d every %v, up to %d bytes, %d subjects, a rest of %v: %s",
		w.callers, w.burst, w.pause, w.largest, w.subjects, w.rest, strings.Join(mix, ", "))
}

// drawOperation returns an operation, and a stream that nobody has begun to delete.
func (w *workload) drawOperation() (*operation, *stream) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return pick(w.mix...), pick(w.living()...)
}

func (w *workload) living() []*stream {
	return slices.DeleteFunc(slices.Clone(w.streams), func(s *stream) bool { return s.doomed })
}

// drawSize returns the size of a message.
func (w *workload) drawSize() int {
	size := rand.N(w.largest)
	if oneIn(4) || w.bytes > mostBytes/servers() {
		size = rand.N(64)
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
	if oneIn(5) {
		c.Compression = jetstream.S2Compression
	}
	if oneIn(4) {
		s.bucket, s.name, s.prefix = s.name, "KV_"+s.name, "$KV."+s.name+"."
		c.MaxMsgsPerSubject, c.AllowDirect = pick[int64](1, 5, 64), true
	} else {
		c.Name, c.Subjects, c.AllowDirect = s.name, []string{s.prefix + "*"}, oneIn(2)
		c.AllowAtomicPublish = slices.Contains(w.mix, batching)
		drawLimits(c)
		if oneIn(10) {
			c.MaxAge = pick(5*time.Second, time.Minute)
		}
		if slices.Contains(w.mix, consuming) {
			c.Retention = pick(jetstream.LimitsPolicy, jetstream.LimitsPolicy, jetstream.WorkQueuePolicy, jetstream.InterestPolicy)
		}
	}
	s.allow(*c)
	return s
}

// drawReplicas returns a number of replicas. With damage, a minority of the servers must be a minority of these.
func drawReplicas() int {
	if damaged() || !oneIn(4) {
		return servers()
	}
	return min(pick(1, 3), servers())
}

func drawLimits(c *jetstream.StreamConfig) {
	c.MaxMsgs, c.MaxMsgsPerSubject, c.MaxBytes = 0, 0, 0
	if oneIn(6) {
		c.MaxMsgs = pick[int64](5, 50, 500)
	}
	if oneIn(6) {
		c.MaxMsgsPerSubject = pick[int64](1, 10)
	}
	if oneIn(4) {
		c.MaxBytes = pick[int64](100<<10, 1<<20, 16<<20)
	}
}
