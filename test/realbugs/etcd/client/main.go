// Client uses etcd's interface while faults strike, and checks what etcd guarantees
// (https://etcd.io/docs/v3.5/learning/api_guarantees/). Each run draws which activities it has, their rates and its sizes.
//
// It speaks gRPC itself, because etcd's library repeats requests and resumes watches, which would hide what a member has said.
//
// Usage: client HOST:PORT,HOST:PORT,...
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// activity is something that users or operators of etcd do. It begins at random times, whether or not earlier calls have ended.
type activity struct {
	name             string
	percent          int     // of the runs have it
	slowest, fastest float64 // calls a second
	most             int32   // calls at the same time
	do               func(*call)
}

var activities = []activity{
	{"put", 75, 2, 100, 64, (*call).put},
	{"delete", 60, 1, 30, 16, (*call).delete},
	{"range", 50, 2, 100, 64, (*call).read},
	{"transaction", 40, 1, 30, 16, (*call).transact},
	{"read-only transaction", 50, 2, 50, 32, (*call).readTogether},
	{"bulk load", 12, 0.2, 1, 1, (*call).load},
	{"watch", 75, 1, 8, 9, (*call).watch},
	{"lease", 50, 1, 4, 3, (*call).holdLease},
	{"compact", 50, 0.3, 8, 2, (*call).compact},
	{"defragment", 40, 0.3, 3, 2, (*call).defragment},
	{"list alarms", 40, 0.5, 20, 4, (*call).listAlarms},
	{"raise an alarm", 12, 0.1, 1, 1, (*call).raiseAlarm},
	{"hash", 20, 0.3, 3, 2, (*call).compareHashes},
	{"status", 20, 0.5, 5, 2, (*call).status},
	{"move the leader", 15, 0.3, 2, 1, (*call).moveLeader},
	{"back up", 10, 0.2, 1, 1, (*call).backUp},
}

// run is what all calls share.
type run struct {
	members    []*member
	keys       int
	valueBytes int
	patience   time.Duration // the usual deadline of a request
	hasty      int           // the percentage of requests with a shorter one

	history *history
	alarms  alarms
	loads   atomic.Int64 // the writes that are left for bulk loads
	lease   atomic.Int64 // the lease that was granted last

	faults  context.Context // ends with the faults
	written context.Context // ends after the last write
}

// call is one instance of an activity. Its random numbers are its own, so that it stays the same when shrinking removes a fault.
type call struct {
	*run
	*rand.Rand
}

// firstStart is about how long a new cluster needs until it serves.
const firstStart = 2300 * time.Millisecond

func main() {
	log.SetFlags(0)
	draw := rand.New(rand.NewPCG(rand.Uint64(), 0))
	written, endWrites := context.WithCancel(context.Background())
	c := &call{&run{history: newHistory(), faults: expect.DuringFaults(), written: written}, draw}
	c.keys, c.valueBytes = int(c.between(2, 100)), int(c.between(8, 64))
	if c.chance(25) {
		c.valueBytes = int(c.between(256, 8192))
	}
	c.patience, c.hasty = c.duration(200*time.Millisecond, 5*time.Second), []int{0, 10, 40}[c.IntN(3)]
	c.loads.Store(min(int64(c.between(200, 8000)), 2<<20/int64(c.valueBytes)))
	log.Printf("%d keys, values of %d bytes, deadlines of %v, %d%% shorter", c.keys, c.valueBytes, c.patience, c.hasty)
	time.Sleep(firstStart)
	for address := range strings.SplitSeq(os.Args[1], ",") {
		c.members = append(c.members, dial(address))
	}

	var requests, watches sync.WaitGroup
	var leftOut []string
	for _, a := range activities {
		group, rate, stream := &requests, c.between(a.slowest, a.fastest), c.fork()
		if a.name == "watch" { // watches outlast the last write
			group = &watches
		}
		if c.chance(a.percent) {
			log.Printf("%s: %.1f a second", a.name, rate)
			group.Go(func() { stream.repeat(a, rate, group) })
		} else {
			leftOut = append(leftOut, a.name)
		}
	}
	log.Printf("left out: %s", strings.Join(leftOut, ", "))
	requests.Wait()
	c.checkRecovery()
	endWrites()
	watches.Wait()
	c.history.review()
}

// repeat begins calls of an activity until the faults are over.
func (c *call) repeat(a activity, rate float64, group *sync.WaitGroup) {
	var running atomic.Int32
	for wait(c.faults, time.Duration(c.ExpFloat64()/rate*float64(time.Second))) {
		if next := c.fork(); running.Load() < a.most {
			running.Add(1)
			group.Go(func() {
				defer running.Add(-1)
				a.do(next)
			})
		}
	}
}

func (c *call) fork() *call { return &call{c.run, rand.New(rand.NewPCG(c.Uint64(), 0))} }

func (c *call) chance(percent int) bool { return c.IntN(100) < percent }

// between draws a number so that each order of magnitude is equally likely.
func (c *call) between(low, high float64) float64 { return low * math.Pow(high/low, c.Float64()) }

func (c *call) duration(low, high time.Duration) time.Duration {
	return time.Duration(c.between(float64(low), float64(high))).Round(time.Microsecond)
}

// wait reports whether d has passed before the context has ended.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// promise is the name of a check.
type promise string

// check ends the program if the promise is broken, because what follows would mostly be consequences.
func (p promise) check(holds bool, format string, args ...any) {
	if !holds {
		p.note(false, format, args...)
		os.Exit(0)
	}
}

var reported sync.Map

// note is check for a promise on which no others depend. The run goes on, and reports each promise only once.
func (p promise) note(holds bool, format string, args ...any) {
	if holds {
		return
	}
	if _, again := reported.LoadOrStore(p, true); !again {
		expect.Always(false, string(p), fmt.Sprintf(format, args...))
	}
}
