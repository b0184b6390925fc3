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
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// activity is something that users or operators of etcd do. It begins at random times, whether or not earlier calls have ended.
type activity struct {
	name             string
	percent          int     // of the runs have it
	slowest, fastest float64 // calls a second
	most             int     // calls at the same time
	do               func(call)
}

var activities = []activity{
	{"put", 75, 2, 100, 64, call.put},
	{"delete", 60, 1, 30, 16, call.delete},
	{"range", 50, 2, 100, 64, call.read},
	{"transaction", 40, 1, 30, 16, call.transact},
	{"read-only transaction", 50, 2, 50, 32, call.readTogether},
	{"bulk load", 12, 0.2, 1, 1, call.load},
	{"watch", 75, 1, 8, 9, call.watch},
	{"lease", 50, 1, 4, 3, call.holdLease},
	{"compact", 50, 0.3, 8, 2, call.compact},
	{"defragment", 40, 0.3, 3, 2, call.defragment},
	{"list alarms", 40, 0.5, 20, 4, call.listAlarms},
	{"raise an alarm", 12, 0.1, 1, 1, call.raiseAlarm},
	{"hash", 20, 0.3, 3, 2, call.compareHashes},
	{"status", 20, 0.5, 5, 2, call.status},
	{"move the leader", 15, 0.3, 2, 1, call.moveLeader},
	{"back up", 10, 0.2, 1, 1, call.backUp},
}

// call is what one instance of an activity works on, as far as it needs a key or a revision.
type call struct {
	key      int
	revision int64
}

// These are shared by all calls.
var (
	members []*member
	load    *expect.Load
	keys    int
	known   = newHistory()
	kinds   []func(call) // begin a call of each activity that this run has

	usualBytes = int(expect.OneOf(between(8, 64), between(8, 64), between(8, 64), between(256, 8192)))
	patience   = duration(200*time.Millisecond, 5*time.Second) // the usual deadline of a request
	hasty      = expect.OneOf(0, 10, 40)                       // the percentage of requests with a shorter one

	faults             = expect.DuringFaults()
	written, endWrites = context.WithCancel(context.Background()) // ends after the last write
)

// firstStart is about how long a new cluster needs until it serves.
const firstStart = 2300 * time.Millisecond

func main() {
	log.SetFlags(0)
	var requests, watches sync.WaitGroup
	var starts []func(call) // each of kinds as often as it happens in ten seconds
	var leftOut []string
	for _, a := range activities {
		group, rate := &requests, between(a.slowest, a.fastest)
		if a.name == "watch" { // watches outlast the last write
			group = &watches
		}
		if chance(a.percent) {
			log.Printf("%s: %.1f a second", a.name, rate)
			kinds = append(kinds, a.starter(group))
			starts = append(starts, slices.Repeat(kinds[len(kinds)-1:], int(10*rate))...)
		} else {
			leftOut = append(leftOut, a.name)
		}
	}
	log.Printf("left out: %s", strings.Join(leftOut, ", "))
	load = expect.NewLoad(20*time.Second/time.Duration(len(starts)+1), patience)
	keys = load.Keys(int(between(2, 100)), 400)
	loads.Store(min(int64(between(200, 8000)), 2<<20/int64(max(valueBytes(), valueBytes(), valueBytes()))))
	log.Printf("%d keys, values of %d bytes, deadlines of %v, %d%% shorter", keys, usualBytes, patience, hasty)
	time.Sleep(firstStart)
	for address := range strings.SplitSeq(os.Args[1], ",") {
		members = append(members, dial(address))
	}

	load.Workers(min(len(starts), 1), func(int) { expect.OneOf(starts...)(call{rand.N(keys), pastRevision()}) })
	requests.Wait()
	checkRecovery()
	endWrites()
	watches.Wait()
	known.review()
}

// starter returns a function that begins a call of the activity, unless too many are running.
func (a activity) starter(group *sync.WaitGroup) func(call) {
	running := make(chan bool, a.most)
	return func(c call) {
		select {
		case running <- true:
			group.Go(func() { a.do(c); <-running })
		default:
		}
	}
}

// wrote offers to act on the key and the revision of a write that has just been acknowledged.
func (c call) wrote(revision int64) {
	load.FollowUp(func() { expect.OneOf(kinds...)(call{c.key, revision}) })
}

func valueBytes() int { return load.Size(usualBytes, 32<<10) }

func chance(percent int) bool { return rand.N(100) < percent }

// between draws a number so that each order of magnitude is equally likely.
func between(low, high float64) float64 { return low * math.Pow(high/low, rand.Float64()) }

func duration(low, high time.Duration) time.Duration {
	return time.Duration(between(float64(low), float64(high))).Round(time.Microsecond)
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
