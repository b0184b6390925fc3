package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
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
	survivor    *host              // the node that continues alone after a takeover, or nil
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
	settings  *judge.SettingsRequest // nil unless the command sets settings of a topic
	tries     int
	uncertain bool // an earlier attempt may have been executed
	lost      bool // remove a node only if it is lost (engine.Node.RemoveLost)
	enough    bool // the last attempt was refused for lack of nodes, and enough have started since
}

// run sends a command, and repeats it until it is executed or refused. Then it calls then() with
// the result.
func (op *operator) run(c metadata.Command, then func(engine.AdminResponse)) {
	op.pending++
	(&operatorCommand{o: op, command: c, then: then, settings: op.c.judge.Settings.Requested(c)}).ask()
}

// removeLost removes a node by force, unless it answers.
func (op *operator) removeLost(node env.NodeID, then func(engine.AdminResponse)) {
	op.pending++
	(&operatorCommand{o: op, command: metadata.RemoveNode{Node: node, Force: true}, lost: true, then: then}).ask()
}

// ask sends the command to the target node. If there is no answer in time, the command is sent
// again.
func (e *operatorCommand) ask() {
	c, node := e.o.c, e.o.target
	e.tries++
	if e.settings != nil && e.tries > 1 {
		e.settings.Repeated()
	}
	answered := false
	once := func(f func()) func() {
		return func() {
			if !answered && !c.Ended() {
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
			if e.settings != nil && r.Err == engine.None && !answered {
				c.judge.Settings.Acknowledges(e.settings, node, n.Cluster(), e.tries == 1)
			}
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
	if err != engine.Code(metadata.InvalidReplicationFactor) && err != engine.Code(metadata.InvalidReplicaAssignment) || e.tries > startingTries {
		return false
	}
	s := e.o.c.newest()
	if s == nil {
		return true
	}
	short, again := s.Shortage(e.command, e.o.c.operator.firstNodes()), !e.enough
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
func (op *operator) abandoned(topic string) bool {
	return slices.ContainsFunc(op.making, func(m *creation) bool { return m.Name == topic && m.Leaving })
}

// firstNodes returns the nodes with which the cluster began. Other nodes may have joined since.
func (op *operator) firstNodes() (ids []env.NodeID) {
	for _, r := range op.c.topology.Metadata {
		ids = append(ids, r.Node)
	}
	return ids
}
