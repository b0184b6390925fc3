package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// fetchStates asks for the whole state of the metadata or of consumer groups, again and again until the faults end.
// Programs that replicate a state of their own read it in this way on nodes without a replica.
func (op *operator) fetchStates(draw *sim.Rand) {
	c := op.c
	if c.Healed() {
		return
	}
	c.k.After(draw.Duration(0, 3*time.Second), func() { op.fetchStates(draw) })
	g, nodes := c.Groups[view.MetadataGroup-1], World{c}.Nodes()
	if others := slices.DeleteFunc(slices.Clone(c.Groups), func(g *view.Group) bool { return !g.Coordinates || g.Deleted }); len(others) > 0 && draw.Chance(2, 3) {
		g = others[draw.Pick(len(others))]
	}
	if !c.Working(g) {
		return
	}
	node, applied := nodes[draw.Pick(len(nodes))], g.Leader.Current().Applied
	if g.IsMetadata {
		node = g.Leader.Host.ID // other nodes do not pass on requests for this group
	}
	c.call(c.operatorClient(), node, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
		n.FetchState(g.ID, operatorPatience, func(r engine.ProposeResponse) {
			c.judge.Events.JudgeFetched(c.Hosts[node-1], g, applied, &r)
			reply(clients.OverheadBytes+len(r.Result.Data), func() {})
		})
	}, func(error) {})
}

// passRequests sends commands and requests for a read index to any node, at the rate of the schedule, until the
// faults end.
func (op *operator) passRequests(draw *sim.Rand) {
	c := op.c
	if c.Healed() {
		return
	}
	c.k.After(draw.Duration(0, 2*time.Minute/time.Duration(c.Schedule.Workload.CommandsPerMinute)), func() { op.passRequests(draw) })
	logs := slices.DeleteFunc(slices.Clone(c.Groups), func(g *view.Group) bool {
		_, known := c.judge.Logs.Committed(g)
		return !known || g.Deleted
	})
	if len(logs) == 0 {
		return
	}
	nodes := World{c}.Nodes()
	g, node := logs[draw.Pick(len(logs))], nodes[draw.Pick(len(nodes))]
	timeout := draw.Duration(0, time.Second)
	committed, _ := c.judge.Logs.Committed(g)

	var command []byte
	if draw.Chance(2, 3) {
		command = append(c.judge.Passed.NewCommand(), make([]byte, draw.Pick(c.Schedule.Workload.ValueBytes))...)
	}
	c.call(c.operatorClient(), node, clients.OverheadBytes+len(command), func(n *engine.Node, reply func(int, func())) {
		done := func(r engine.ProposeResponse) {
			c.judge.Passed.Answered(g, node, command, committed, &r)
			reply(clients.OverheadBytes, func() {})
		}
		if command == nil {
			n.ReadIndex(g.ID, timeout, done)
		} else {
			n.Execute(g.ID, command, timeout, done)
		}
	}, func(error) {})
}
