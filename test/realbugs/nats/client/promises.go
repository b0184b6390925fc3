package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

// promise is something that JetStream promises.
type promise struct{ name, breach string }

// A promise that is broken often breaks later ones, too, so they are reported in this order.
var (
	streamStays          = promised("a stream exists until it is deleted")
	replicasAgree        = promised("all replicas have the same message under a sequence number")
	replicasComplete     = promised("no replica lacks a message that another has")
	freshSequence        = promised("a stream never reuses a sequence number")
	messageStays         = promised("an acknowledged message stays in its stream")
	oneMessage           = promised("all readers get the same message for a sequence number")
	wasPublished         = promised("a stored message is one that was published and not refused")
	batchIsAtomic        = promised("a batch is stored completely or not at all")
	staysRemoved         = promised("a deleted or purged message does not return")
	streamStaysDeleted   = promised("a deleted stream does not return")
	consumerStays        = promised("a durable consumer exists until it is deleted")
	consumerStaysDeleted = promised("a deleted consumer does not return")
	storedOnce           = promised("a message with an id is stored once")
	revisionCompared     = promised("an update of a key succeeds only at the expected revision")
	withinLimits         = promised("a stream keeps its limits")
	infoAgrees           = promised("a stream's info agrees with its messages")
	ackIsFinal           = promised("a replicated consumer does not deliver a message after it has confirmed its acknowledgement")
	canCreate            = promised("a stream can be created after the faults")
	canPublish           = promised("a stream accepts messages after the faults")
	canRead              = promised("a stream can be read after the faults")
	replicaRecovers      = promised("every replica recovers after the faults")
	allDelivered         = promised("a consumer gets every message")
	mirrorFollows        = promised("a mirror gets every message of its stream")
	sameRemovals         = promised("all replicas remove the same messages")
	sameLimits           = promised("all replicas remove the same messages when limits change")
)

var (
	promises []*promise
	breaches sync.Mutex
)

func promised(name string) *promise {
	promises = append(promises, &promise{name: name})
	return promises[len(promises)-1]
}

// check notes the first breach of a promise.
func (p *promise) check(holds bool, format string, args ...any) {
	breaches.Lock()
	defer breaches.Unlock()
	if !holds && p.breach == "" {
		p.breach = fmt.Sprintf(format, args...)
		log.Printf("error: not true that %s: %s", p.name, p.breach)
	}
}

// report fails the run for each breach, when all callers have ended. The details name the settings, because NATS says
// that a power loss may take recent messages unless sync_interval is always.
func report() {
	for _, p := range promises {
		expect.Always(p.breach == "", p.name, p.breach, fmt.Sprintf("(sync_interval: %s, damage: %v)", *syncing, damaged()))
	}
}

// patience is how long anything may take once the faults are over. Servers need up to 90 s to give up a silent route.
// The time to settle is for all checks together, and a cluster that idles through it costs as much as several runs.
const patience = 3 * time.Minute

// eventually is expect.Eventually with less patience, and ends the client if that fails. A stream that stays unknown
// breaks another promise, which is certain sooner. Each request has a timeout of its own.
func eventually(p *promise, what string, attempt func() error) {
	since := time.Now()
	lastKnown := since
	broken := false
	held := expect.Eventually(p.name, func(context.Context) error {
		err := attempt()
		if expect.DuringFaults().Err() == nil {
			since = time.Now()
			lastKnown = since
		} else if !errors.Is(err, jetstream.ErrStreamNotFound) {
			lastKnown = time.Now()
		}
		switch {
		case err == nil:
			return nil
		case time.Since(lastKnown) > 2*time.Minute:
			streamStays.check(false, "%s: %v", what, err)
		case time.Since(since) > patience:
			p.check(false, "%s, after %v: %v", what, patience, err)
		default:
			return fmt.Errorf("%s: %w", what, err)
		}
		broken = true
		return nil
	})
	if !held || broken {
		report()
		os.Exit(0)
	}
}
