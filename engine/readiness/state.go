package readiness

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/announce"
)

// State is the answer to the question whether a node can serve clients.
type State uint8

// These are the states of a node. If several of those from CutOff to Serving apply, the first counts.
const (
	Recovering State = iota // the node reads its directory
	Learning                // it waits for the newest metadata, the addresses of the nodes, and the leaders
	CutOff                  // it has no contact with a majority
	DiskHangs               // its disk hangs, and that of another node works
	DiskFull                // its disk is full, and another node has room
	CatchingUp              // its replicas have not caught up since its start
	Hidden                  // it has no Kafka port although others have, or the controller reports it offline
	LinkBroken              // it has no contact with a node that runs, or its entries do not get there
	Serving                 // nothing is wrong
	Removed                 // it was removed from the cluster
	Stopping                // it stops cleanly, and hands over its leadership
	Leaving                 // it stops cleanly, and leaves the in-sync sets
	Ended                   // it refuses all requests, for good
)

// rule says what follows from a state, and which states may follow it.
type rule struct {
	name  string
	port  portRule
	ready bool // clients may use the node, if the controller answers it
	flags announce.ServiceFlags
	next  []State
}

type portRule uint8

const (
	portClosed portRule = iota
	portOpen
	portAsBefore
)

// onceOpen are the states that may follow Learning, and each other.
var onceOpen = []State{CutOff, DiskHangs, DiskFull, CatchingUp, Hidden, LinkBroken, Serving, Removed, Stopping, Ended}

// onceCaughtUp are the states that may follow those of a node that has caught up. It waits only once after each start.
var onceCaughtUp = slices.DeleteFunc(slices.Clone(onceOpen), func(s State) bool { return s == CatchingUp })

const leavingFlags = announce.Stopping | announce.Leaving

var rules = [...]rule{
	Recovering: {name: "recovering", next: []State{Learning, Ended}},
	Learning:   {name: "learning", next: onceOpen},
	CutOff:     {name: "cut off", port: portOpen, flags: announce.CutOff, next: onceOpen},
	DiskHangs:  {name: "disk hangs", port: portOpen, next: onceOpen},
	DiskFull:   {name: "disk full", port: portOpen, next: onceOpen},
	CatchingUp: {name: "catching up", port: portOpen, next: onceOpen},
	Hidden:     {name: "hidden", port: portOpen, ready: true, flags: announce.Hidden, next: onceCaughtUp},
	LinkBroken: {name: "link broken", port: portOpen, ready: true, next: onceCaughtUp},
	Serving:    {name: "serving", port: portOpen, ready: true, next: onceCaughtUp},
	Removed:    {name: "removed", next: []State{Stopping, Ended}},
	Stopping:   {name: "stopping", port: portAsBefore, flags: announce.Stopping, next: []State{Leaving, Ended}},
	Leaving:    {name: "leaving", port: portAsBefore, flags: leavingFlags, next: []State{Ended}},
	Ended:      {name: "ended", flags: leavingFlags},
}

// String returns the name of the state, as logs and the status show it.
func (s State) String() string {
	if int(s) >= len(rules) {
		return fmt.Sprintf("state %d", s)
	}
	return rules[s].name
}

// Running reports whether a node in this state takes part in its groups, and answers the engine's own clients.
func (s State) Running() bool { return s != Recovering && s != Ended }

// Flags returns what a node in this state announces to the others.
func (s State) Flags() announce.ServiceFlags { return rules[s].flags }
