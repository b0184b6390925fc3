package cluster

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
)

// static reports whether the cluster has no metadata, because the configuration of the nodes lists the partitions.
func (x *exercise) static() bool { return !x.Schedule.Managed }

// layOut draws the partitions of a static cluster. They never change. The operator keeps them in x.state, as if the
// nodes had that metadata.
func (x *exercise) layOut() {
	x.draw = sim.NewRand(x.Schedule.Seed, "layout", 0)
	var commands []metadata.Command
	for _, s := range x.members() {
		commands = append(commands,
			metadata.RegisterNode{Node: s.ID, Address: s.Address(), Disk: uint64(s.ID), Incarnation: 1})
	}
	for i := range 1 + x.draw.Pick(4) {
		factor := x.replicas()
		if i == 0 { // each node has something to recover
			factor = len(x.members())
		}
		commands = append(commands, metadata.CreateTopic{
			Name: fmt.Sprintf("t%d", i+1), Partitions: oneOf[int32](x.draw, 1, 2), Factor: int32(factor),
			Configs: []metadata.Setting{{Key: metadata.MinISR, Value: x.draw.Between(1, int64(factor))}},
		})
	}
	state, err := metadata.New(metadata.Genesis{Cluster: 1})
	for i := 0; i < len(commands) && err == nil; i++ {
		x.noteDemand(commands[i], executed, false)
		state, _, err = state.Do(state.Version()+1, commands[i])
	}
	if err != nil {
		panic(fmt.Sprintf("cluster: the layout of a static cluster is refused: %v", err))
	}
	x.state = state
	x.ledger.Follow(state)
	for _, p := range x.partitions() {
		least, _ := state.ConfigsOf(p).Get(metadata.MinISR)
		spec := engine.Partition{Group: p.Group, Topic: x.book(p).Topic, Partition: p.Number, MinISR: int(least)}
		for i, node := range p.Targets {
			spec.Replicas = append(spec.Replicas, engine.ReplicaInfo{Node: node, ID: env.ReplicaID(i + 1)})
		}
		x.topology.Partitions = append(x.topology.Partitions, spec)
	}
}

// staticSteps is like steps, for a static cluster. It refuses the commands of the metadata, so one of them is enough.
func (x *exercise) staticSteps() []func() {
	return []func(){
		x.reassign, x.deleteRecords, x.changeLeader, x.changeLeader, x.restartAll, x.restoreIntoCluster, x.forkHistory,
		x.copyDirectory, x.loseMajority, x.tend, x.tend, x.tend, x.tend,
	}
}

// rejoin brings a node back that a static cluster has lost or given up. Its disk has to be formatted.
func (x *exercise) rejoin(s *site) {
	x.erase(s)
	s.member = true
	s.off = false
	s.GivenUp = false
	s.stops = 0
}
