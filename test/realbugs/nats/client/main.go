// Client uses JetStream's streams, consumers and key-value buckets while faults strike, and checks what NATS's
// documentation promises about them. Each run draws its own streams, sizes, pace and mix of operations.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

var (
	addresses = flag.String("servers", "", "the servers, as HOST:PORT,HOST:PORT,...")
	syncing   = flag.String("sync", "always", "their sync_interval")
	damage    = flag.String("damage", "none", "whose disks may be damaged: none or minority")
	duration  = flag.Duration("duration", 20*time.Second, "for how long faults strike")
)

const timeout = 2 * time.Second

func servers() int { return strings.Count(*addresses, ",") + 1 }

func damaged() bool { return *damage != "none" && servers() > 1 }

// caller is a connection that makes one request at a time.
type caller struct {
	*workload
	conn *nats.Conn
	js   jetstream.JetStream
}

func connect(w *workload, options ...nats.Option) *caller {
	// Without a buffer, a request that has failed is not sent after the next connection is made.
	options = append(options, nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.ReconnectBufSize(-1),
		nats.ReconnectWait(500*time.Millisecond), nats.PingInterval(3*time.Second), nats.FlusherTimeout(5*time.Second))
	conn, err := nats.Connect(*addresses, options...)
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(timeout))
	if err != nil {
		log.Fatal(err)
	}
	return &caller{w, conn, js}
}

func main() {
	flag.Parse()
	w := drawWorkload()
	log.Print(w)
	first := connect(w)
	if servers() > 1 {
		w.operator = connect(w, nats.UserInfo("operator", "secret"))
	}
	for range w.firstStreams {
		s := w.drawStream()
		eventually(canCreate, s.name, func() error { return first.create(context.Background(), s) })
	}
	var callers []*caller
	for range w.callers {
		callers = append(callers, connect(w))
	}
	w.load.Workers(len(callers), func(worker int) { callers[worker].work() })
	time.Sleep(w.rest)
	for _, s := range w.streams {
		first.verify(s)
	}
	first.verifyMetadata()
	report()
}

// work makes a burst of requests, which ends at the first error or when the callers go quiet.
func (c *caller) work() {
	for left := 1 + rand.N(c.burst); left > 0 && expect.DuringFaults().Err() == nil; left-- {
		op, s := c.drawOperation()
		err := op.do(c, s)
		if op.succeeds(err == nil); err != nil && !errors.Is(err, errSkipped) {
			return
		}
		if op == publishing {
			c.load.FollowUp(func() {
				_ = c.removeLast(s) // it has noted its outcome
				left = 0
			})
		}
	}
}
