// Client uses JetStream's streams, consumers and key-value buckets while faults strike, and checks what NATS's
// documentation promises about them. Each run draws its own streams, sizes, pace and mix of operations.
package main

import (
	"context"
	"flag"
	"log"
	"math/rand/v2"
	"strings"
	"sync"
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
		eventually(canCreate, s.name, func() error { return first.create(s) })
	}
	var callers sync.WaitGroup
	for range w.callers {
		callers.Go(func() { connect(w).work(expect.DuringFaults()) })
	}
	callers.Wait()
	time.Sleep(w.rest)
	for _, s := range w.streams {
		first.verify(s)
	}
	first.verifyMetadata()
	report()
}

// work makes bursts of requests until the faults are over.
func (c *caller) work(faults context.Context) {
	for faults.Err() == nil {
		for range 1 + rand.N(c.burst) {
			op, s := c.drawOperation()
			if faults.Err() != nil {
				return
			}
			err := op.do(c, s)
			op.succeeds(err == nil)
			if err != nil && !skipped(err) {
				break
			}
		}
		select {
		case <-time.After(rand.N(2 * c.pause)):
		case <-faults.Done():
		}
	}
}
