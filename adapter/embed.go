package adapter

import (
	"context"
	"errors"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// This file is for programs that run nodes with their own state machine. Such a program sets
// NewMachine in the configuration, runs the nodes with Start, and sends requests with Ask.
// docs/replicate/state-machines.md is a tutorial.

// NewMachine creates the state machine of a partition, see engine.Config.
type NewMachine = func(engine.MachineSpec) machine.StateMachine

// ErrStopped means that the node or the client stopped before there was an answer. It is unknown
// whether the request was executed.
var ErrStopped = osenv.ErrStopped

// Prepare loads the configurations of the cluster in the directory Dir, or creates and formats a new
// cluster. Each configuration is for one call of Start. All nodes may run in one process, or each in
// its own.
func (d DevConfig) Prepare() ([]Config, error) {
	configs, err := prepareDev(d)
	for i := range configs {
		configs[i].NewMachine = d.NewMachine
	}
	return configs, err
}

// PrepareTopic creates a topic in a managed cluster, unless it exists. It waits until the nodes that are
// starting have joined the cluster, so that each of them can get a replica.
func (n *Node) PrepareTopic(ctx context.Context, name string, partitions int) error {
	ctx = n.tls.context(rpc.WithNodeSecret(ctx, sentSecret(n.secrets)))
	a, err := NewAdmin(ctx, []string{n.cfg.address(n.cfg.Node)})
	if err != nil {
		return err
	}
	err = a.CreateTopic(ctx, metadata.CreateTopic{Name: name, Partitions: int32(partitions)})
	if refusal, ok := errors.AsType[*Refusal](err); ok && refusal.Code == engine.Code(metadata.TopicAlreadyExists) {
		return nil
	}
	return err
}

// Ask sends a request to the node's engine and waits for the answer. It calls the function `serve`
// on the node's event loop. There, `serve` may use all methods of engine.Node and read the state
// machines. It must call `done` exactly once, immediately or later, on the event loop. The answer
// must not be changed after that.
//
// If the node has stopped, Ask returns ErrStopped. If ctx has ended, Ask returns context.Cause(ctx). In
// both cases, the request may still take effect.
func Ask[A any](ctx context.Context, n *Node, serve func(e *engine.Node, done func(A))) (A, error) {
	answer, err := osenv.Ask(ctx, n.loop, func(done func(A)) { serve(n.engine, done) })
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return answer, err
}
