package cluster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// createLoad creates the load's topic while nodes are still starting, and waits
// until all of its partitions work.
func (op *operator) createLoad() bool {
	c := op.c
	created, usual := false, c.UsualFactor()
	op.run(metadata.CreateTopic{
		Name: clients.Topic, Partitions: int32(c.Schedule.Partitions), Factor: op.factor(), Configs: op.loadSettings(), Given: op.loadTexts(), Token: 1,
	}, func(r engine.AdminResponse) {
		if created = r.Err == engine.None; !created {
			c.found.Violate(checker.Convergence, fmt.Sprintf("the load's topic cannot be created: %v %s", r.Err, r.Text))
		}
	})
	if !c.world.Until(bootBudget, func() bool { return c.allServe() && op.allActive() }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("not all nodes have registered themselves within %v", bootBudget))
		return false
	}
	if !c.world.Until(bootBudget, func() bool { return created && op.loadWorks() }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("the load's topic did not work within %v of its creation", bootBudget))
		return false
	}
	if op.factor() == 0 {
		c.judge.Placement.JudgeFactor(c.newest().Topic(clients.Topic), usual, false)
	}
	return op.createTransacted()
}

// allActive reports whether all initial nodes have registered themselves.
func (op *operator) allActive() bool {
	s, active := op.c.newest(), 0
	if s == nil {
		return false
	}
	for n := range s.Nodes() {
		if n.State == metadata.Active {
			active++
		}
	}
	return active == op.c.Schedule.Nodes
}

// loadWorks reports whether each group of the load's topic has a working leader. If this is true,
// it also sets c.Loaded to these groups.
func (op *operator) loadWorks() bool {
	c := op.c
	s := c.newest()
	if s == nil || s.Topic(clients.Topic) == nil {
		return false
	}
	c.Loaded = c.Loaded[:0]
	for p := range s.Partitions(s.Topic(clients.Topic)) {
		g := c.Groups[p.Group-1]
		if !c.Working(g) {
			return false
		}
		c.Loaded = append(c.Loaded, g)
	}
	return true
}

// createTransacted creates the topic to which transactions write, if the load has some, and waits until its
// partitions work.
func (op *operator) createTransacted() bool {
	c := op.c
	if c.Schedule.Workload.TransactionalIDs == 0 {
		return true
	}
	op.run(metadata.CreateTopic{
		Name: clients.TransactionTopic, Partitions: int32(c.Schedule.Partitions), Factor: op.factor(),
		Configs: op.loadSettings(), Given: op.loadTexts(), Token: 2,
	}, func(engine.AdminResponse) {})
	works := c.world.Until(bootBudget, func() bool {
		c.newest()
		all := c.judge.Logs.Transacted()
		return len(all) > 0 && !slices.ContainsFunc(all, func(g *view.Group) bool { return !c.Working(g) })
	})
	if !works {
		c.found.Violate(checker.Convergence, fmt.Sprintf("the topic for transactions did not work within %v of its creation", bootBudget))
	}
	return works
}

// lastTopic is the name of the topic that createLast creates.
const lastTopic = "last"

// createLast creates a topic in the cluster, which has recovered, and checks its replicas. Earlier topics rarely
// show how the cluster spreads replicas, because it may avoid nodes that were silent. createLast reports whether
// the topic works in time.
func (op *operator) createLast() bool {
	c := op.c
	draw, usual := sim.NewRand(c.Schedule.Seed, "last-topic", 0), c.UsualFactor()
	create := metadata.CreateTopic{Name: lastTopic, Partitions: int32(1 + draw.Pick(2*len(c.present()))), Token: 2}
	if active := judge.ActiveNodes(c.newest()); active < usual { // the others are still being drained
		create.Factor, usual = int32(active), 0
	}
	op.run(create, func(r engine.AdminResponse) {
		if r.Err != engine.None {
			c.found.Violate(checker.TopicExists, fmt.Sprintf("topic %s cannot be created: %v %s", create.Name, r.Err, r.Text))
		}
	})
	if !c.settle("the cluster") {
		return false
	}
	if s := c.newest(); s.Topic(create.Name) != nil {
		c.judge.Placement.JudgeFactor(s.Topic(create.Name), usual, false)
		c.judge.Placement.JudgeSpread(s, s.Topic(create.Name))
	}
	return true
}

// factor returns the replication factor in the request that creates the load's
// topic; 0 leaves the choice to the cluster.
func (op *operator) factor() int32 {
	c := op.c
	if c.Schedule.Replication == c.UsualFactor() {
		return 0
	}
	return int32(c.Schedule.Replication)
}

func (op *operator) loadSettings() []metadata.Setting {
	c := op.c
	e := &c.Schedule.Engine
	settings := []metadata.Setting{
		{Key: metadata.MinISR, Value: int64(c.Schedule.MinISR)},
		{Key: metadata.LagMs, Value: e.ISRLagNs / million},
		{Key: metadata.MaxMessageBytes, Value: e.MaxBatchBytes},
	}
	for _, s := range []metadata.Setting{
		{Key: metadata.SegmentBytes, Value: e.SegmentBytes},
		{Key: metadata.RetentionBytes, Value: e.RetentionBytes},
		{Key: metadata.RetentionMs, Value: e.RetentionNs / million},
	} {
		if s.Value != 0 {
			settings = append(settings, s)
		}
	}
	chosen, _ := op.chosenSettings()
	return slices.Concat(settings, chosen, compactionSettings(c.Schedule))
}

func (op *operator) loadTexts() []metadata.Given {
	_, given := op.chosenSettings()
	return given
}

// chosenSettings returns Schedule.TopicSettings as commands have them.
func (op *operator) chosenSettings() (settings []metadata.Setting, given []metadata.Given) {
	var all []metadata.Chosen
	for _, name := range slices.Sorted(maps.Keys(op.c.Schedule.TopicSettings)) {
		one, err := metadata.Choose(name, op.c.Schedule.TopicSettings[name])
		if err != nil {
			panic("cluster: Validate has accepted a setting that topics refuse: " + err.Error())
		}
		all = append(all, one)
	}
	return metadata.Split(all)
}

// compactionSettings returns the settings with which the topics of the load are compacted.
func compactionSettings(s *Schedule) []metadata.Setting {
	if !s.Workload.Compacted() {
		return nil
	}
	policy, err := metadata.ParseSetting(metadata.CleanupPolicy.String(), s.Workload.CleanupPolicy)
	if err != nil {
		panic("cluster: Validate has accepted a policy that topics refuse: " + err.Error())
	}
	settings := []metadata.Setting{policy}
	for _, o := range []metadata.Setting{
		{Key: metadata.MinDirtyRatio, Value: int64(s.Engine.MinDirtyPPM)},
		{Key: metadata.DeleteRetentionMs, Value: s.Engine.DeleteRetentionNs / million},
		{Key: metadata.SegmentMs, Value: s.Engine.SegmentNs / million},
	} {
		if o.Value != 0 {
			settings = append(settings, o)
		}
	}
	return settings
}
