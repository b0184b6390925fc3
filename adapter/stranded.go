package adapter

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// A node that has lost its copy of a partition gets a new one from the leader. If too many copies are lost, nobody
// can be elected to grant them. The partition is then stranded: all its nodes may run, and waiting does not help.

const (
	aboutStranded = "kafka/recovery.md#a-partition-cannot-elect-a-leader"
	aboutTakeOver = "kafka/recovery.md#a-majority-is-lost-for-good"
)

// RecoveryStatus is the plan for a whole cluster (see engine.RecoveryPlan).
type RecoveryStatus struct {
	// Partitions cannot elect a leader with the nodes that answer. They are ordered by group.
	Partitions []PartitionRecovery `json:"partitions,omitempty"`
	// TakeOver is set instead if the cluster's metadata cannot. It is the best node for "adapter recover", which
	// loses the partitions in Lost. That is needless if the nodes in Awaits return.
	TakeOver uint64   `json:"takeOver,omitempty"`
	Lost     []string `json:"lost,omitempty"`
	Awaits   []uint64 `json:"awaits,omitempty"`
}

// PartitionRecovery says how a partition can be recovered.
type PartitionRecovery struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Awaits lists silent nodes that may have a copy. The partition cannot be recovered as long as there are any.
	Awaits []uint64 `json:"awaits,omitempty"`
	// Node has the newest copy. It is 0 if all nodes of the partition were removed.
	Node uint64 `json:"node"`
	// LogStart and LogEnd are the offsets of the records that are sure to be kept, or -1 if they are not known.
	LogStart int64 `json:"logStart"`
	LogEnd   int64 `json:"logEnd"`
	// Damaged lists the offsets among them that are lost unless another copy has them.
	Damaged []DamagedStatus `json:"damaged,omitempty"`

	plan engine.Recovery
}

func (s *Status) addRecovery(answers map[env.NodeID]rpc.NodeStatus) {
	reports := make([]engine.Report, len(s.Nodes))
	for i := range s.Nodes {
		id := env.NodeID(s.Nodes[i].ID)
		answer := answers[id]
		reports[i] = answer.Report(id)
	}
	plan := engine.PlanRecovery(reports)
	s.Recovery = RecoveryStatus{TakeOver: uint64(plan.TakeOver), Lost: plan.Lost, Awaits: nodeNumbers(plan.Awaits)}
	for _, r := range plan.Partitions {
		one := PartitionRecovery{
			Topic: r.Topic, Partition: r.Partition, Awaits: nodeNumbers(r.Awaits),
			Node: uint64(r.Copy.Node), LogStart: r.Copy.Start, LogEnd: r.Copy.End, plan: r,
		}
		for _, d := range r.Damaged {
			one.Damaged = append(one.Damaged, DamagedStatus(d))
		}
		s.Recovery.Partitions = append(s.Recovery.Partitions, one)
	}
}

func nodeNumbers(nodes []env.NodeID) (ids []uint64) {
	for _, id := range nodes {
		ids = append(ids, uint64(id))
	}
	return ids
}

// stranded reports whether the plan has a step for the partition, so that advice to wait would mislead.
func (s *Status) stranded(p *PartitionStatus) bool {
	r := s.recoveryOf(p)
	return (r != nil && len(r.Awaits) == 0) ||
		(s.Recovery.TakeOver != 0 && len(s.Recovery.Awaits) == 0 && p.Leader == 0)
}

func (s *Status) recoveryOf(p *PartitionStatus) *PartitionRecovery {
	i, found := slices.BinarySearchFunc(s.Recovery.Partitions, p.Group, func(r PartitionRecovery, group uint64) int {
		return cmp.Compare(uint64(r.plan.Group), group)
	})
	if !found {
		return nil
	}
	return &s.Recovery.Partitions[i]
}

// forgetLost removes lost copies and removed nodes from what the nodes report of a partition without a leader. They
// remember the last leader and its in-sync set until there is a new one.
func (s *Status) forgetLost(p *PartitionStatus) {
	lost := func(id uint64) bool {
		return slices.ContainsFunc(p.Held, func(r ReplicaStatus) bool {
			return r.Node == id && r.State == string(engine.StateAsking)
		})
	}
	if lost(p.Leader) {
		p.Leader, p.Error = 0, engine.LeaderNotAvailable.String()
	}
	if p.Leader != 0 {
		return
	}
	p.ISR = slices.DeleteFunc(p.ISR, func(id uint64) bool {
		return lost(id) ||
			(s.Controller != 0 && !slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.ID == id }))
	})
}

