// Client uses a simulated Lockstep cluster with franz-go, sarama and package adapter while faults strike, and lets package
// checker judge the answers. Each run draws which loads it has, their pace and the settings of the libraries.
//
// Usage: client [FLAGS] HOST,HOST,...
package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"log"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const partitions = 2 // of each topic

var (
	hosts            []string
	useTLS, useLogin bool
	disksLast        bool // no fault damages a disk, so partitions may have fewer than three replicas

	faults = expect.DuringFaults()
	pace   = oneOf(100*time.Millisecond, 300*time.Millisecond, time.Second) // the longest pause between two operations
)

func main() {
	log.SetFlags(0)
	mode := flag.String("tls", "off", "the setting tls.clients of the nodes")
	authentication := flag.String("authentication", "none", "the setting security.authentication of the nodes")
	damage := flag.String("damage", "none", "the key damage of the cluster file")
	duration := flag.Duration("duration", 0, "for how long faults are injected; with 0, the only load is one producer")
	flag.Parse()
	useLogin, disksLast = *authentication == "required", *damage == "none"
	hosts, useTLS = strings.Split(flag.Arg(0), ","), *mode == "require" || *mode == "accept" && chance(2)
	events := newTopic("events")

	var writers, others sync.WaitGroup
	writers.Go(func() { oneOf(produceWithFranz, produceWithSarama, produceWithAdapter)(events) })
	start := func(group *sync.WaitGroup, oneIn int, name string, load func(*topic)) {
		if chance(oneIn) {
			log.Print("load: ", name)
			group.Go(func() { load(events) })
		}
	}
	if *duration > 0 {
		start(&writers, 3, "second producer", oneOf(produceWithFranz, produceWithSarama, produceWithAdapter))
		start(&others, 3, "linearizable reads", readEnds)
		start(&others, 4, "administration", func(*topic) { administer() })
		start(&others, 4, "moves", moveReplicas)
		start(&others, 6, "deletion of records", func(*topic) { deleteRecords() })
		start(&others, 6, "monitoring", func(*topic) { monitor() })
	}
	if *duration > sessionTimeout { // in a shorter run, the faults would be over before a group has formed
		start(&others, 2, "transactions", func(*topic) { transact() })
		start(&others, 1, "consumers", oneOf(consumeInGroup, consumeInGroup, copyExactlyOnce))
	}
	writers.Wait()
	events.seal()
	others.Wait()
	events.judge()
	awaitHealth()
}

func oneOf[T any](values ...T) T { return values[rand.N(len(values))] }

func chance(oneIn int) bool { return rand.N(oneIn) == 0 }

// pause waits for a random time, and reports whether faults still strike.
func pause() bool {
	time.Sleep(rand.N(pace))
	return faults.Err() == nil
}

// attempt calls a function with a timeout, and reports whether it has succeeded.
func attempt(what string, call func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 2*requestTimeout)
	defer cancel()
	return !failed(what, call(ctx))
}

// insist calls a function until it succeeds. If it never does, the simulator reports that the client has not ended.
func insist(what string, call func(context.Context) error) {
	for wait := 100 * time.Millisecond; !attempt(what, call); wait = min(2*wait, 2*time.Second) {
		time.Sleep(wait)
	}
}

// failed reports whether there is an error. It logs the error, and fails the run if no fault can explain it.
func failed(what string, err error) bool {
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Printf("%s: %v", what, err)
		checkError(what, err)
	}
	return err != nil
}

// must ends the program after an error that can only be a mistake of the client.
func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

// release closes something. Faults can make that fail, which does not matter.
func release(c io.Closer) { _ = c.Close() }
