package engine

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// A client that names its rack reads from a follower in this rack (KIP-392). It asks the leader first, which
// refers it to the follower. The follower serves what it has applied. That is committed, and its state machine
// has the same last stable offset and aborted transactions as the leader's had at this entry.
//
// Whatever a follower cannot serve, it leaves to the leader. Above all, it never answers OFFSET_OUT_OF_RANGE:
// sarama would stop reading, and librdkafka may reset its position.

const (
	// followerLag is how far a follower may be behind, or how long it may not have heard of the leader's node,
	// until it sends its readers back. A leader allows half of it, so that the two seldom disagree.
	followerLag = 2 * time.Second
	// commitWait is how long a fetch waits at a follower for an offset beyond the end of the log. The client may
	// have the offset from the leader, whose notice of the commit is still on its way.
	commitWait = 250 * time.Millisecond
	// returnsWithin is how long a client may need to return to the leader if it cannot read from the follower.
	// Clients pause after errors; librdkafka does so twice, for half a second each.
	returnsWithin = 3 * time.Second
	// maxReferrals limits the referrals that a partition remembers.
	maxReferrals = 16
)

// referral is a fetch that the leader has referred to a follower.
type referral struct {
	rack   string
	offset int64
	at     time.Duration
}

// refer answers a new fetch with the follower that should serve it, and reports whether there is one.
//
// The leader does not know every reason why a client cannot read from a follower, such as a damaged file or a
// refused connection. So if the same fetch comes again soon, the leader serves it, and the client makes progress.
func (p *partition) refer(f *fetch) bool {
	r, now := &f.request, p.node.env.Clock.Monotonic()
	if r.Rack == "" || p.replica == nil || p.node.inRack(p.node.cfg.Node, r.Rack) || p.checkFetch(r) != None {
		return false
	}
	p.referrals = slices.DeleteFunc(p.referrals, func(one referral) bool { return now-one.at > returnsWithin })
	if slices.ContainsFunc(p.referrals, func(one referral) bool { return one.offset == r.Offset && one.rack == r.Rack }) {
		return false
	}
	if f.referredTo = p.followerFor(r); f.referredTo == 0 {
		return false
	}
	if len(p.referrals) == maxReferrals {
		p.referrals = slices.Delete(p.referrals, 0, 1)
	}
	p.referrals = append(p.referrals, referral{r.Rack, r.Offset, now})
	p.answerFetch(f, None, nil)
	return true
}

// followerFor returns a follower in the client's rack that can serve it, or 0. If there are several, they
// share the partitions.
func (p *partition) followerFor(r *FetchRequest) env.NodeID {
	n, lag := p.node, p.readerLag()/2
	nodes := slices.DeleteFunc(p.replica.CloseFollowers(make([]env.NodeID, 0, 8), lag), func(id env.NodeID) bool {
		return !n.inRack(id, r.Rack) ||
			!n.peers.ConnectedAndHeardWithin(id, lag, n.env.Clock.Monotonic()) || !n.reachable(id, r)
	})
	if len(nodes) == 0 {
		return 0
	}
	return nodes[uint64(p.spec.Group)%uint64(len(nodes))]
}

func (p *partition) readerLag() time.Duration { return min(followerLag, p.lag()) }

// checkReader is like checkLeader, but also returns nil if this node may serve the fetch as a follower.
func (p *partition) checkReader(r *FetchRequest) error {
	err := p.checkLeader()
	if err != nil && p.asksFollower(r) && p.keepsUp() {
		return nil
	}
	return err
}

// keepsUp reports whether this replica is a follower whose log is recent enough for readers.
func (p *partition) keepsUp() bool {
	lag := p.readerLag()
	late := p.replica.AppliedIndex() < p.applyLag.index && p.node.env.Clock.Monotonic()-p.applyLag.since > lag
	return !late && p.serves() && !p.ended && p.replica.Follows() &&
		p.node.peers.ConnectedAndHeardWithin(p.leader(), lag, p.node.env.Clock.Monotonic())
}

