package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/sim"
)

// operator sends commands to the cluster, such as adding a node, as a person or a program would do.
// Its links are like those of a client. It repeats commands until they succeed or are refused.
type operator struct {
	c           *Cluster
	target      env.NodeID // the node to which the next command is sent
	pending     int
	lastRefusal string             // the last refusal; "" if the last command succeeded
	making      []*creation        // topics whose creation the operator has requested
	created     []*creation        // topics whose creation was acknowledged
	leaderless  []metadata.TopicID // topics whose deletion was requested by deleteLeaderless
}

// operatorPatience is how long the operator waits for an answer, and
// operatorPause is the time until it tries again.
const (
	operatorPatience = time.Second
	operatorPause    = 100 * time.Millisecond
)

// operatorCommand is a command that has not been executed or refused yet.
type operatorCommand struct {
	o         *operator
	command   metadata.Command
	then      func(engine.AdminResponse)
	tries     int
	uncertain bool // an earlier attempt may have been executed
	lost      bool // remove a node only if it is lost (engine.Node.RemoveLost)
	enough    bool // the last attempt was refused for lack of nodes, and enough have started since
}

// run sends a command, and repeats it until it is executed or refused. Then it calls then() with
// the result.
func (o *operator) run(c metadata.Command, then func(engine.AdminResponse)) {
	o.pending++
	(&operatorCommand{o: o, command: c, then: then}).ask()
}

// removeLost removes a node by force, unless it answers.
func (o *operator) removeLost(node env.NodeID, then func(engine.AdminResponse)) {
	o.pending++
	(&operatorCommand{o: o, command: metadata.RemoveNode{Node: node, Force: true}, lost: true, then: then}).ask()
}

// ask sends the command to the target node. If there is no answer in time, the command is sent
// again.
func (e *operatorCommand) ask() {
	c, node := e.o.c, e.o.target
	e.tries++
	answered := false
	once := func(f func()) func() {
		return func() {
			if !answered && !c.ended {
				answered = true
				f()
			}
		}
	}
	patience := operatorPatience
	if e.lost {
		patience *= 4 // the controller waits for messages of the node first
	}
	c.k.After(patience, once(func() { e.again(0, true) }))
	c.call(c.operatorClient(), node, clients.OverheadBytes, func(n *engine.Node, reply func(int, func())) {
		done := func(r engine.AdminResponse) {
			reply(clients.OverheadBytes, once(func() { e.answered(r) }))
		}
		if remove, ok := e.command.(metadata.RemoveNode); ok && e.lost {
			n.RemoveLost(remove.Node, patience/2, done)
			return
		}
		// The node may use up its time while it waits for the leaders of a new topic, and its answer must still count.
		n.Administer(e.command, patience-operatorPause, done)
	}, func(error) { once(func() { e.again(0, true) })() })
}

func (e *operatorCommand) answered(r engine.AdminResponse) {
	if r.Err.Transient() || e.waitsForNodes(r.Err) {
		e.again(r.Leader, r.Unknown)
		return
	}
	e.o.pending--
	e.o.c.k.Record(sim.KindClient, uint64(e.o.c.operatorClient())<<32, uint64(e.tries), uint64(uint16(r.Err)), nil)
	if r.Err != engine.None && e.uncertain {
		r.Unknown = true
	}
	e.o.lastRefusal = ""
	if r.Err != engine.None {
		e.o.lastRefusal = fmt.Sprintf("; the last answer was: %v %s", r.Err, r.Text)
	}
	e.then(r)
}

// startingTries limits how often a command is repeated because too few nodes have started.
const startingTries = 100

// waitsForNodes reports whether a command was refused only because some nodes are still starting.
// The real client repeats the command in this case, too.
func (e *operatorCommand) waitsForNodes(err engine.Code) bool {
	if err == engine.Code(metadata.InvalidConfig) && metadata.NeedsCompaction(e.command) {
		return e.tries <= startingTries // some nodes may not have reported yet that they can compact
	}
	if err != engine.Code(metadata.InvalidReplicationFactor) && err != engine.Code(metadata.InvalidReplicaAssignment) || e.tries > startingTries {
		return false
	}
	s := e.o.c.newest()
	if s == nil {
		return true
	}
	short, again := s.Shortage(e.command, e.o.c.firstNodes()), !e.enough
	if e.enough = short == nil; e.enough {
		return again // repeat the command once: the nodes may have registered since the refusal
	}
	return short.Passes()
}

// again repeats the command after a pause. It sends the command to the given leader or, if `leader`
// is 0, to the next node. The parameter `doubt` is true if the last attempt may have been executed.
func (e *operatorCommand) again(leader env.NodeID, doubt bool) {
	o := e.o
	e.uncertain = e.uncertain || doubt
	if o.target = leader; leader == 0 {
		nodes := World{o.c}.Nodes()
		o.target = nodes[e.tries%len(nodes)]
	}
	o.c.k.After(operatorPause, e.ask)
}

// abandoned reports whether the deletion of a topic was requested.
func (o *operator) abandoned(topic string) bool {
	return slices.ContainsFunc(o.making, func(m *creation) bool { return m.name == topic && m.leaving })
}

// operatorClient returns the client number of the operator. The load's clients have lower numbers, and
// the clients of the consumer groups have higher ones.
func (c *Cluster) operatorClient() int { return c.schedule.Workload.Clients + 1 }

