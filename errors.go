package lockstep

import (
	"context"
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

var (
	// ErrOutcomeUnknown means that a command may have been applied, or may still be. This happens if a node
	// fails, or if the context ends, after the command was sent.
	ErrOutcomeUnknown = errors.New("lockstep: it is unknown whether the command was applied")

	// ErrForgotten means that ProposeOnce has repeated a command whose id or result the state does not remember. The
	// repetition was not applied, and another call does not help: read the state instead. It always comes with ErrOutcomeUnknown.
	ErrForgotten = replicated.ErrForgotten

	// ErrStopped means that the node was stopped. The request has had no effect, unless the error is also
	// ErrOutcomeUnknown.
	ErrStopped = errors.New("lockstep: the node has stopped")

	// ErrTooLarge means that a command is larger than Tuning.MaxBatchBytes. It was not applied.
	ErrTooLarge = errors.New("lockstep: the command is too large")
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
