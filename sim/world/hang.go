package world

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
)

// These constants say how many events a run may need. They are far above what the scenarios need, which
// is at most 15,000 events in a second of virtual time.
const (
	eventsPerSecond        = 50_000 // in each second, for any cluster
	eventsPerReplicaSecond = 200    // in addition, in each second for each replica
	eventsPerRequest       = 1_000  // in addition, for each request of a client
	surplusPerReplica      = 1_000
)

// Livelock compares the number of events with the progress of the run.
type Livelock struct {
	Requests int64 // number of requests that clients have sent

	at        sim.Time // time of the last check
	inspected int64    // value of Requests at the last check
	surplus   int64    // number of events that the constants above do not allow
}

// inspect must be called after every sim.InspectEvery events. It returns what is wrong if there were too
// many events, and "" otherwise.
func (l *Livelock) inspect(now sim.Time, replicas int64) string {
	allowed := (now-l.at)/int64(time.Millisecond)*(eventsPerSecond+eventsPerReplicaSecond*replicas)/1000 + (l.Requests-l.inspected)*eventsPerRequest
	l.at, l.inspected = now, l.Requests
	l.surplus = max(l.surplus+sim.InspectEvery-allowed, 0)
	if l.surplus <= checker.BurstOfEvents.Limit(surplusPerReplica*replicas) {
		return ""
	}
	return fmt.Sprintf("the nodes work without end: after %v of virtual time there are %d events too many for the %d requests of the clients",
		time.Duration(now).Round(time.Millisecond), l.surplus, l.Requests)
}

// inspect is called after every sim.InspectEvery events. It ends the run if it is in a livelock.
func (w *World) inspect() {
	if problem := w.Livelock.inspect(w.Now(), w.Load.Size()); problem != "" {
		w.Found.Rule(checker.Hang, problem)
		w.hangs = true
		panic(checker.Hang)
	}
}

// leaveLivelock must be deferred. It recovers from the panic of inspect, but from no other panic.
func (w *World) leaveLivelock() {
	if w.hangs {
		_ = recover()
	}
}
