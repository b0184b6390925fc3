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
	ErrCopiesDiffer   = errors.New("lockstep: the copies of the state differ")
)

// endedWhile returns the error for a request whose context has ended. The text says why the request was not
// carried out before, or is empty.
func endedWhile(ctx context.Context, why string) error {
	if why == "" {
		return context.Cause(ctx)
	}
	return fmt.Errorf("lockstep: %w: %s", context.Cause(ctx), why)
}

// copiesDiffer returns the error for a request to a state that has stopped.
func copiesDiffer(partition uint32) error {
	return fmt.Errorf("%w, so it has stopped; make Apply deterministic, look at each copy with Node.ReadStopped, "+
		`and keep one with "adapter partition choose %s %d NODE --server ADDRESS", where ADDRESS is in Config.Nodes`,
		ErrCopiesDiffer, replicated.Topic, partition)
}

func explainAnswer(a replicated.Answer) string {
	if a.NoRoom {
		return "the state has no room for a new id until older ones have been kept for a minute; " +
			"more states (Config.Partitions) take more ids"
	}
	if a.Early {
		return "the first id of a state waits some seconds for the other nodes to start"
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
		return "no node leads the state; a majority of the nodes that have it must run, " +
			`and their copies must not differ; "adapter status" says what to do`
	case engine.ThrottlingQuotaExceeded:
		return "the node has too many requests"
	case engine.KafkaStorageError:
		return "the leader's copy of the state is out of service, or its disk is full; its log says why"
	default:
		return c.String()
	}
}
