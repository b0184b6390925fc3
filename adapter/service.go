package adapter

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

const aboutService = "kafka/administration.md#states-of-a-node"

// troubles has the states of a node that an operator should hear of, unless they pass quickly. Disks, stalled replicas and
// removed nodes have their own warnings.
var troubles = map[readiness.State]problem{
	readiness.Learning: {
		What: "does not serve clients yet",
		Do:   "if this lasts, start the missing nodes, or check the network between the nodes",
	},
	readiness.CutOff: {
		Severe: true, What: "is cut off",
		Do: "start the missing nodes, or check the network between the nodes",
	},
	readiness.Hidden: {
		What: "cannot be found by Kafka clients",
		Do:   "give all nodes a Kafka port, and check the network between them",
	},
	readiness.LinkBroken: {What: "has a broken link", Do: "check the network between these nodes"},
}

const (
	// serviceEvery is how often a node looks at its state.
	serviceEvery = time.Second
	// lastingLooks is how many looks a start or an election may take without a warning.
	lastingLooks = 5
)

// serviceLog logs when a node or its partitions become unusable for clients, and when that ends.
type serviceLog struct {
	node   *Node
	looks  int
	warned readiness.State // the state of the last warning, or Serving

	unusable [3]partitionsLog
}

// partitionsLog is what the log has said about partitions that are unusable for one reason.
type partitionsLog struct {
	before map[string]bool // the partitions of the last look
	logged map[string]bool // those that a warning has counted since all were usable
}

func (n *Node) watchService() {
	l := &serviceLog{node: n, warned: readiness.Serving}
	n.repeat(serviceEvery, func() { n.loop.Call(l.look) })
}

func (l *serviceLog) look() {
	l.looks++
	log := l.node.log
	ready := l.node.engine.Readiness()
	state := ready.State()
	switch p, troubled := troubles[state]; {
	case state == l.warned, state == readiness.Learning && l.looks <= lastingLooks:
	case troubled:
		l.warned = state
		log.Warn("the node "+p.What+"; "+p.Do, "state", state.String(), "reason", ready.Why())
	case state == readiness.Serving:
		l.warned = state
		log.Info("the node serves clients without restriction")
	}
	if l.looks%lastingLooks == 0 && l.node.cfg.NewMachine == nil { // states have watchLeaders
		l.lookAtPartitions()
	}
}

func (l *serviceLog) lookAtPartitions() {
	u := l.node.engine.Readiness().Unusable()
	for i, kind := range []struct {
		names []string
		why   string
	}{
		{u.Leaderless, "this node knows no leader"},
		{u.TooFew, "fewer replicas are in sync than min.insync.replicas demands"},
		{u.Hidden, "this node leads them, but Kafka clients cannot find it"},
	} {
		one := &l.unusable[i]
		switch lasting := one.lasting(kind.names); {
		case one.hasNews(lasting):
			l.node.log.Warn("clients cannot use some partitions", "reason", kind.why, "partitions", metadata.Enumerate(lasting))
		case len(lasting) == 0 && len(one.logged) > 0:
			one.logged = nil
			l.node.log.Info("a reason why clients could not use some partitions has ended", "reason", kind.why)
		}
	}
}

// lasting returns those of the partitions that were unusable at the last look, too.
func (l *partitionsLog) lasting(names []string) (both []string) {
	now := make(map[string]bool, len(names))
	for _, name := range names {
		now[name] = true
		if l.before[name] {
			both = append(both, name)
		}
	}
	l.before = now
	return both
}

// hasNews reports whether one of the partitions was not logged yet, and notes all of them as logged.
func (l *partitionsLog) hasNews(names []string) bool {
	if l.logged == nil {
		l.logged = map[string]bool{}
	}
	before := len(l.logged)
	for _, name := range names {
		l.logged[name] = true
	}
	return len(l.logged) > before
}

// trouble returns the problem that the state of a node is, if it is one.
func (n *NodeStatus) trouble() (problem, bool) {
	for state, p := range troubles {
		if n.Service == state.String() {
			p.What = fmt.Sprintf("node %d %s: %s", n.ID, p.What, n.ServiceWhy)
			p.Link = aboutService
			return p, true
		}
	}
	return problem{}, false
}

// serviceProblems returns the nodes that clients cannot use, or not fully, and the partitions that are hidden with them.
func (s *Status) serviceProblems() (all []problem) {
	for i := range s.Nodes {
		n := &s.Nodes[i]
		p, troubled := n.trouble()
		if !troubled {
			continue
		}
		hides := n.Service == readiness.Hidden.String() ||
			(n.Service == readiness.Learning.String() && n.Kafka != "")
		if led := s.ledBy(n.ID); hides && len(led) > 0 {
			p.Severe = true
			p.What += ". Kafka clients cannot use what it leads: " + metadata.Enumerate(led)
		}
		all = append(all, p)
	}
	return all
}

func (s *Status) ledBy(node uint64) (names []string) {
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Leader == node {
			names = append(names, fmt.Sprintf("%s/%d", p.Topic, p.Partition))
		}
	}
	return names
}
