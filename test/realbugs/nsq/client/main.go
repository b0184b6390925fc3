// Client checks what NSQ promises. As long as nsqd runs, each channel delivers every message of its topic at least once,
// unchanged, and again until it is finished. With --mem-queue-size=0, a message that waits in a queue also survives the
// end of the process. One that is deferred or in flight is only in memory, and may be lost with it.
//
// Each run draws its own topics and channels, its mix of operations, its rate and its sizes.
package main

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

var (
	host         = flag.String("host", "localhost", "`name` of the machine with nsqd")
	memQueueSize = flag.Int("mem-queue-size", 10000, "the setting of nsqd")

	load         = expect.NewLoad(expect.OneOf(40*time.Millisecond, 200*time.Millisecond, 500*time.Millisecond), 2*time.Second)
	usualPadding = expect.OneOf(10, 200, 200, 3000)
)

func main() {
	flag.Parse()
	var topics []*topic
	for i := range load.Keys(expect.OneOf(1, 1, 3), 8) {
		topics = append(topics, newTopic(fmt.Sprint("topic-", i)))
	}
	var group sync.WaitGroup
	var process watcher
	group.Go(process.watch)
	for _, t := range topics {
		for _, c := range t.channels {
			group.Go(func() { load.Workers(c.consumers, c.consumeForAWhile) })
		}
	}
	ways := append(someOf((*producer).publishMany, (*producer).publishDeferred, (*producer).publishOverHTTP), (*producer).publish)
	administration, rarity := someOf(pauseOrResume, useSpareChannel), expect.OneOf(10, 40)
	producers := make([]producer, expect.OneOf(1, 2, 4))
	load.Workers(len(producers), func(worker int) {
		t := expect.OneOf(topics...)
		expect.OneOf(ways...)(&producers[worker], t)
		load.FollowUp(func() { expect.OneOf(pauseOrResume, useSpareChannel)(t) })
		if len(administration) > 0 && expect.OneIn(rarity) {
			expect.OneOf(administration...)(t)
		}
	})
	group.Wait()

	expect.Eventually("nsqd answers", process.look)
	for _, t := range topics {
		expect.Eventually("nsqd accepts messages", func(context.Context) error { return new(producer).send(t, 1, 0) })
		for _, c := range t.channels {
			group.Go(func() { c.drain(process.since) })
		}
	}
	group.Wait()
}

// someOf leaves out each choice in half of the runs.
func someOf[T any](choices ...T) []T {
	return slices.DeleteFunc(choices, func(T) bool { return expect.OneIn(2) })
}