// administratorClient returns the client number of the administrator (package clients).
func (c *Cluster) administratorClient() int {
	return c.operatorClient() + 1 + clients.CountConsumers(&c.schedule.Workload)
}

// oracleFactor is the oracle that checks how many replicas a topic gets if its creator does not
// choose a number.
var oracleFactor = checker.Declare(checker.Oracle{
	Name: "replication-factor", About: "a topic gets the default number of replicas if its creator does not choose one",
	Meaning: "A topic got another number of replicas than the default, although its creator chose none.",
})

// usualFactor returns the default replication factor: three, or the number of nodes if there are
// fewer. Nodes that are starting or draining count as nodes. While a node is being removed,
// usualFactor returns 0. The default is then unknown, because the cluster may already have stopped
// counting this node.
func (c *Cluster) usualFactor() int {
	count := 0
	for _, h := range c.hosts {
		if h.leaving && !h.removed {
			return 0
		}
		if !h.absent {
			count++
		}
	}
	return min(metadata.UsualFactor, count)
}

// factor returns the replication factor in the request that creates the load's
// topic; 0 leaves the choice to the cluster.
func (c *Cluster) factor() int32 {
	if c.schedule.Replication == c.usualFactor() {
		return 0
	}
	return int32(c.schedule.Replication)
}

// judgeFactor checks the replication factor of a new topic whose creator did not choose one. The
// parameter `asked` is the default at the time of the request. The factor of the topic must be equal to
// this default or to the present default.
func (c *Cluster) judgeFactor(t *metadata.Topic, asked int) {
	now := c.usualFactor()
	if asked == 0 || now == 0 {
		return
	}
	c.found.Count(oracleFactor, 1)
	if t.Factor != asked && t.Factor != now {
		c.found.Violate(oracleFactor, fmt.Sprintf("topic %s has %d replicas per partition, but the default for this number of nodes is %d", t.Name, t.Factor, now))
	}
}

// firstNodes returns the nodes with which the cluster began. Other nodes may have joined since.
func (c *Cluster) firstNodes() (ids []env.NodeID) {
	for _, r := range c.topology.Metadata {
		ids = append(ids, r.Node)
	}
	return ids
}

// deleteLeaderless lets the operator delete every topic with a partition that can never get a
// leader. If such a topic stores consumer groups, the cluster creates it again when a client needs
// it.
//
// A partition that can never get a leader was created soon after a node had lost its disk. The
// cluster did not know of the loss yet, and placed a replica on that node. The node must not use
// the replica id that was meant for the lost disk, and only a leader can grant a new id. A
// partition with two replicas needs both for its first election. So the partition never had a
// leader or a record. The rules in atlas.go, which limit the damage to disks, cannot prevent this,
// because the partition did not exist when the disk was lost.
//
// The other partitions of the topic may have records, which a real operator copies before the
// deletion. The simulated operator copies nothing. It only waits until the other partitions have
// leaders, from which their records could be read. deleteLeaderless returns false while it waits,
// and must be called again.
func (c *Cluster) deleteLeaderless(s *metadata.State) (done bool) {
	done = true
	for _, g := range c.groups[metadataGroup:] {
		if g.deleted || slices.Contains(c.operator.leaderless, g.topic) || !g.neverLed(s) {
			continue
		}
		if !c.othersLed(s, g.topic) {
			done = false
			continue
		}
		c.operator.leaderless = append(c.operator.leaderless, g.topic)
		c.probes.Reach(probes.TopicLeaderless)
		if g.coordinates {
			c.operator.run(metadata.DeleteTopic{Name: g.part.Topic, ID: g.topic}, func(engine.AdminResponse) {})
			continue
		}
		if c.admin.Loses(g.part.Topic) {
			c.operator.run(metadata.DeleteTopic{Name: g.part.Topic, ID: g.topic}, func(engine.AdminResponse) {})
			continue
		}
		for _, made := range c.operator.making {
			if made.name == g.part.Topic {
				c.discard(made)
			}
		}
	}
	return done
}

// othersLed reports whether each partition of a topic has a working leader or can never get one.
func (c *Cluster) othersLed(s *metadata.State, topic metadata.TopicID) bool {
	return !slices.ContainsFunc(c.groups[metadataGroup:], func(g *group) bool {
		return g.topic == topic && !g.deleted && !g.neverLed(s) && !c.working(g)
	})
}

// neverLed reports whether the group never had a leader and can never get one. The reason is that
// too many of its voters were placed on lost disks, so the other voters are not a quorum.
func (g *group) neverLed(s *metadata.State) bool {
	p := s.Partition(g.id)
	if p != nil && g.unreplicated != nil {
		return g.members[0].host.lostNs != 0
	}
	if p == nil || g.elected != 0 {
		return false
	}
	able := 0
	for _, r := range g.members {
		if !r.placedOnLostDisk(s, p) {
			able++
		}
	}
	return able < g.quorum()
}

// placedOnLostDisk reports whether the node has lost the disk on which this replica was placed when
// the partition was created. A disk also counts as lost if damage has destroyed the journal's list
// of groups.
func (r *replica) placedOnLostDisk(s *metadata.State, p *metadata.Partition) bool {
	node, _ := s.Node(r.host.id)
	return r.host.damage.node && slices.ContainsFunc(p.Genesis, func(o metadata.Origin) bool {
		return o.Node == r.host.id && o.Replica == r.id && (o.Disk != node.Disk || r.host.lostNs != 0)
	})
}
