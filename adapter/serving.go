package adapter

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// CannotServe returns why a node with a program's own state machine cannot serve until it is started again, or
// with another program. It returns nil if the node can serve, has stopped, or keeps logs: clients of logs find the
// other replicas by themselves. /readyz and "adapter status" report the same reason.
func (n *Node) CannotServe() (err error) {
	n.loop.Call(func() { err = n.cannotServe() })
	return err
}

// cannotServe must be called on the event loop.
func (n *Node) cannotServe() error {
	if n.cfg.NewMachine == nil {
		return nil
	}
	if err := n.engine.OutOfService(); err != nil || n.cfg.CannotServe == nil {
		return err
	}
	return n.cfg.CannotServe(n.engine)
}

// stateObstacle returns why the states of this node take no requests, in one line, or "". It must be called on the
// event loop.
func (n *Node) stateObstacle() string {
	if err := n.cannotServe(); err != nil {
		return strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	if n.cfg.NewMachine != nil && n.engine.AwaitsChoice() {
		return `the copies of a state differ, and it has stopped; "adapter status" says what to do`
	}
	if n.leaders != nil {
		return n.leaders.lasting
	}
	return ""
}

// AwaitRecovery waits until the node has read its data directory. It returns earlier if ctx ends, if the node stops,
// or if the node itself has to wait, for room on the disk or for the other nodes of a new cluster.
func (n *Node) AwaitRecovery(ctx context.Context) {
	for n.disk.NoRoom() == nil && !n.admitting.Load() {
		select {
		case <-time.After(5 * time.Millisecond):
		case <-n.recovered:
			return
		case <-n.ctx.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// servingProblems returns the nodes that cannot serve their states.
func (s *Status) servingProblems() (all []problem) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.CannotServe != "" {
			all = append(all, problem{
				Severe: true, What: fmt.Sprintf("node %d cannot serve: %s", n.ID, n.CannotServe),
				Do: "start it with a program that can", Link: "replicate/monitoring.md#a-node-that-cannot-serve",
			})
		}
	}
	return all
}
