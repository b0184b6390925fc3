package replica

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Idle manages the quiescent replicas of one node. Package quiet decides which replicas are
// quiescent, and explains why each of them wakes in time. Idle carries out these decisions. It also
// exchanges heartbeats with the other nodes. These heartbeats are called beats.
type Idle struct {
	Dropped *drops.Counts // counts the heartbeats that cannot be decoded; may be nil

	env       env.Env
	cfg       quiet.Config
	groups    *quiet.Groups
	replicaOf func(env.GroupID) *Replica
	send      func(to env.NodeID, m wire.Message)

	// nodes lists the nodes to which this node sends heartbeats (beats), in ascending order. Another
	// node is added when it sends a beat to this one, or when a replica on this node needs to know
	// whether the other node is up.
	nodes  []env.NodeID
	beatAt time.Duration

	byGroup   map[env.GroupID]*Replica // the quiescent replicas by group
	quiescent []*Replica               // the same replicas; quiescence.place is the index in this list
	woken     []*Replica               // replicas that have woken since the last call of Woken
	nextVisit int                      // index of the next replica that the method `visit` checks

	dropAt time.Duration // when the next absent member must leave an in-sync set; 0 if none

	followers []quiet.Follower // memory that the method `offer` reuses

	awakeReplicas int // number of replicas that were awake at the present tick of the node
	nodeTicks     int // number of ticks since the node started
	pace          int // a replica without work takes part in every pace-th tick (tick_pace.go)

	shared sharedLists
}

// Life returns the number that identifies a process in the heartbeats between nodes
// (quiet.Config.Life). It is different after each start of a node.
func Life(disk, incarnation uint64) uint64 { return max(disk+incarnation, 1) }

// NewIdle returns the Idle that manages the quiescent replicas of a node. The function `find`
// returns the replica of a group on this node, or nil if there is none. The function `send` is
// Host.Send.
func NewIdle(e env.Env, cfg quiet.Config, find func(env.GroupID) *Replica, send func(env.NodeID, wire.Message)) *Idle {
	i := &Idle{env: e, cfg: cfg, replicaOf: find, send: send, byGroup: map[env.GroupID]*Replica{}, pace: 1}
	i.groups = quiet.New(cfg, quietHost{i})
	return i
}

// QuiescentCount returns the number of quiescent replicas on the node.
func (i *Idle) QuiescentCount() int { return len(i.quiescent) }

// Tick must be called at each tick of the node, after Replica.Tick was called for the node's
// replicas. These earlier calls count the replicas that are awake.
func (i *Idle) Tick() {
	now := i.env.Clock.Monotonic()
	i.sendShared(now)
	i.setPace()
	i.groups.Tick(now)
	if now >= i.beatAt {
		i.beatAt = max(i.beatAt+i.cfg.BeatEvery, now)
		for _, node := range i.nodes {
			i.beat(now, node)
		}
	}
	for _, node := range i.nodes {
		i.wakeBeforeLag(node, now-i.groups.Fresh(node))
	}
	if i.dropAt != 0 && now >= i.dropAt {
		i.wakeToDropMembers(now)
	}
	i.visit(now)
}

// wakeToDropMembers wakes each quiescent leader that must now remove a member from the in-sync set,
// because the node of this member is down.
func (i *Idle) wakeToDropMembers(now time.Duration) {
	i.dropAt = 0
	for _, r := range slices.Backward(i.quiescent) { // backwards, because waking removes replicas
		switch {
		case r == nil || r.quiescence.dropAt == 0:
		case now >= r.quiescence.dropAt:
			r.noteActivity()
		default:
			i.setDropAt(r.quiescence.dropAt)
		}
	}
}

func (i *Idle) setDropAt(at time.Duration) {
	if i.dropAt == 0 || at < i.dropAt {
		i.dropAt = at
	}
}

// wakeBeforeLag wakes the quiescent leaders whose groups have a member on a silent node. They must
// be awake in time to remove this member from the in-sync set. If ISRLag is short, package quiet
// alone would wake them too late.
func (i *Idle) wakeBeforeLag(node env.NodeID, silent time.Duration) {
	if silent < 3*i.cfg.BeatEvery || !i.groups.Up(node) {
		return
	}
	for _, r := range slices.Backward(i.quiescent) { // backwards, because waking removes replicas
		if r == nil || r.role != env.Leader || silent <= r.cfg.ISRLag/2 {
			continue
		}
		if _, member := r.members.OnNode(node); member {
			r.noteActivity()
		}
	}
}

// Receive handles a heartbeat of another node. The process that sent the beat is
// identified by the parameters `disk` and `incarnation`.
func (i *Idle) Receive(from env.NodeID, disk, incarnation uint64, o *wire.Beat) {
	b, err := quiet.Decode(o.Data)
	if err != nil {
		i.Dropped.Add(drops.MessageMalformed, uint64(from))
		return // another version of the program has sent the heartbeat
	}
	i.addNode(from)
	now, up := i.env.Clock.Monotonic(), i.groups.Up(from)
	answer := i.groups.Receive(now, from, Life(disk, incarnation), &b)
	if !up && i.groups.Up(from) {
		i.wakeForReturned(from)
	}
	if answer {
		i.beat(now, from)
	}
}

