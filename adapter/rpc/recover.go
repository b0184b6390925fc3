package rpc

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// Recover implements clientpb.ReplicasServer.
func (s replicasService) Recover(ctx context.Context, r *clientpb.RecoverRequest) (*clientpb.RecoverResponse, error) {
	c, err := decodeCopy(r.GetCopy())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	refusal, err := call(ctx, s.clients.loop, func(done func(error)) {
		if err := s.mayAlter(ctx); err != nil {
			done(err)
			return
		}
		plan := engine.Recovery{Group: c.Group, Copy: c, Term: r.GetTerm(), Index: r.GetIndex()}
		s.clients.node.RecoverPartition(plan, done)
	})
	switch {
	case err != nil:
		return nil, err
	case errors.Is(refusal, engine.ErrPlanOutdated):
		return nil, status.Error(codes.FailedPrecondition, refusal.Error())
	}
	return &clientpb.RecoverResponse{}, refusal
}

// RecoverPartition calls engine.Node.RecoverPartition on the node.
func (r *Replicas) RecoverPartition(ctx context.Context, plan *engine.Recovery) error {
	_, err := r.Recover(ctx, &clientpb.RecoverRequest{Copy: encodeCopy(&plan.Copy), Term: plan.Term, Index: plan.Index})
	return err
}

// EncodeCopies converts the results of engine.Node.Copies.
func EncodeCopies(busy []env.GroupID, copies []engine.Copy) *clientpb.Copies {
	out := &clientpb.Copies{Busy: convert[uint64](busy)}
	for i := range copies {
		out.Leaderless = append(out.Leaderless, encodeCopy(&copies[i]))
	}
	return out
}

// Report returns a node's status in the form that engine.PlanRecovery needs. A node that has not described its copies
// counts as silent.
func (s *NodeStatus) Report(node env.NodeID) engine.Report {
	copies := s.Details.GetCopies()
	r := engine.Report{Node: node, Answers: copies != nil, Metadata: s.Metadata}
	r.Busy = convert[env.GroupID](copies.GetBusy())
	for _, one := range copies.GetLeaderless() {
		c, err := decodeCopy(one)
		if err != nil {
			return engine.Report{Node: node}
		}
		r.Copies = append(r.Copies, c)
	}
	return r
}

func encodeCopy(c *engine.Copy) *clientpb.Copy {
	out := &clientpb.Copy{
		Group: uint64(c.Group), Node: uint64(c.Node), Replica: uint64(c.Replica),
		Term: c.Term, LastTerm: c.LastTerm, Last: c.Last, Start: c.Start, End: c.End,
		Targets: convert[uint64](c.Targets), Others: convert[uint64](c.Others),
	}
	if c.Replica != 0 {
		out.Members = c.Members.Append(nil)
	}
	return out
}

func decodeCopy(in *clientpb.Copy) (c engine.Copy, err error) {
	c = engine.Copy{
		Group: env.GroupID(in.GetGroup()), Node: env.NodeID(in.GetNode()), Replica: env.ReplicaID(in.GetReplica()),
		Term: in.GetTerm(), LastTerm: in.GetLastTerm(), Last: in.GetLast(), Start: in.GetStart(), End: in.GetEnd(),
		Targets: convert[env.NodeID](in.GetTargets()), Others: convert[env.NodeID](in.GetOthers()),
	}
	if c.Replica != 0 {
		c.Members, _, err = membership.Decode(in.GetMembers())
	}
	return c, err
}