// strandedProblems returns the steps of the plan. Partitions that wait for silent nodes are left to the method outages.
func (s *Status) strandedProblems() (all []problem) {
	if s.Recovery.TakeOver != 0 {
		return []problem{s.Recovery.takeOverProblem()}
	}
	for i := range s.Recovery.Partitions {
		r := &s.Recovery.Partitions[i]
		if len(r.Awaits) > 0 {
			continue
		}
		p := problem{
			Severe: true, What: fmt.Sprintf("%s/%d cannot elect a leader, because ", r.Topic, r.Partition),
			Link:   aboutStranded,
			Effect: "Clients can neither write nor read there, and this does not end by itself.",
			Do: fmt.Sprintf(`run "adapter partition recover %s %d", which first says what it loses`,
				r.Topic, r.Partition),
		}
		switch {
		case r.Node == 0:
			p.What = p.What + "all its nodes were removed"
			p.Do = r.placeFirst()
		case r.plan.Copy.Last == 0:
			p.What += "no copy is left"
		case len(r.plan.Copy.Targets) == 0:
			p.What += fmt.Sprintf("it is unreplicated, and its files on node %d are damaged", r.Node)
		default:
			p.What += fmt.Sprintf("too few copies are left; the newest is on node %d", r.Node)
		}
		all = append(all, p)
	}
	return all
}

func (r *PartitionRecovery) placeFirst() string {
	return fmt.Sprintf(`delete the topic, or give the partition other nodes with `+
		`"adapter partition reassign %s" and then recover it`, r.Topic)
}

func (r *RecoveryStatus) takeOverProblem() problem {
	p := problem{
		Severe: true, What: "the cluster's metadata cannot elect a leader", Link: aboutTakeOver,
		Effect: "Topics and nodes cannot be changed, and no lost copy is replaced.",
		Do: fmt.Sprintf(`stop all nodes, and run "adapter recover" on node %d, which gives up the other nodes`,
			r.TakeOver),
	}
	if len(r.Lost) > 0 {
		p.Do += " and loses " + metadata.Enumerate(r.Lost)
	}
	if len(r.Awaits) > 0 {
		p.Do = fmt.Sprintf("start %s. Only if the data there is permanently lost, %s", nodeNames(r.Awaits), p.Do)
	}
	return p
}

// RecoveryOf returns the plan for a partition. If it cannot or need not be recovered, the error says why, and matches
// ErrInput.
func (s *Status) RecoveryOf(topic string, number int32) (*PartitionRecovery, error) {
	p, err := s.partition(topic, number)
	if err != nil {
		return nil, err
	}
	fenced := slices.IndexFunc(p.Held, func(r ReplicaStatus) bool { return r.State == string(engine.StateFenced) })
	switch r := s.recoveryOf(p); {
	case s.Recovery.TakeOver != 0:
		first := s.Recovery.takeOverProblem()
		return nil, inputf("%s, so no partition can be recovered by itself: %s", first.What, first.Do)
	case r == nil && s.up(p.Leader):
		return nil, inputf("%s/%d has a leader, node %d, and needs no recovery", topic, number, p.Leader)
	case r == nil && fenced >= 0:
		return nil, inputf("%s/%d may have a better copy on node %d, which is out of service (%s): "+
			"restart that node, or replace its disk", topic, number, p.Held[fenced].Node, p.Held[fenced].Why)
	case r == nil:
		return nil, inputf(`%s/%d may still elect a leader, or its nodes do not answer; `+
			`"adapter status" says when it needs a recovery`, topic, number)
	case len(r.Awaits) > 0:
		return nil, inputf(`%s/%d may have a better copy on %s: start or upgrade what is down or old. `+
			`If it is lost, replace its disk, or run "adapter node remove NODE --force"`,
			topic, number, nodeNames(r.Awaits))
	case r.Node == 0:
		return nil, inputf("all nodes of %s/%d were removed: %s", topic, number, r.placeFirst())
	default:
		return r, nil
	}
}

// Recover carries out a plan that RecoveryOf has returned.
func (s *Status) Recover(ctx context.Context, r *PartitionRecovery) error {
	conn, err := s.dialReplicas(ctx, r.Node)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.RecoverPartition(ctx, &r.plan); err != nil {
		return fmt.Errorf(`%w; "adapter status" says whether the partition still needs a recovery`,
			replicaError(r.Node, err))
	}
	return nil
}
