package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Service is the answer to the question whether a node can serve clients. The ports for Kafka clients, the
// answers to their Metadata requests, the probes, the status and the right to lead all follow from it.
type Service uint8

// These are the states of a node. If several of those from ServiceCutOff to ServiceServing apply, the first counts.
const (
	ServiceRecovering Service = iota // the node reads its directory
	ServiceLearning                  // it waits for the newest metadata, the addresses of the nodes, and the leaders
	ServiceCutOff                    // it has no contact with a majority
	ServiceDiskHangs                 // its disk hangs, and that of another node works
	ServiceDiskFull                  // its disk is full, and another node has room
	ServiceCatchingUp                // its replicas have not caught up since its start
	ServiceHidden                    // it has no Kafka port although others have, or the controller reports it offline
	ServiceLinkBroken                // it has no contact with a node that runs, or its entries do not get there
	ServiceServing                   // nothing is wrong
	ServiceRemoved                   // it was removed from the cluster
	ServiceStopping                  // it stops cleanly, and hands over its leadership
	ServiceLeaving                   // it stops cleanly, and leaves the in-sync sets
	ServiceEnded                     // it refuses all requests, for good
)

// serviceRules says what follows from a state, and which states may follow it.
type serviceRules struct {
	name  string
	runs  bool // the node takes part in its groups, and answers the engine's own clients
	port  portRule
	ready bool // clients may use the node, if the controller answers it
	flags announce.ServiceFlags
	next  []Service
}

type portRule uint8

const (
	portClosed portRule = iota
	portOpen
	portAsBefore
)

// onceOpen are the states that may follow ServiceLearning, and each other.
var onceOpen = []Service{
	ServiceCutOff, ServiceDiskHangs, ServiceDiskFull, ServiceCatchingUp, ServiceHidden, ServiceLinkBroken, ServiceServing,
	ServiceRemoved, ServiceStopping, ServiceEnded,
}

// onceCaughtUp are the states that may follow those of a node that has caught up. It waits only once after each start.
var onceCaughtUp = slices.DeleteFunc(slices.Clone(onceOpen), func(s Service) bool { return s == ServiceCatchingUp })

var services = [...]serviceRules{
	ServiceRecovering: {name: "recovering", next: []Service{ServiceLearning, ServiceEnded}},
	ServiceLearning:   {name: "learning", runs: true, next: onceOpen},
	ServiceCutOff:     {name: "cut off", runs: true, port: portOpen, flags: announce.CutOff, next: onceOpen},
	ServiceDiskHangs:  {name: "disk hangs", runs: true, port: portOpen, next: onceOpen},
	ServiceDiskFull:   {name: "disk full", runs: true, port: portOpen, next: onceOpen},
	ServiceCatchingUp: {name: "catching up", runs: true, port: portOpen, next: onceOpen},
	ServiceHidden:     {name: "hidden", runs: true, port: portOpen, ready: true, flags: announce.Hidden, next: onceCaughtUp},
	ServiceLinkBroken: {name: "link broken", runs: true, port: portOpen, ready: true, next: onceCaughtUp},
	ServiceServing:    {name: "serving", runs: true, port: portOpen, ready: true, next: onceCaughtUp},
	ServiceRemoved:    {name: "removed", runs: true, next: []Service{ServiceStopping, ServiceEnded}},
	ServiceStopping:   {name: "stopping", runs: true, port: portAsBefore, flags: announce.Stopping, next: []Service{ServiceLeaving, ServiceEnded}},
	ServiceLeaving:    {name: "leaving", runs: true, port: portAsBefore, flags: announce.Stopping | announce.Leaving, next: []Service{ServiceEnded}},
	ServiceEnded:      {name: "ended", flags: announce.Stopping | announce.Leaving},
}

// String returns the name of the state, as logs and the status show it.
func (s Service) String() string {
	if int(s) >= len(services) {
		return fmt.Sprintf("state %d", s)
	}
	return services[s].name
}

// service is the state of a node, with what it needs to remember of its past.
type service struct {
	state    Service
	open     bool          // the ports for Kafka clients are open
	began    time.Duration // when the recovery ended
	openedAt time.Duration
	misstep  error // the first change of the state that its rules forbid
}

func (s *service) enter(next Service, now time.Duration) {
	if next == s.state {
		return
	}
	if !slices.Contains(services[s.state].next, next) && s.misstep == nil {
		s.misstep = fmt.Errorf("the state of the node changed from %q to %q", s.state, next)
	}
	if s.state == ServiceRecovering {
		s.began = now
	}
	s.state = next
	port := services[next].port
	if port == portOpen && !s.open {
		s.openedAt = now
	}
	if port != portAsBefore {
		s.open = port == portOpen
	}
}

// Service returns the state of the node. Unless that is ServiceServing, it also says what is wrong.
func (n *Node) Service() (state Service, why string) {
	return n.service.state, n.explainService()
}

// Ready reports whether the node has recovered and not ended, so that it takes part in its groups. Readiness says
// whether clients should use it.
func (n *Node) Ready() bool { return services[n.service.state].runs }

// KnowsCluster reports whether the node's ports for Kafka clients should be open. Clients believe what a node says
// about topics and nodes, and forget the others. So the ports open only once the node has the newest metadata and
// the addresses of the other nodes. They close for good when the node ends, or was removed from the cluster.
func (n *Node) KnowsCluster() bool { return n.service.open }

// CutOff reports whether the state of the node is ServiceCutOff.
func (n *Node) CutOff() bool { return n.service.state == ServiceCutOff }

// enter changes the state of the node, and informs the other nodes and the owner.
func (n *Node) enter(next Service) {
	wasOpen := n.service.open
	n.service.enter(next, n.env.Clock.Monotonic())
	n.announceIfChanged()
	n.tellPort(wasOpen)
}

// tellPort informs the owner if the ports for Kafka clients have to open or to close.
func (n *Node) tellPort(wasOpen bool) {
	if n.service.open != wasOpen && n.events.KnowsCluster != nil {
		n.events.KnowsCluster(n.service.open)
	}
}

// reviewService enters the state that follows from what the node knows now.
func (n *Node) reviewService() {
	if !n.Ready() {
		return
	}
	n.noteController()
	n.reviewCatchUp()
	if s := n.service.state; s < ServiceRemoved {
		n.enter(n.judgeService())
	}
}

func (n *Node) judgeService() Service {
	switch {
	case n.wasRemoved():
		return ServiceRemoved
	case !n.service.open && !n.learnedEnough():
		return ServiceLearning
	case n.peers.CutOff():
		return ServiceCutOff
	case n.DiskObstacle() != "":
		return ServiceDiskHangs
	case n.onlyDiskFull():
		return ServiceDiskFull
	case !n.knows.catchUp.ended || n.marks.origin.copied:
		return ServiceCatchingUp
	case n.peers.IsHidden(n.cfg.Node, n.env.Clock.Monotonic()):
		return ServiceHidden
	case len(n.peers.Broken())+len(n.peers.Slow()) > 0:
		return ServiceLinkBroken
	}
	return ServiceServing
}

// wasRemoved reports whether this node has learned that it was removed from the cluster.
func (n *Node) wasRemoved() bool { return n.isGone(n.cfg.Node) }

// isGone reports whether a node was removed from the cluster. After a removal by force, it may still run and be in sync.
func (n *Node) isGone(node env.NodeID) bool {
	s := n.Cluster()
	if s == nil {
		return false
	}
	registered, _ := s.Node(node)
	return registered.State == metadata.Gone
}
