package engine

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Every node takes requests for a user's own state machine. Its forwarder brings them to serveRequest on the leader.

func (n *Node) forwarderEnv() forwarderEnv {
	return forwarderEnv{
		self:           n.cfg.Node,
		maxWaiting:     n.cfg.MaxWaiters,
		maxDataBytes:   n.cfg.MaxBatchBytes,
		defaultTimeout: n.cfg.ProduceTimeout,
		clock:          n.env.Clock,
		entropy:        n.env.Entropy,
		peers:          n.peers,
		dropped:        &n.dropped,
		ready:          n.Ready,
		send:           n.Send,
		knownLeader:    n.knownLeader,
		replicaNodes:   n.replicaNodes,
		serve:          n.serveRequest,
	}
}

// Execute is like Propose, but may be called on every node. If ProposeResponse.Err is an error and
// Unknown is false, the caller may repeat the command.
func (n *Node) Execute(g env.GroupID, data []byte, timeout time.Duration, done func(ProposeResponse)) {
	if len(data) == 0 {
		done(ProposeResponse{Err: InvalidRecord})
		return
	}
	n.forwarder.request(g, wire.Request{Kind: wire.Command, Timeout: timeout, Data: data}, done)
}

// ReadIndex may be called on every node. ProposeResponse.Index is an index of the group's log. A
// replica that has applied the log up to this index has every write that was acknowledged before the
// call.
func (n *Node) ReadIndex(g env.GroupID, timeout time.Duration, done func(ProposeResponse)) {
	n.forwarder.request(g, wire.Request{Kind: wire.Command, Timeout: timeout}, done)
}

// FetchState may be called on every node, and is meant for nodes without a replica of the group. It gets
// the whole state from the leader, whose state machine must implement machine.Exporter. The state is in
// ProposeResponse.Result.Data, and has every write that was acknowledged before the call.
// ProposeResponse.Index is the last index that it includes. Only the controller has the state of the metadata
// group for this method: other nodes use ClusterBarrier and Cluster.
func (n *Node) FetchState(g env.GroupID, timeout time.Duration, done func(ProposeResponse)) {
	n.forwarder.request(g, wire.Request{Kind: wire.WholeState, Timeout: timeout}, done)
}

// knownLeader returns the node that leads a group according to this node's replica, or else to the hint, or else to
// the reports of leaders.
func (n *Node) knownLeader(g env.GroupID, hint env.NodeID) (leader env.NodeID, known bool) {
	own := n.byGroup[g]
	if own != nil && own.serves() {
		return own.leader(), true
	}
	if hint != 0 && hint != n.cfg.Node { // others may still take this node for the leader
		return hint, true
	}
	if own == nil && n.managed != nil && n.managed.current() != nil {
		l, known := n.managed.leadOf(g)
		return l.node, known
	}
	return 0, false
}

// replicaNodes returns the nodes on which the metadata or the topology places a group, in a new slice.
func (n *Node) replicaNodes(g env.GroupID) (nodes []env.NodeID) {
	if n.managed != nil {
		if s := n.managed.current(); s != nil {
			if p := s.Partition(g); p != nil {
				return slices.Clone(p.Targets)
			}
		}
		return nil
	}
	all := n.cfg.Topology.Partitions
	if i := slices.IndexFunc(all, func(p Partition) bool { return p.Group == g }); i >= 0 {
		for _, r := range all[i].Replicas {
			nodes = append(nodes, r.Node)
		}
	}
	return nodes
}

// serveRequest serves a request on the leader. It also handles a request that another node has passed
// on, although this node does not lead the group any more.
func (n *Node) serveRequest(from env.NodeID, g env.GroupID, r wire.Request, done func(ProposeResponse)) {
	p := n.byGroup[g]
	if p == nil {
		done(ProposeResponse{Err: NotLeaderOrFollower})
		return
	}
	if r.Kind == wire.Hold {
		p.hold = hold{by: from, until: n.env.Clock.Monotonic() + r.Timeout}
	}
	p.onceLeading(r.Timeout, func() {
		switch {
		case r.Kind == wire.AwaitIndex:
			p.serveAwait(r.Data, r.Timeout, done)
		case len(r.Data) > 0 && p.held():
			done(ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: p.leader()})
		case len(r.Data) > 0:
			n.Propose(g, r.Data, r.Timeout, done)
		case r.Kind == wire.Command && n.Ready() && n.byGroup[g] == p:
			p.replica.ReadIndex(orDefault(r.Timeout, n.cfg.ProduceTimeout), func(err error) {
				done(ProposeResponse{Err: readCodeOf(err), Leader: p.leader(), Index: p.replica.ReadableIndex()})
			})
		default:
			n.ReadBarrier(g, r.Timeout, func(c Code) {
				response := ProposeResponse{Err: c, Leader: p.leader(), Index: p.replica.AppliedIndex()}
				if c == None && r.Kind == wire.WholeState {
					p.export(response, done)
					p.endHold(from)
					return
				}
				done(response)
			})
		}
	})
}

// export adds the state after the last applied entry to the response.
func (p *partition) export(r ProposeResponse, done func(ProposeResponse)) {
	m, ok := p.machine.(machine.Exporter)
	if !ok {
		r.Result.Err = errors.New("this state machine cannot send its state to other nodes")
		done(r)
		return
	}
	m.Export(func(state machine.Result) {
		r.Result = state
		done(r)
	})
}
