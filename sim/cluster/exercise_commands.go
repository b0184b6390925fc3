package cluster

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Limits that keep an exercise cheap, and the most replicas that its operator gives a partition.
const (
	mostPartitions = 12
	mostReplicas   = 5
)

// steps returns what the operator of this run may do. A step is in the list as often as it is likely. Each run leaves
// out some steps, so that the others occur in longer rows.
func (x *exercise) steps(draw *sim.Rand) (steps []func()) {
	if x.static() {
		return x.staticSteps()
	}
	for _, one := range []struct {
		weight int
		step   func()
	}{
		{3, x.createTopic},
		{4, x.reshapeTopic},
		{2, x.keepDamaged},
		{8, x.alterTopic},
		{5, x.addPartitions},
		{12, x.reassign},
		{2, x.cancelReassign},
		{1, x.rebalance},
		{1, x.deleteTopic},
		{1, x.deleteRecords},
		{3, x.changeLeader},
		{2, x.changeAccess},
		{2, x.addNode},
		{4, x.retireNode},
		{2, x.restartAll},
		{1, x.restoreIntoCluster},
	} {
		steps = append(steps, slices.Repeat([]func(){one.step}, one.weight*oneOf(draw, 0, 1, 1, 2))...)
	}
	// These give up so much that little would be left to judge if every run had them.
	if draw.Chance(1, 3) {
		steps = append(steps, x.copyDirectory, x.loseMajority, x.loseMajority)
	}
	if draw.Chance(1, 3) {
		steps = append(steps, x.removeByForce)
	}
	if draw.Chance(1, 4) {
		steps = append(steps, x.forkHistory, x.forkHistory)
	}
	// The first group brings many partitions, which make a run expensive.
	if draw.Chance(1, 4) {
		steps = append(steps, slices.Repeat([]func(){x.transact, x.transact, x.transact, x.deleteOffset}, 5)...)
		steps = append(steps, x.abortTransaction, x.abortTransaction)
	}
	return append(steps, slices.Repeat([]func(){x.tend}, 1+len(steps)/6)...)
}

// rarely reports whether the operator makes a mistake.
func (x *exercise) rarely() bool { return x.draw.Chance(1, 12) }

// outcome is what the operator knows about a command.
type outcome int

const (
	executed outcome = iota
	refused
	undecided // it may have been executed, or may still be
)

// outcomeOf returns the outcome of a command from its last answer, and from whether an attempt has had no clear one.
func outcomeOf(last engine.Code, unsure bool) outcome {
	switch {
	case unsure || last.Transient():
		return undecided
	case last == engine.None:
		return executed
	default:
		return refused
	}
}

// administer sends a command, and reports whether it is known to be executed.
func (x *exercise) administer(c metadata.Command) bool { return x.insist(c) == executed }

// insist sends a command, and repeats it a few times unless it is executed or refused.
func (x *exercise) insist(c metadata.Command) outcome {
	unsure := false
	r := engine.AdminResponse{Err: engine.NotController}
	for try := 0; try < 3 && r.Err.Transient(); try++ {
		to := x.leader(view.MetadataGroup)
		send := (*engine.Node).Administer
		if to == nil || (try == 0 && x.rarely()) {
			send = oneOf(x.draw, send, (*engine.Node).AskController)
			to = oneOf(x.draw, x.members()...)
		}
		var answered bool
		r, answered = ask(x, to, func(n *engine.Node, done func(engine.AdminResponse)) {
			send(n, c, operatorPatience, done)
		})
		if !answered {
			r.Err = engine.RequestTimedOut
		}
		if r.Err.Transient() {
			unsure = true
			x.sleep(operatorPause)
		}
	}
	x.tell("has sent %T%+v: %v %s", c, c, r.Err, r.Text)
	result := outcomeOf(r.Err, unsure && r.Err != engine.None)
	x.noteDemand(c, result, unsure)
	return result
}

// liveTopics returns the topics that are not being deleted.
func (x *exercise) liveTopics() (all []*metadata.Topic) {
	for t := range x.state.Topics() {
		if !t.Deleting {
			all = append(all, t)
		}
	}
	return all
}

// partitions returns the partitions of all live topics.
func (x *exercise) partitions() (all []*metadata.Partition) {
	for _, t := range x.liveTopics() {
		all = slices.AppendSeq(all, x.state.Partitions(t))
	}
	return all
}

// logs returns the partitions that store records, and not consumer groups.
func (x *exercise) logs() []*metadata.Partition {
	return slices.DeleteFunc(x.partitions(), x.storesGroups)
}

