package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/world"
)

// While faults strike, few tasks are undisturbed for as long as their time limit, so a stuck one would rarely be noticed.
// With Schedule.Chores, the processes that have lived through the faults therefore get each kind of task once more.

// doChores waits for the background jobs, and causes a compaction, a move and a deletion. It reports whether the
// cluster has settled after each.
func (c *Cluster) doChores() bool {
	c.awaitJobs(true)
	if c.Schedule.Workload.Compacted() {
		c.load.Close() // this writes to each log, whose newest segment has ended, so that this one can be compacted
		if !c.settle("the cluster") {
			return false
		}
		c.awaitJobs(false)
	}
	if !c.Schedule.Managed {
		return true
	}
	if !c.settle("the cluster") {
		return false
	}
	return c.command(lastMove(c.newest())) && c.command(metadata.DeleteTopic{Name: lastTopic})
}

// lastMove returns a move of the first partition of lastTopic, or nil. The logs of the load stay where they are, because
// their replicas are still to be compared. One replica goes to another node, or is dropped if there is none.
func lastMove(s *metadata.State) metadata.Command {
	t := s.Topic(lastTopic)
	if t == nil {
		return nil
	}
	for p := range s.Partitions(t) {
		to := slices.Clone(p.Targets[:len(p.Targets)-1])
		for n := range s.Nodes() {
			if n.State == metadata.Active && len(to) < len(p.Targets) && !slices.Contains(p.Targets, n.ID) {
				to = append(to, n.ID)
			}
		}
		if len(to) > 0 {
			return metadata.Reassign{Moves: []metadata.Move{{Group: p.Group, Nodes: to}}}
		}
	}
	return nil
}

// command lets the operator give a command, unless it is nil, and reports whether the cluster settles after it.
func (c *Cluster) command(command metadata.Command) bool {
	if command == nil {
		return true
	}
	c.operator.run(command, func(engine.AdminResponse) { c.judge.Deadlines.Look() })
	return c.settle("the cluster")
}

// expireRecords is the last chore. If the load's topic has a retention, it lets all records expire, which only does no
// harm after the logs were read.
func (c *Cluster) expireRecords() {
	s := c.Schedule
	retains := s.Engine.RetentionBytes != 0 || s.Engine.RetentionNs != 0
	if !s.Chores || !s.Managed || !retains || c.proof != "" || c.found.Failed() {
		return
	}
	if c.command(metadata.AlterTopic{Name: clients.Topic, Set: []metadata.Setting{{Key: metadata.RetentionMs, Value: 1}}}) {
		c.awaitJobs(false)
		c.awaitOverdue()
	}
}

// awaitJobs waits until no background job is due. If `segments` is true, that includes the end of the newest segments.
func (c *Cluster) awaitJobs(segments bool) {
	for over := c.judge.Jobs.Watch(segments); !over(); {
		c.k.Run(c.Now() + sim.Time(world.LookEvery))
	}
}
