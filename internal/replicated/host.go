package replicated

import (
	"context"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Host runs requests on a node, which may be live or simulated.
type Host interface {
	// Groups returns the raft groups of the partitions. It waits until the node knows them.
	Groups(ctx context.Context) ([]env.GroupID, error)
	// Ask calls r.Serve on the event loop of the node, and waits until it has called done. If Ask returns
	// an error, Answer.Unknown says whether r.Serve may have been called, or may still be. The host then
	// calls Answer.Release of an answer that comes too late.
	Ask(ctx context.Context, r Request) (Answer, error)
}

// Request is a request to a node.
type Request struct {
	Serve func(n *engine.Node, done func(Answer))
	// Text describes the request, and Result its answer. The simulator shows them. Result returns false if the
	// request has changed nothing.
	Text   func() string
	Result func(Answer) (text string, changed bool)
}
