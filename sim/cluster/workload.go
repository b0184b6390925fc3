package cluster

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Workload controls the simulated clients of a run. Options.NewWorkload creates it.
type Workload interface {
	// Start begins the load. All nodes serve at that time.
	Start()

	// Close ends the load. After that, no operation may begin except a few that prove that the
	// healed nodes work. If only some nodes are healed at first, Close is called a second time when
	// all are healed. No operation is pending at the second call.
	Close()

	// Pending returns the number of operations without an answer. Close may begin a few more
	// operations. They count, too.
	Pending() int

	// Stuck describes a pending operation, for the message of a violation.
	Stuck() string

	// Operations returns the history, in the order in which the operations were
	// sent.
	Operations() []checker.Op
}

// Judge is an optional interface of a Workload for a state machine other than the log. It is the
// oracle of that state machine. Its method is called at the end of the run, when the cluster has
// recovered from all faults and all replicas are equal. It is not called if faults have provably
// destroyed a group, because it could not tell which of its findings that explains.
type Judge interface {
	Judge() []checker.Violation
}

// Lasting is an optional interface of a Workload. The load goes on for at least this time, also if the schedule
// ends earlier.
type Lasting interface {
	Lasts() time.Duration
}

// Ender is an optional interface of a Workload. Its method is called when the run is over, before the
// processes of the nodes are ended.
type Ender interface {
	End()
}

// NodeFollower is an optional interface of a Workload. After a node has joined or left the cluster,
// SetNodes is called with all present nodes.
type NodeFollower interface {
	SetNodes([]env.NodeID)
}

// Counter is an optional interface of a Workload. A workload implements it if its operations are
// not operations on a log. The method Operations then returns an empty list, so the method Counts
// must say how many operations there were.
type Counter interface {
	Counts() runs.OpCounts
}

// World gives a Workload access to the simulated cluster and to its clients.
type World struct{ c *Cluster }

// Scheduler returns the scheduler, for virtual time, timers and random numbers.
func (w World) Scheduler() *sim.Scheduler { return w.c.k }

// Spec returns the workload settings of the schedule.
func (w World) Spec() schedule.WorkloadSpec { return w.c.Schedule.Workload }

// Acknowledgeable reports whether the cluster must acknowledge writes to a partition. It returns
// false until the faults have ended. After that, it returns true if at least min.insync.replicas
// replicas are on healed nodes. There is one exception: it returns false for an unreplicated
// partition that is out of service because its disk was damaged.
func (w World) Acknowledgeable(partition int32) bool {
	return w.c.Acknowledgeable(w.c.GroupOf(partition))
}

// Topology returns the nodes and partitions.
func (w World) Topology() engine.Topology {
	t := w.c.topology
	if w.c.Schedule.Managed {
		for _, g := range w.c.Loaded {
			t.Partitions = append(t.Partitions, g.Part)
		}
	}
	return t
}

// Nodes returns the present nodes.
func (w World) Nodes() []env.NodeID {
	var nodes []env.NodeID
	for _, h := range w.c.present() {
		nodes = append(nodes, h.ID)
	}
	return nodes
}

// Call sends a request of a client to a node's engine over the client's links. invoke() runs on the
// node's event loop. It calls reply() at most once, with the size of the answer and a function
// deliver(), which hands the answer to the client. If the connection is refused or reset, failed()
// is called. If the request or the answer gets lost, neither deliver() nor failed() is called.
//
// Simulated machines share no memory. invoke() and deliver() must therefore copy the byte slices
// that they pass on.
func (w World) Call(client int, node env.NodeID, bytes int, invoke func(n *engine.Node, reply func(bytes int, deliver func())), failed func(error)) {
	w.c.call(client, node, bytes, invoke, failed)
}

// CallFor is like Call, and says in words what the client requests. It returns the Attempt that the observer of
// the run has got, or nil if there is no observer. The caller adds the answer with Attempt.Answers.
func (w World) CallFor(request string, client int, node env.NodeID, bytes int, invoke func(n *engine.Node, reply func(bytes int, deliver func())), failed func(error)) *runs.Attempt {
	a := w.c.call(client, node, bytes, invoke, failed)
	if a != nil {
		a.Request = request
	}
	return a
}

