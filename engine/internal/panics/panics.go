package panics

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// Trace emits an env.EventPanicked if a panic has caused err. Both arguments may be nil.
func Trace(t env.Tracer, err error) {
	if errors.As(err, new(*stack.Panic)) && t != nil {
		t.Trace(env.Event{Kind: env.EventPanicked, Text: err.Error(), Stack: stack.Of(err), Cause: err})
	}
}