// applyLag measures how long a follower takes to apply what its leader has committed. The in-sync set does
// not tell a follower that it lags: the entry that removes it comes after the entries that it lacks.
type applyLag struct {
	index uint64        // a commit index of the leader
	since time.Duration // when this node learned of it
}

// noteApplyLag is called for each raft message, even if there is no room for its entries. It ignores
// heartbeats, whose commit index is never beyond the log of the receiver.
func (p *partition) noteApplyLag(from env.NodeID, m *raftpb.Message, now time.Duration) {
	index, applied := m.GetSnapshot().GetMetadata().GetIndex(), p.replica.AppliedIndex()
	if m.GetType() == raftpb.MsgApp {
		index = m.GetCommit()
	}
	if index > applied && applied >= p.applyLag.index && from == p.replica.Leader() {
		p.applyLag = applyLag{index, now}
	}
}

// asksFollower reports whether a fetch comes from this node's rack, and this node has a replica that does not lead.
func (p *partition) asksFollower(r *FetchRequest) bool {
	return r.Rack != "" && !r.Linearizable && p.replica != nil && p.checkLeader() != nil && p.node.inRack(p.node.cfg.Node, r.Rack)
}

// awaitCommit makes a fetch wait for an offset that this follower does not have yet, and then sends it back.
// The fetch does not join its group: it could only end with an error, whenever another partition has records.
func (p *partition) awaitCommit(f *fetch) {
	now := p.node.env.Clock.Monotonic()
	if f.deadline = min(f.deadline, now+commitWait); now >= f.deadline || len(p.fetches.waiting) >= p.node.cfg.MaxWaiters {
		p.answerFetch(f, NotLeaderOrFollower, nil)
		return
	}
	p.fetches.waiting = append(p.fetches.waiting, f)
	p.node.needTicks(p)
}

// followerCode returns the code that a follower answers instead of the given one.
func followerCode(code Code) Code {
	if code == OffsetOutOfRange || code == KafkaStorageError || code == UnknownTopicOrPartition {
		return NotLeaderOrFollower
	}
	return code
}

// wayBack returns the node at which a client should go on after this node has refused its fetch, or 0. If there is
// a newer leader epoch, the client is left to find it. Otherwise it may stay here until it is told another node:
// franz-go does so at the follower in its rack, and librdkafka at a former leader if two changes of leader reach it
// at once.
func (n *Node) wayBack(r *FetchRequest, a *FetchResponse) env.NodeID {
	switch {
	case a.Err != NotLeaderOrFollower || r.LeaderEpoch < max(a.LeaderEpoch, 0):
		return 0
	case r.LeaderEpoch == a.LeaderEpoch && a.Leader != 0 && a.Leader != n.cfg.Node:
		return a.Leader
	case r.Rack == "" || !n.inRack(n.cfg.Node, r.Rack):
		return 0
	}
	// This node does not know the leader. A replica in another rack leads, or names the leader, or makes the
	// client pause, so the client does not go round in circles.
	for _, id := range n.placedOn(r.Topic, r.Partition) {
		if !n.inRack(id, r.Rack) && n.reachable(id, r) {
			return id
		}
	}
	return 0
}

// placedOn returns the nodes that should have the replicas of a partition.
func (n *Node) placedOn(topic string, number int32) (nodes []env.NodeID) {
	spec := n.lookUp(topic, number)
	if spec == nil {
		return nil
	}
	if n.managed != nil {
		return n.managed.current().Partition(spec.Group).Targets
	}
	for _, one := range spec.Replicas {
		nodes = append(nodes, one.Node)
	}
	return nodes
}

func (n *Node) inRack(id env.NodeID, rack string) bool {
	return slices.ContainsFunc(n.nodes(), func(one NodeInfo) bool { return one.ID == id && one.Rack == rack })
}

// reachable reports whether the client of a fetch can learn the address of a node.
func (n *Node) reachable(id env.NodeID, r *FetchRequest) bool {
	address, _ := n.guide.ListenerAddress(r.Listener, id)
	return address != ""
}
