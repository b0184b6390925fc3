package adapter

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
)

// stoppedPartition returns the status of the cluster, and a partition in it that has stopped because its replicas differ.
func (a *Admin) stoppedPartition(ctx context.Context, topic string, number int32) (*Status, *PartitionStatus, error) {
	s := a.Status(ctx)
	p, err := s.partition(topic, number)
	if err != nil {
		return nil, nil, err
	}
	if !slices.ContainsFunc(p.Held, stopped) {
		return nil, nil, inputf("no replica of %s/%d has stopped because of a difference, as far as the nodes answer", topic, number)
	}
	return &s, p, nil
}

func (s *Status) partition(topic string, number int32) (*PartitionStatus, error) {
	i := slices.IndexFunc(s.Partitions, func(p PartitionStatus) bool { return p.Topic == topic && p.Partition == number })
	if i < 0 {
		return nil, inputf(`there is no partition %s/%d; "adapter status" lists the partitions`, topic, number)
	}
	return &s.Partitions[i], nil
}

func stopped(r ReplicaStatus) bool { return r.State == string(engine.StateDiffers) }

func (s *Status) dialReplicas(ctx context.Context, node uint64) (*rpc.Replicas, error) {
	i := slices.IndexFunc(s.Nodes, func(n NodeStatus) bool { return n.ID == node })
	return rpc.DialReplicas(ctx, s.Nodes[i].Address)
}

// replicaError explains the error of a request to a stopped replica.
func replicaError(node uint64, err error) error {
	s := status.Convert(err)
	if s.Code() == codes.FailedPrecondition || s.Code() == codes.PermissionDenied {
		return inputf("node %d: %s", node, s.Message())
	}
	return fmt.Errorf("node %d: %s", node, s.Message())
}

// ChooseReplica lets a partition whose replicas differ continue with the replica on one node. The other replicas
// lose the records that this one lacks.
//
// If two replicas were chosen, each would continue alone. So ChooseReplica refuses while a node with a replica
// does not answer or has not stopped it, unless `force` is true.
func (a *Admin) ChooseReplica(ctx context.Context, topic string, number int32, node uint64, force bool) error {
	s, p, err := a.stoppedPartition(ctx, topic, number)
	if err == nil {
		err = s.mayChoose(p, node, force)
	}
	if err != nil {
		return err
	}
	conn, err := s.dialReplicas(ctx, node)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.Choose(ctx, &clientpb.ChooseRequest{Topic: topic, Partition: number}); err != nil {
		return fmt.Errorf(`%w; before you choose another replica, let "adapter status" show that this one is still stopped`, replicaError(node, err))
	}
	return nil
}

func checkStopped(p *PartitionStatus, node uint64) error {
	if !slices.ContainsFunc(p.Held, func(r ReplicaStatus) bool { return r.Node == node && stopped(r) }) {
		return inputf(`node %d has no stopped replica of %s/%d; "adapter partition compare %[2]s %[3]d" lists the stopped ones`, node, p.Topic, p.Partition)
	}
	return nil
}

func (s *Status) mayChoose(p *PartitionStatus, node uint64, force bool) error {
	if err := checkStopped(p, node); err != nil {
		return err
	}
	i := slices.IndexFunc(p.Held, func(r ReplicaStatus) bool { return r.Node == node })
	unsure := slices.DeleteFunc(slices.Clone(p.Replicas), s.up)
	for _, r := range p.Held {
		if r.takeovers > p.Held[i].takeovers {
			return inputf("a replica of %s/%d was chosen before, and that on node %d has not been replaced by a copy of it yet", p.Topic, p.Partition, node)
		}
		if !stopped(r) && r.State != string(engine.StateAsking) && r.State != string(engine.StateFenced) {
			unsure = append(unsure, r.Node)
		}
	}
	if len(unsure) > 0 && !force {
		return inputf("no stopped replica of %s/%d answers on %s, and only one replica may ever be chosen: start the nodes that are down and try again, or add --force if you have chosen no replica there",
			p.Topic, p.Partition, nodeNames(unsure))
	}
	return nil
}
