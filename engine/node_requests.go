package engine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Execute, ReadIndex and FetchState serve requests to a user's own state machine on every node. A node
// that does not lead the group passes a request to the leader, and waits for the answer. A request is
// passed on at most once. If there is no answer, a command may have been executed.

// passedOn has the requests that this node has passed to leaders and that are not answered yet.
type passedOn struct {
	last    uint64   // id of the newest request; 0 if there was none
	waiting []passed // sorted by id
	// leaders has the leaders of groups, as far as answers have named them. It is used if this node has no
	// replica that knows the leader.
	leaders map[env.GroupID]env.NodeID
}

type passed struct {
	id       uint64
	group    env.GroupID
	to       env.NodeID
	sent     time.Duration
	deadline time.Duration
	awaits   uint64 // the index, if the request is one of AwaitIndex
	begun    []byte // the first pieces of a large answer
	done     func(ProposeResponse)
}

// Execute is like Propose, but may be called on every node. If ProposeResponse.Err is an error and
// Unknown is false, the caller may repeat the command.
func (n *Node) Execute(g env.GroupID, data []byte, timeout time.Duration, done func(ProposeResponse)) {
	if len(data) == 0 {
		done(ProposeResponse{Err: InvalidRecord})
		return
	}
	n.request(g, wire.Command, data, timeout, done)
}

// ReadIndex may be called on every node. ProposeResponse.Index is an index of the group's log. A
// replica that has applied the log up to this index has every write that was acknowledged before the
// call.
func (n *Node) ReadIndex(g env.GroupID, timeout time.Duration, done func(ProposeResponse)) {
	n.request(g, wire.Command, nil, timeout, done)
}

// FetchState may be called on every node, and is meant for nodes without a replica of the group. It gets
// the whole state from the leader, whose state machine must implement machine.Exporter. The state is in
// ProposeResponse.Result.Data, and has every write that was acknowledged before the call.
// ProposeResponse.Index is the last index that it includes. Only the controller has the state of the metadata
// group for this method: other nodes use ClusterBarrier and Cluster.
func (n *Node) FetchState(g env.GroupID, timeout time.Duration, done func(ProposeResponse)) {
	n.request(g, wire.WholeState, nil, timeout, done)
}

// request handles a command, or a read barrier if data is empty, or a request for the state.
func (n *Node) request(g env.GroupID, kind wire.RequestKind, data []byte, timeout time.Duration, done func(ProposeResponse)) {
	leader := n.leaderOf(g)
	switch {
	case !n.Ready():
		done(ProposeResponse{Err: NotLeaderOrFollower})
		return
	case leader == n.cfg.Node:
		n.serveRequest(n.cfg.Node, g, kind, data, timeout, done)
		return
	case leader == 0:
		done(ProposeResponse{Err: LeaderNotAvailable})
		return
	case len(n.passedOn.waiting) >= n.cfg.MaxWaiters:
		done(ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: leader})
		return
	case len(data) > n.cfg.MaxBatchBytes:
		done(ProposeResponse{Err: MessageTooLarge, Leader: leader})
		return
	}
	// Without a connection the request would be lost, and nobody could say whether it was executed.
	if !n.peers.Knows(leader, announce.Requests) || n.peers.IsDisconnected(leader) {
		n.passedOn.learnLeader(g, 0)
		done(ProposeResponse{Err: LeaderNotAvailable, Leader: leader})
		return
	}
	q := &n.passedOn
	if q.last == 0 {
		q.last = n.env.Entropy.Uint64() >> 1 // answers to an earlier process of this node must not match
	}
	q.last++
	now := n.env.Clock.Monotonic()
	timeout = min(orDefault(timeout, n.cfg.ProduceTimeout), maxWait)
	q.waiting = append(q.waiting, passed{id: q.last, group: g, to: leader, sent: now, deadline: now + timeout, done: done})
	n.Send(leader, wire.Message{Group: g, Control: &wire.Request{ID: q.last, Kind: kind, Timeout: timeout, Data: data}})
}

// knownLeader returns the node that leads a group according to this node's replica, or else to other nodes.
func (n *Node) knownLeader(g env.GroupID) (leader env.NodeID, known bool) {
	own := n.byGroup[g]
	if own != nil && own.serves() {
		return own.leader(), true
	}
	if leader := n.passedOn.leaders[g]; leader != 0 && leader != n.cfg.Node { // others may still take this node for the leader
		return leader, true
	}
	if own == nil && n.managed != nil && n.managed.current() != nil {
		l, known := n.managed.leadOf(g)
		return l.node, known
	}
	return 0, false
}

// leaderOf returns the node that leads a group, or 0 if none is known. If this node has no replica that
// serves, the result may also be another node with a replica. That node knows the leader.
func (n *Node) leaderOf(g env.GroupID) env.NodeID {
	if leader, known := n.knownLeader(g); known {
		return leader
	}
	var replicas []env.NodeID
	if n.managed != nil {
		s := n.managed.current()
		if s == nil {
			return 0
		}
		if p := s.Partition(g); p != nil {
			replicas = slices.Clone(p.Wish)
		}
	} else if i := slices.IndexFunc(n.cfg.Topology.Partitions, func(p Partition) bool { return p.Group == g }); i >= 0 {
		for _, r := range n.cfg.Topology.Partitions[i].Replicas {
			replicas = append(replicas, r.Node)
		}
	}
	replicas = slices.DeleteFunc(replicas, func(id env.NodeID) bool {
		return id == n.cfg.Node || n.peers.IsDisconnected(id)
	})
	if len(replicas) == 0 {
		return 0
	}
	return replicas[n.passedOn.last%uint64(len(replicas))]
}