// Acknowledged must be called when a client receives a node's acknowledgement of a write to a
// partition. The measurement of a failover ends with this call.
func (w World) Acknowledged(partition int32, node env.NodeID) {
	w.c.judge.Outages.Acknowledged(w.c.GroupOf(partition), node, w.c.load.Operations)
}

// Judged adds to the number of checks that the report shows for an oracle. This number shows
// whether the oracle had anything to check. The parameter `oracle` is the name of the oracle, as in
// its violations.
func (w World) Judged(oracle string, checked uint64) { w.c.found.Count(oracle, checked) }

// Applied returns the log indexes of all applied entries with the given command,
// which was passed to engine.Propose. It only works for groups with a custom
// state machine.
func (w World) Applied(id env.GroupID, command []byte) []uint64 {
	return w.c.tracker.commandsOf(id).indexes[sumOf(command)]
}

// Machines returns the state machines of a group's replicas that are up, in the order of the
// topology. It returns none for an unreplicated partition. The caller must not change them, and may
// read them only at the end of the run.
func (w World) Machines(id env.GroupID) []machine.StateMachine {
	var out []machine.StateMachine
	for _, r := range w.c.Groups[id-1].Members {
		if r.Group.Unreplicated == nil && r.Host.Serves() {
			out = append(out, w.c.host(r.Host.ID).process.node.Machine(id))
		}
	}
	return out
}

// NewLogLoad returns the default workload.
func NewLogLoad(w World) Workload { return clients.NewLogLoad(clientView{w}) }

// Pace returns the pace at which all clients together begin the given number of operations per
// minute.
func (w World) Pace(perMinute int64) *clients.Pace {
	return clients.NewPace(w.c.k, w.Spec().Clients, perMinute)
}

// The methods below are for workloads that run a program on the machine of a node, as a program that
// embeds the node does.

// Boot returns which process of a node serves at the moment: 1 for the node's first one, and so on. It
// returns 0 if none serves. If `paused` is true, the machine does not execute anything.
func (w World) Boot(node env.NodeID) (boot uint64, paused bool) {
	h := w.c.hosts[node-1]
	if !h.Serves() {
		return 0, h.Paused()
	}
	return h.process.Incarnation, h.Paused()
}

// MachineTime returns how much time the monotonic clock of a node's machine has counted since the run began.
func (w World) MachineTime(node env.NodeID) time.Duration {
	return time.Duration(w.c.host(node).Local())
}

// MachineClocks reports whether the schedule lets programs read that clock: see Schedule.MachineClocks.
func (w World) MachineClocks() bool { return w.c.Schedule.MachineClocks }

// Program calls f, which lets a program on the machine of a node run. Random numbers that the program reads
// from crypto/rand depend only on the seed, the node and the number `turn`.
func (w World) Program(node env.NodeID, turn uint64, f func()) {
	const programs = 1 << 32 // so the keys differ from those of the nodes' processes
	w.c.world.WithEntropy(sim.Mix(w.c.k.Seed(), uint64(node), programs), turn, f)
}

// Invoke runs f on the event loop of a node for a program on the same machine. It returns false if the node
// does not serve.
func (w World) Invoke(node env.NodeID, f func(n *engine.Node)) bool {
	h := w.c.hosts[node-1]
	if !h.Serves() {
		return false
	}
	p := h.process
	p.loop.Do(func() { f(p.node) })
	return true
}

// Violate reports a violation that a workload has found.
func (w World) Violate(oracle, message, details string) {
	w.c.found.ViolateWith(oracle, message, details)
}

// Observe reports a request of a program to the observer of the run. It returns the Attempt, to which the
// caller must add the answer, or nil if there is no observer. The parameter `client` is a number of the
// program, and `request` describes the request in words.
func (w World) Observe(client int, node env.NodeID, request string) *runs.Attempt {
	a := w.c.world.Attempt(client, node)
	if a != nil {
		a.Request = request
	}
	return a
}

// Healed reports whether the faults have ended for a node, so that it must work.
func (w World) Healed(node env.NodeID) bool { return w.c.host(node).InCore() }
