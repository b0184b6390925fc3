package embedded

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/internal/replicated"
)

// outcome is how a proposal or a read has ended.
type outcome int

const (
	succeeded outcome = iota
	rejected          // Apply has returned an error
	unknown           // ErrOutcomeUnknown
	timedOut          // the context has ended, and the request has had no effect
	failed            // the request has had no effect for another reason
	outcomes
)

var outcomeNames = [outcomes]string{"ok", "rejected", "unknown", "timeout", "failed"}

func outcomeOf(err error) outcome {
	if err == nil {
		return succeeded
	}
	switch _, refused := errors.AsType[*replicated.Refusal](err); {
	case refused:
		return rejected
	case errors.Is(err, ErrOutcomeUnknown):
		return unknown
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return timedOut
	}
	return failed
}

// meter counts the requests of one kind, and measures how long they take. A simulated node has nil.
type meter struct {
	counts  *prometheus.CounterVec
	ended   [outcomes]prometheus.Counter
	seconds prometheus.Histogram
}

// newMeter returns the meter for "proposal" or "read". Its series exist from the start, so that the first failure
// shows in their rates.
func newMeter(request string, possible ...outcome) *meter {
	m := &meter{
		counts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "lockstep_" + request + "s_total", Help: "The " + request + "s of this node's program that have ended, by outcome.",
		}, []string{"outcome"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "lockstep_" + request + "_seconds", Help: "Duration of the " + request + "s of this node's program, whatever their outcome.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 19),
		}),
	}
	for _, o := range possible {
		m.ended[o] = m.counts.WithLabelValues(outcomeNames[o])
	}
	return m
}

// meters returns the meters of a live node, and what its port for HTTP collects.
func meters() (proposals, reads *meter, all []prometheus.Collector) {
	proposals = newMeter("proposal", succeeded, rejected, unknown, timedOut, failed)
	reads = newMeter("read", succeeded, timedOut, failed)
	return proposals, reads, []prometheus.Collector{proposals.counts, proposals.seconds, reads.counts, reads.seconds}
}

// epoch lets a meter read only the monotonic clock, which takes half the time of time.Now.
var epoch = time.Now()

// begin returns the argument for end.
func (m *meter) begin() time.Duration {
	if m == nil {
		return 0
	}
	return time.Since(epoch)
}

// end counts a request that has ended with the error err.
func (m *meter) end(began time.Duration, err error) {
	if m == nil {
		return
	}
	m.seconds.Observe((time.Since(epoch) - began).Seconds())
	counter := m.ended[outcomeOf(err)]
	if counter == nil {
		counter = m.ended[failed]
	}
	counter.Inc()
}