// learnLeader notes what an answer says about the leader of a group.
func (q *passedOn) learnLeader(g env.GroupID, leader env.NodeID) {
	if q.leaders == nil {
		q.leaders = map[env.GroupID]env.NodeID{}
	}
	q.leaders[g] = leader
}

// serveRequest serves a request on the leader. It also handles a request that another node has passed
// on, although this node does not lead the group any more.
func (n *Node) serveRequest(from env.NodeID, g env.GroupID, kind wire.RequestKind, data []byte, timeout time.Duration, done func(ProposeResponse)) {
	p := n.byGroup[g]
	if p == nil {
		done(ProposeResponse{Err: NotLeaderOrFollower})
		return
	}
	if kind == wire.Hold {
		p.hold = hold{by: from, until: n.env.Clock.Monotonic() + timeout}
	}
	p.onceLeading(timeout, func() {
		switch {
		case kind == wire.AwaitIndex:
			p.serveAwait(data, timeout, done)
		case len(data) > 0 && p.held():
			done(ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: p.leader()})
		case len(data) > 0:
			n.Propose(g, data, timeout, done)
		case kind == wire.Command && n.Ready() && n.byGroup[g] == p:
			p.replica.ReadIndex(orDefault(timeout, n.cfg.ProduceTimeout), func(err error) {
				done(ProposeResponse{Err: readCodeOf(err), Leader: p.leader(), Index: p.replica.ReadableIndex()})
			})
		default:
			n.ReadBarrier(g, timeout, func(c Code) {
				r := ProposeResponse{Err: c, Leader: p.leader(), Index: p.replica.AppliedIndex()}
				if c == None && kind == wire.WholeState {
					p.export(r, done)
					p.endHold(from)
					return
				}
				done(r)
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

// receiveRequest serves a request that another node has passed on.
func (n *Node) receiveRequest(from env.NodeID, g env.GroupID, o *wire.Request) {
	kind := o.Kind
	switch {
	case kind == wire.NextPiece:
		n.sendPiece(from, g, o.ID, o.Position)
		return
	case kind == wire.Command && len(o.Data) > 0 && !n.peers.FirstArrival(from, o.ID):
		return // the first message is answered
	case kind == wire.WholeState && n.unsent.full():
		n.Send(from, wire.Message{Group: g, Control: &wire.Answer{
			ID: o.ID, Code: wire.Failed, ErrorCode: int32(ThrottlingQuotaExceeded), Leader: n.cfg.Node,
		}})
		return
	}
	n.serveRequest(from, g, kind, o.Data, o.Timeout, func(r ProposeResponse) {
		answer := &wire.Answer{ID: o.ID, Index: r.Index, Leader: r.Leader, Data: r.Result.Data}
		switch {
		case r.Err != None:
			answer.Code = wire.Failed
			answer.ErrorCode = int32(r.Err)
			answer.Unknown = r.Unknown
			answer.Data = nil
		case r.Result.Err != nil:
			answer.Code = wire.Failed
			answer.ResultBytes = int64(len(answer.Data))
			answer.Data = append(slices.Clip(answer.Data), r.Result.Err.Error()...)
		}
		if len(answer.Data) > n.answerPiece() {
			n.hold(from, answer)
			n.sendPiece(from, g, o.ID, 0)
			return
		}
		n.Send(from, wire.Message{Group: g, Control: answer})
	})
}

// receiveAnswer handles the answer to a request that this node has passed on.
func (n *Node) receiveAnswer(from env.NodeID, g env.GroupID, o *wire.Answer) {
	q := &n.passedOn
	i, found := slices.BinarySearchFunc(q.waiting, o.ID, func(p passed, id uint64) int { return cmp.Compare(p.id, id) })
	if !found {
		n.drop(drops.MessageLate, from)
		return // the request has timed out
	}
	data := slices.Clone(o.Data)
	if o.IsPiece() {
		var whole bool
		if data, whole = n.receivePiece(g, &q.waiting[i], o); !whole {
			return
		}
	}
	one := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	r := ProposeResponse{Index: o.Index, Leader: o.Leader}
	q.learnLeader(one.group, r.Leader)
	switch {
	case o.Code == wire.OK:
		r.Result.Data = data
	case o.ErrorCode == 0:
		result := data[:min(o.ResultBytes, int64(len(data)))]
		r.Result.Data, r.Result.Err = slices.Clip(result), errors.New(string(data[len(result):]))
	default:
		r.Err = Code(o.ErrorCode)
		r.Unknown = o.Unknown
	}
	r.Result.Offset = -1
	one.done(r)
}

// replacedAfter is how long a node still waits for the answer of a leader that was replaced. The answer may
// already be on its way.
const replacedAfter = 500 * time.Millisecond

// isLate reports whether a request that was passed on will probably get no answer: its time is over, or
// another node leads now.
func (n *Node) isLate(p passed, now time.Duration) bool {
	if now >= p.deadline || now < p.sent+replacedAfter {
		return now >= p.deadline
	}
	leader, _ := n.knownLeader(p.group)
	return leader != 0 && leader != p.to
}

// giveUpRequests answers the requests that were passed on and will get no answer, or are overdue.
func (n *Node) giveUpRequests(lost func(passed) bool) {
	if len(n.passedOn.waiting) == 0 {
		return
	}
	var given []passed
	n.passedOn.waiting = slices.DeleteFunc(n.passedOn.waiting, func(p passed) bool {
		if !lost(p) {
			return false
		}
		given = append(given, p)
		return true
	})
	for _, p := range given {
		n.passedOn.learnLeader(p.group, 0)
		p.done(ProposeResponse{Err: RequestTimedOut, Unknown: true})
	}
}
