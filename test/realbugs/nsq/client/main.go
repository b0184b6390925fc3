// Client checks what NSQ promises. As long as nsqd runs, each channel delivers every message of its topic at least once,
// unchanged, and again until it is finished. With --mem-queue-size=0, a message that waits in a queue also survives the
// end of the process. One that is deferred or in flight is only in memory, and may be lost with it.
//
// Each run draws its own topics and channels, its mix of operations, its rate and its sizes.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// patience is how long the channels may take to deliver everything after the faults.
const patience = time.Minute

var (
	host         = flag.String("host", "localhost", "`name` of the machine with nsqd")
	memQueueSize = flag.Int("mem-queue-size", 10000, "the setting of nsqd")

	topics     []*topic
	maxPadding = oneOf(10, 200, 200, 3000)
)

func main() {
	flag.Parse()
	for i := range oneOf(1, 1, 3) {
		topics = append(topics, newTopic(fmt.Sprint("topic-", i)))
	}
	var group sync.WaitGroup
	var process watcher
	group.Go(func() { repeat([]func(){func() { _ = process.look() }}, 400*time.Millisecond) }) // nsqd may be down
	pause := oneOf(40*time.Millisecond, 200*time.Millisecond, time.Second)
	ways := append(someOf((*producer).publishMany, (*producer).publishDeferred, (*producer).publishOverHTTP), (*producer).publish)
	for range oneOf(1, 2, 4) {
		p := newProducer()
		group.Go(func() { repeat([]func(){func() { oneOf(ways...)(p, oneOf(topics...)) }}, pause) })
	}
	group.Go(func() { repeat(someOf(pauseOrResume, useSpareChannel), oneOf(time.Second, 4*time.Second)) })
	for _, t := range topics {
		for _, c := range t.channels {
			for range c.consumers {
				group.Go(func() { repeat([]func(){c.consumeForAWhile}, oneOf(100*time.Millisecond, 4*time.Second)) })
			}
		}
	}
	group.Wait()

	eventually("nsqd answers", process.look)
	for _, t := range topics {
		eventually("nsqd accepts messages", func() error { return newProducer().send(t, 1, 0) })
		for _, c := range t.channels {
			group.Go(func() { c.drain(&process) })
		}
	}
	group.Wait()
}

// repeat calls random operations until the faults are over, with random pauses of up to maxPause.
func repeat(operations []func(), maxPause time.Duration) {
	for len(operations) > 0 && expect.DuringFaults().Err() == nil {
		oneOf(operations...)()
		time.Sleep(rand.N(maxPause))
	}
}

// retry repeats try until it succeeds or the patience ends.
func retry(try func() error) error {
	err := try()
	for end := time.Now().Add(patience); err != nil && time.Now().Before(end); err = try() {
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

func eventually(promise string, try func() error) {
	err := retry(try)
	expect.Always(err == nil, promise, err)
}

func oneOf[T any](choices ...T) T { return choices[rand.N(len(choices))] }

// someOf leaves out each choice in half of the runs.
func someOf[T any](choices ...T) (chosen []T) {
	for _, c := range choices {
		if rand.N(2) == 0 {
			chosen = append(chosen, c)
		}
	}
	return chosen
}
