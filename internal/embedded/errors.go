package embedded

import (
	"context"
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Package lockstep exports these errors, and says what they mean.
var (
	ErrOutcomeUnknown = errors.New("lockstep: it is unknown whether the command was applied")
	ErrStopped        = errors.New("lockstep: the node has stopped")
	ErrTooLarge       = errors.New("lockstep: the command is too large")
	ErrCannotServe    = errors.New("lockstep: the node cannot serve")
)

// endedWhile returns the error for a request whose context has ended. The text says why the request was not
// carried out before, or is empty.
func endedWhile(ctx context.Context, why string) error {
	if why == "" {
		return context.Cause(ctx)
	}
	return fmt.Errorf("lockstep: %w: %s", context.Cause(ctx), why)
}

func explainAnswer(a replicated.Answer) string {
	if a.Differs {
		return `the copies of the state differ, and it has stopped (Config.StopOnDifference); "adapter status" says what to do`
	}
	if a.Held {
		return "earlier commands wait for a slow read or save of the state on this node"
	}
	return explain(a.Code)
}

// explain says why a node could not carry out a request yet.
func explain(c engine.Code) string {
	switch c {
	case engine.LeaderNotAvailable, engine.NotLeaderOrFollower, engine.NotEnoughReplicas, engine.RequestTimedOut:
		return "no node leads the state; a majority of the nodes that have it must run"
	case engine.ThrottlingQuotaExceeded:
		return "the node has too many requests"
	case engine.KafkaStorageError:
		return "the leader's copy of the state is out of service, or its disk is full; its log says why"
	default:
		return c.String()
	}
}
