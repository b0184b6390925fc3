package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

// promise is something that JetStream promises. One that is broken often breaks later ones, too, so they are reported
// in this order.
type promise int

const (
	streamStays promise = iota
	replicasAgree
	replicasComplete
	freshSequence
	messageStays
	oneMessage
	wasPublished
	batchIsAtomic
	staysRemoved
	streamStaysDeleted
	consumerStays
	consumerStaysDeleted
	storedOnce
	revisionCompared
	withinLimits
	infoAgrees
	ackIsFinal
	canCreate
	canPublish
	canRead
	replicaRecovers
	allDelivered
	mirrorFollows
	sameRemovals
	sameLimits
	promises
)

var names = [promises]string{
	streamStays:          "a stream exists until it is deleted",
	replicasAgree:        "all replicas have the same message under a sequence number",
	replicasComplete:     "no replica lacks a message that another has",
	batchIsAtomic:        "a batch is stored completely or not at all",
	consumerStays:        "a durable consumer exists until it is deleted",
	consumerStaysDeleted: "a deleted consumer does not return",
	mirrorFollows:        "a mirror gets every message of its stream",
	sameRemovals:         "all replicas remove the same messages",
	sameLimits:           "all replicas remove the same messages when limits change",
	freshSequence:        "a stream never reuses a sequence number",
	messageStays:         "an acknowledged message stays in its stream",
	oneMessage:           "all readers get the same message for a sequence number",
	wasPublished:         "a stored message is one that was published and not refused",
	staysRemoved:         "a deleted or purged message does not return",
	streamStaysDeleted:   "a deleted stream does not return",
	storedOnce:           "a message with an id is stored once",
	revisionCompared:     "an update of a key succeeds only at the expected revision",
	withinLimits:         "a stream keeps its limits",
	infoAgrees:           "a stream's info agrees with its messages",
	ackIsFinal:           "a replicated consumer does not deliver a message after it has confirmed its acknowledgement",
	canCreate:            "a stream can be created after the faults",
	canPublish:           "a stream accepts messages after the faults",
	canRead:              "a stream can be read after the faults",
	replicaRecovers:      "every replica recovers after the faults",
	allDelivered:         "a consumer gets every message",
}

// verdicts has the first breach of each promise.
var verdicts struct {
	sync.Mutex
	breach [promises]string
}

// check notes a breach unless the condition holds.
func (p promise) check(holds bool, format string, args ...any) {
	if holds {
		return
	}
	verdicts.Lock()
	defer verdicts.Unlock()
	if verdicts.breach[p] == "" {
		verdicts.breach[p] = fmt.Sprintf(format, args...)
		log.Printf("error: not true that %s: %s", names[p], verdicts.breach[p])
	}
}

// report fails the run for each breach. The names say under which conditions the promise was made: without
// sync_interval: always, NATS says that a power loss may take recent messages.
func report() {
	conditions := ""
	if *syncing != "always" {
		conditions += ", also with periodic syncs"
	}
	if damaged() {
		conditions += ", also with damage on a minority"
	}
	verdicts.Lock()
	defer verdicts.Unlock()
	for p, breach := range verdicts.breach {
		expect.Always(breach == "", names[p]+conditions, breach)
	}
}

// patience is how long anything may take once the faults are over. Servers need up to 90 s to give up a silent route.
const patience = 3 * time.Minute

// retry calls try until it succeeds, or has failed for some time without faults.
func retry(limit time.Duration, try func() error) error {
	since := time.Now()
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 4*time.Second) {
		err := try()
		if expect.DuringFaults().Err() == nil {
			since = time.Now()
		}
		if err == nil || time.Since(since) > limit {
			return err
		}
		time.Sleep(pause)
	}
}

// eventually ends the client with a breach of the promise if try never succeeds.
func eventually(p promise, what string, try func() error) {
	err := retry(patience, try)
	if err == nil {
		return
	}
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		p = streamStays
	}
	p.check(false, "%s, after %v: %v", what, patience, err)
	report()
	os.Exit(0)
}
