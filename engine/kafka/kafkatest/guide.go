// Package kafkatest helps to run a server of package kafka without a real node.
package kafkatest

import (
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// SteadyGuide is the kafka.Guide of a cluster in which all nodes hear each other and no election is under way.
type SteadyGuide struct{}

// CutOff returns false.
func (SteadyGuide) CutOff() bool { return false }

// Leading returns 1, so clients need the node.
func (SteadyGuide) Leading() int { return 1 }

// Hears returns true.
func (SteadyGuide) Hears(env.NodeID) bool { return true }

// MayMissReport returns false.
func (SteadyGuide) MayMissReport(*engine.PartitionStatus) bool { return false }

// LeaderForClients returns the leader of p.
func (SteadyGuide) LeaderForClients(p *engine.PartitionStatus) env.NodeID { return p.Leader }

// AwaitElections does not wait.
func (SteadyGuide) AwaitElections([]engine.PartitionStatus, func()) (waits bool) { return false }

// AwaitLeader answers at once that it knows no other leader.
func (SteadyGuide) AwaitLeader(_ string, _ int32, done func(leader env.NodeID, epoch int32)) {
	done(0, -1)
}