func (x *exercise) storesGroups(p *metadata.Partition) bool {
	t := x.state.TopicByID(p.Topic)
	return t != nil && t.Groups
}

// topic returns the topic for a command. Mostly it is that of the last one.
func (x *exercise) topic() *metadata.Topic {
	t := x.state.Topic(x.focus)
	if t == nil || t.Deleting || x.draw.Chance(1, 4) {
		t = oneOf(x.draw, x.liveTopics()...)
	}
	x.focus = t.Name
	return t
}

func (x *exercise) partition() (topic string, p *metadata.Partition) {
	t := x.topic()
	return t.Name, oneOf(x.draw, slices.Collect(x.state.Partitions(t))...)
}

// node returns a node for a command. It may be one that the cluster does not have.
func (x *exercise) node() env.NodeID {
	if x.rarely() {
		return env.NodeID(x.draw.Pick(len(x.sites) + 2))
	}
	return oneOf(x.draw, x.members()...).ID
}

// nodes returns the nodes for the replicas of a partition. The list may be empty or name a node twice.
func (x *exercise) nodes(count int) (ids []env.NodeID) {
	for _, s := range some(x.draw, x.members(), count) {
		ids = append(ids, s.ID)
	}
	if x.rarely() {
		return oneOf(x.draw, nil, append(ids, x.node()))
	}
	return ids
}

// replicas returns a number of replicas. Small ones are more likely, because they leave less room for mistakes.
func (x *exercise) replicas() int {
	return min(oneOf(x.draw, 1, 1, 2, 2, 2, 3, 3, 4, mostReplicas), len(x.members()))
}

// setting returns a setting that may be invalid, but that deletes no records.
func (x *exercise) setting() metadata.Setting {
	d := x.draw
	if d.Chance(2, 3) {
		return metadata.Setting{Key: metadata.MinISR, Value: oneOf[int64](d, 0, 1, 1, 2, 2, 2, 2, 3, 3, 5, 6)}
	}
	return oneOf(d,
		metadata.Setting{Key: metadata.SegmentBytes, Value: oneOf[int64](d, 0, 1<<10, 4<<10, 1<<20)},
		metadata.Setting{Key: metadata.SegmentMs, Value: oneOf[int64](d, 0, 1000, 60_000)},
		metadata.Setting{Key: metadata.LagMs, Value: oneOf[int64](d, 1, 500, 5000)},
		metadata.Setting{Key: metadata.MaxMessageBytes, Value: oneOf[int64](d, 0, 4<<10, 1<<40)},
		metadata.Setting{Key: metadata.RetentionMs, Value: oneOf[int64](d, -2, metadata.Forever, 1<<40)},
		metadata.Setting{Key: metadata.RetentionBytes, Value: oneOf[int64](d, -2, metadata.Forever, 1<<40)},
		metadata.Setting{Key: metadata.CleanupPolicy, Value: int64(d.Pick(5))}, // no two records have the same key
	)
}

func (x *exercise) placement(partitions int) (all [][]env.NodeID) {
	if x.draw.Chance(3, 4) {
		return nil
	}
	count := x.replicas()
	for range partitions {
		all = append(all, x.nodes(count))
	}
	return all
}

func (x *exercise) createTopic() {
	if len(x.logs()) >= 2*mostPartitions/3 { // the others are for addPartitions
		return
	}
	x.topics++
	x.focus = fmt.Sprintf("t%d", x.topics)
	c := metadata.CreateTopic{
		Name: x.focus, Token: uint64(x.topics),
		Partitions: oneOf[int32](x.draw, 1, 1, 2, 3), Factor: int32(x.replicas()),
		Configs: []metadata.Setting{{Key: metadata.LagMs, Value: x.Schedule.Engine.ISRLagNs / million}},
	}
	if x.draw.Chance(1, 8) {
		c.Unreplicated = true
		c.Factor = 1
	}
	if c.Placement = x.placement(int(c.Partitions)); c.Placement != nil {
		c.Partitions = 0
		c.Factor = 0
	}
	if x.draw.Chance(1, 3) {
		c.Configs = append(c.Configs, x.setting())
	}
	if x.rarely() {
		c.Factor = oneOf[int32](x.draw, -2, 0, mostReplicas, 100)
	}
	x.probes.ReachIf(x.administer(c), probes.TopicCreated)
}