// wakeForReturned is called when a node that was down answers again. If a quiescent group has a
// member on that node, wakeForReturned wakes the group's leader in two cases:
//
//   - The member is not in the in-sync set. It may lack entries, and a learner cannot ask for them
//     by a campaign. The leader adds a voter to the set when the voter has caught up.
//   - A member of the in-sync set was down when the group became quiescent. The leader does not
//     remember which member was down, so it may have been this voter. The leader keeps the voter in
//     the set if the voter catches up in time.
func (i *Idle) wakeForReturned(node env.NodeID) {
	for _, r := range slices.Backward(i.quiescent) { // backwards, because waking removes replicas
		if r == nil || r.role != env.Leader {
			continue
		}
		if m, member := r.members.OnNode(node); member && (r.quiescence.dropAt != 0 || !r.insync.state.Contains(m.ID)) {
			r.noteActivity()
		}
	}
}

// PeerDown is called when the connection to a node has closed. It wakes the quiescent groups that
// this node shares with the other one. It must be called before Replica.PeerDown, so that the
// replicas are awake by then.
func (i *Idle) PeerDown(node env.NodeID) { i.groups.PeerDown(i.env.Clock.Monotonic(), node) }

// Forget removes a node that has left the cluster.
func (i *Idle) Forget(node env.NodeID) {
	i.groups.Forget(node)
	i.nodes = slices.DeleteFunc(i.nodes, func(n env.NodeID) bool { return n == node })
	i.shared.peers = slices.DeleteFunc(i.shared.peers, func(p *sharedPeer) bool { return p.node == node })
}

func (i *Idle) addNode(node env.NodeID) {
	if at, known := slices.BinarySearch(i.nodes, node); !known {
		i.nodes = slices.Insert(i.nodes, at, node)
	}
}

func (i *Idle) beat(now time.Duration, to env.NodeID) {
	b := i.groups.Beat(now, to)
	i.send(to, wire.Message{Control: &wire.Beat{Data: b.Append(make([]byte, 0, 64))}})
}

// visitEvery is the number of ticks in which each quiescent replica is checked once. The check is a
// safety net: normally, an event wakes the replica at once. If a bug prevents that, the check
// limits the delay.
const visitEvery = 200

func (i *Idle) visit(now time.Duration) {
	for range (len(i.quiescent) + visitEvery - 1) / visitEvery {
		if i.nextVisit >= len(i.quiescent) {
			i.nextVisit = 0
		}
		if i.nextVisit == len(i.quiescent) {
			return
		}
		r := i.quiescent[i.nextVisit]
		i.nextVisit++
		if r.role == env.Leader && r.hasWork() || r.checkpoints.retryAt != 0 && now >= r.checkpoints.retryAt {
			r.noteActivity()
		}
	}
}

// offer makes the group of the leader r quiesce, and returns true. If package quiet does not permit
// that, it returns false.
func (i *Idle) offer(now time.Duration, r *Replica) bool {
	l := r.leaderState(i.followers[:0])
	i.followers = l.Followers
	if !i.cfg.MayRest(now, l) {
		return false
	}
	if !i.groups.Offer(now, r.cfg.Group, l) {
		return false
	}
	i.add(r)
	for _, m := range r.members.Members {
		if !r.nodeUp(m) && r.insync.state.Contains(m.ID) {
			at := r.leavesInSyncAt(m.ID)
			if r.quiescence.dropAt == 0 || at < r.quiescence.dropAt {
				r.quiescence.dropAt = at
			}
			i.setDropAt(at)
		}
	}
	return true
}

func (i *Idle) add(r *Replica) {
	become(r, &r.quiescence.activity, quiescent)
	r.quiescence.place, r.quiescence.dropAt = len(i.quiescent), 0
	i.quiescent = append(i.quiescent, r)
	i.byGroup[r.cfg.Group] = r
	r.trace(env.Event{Kind: env.EventQuiet, Term: r.term, Peer: r.leader, Index: r.lastIndex})
}

func (i *Idle) remove(r *Replica) {
	last := i.quiescent[len(i.quiescent)-1]
	i.quiescent[r.quiescence.place], last.quiescence.place = last, r.quiescence.place
	i.quiescent[len(i.quiescent)-1] = nil
	i.quiescent = i.quiescent[:len(i.quiescent)-1]
	delete(i.byGroup, r.cfg.Group)
	become(r, &r.quiescence.activity, active)
	i.woken = append(i.woken, r)
}

// Woken returns the replicas that have woken since the last call. The node must let them tick
// again. The slice is valid until the next replica wakes.
func (i *Idle) Woken() []*Replica {
	woken := i.woken
	i.woken = i.woken[:0]
	return woken
}

// quietHost implements quiet.Host for Idle. It is a separate type, so that Idle does not export the
// methods of quiet.Host.
type quietHost struct{ idle *Idle }

// Rest implements quiet.Host.
func (h quietHost) Rest(from env.NodeID, g quiet.Grant) bool {
	r := h.idle.replicaOf(g.Group)
	if r == nil || r.Quiescent() || r.rn == nil || r.role != env.Follower || !g.Fits(from, r.followerState()) {
		return false
	}
	h.idle.add(r)
	return true
}

// Wake implements quiet.Host.
func (h quietHost) Wake(g env.GroupID, _ env.NodeID, why quiet.Reason) {
	if r := h.idle.byGroup[g]; r != nil {
		h.idle.remove(r)
		r.resumeTicks(why)
	}
}
