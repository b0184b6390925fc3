// Package span has what the models of recorded operations share: who has run an operation, when and with which outcome,
// and how a failure words that.
package span

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
)

// Span is an operation as its client has seen it. The times are only for people: a model takes the order of events
// from the order in which they are recorded, because many may have the same time.
type Span struct {
	By      string // the machine
	BeganNs int64
	EndedNs int64           // negative while there is no answer
	Outcome checker.Outcome // Unknown while there is no answer
}

// Begin returns the span of an operation that has just begun.
func Begin(by string, nowNs int64) Span {
	return Span{By: by, BeganNs: nowNs, EndedNs: -1, Outcome: checker.Unknown}
}

// OK reports whether the operation was acknowledged.
func (s *Span) OK() bool { return s.Outcome == checker.OK }

// LastNs returns the time of the end, or of the beginning if there is no end.
func (s *Span) LastNs() int64 { return max(s.BeganNs, s.EndedNs) }

// Line returns a line such as "0.100000s to 0.200000s, client: call -> result". Unless the operation was acknowledged,
// its outcome stands in place of the result.
func (s *Span) Line(call, result string) string {
	end := "the end"
	if s.EndedNs >= 0 {
		end = Seconds(s.EndedNs)
	}
	if !s.OK() {
		result = s.Outcome.String()
	}
	return fmt.Sprintf("%s to %s, %s: %s -> %s", Seconds(s.BeganNs), end, s.By, call, result)
}

// Seconds returns a time with microseconds.
func Seconds(ns int64) string {
	return fmt.Sprintf("%d.%06ds", ns/int64(time.Second), ns%int64(time.Second)/int64(time.Microsecond))
}

// Quote quotes a value, and shortens a long one in the middle.
func Quote(value string) string {
	const kept = 30
	if len(value) > 3*kept {
		return fmt.Sprintf("%q...%q", value[:kept], value[len(value)-kept:])
	}
	return fmt.Sprintf("%q", value)
}