// reshapeTopic changes the replicas, the settings and the size of a topic in any order, and lets each change finish.
func (x *exercise) reshapeTopic() {
	x.createTopic()
	for _, change := range some(x.draw, []func(){x.reassign, x.alterTopic, x.addPartitions}, 3) {
		if len(x.liveTopics()) > 0 {
			change()
			x.await(time.Second, func() bool { return x.state.MovingCount() == 0 })
		}
	}
}

// keepDamaged is the worst of luck: it moves a partition to just a node whose copy is damaged.
func (x *exercise) keepDamaged() {
	for _, s := range some(x.draw, x.members(), len(x.sites)) {
		if damage := some(x.draw, s.Disk().Damaged(), 1); len(damage) > 0 {
			_, group := schedule.AreaOf(damage[0].Name)
			if group == 0 {
				_, p := x.partition()
				group = p.Group
			}
			x.administer(metadata.Reassign{Moves: []metadata.Move{{Group: group, Nodes: []env.NodeID{s.ID}}}})
			return
		}
	}
}

func (x *exercise) alterTopic() {
	t := x.topic()
	c := metadata.AlterTopic{Name: t.Name, Set: []metadata.Setting{x.setting()}}
	if x.draw.Chance(1, 3) { // the most that is allowed
		c.Set[0] = metadata.Setting{Key: metadata.MinISR, Value: int64(len(x.state.Partition(t.Group(0)).Targets))}
	}
	if x.draw.Chance(1, 8) {
		c.Unset = []metadata.Key{x.setting().Key}
	}
	x.administer(c)
}

func (x *exercise) addPartitions() {
	t := x.topic()
	more := oneOf(x.draw, -1, 0, 1, 1, 1, 1, 2)
	if len(x.logs())+more <= mostPartitions {
		c := metadata.AddPartitions{Name: t.Name, Total: int32(t.Partitions() + more), Placement: x.placement(more)}
		x.probes.ReachIf(x.administer(c), probes.TopicGrown)
	}
}

// reassign moves a partition or a whole topic, to any nodes or to some of those that have it.
func (x *exercise) reassign() {
	all := slices.Collect(x.state.Partitions(x.topic()))
	count := x.replicas()
	shrinks := x.draw.Chance(1, 4)
	var c metadata.Reassign
	for _, p := range some(x.draw, all, oneOf(x.draw, 1, len(all), len(all))) {
		to := x.nodes(count)
		if shrinks {
			to = some(x.draw, p.Targets, 1+x.draw.Pick(2))
		}
		c.Moves = append(c.Moves, metadata.Move{Group: p.Group, Nodes: to})
	}
	if x.rarely() {
		c.Moves[0].Group = oneOf(x.draw, view.MetadataGroup, x.state.NextGroup())
	}
	x.probes.ReachIf(x.administer(c), probes.Reassigned)
	if x.draw.Chance(1, 8) {
		x.cancelReassign()
	}
}

func (x *exercise) cancelReassign() {
	var c metadata.CancelReassign
	for _, p := range some(x.draw, x.partitions(), oneOf(x.draw, 1, mostPartitions)) {
		c.Groups = append(c.Groups, p.Group)
	}
	x.probes.ReachIf(x.administer(c), probes.ReassignmentCancelled)
}

func (x *exercise) rebalance() {
	if c := x.state.Rebalance(mostPartitions); c != nil {
		x.administer(*c)
	}
}

func (x *exercise) deleteTopic() {
	t := x.topic()
	c := metadata.DeleteTopic{Name: t.Name, ID: oneOf(x.draw, 0, t.ID)}
	if x.rarely() {
		c.ID = 1 << 20 // another topic with the same name
	} else {
		x.ledger.DeletesTopic(t.Name)
	}
	x.administer(c)
}

func (x *exercise) deleteRecords() {
	topic, p := x.partition()
	leader := x.leader(p.Group)
	if leader == nil {
		return
	}
	r := engine.DeleteRecordsRequest{Topic: topic, Partition: p.Number, LeaderEpoch: -1, Offset: 1 << 40}
	if !x.rarely() {
		r.Offset = x.draw.Between(0, max(leader.Status(p.Group).HighWatermark, 0))
		if !x.storesGroups(p) {
			x.ledger.DeletesRecords(x.ledger.Book(topic, p.Number), r.Offset)
		}
	}
	x.tell("deletes the records of %s/%d before offset %d", topic, p.Number, r.Offset)
	ask(x, leader, func(n *engine.Node, done func(engine.DeleteRecordsResponse)) { n.DeleteRecords(r, done) })
}

