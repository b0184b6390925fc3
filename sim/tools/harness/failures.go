package harness

import (
	"time"
)

// The names under which the failures that a test finds itself are reported.
const (
	Invariant = "invariant"
	Program   = "program"
)

// EndTime is how long a program may run after the end of its context.
const EndTime = 10 * time.Second

// MostFailures limits the failures that are reported for one run.
const MostFailures = 20