// changeLeader transfers the leadership of a partition, or tries to choose one of its replicas although they agree.
func (x *exercise) changeLeader() {
	topic, p := x.partition()
	leader := x.leader(p.Group)
	to := x.node()
	switch {
	case leader == nil && x.ledger.Forked: // the choice is up to tendDifferences
	case leader == nil || x.rarely():
		s := oneOf(x.draw, x.members()...)
		err, answered := ask(x, s, func(n *engine.Node, done func(error)) { n.ChooseReplica(p.Group, done) })
		if answered && err == nil {
			x.found.Violate(checker.ReplicasEqual,
				fmt.Sprintf("the replica of %s/%d on node %d was stopped, and could be chosen", topic, p.Number, s.ID))
		}
	case x.draw.Chance(1, 2):
		x.tell("transfers the leadership of %s/%d to node %d", topic, p.Number, to)
		ask(x, leader, func(n *engine.Node, done func(engine.Code)) { n.TransferLeader(topic, p.Number, to, done) })
	default:
		x.tell("elects the preferred leader of %s/%d", topic, p.Number)
		ask(x, leader, func(n *engine.Node, done func(engine.Code)) {
			n.ElectPreferred(topic, p.Number, operatorPatience, done)
		})
	}
}

// changeAccess changes the parts of the metadata that are not about topics and nodes.
func (x *exercise) changeAccess() {
	d := x.draw
	user := oneOf(d, "ann", "ann", "bob", "")
	key := make([]byte, sha256.Size)
	login := access.Credential{
		Mechanism: access.SHA256, Iterations: oneOf(d, 1, access.MinIterations, access.MinIterations),
		Salt: key, StoredKey: key, ServerKey: key,
	}
	rules := []access.Rule{{
		Type: access.Topic, Pattern: access.Literal, Name: x.topic().Name, Principal: access.UserPrefix + user,
		Host: access.AnyHost, Operation: oneOf(d, access.Read, access.Write, 0), Permission: access.Deny,
	}}
	who := quota.Entity{PerUser: d.Chance(3, 4), User: user}
	x.administer(oneOf[metadata.Command](d,
		metadata.AlterUser{Name: user, Set: slices.Repeat([]access.Credential{login}, oneOf(d, 1, 1, 2))},
		metadata.AlterUser{Name: user, Remove: []access.Mechanism{access.SHA256}},
		metadata.CreateRules{Rules: rules},
		metadata.DeleteRules{Rules: rules},
		metadata.AlterQuota{Entity: who, Set: []metadata.Limit{{Value: oneOf[int64](d, -1, 0, 1<<30)}}},
		metadata.AlterQuota{Entity: who, Remove: []quota.Kind{quota.ProducedBytes}},
		metadata.EnableTransactions{},
	))
}

// addNode announces a new machine, which tend then starts.
func (x *exercise) addNode() {
	i := slices.IndexFunc(x.sites, func(s *site) bool { return !s.used })
	if i >= 0 && len(x.members()) <= mostReplicas {
		s := x.sites[i]
		x.administer(metadata.RegisterNode{Node: s.ID, Address: s.Address(), Rack: s.rack()})
		x.tendNodes()
	}
}

// retireNode takes any step of decommissioning a node, or takes the first one back.
func (x *exercise) retireNode() {
	id := x.node()
	c := oneOf[metadata.Command](x.draw, metadata.DrainNode{Node: id}, metadata.RemoveNode{Node: id})
	for n := range x.state.Nodes() {
		if n.State == metadata.Draining && x.draw.Chance(2, 3) {
			c = oneOf[metadata.Command](x.draw, metadata.UndrainNode{Node: n.ID}, metadata.RemoveNode{Node: n.ID})
		}
	}
	if x.administer(c) {
		_, drains := c.(metadata.DrainNode)
		x.probes.ReachIf(drains, probes.NodeDrained)
		x.tendNodes()
	}
}

// removeByForce declares a node lost that may well be working.
func (x *exercise) removeByForce() {
	s := oneOf(x.draw, x.members()...)
	if !slices.ContainsFunc(x.members(), func(o *site) bool { return o != s && !o.forced }) {
		return // nothing would be left to judge
	}
	before := s.forced
	s.forced = true
	var result outcome
	if x.draw.Chance(1, 2) {
		result = x.removeLost(s)
	} else {
		result = x.insist(metadata.RemoveNode{Node: s.ID, Force: true})
	}
	s.forced = before || result != refused
	x.probes.ReachIf(result == executed, probes.NodeGivenUp)
}
