package story

import (
	"slices"
	"sort"

	"github.com/lockstep-log/lockstep/checker"
)

// Replica is the state of one replica after an event, according to the events of its node.
type Replica struct {
	Group uint64
	Node  uint64
	ID    uint64
	// Alone means that the partition has only this copy and no raft group. Fields such as Last then
	// count records instead of entries.
	Alone bool

	Up     bool // its process runs and has recovered the replica
	Starts bool // its process runs and is recovering the replica
	Fenced string
	Role   checker.Role
	Leader uint64 // node of the leader that the replica knows, or 0
	Term   uint64
	Vote   uint64 // node that the replica voted for in Term, or 0

	Last      uint64 // last entry of the replica's log
	LastTerm  uint64 // term of the entry `Last`, or 0 if it is not known
	Durable   uint64 // last entry that the engine considers durable
	Committed uint64
	Applied   uint64
	InSync    []uint64 // the in-sync set, if the replica is the leader
}

// States has the state of all replicas after one event.
type States struct {
	replicas []*Replica // ordered by group and node
}

// Tracker keeps States up to date. Follow applies the next event.
type Tracker struct {
	States
	nodes map[replicaID]uint64
	group uint64 // group of the replica that the method Of returned last
	alone map[uint64]bool
}

// replicaID identifies a replica. Ids are only unique within a group.
type replicaID struct{ group, id uint64 }

// NewTracker returns the states before the first event of a story.
func NewTracker(s *Story) *Tracker {
	st := &Tracker{nodes: map[replicaID]uint64{}, alone: map[uint64]bool{}}
	for i := range s.Groups {
		g := &s.Groups[i]
		st.alone[g.ID] = g.Unreplicated
		for _, m := range g.Members {
			st.nodes[replicaID{g.ID, m.Replica}] = m.Node
		}
	}
	for i := range s.Events { // an event may name a replica before the replica's own first event
		if e := &s.Events[i].Engine; s.Events[i].Kind == OfNode && e.Replica != 0 {
			st.nodes[replicaID{e.Group, e.Replica}] = e.Node
		}
	}
	return st
}

// Of returns the replica of a group on a node. It adds one if there is none.
func (st *Tracker) Of(group, node uint64) *Replica {
	st.group = group
	at := sort.Search(len(st.replicas), func(i int) bool {
		r := st.replicas[i]
		return r.Group > group || r.Group == group && r.Node >= node
	})
	if at == len(st.replicas) || st.replicas[at].Group != group || st.replicas[at].Node != node {
		st.replicas = slices.Insert(st.replicas, at, &Replica{Group: group, Node: node, Alone: st.alone[group]})
	}
	return st.replicas[at]
}

// All returns the replicas that have had an event so far, by group and node. They must not be changed.
func (st *States) All() []*Replica { return st.replicas }

// NodeIn returns the node of a replica of a group, or 0.
func (st *Tracker) NodeIn(group, replica uint64) uint64 { return st.nodes[replicaID{group, replica}] }

// NodeOf returns the node of a replica, or 0. The replica must be in the group that was last passed
// to the method Of.
func (st *Tracker) NodeOf(replica uint64) uint64 { return st.NodeIn(st.group, replica) }

// Follow applies the next event.
func (st *Tracker) Follow(e *checker.Event) {
	if e.Kind == checker.EventCrashed || e.Kind == checker.EventDiskLost {
		for _, r := range st.replicas {
			if r.Node == e.Node {
				r.Up, r.Starts, r.Role, r.Leader, r.InSync = false, false, checker.Follower, 0, nil
			}
		}
	}
	if e.Group == 0 {
		return
	}
	r := st.Of(e.Group, e.Node)
	if e.Replica != 0 {
		r.ID = e.Replica
	}
	switch e.Kind {
	case checker.EventRecovered:
		*r = Replica{
			Group: r.Group, Node: r.Node, ID: r.ID, Alone: r.Alone, Up: true, Term: e.Term, Vote: st.NodeOf(e.Vote),
			Last: e.Last, Durable: e.Last, Committed: e.Index,
		}
	case checker.EventRole:
		if e.Term != r.Term {
			r.Vote = 0
		}
		r.Up, r.Starts, r.Role, r.Term, r.Leader = true, false, e.Role, e.Term, st.NodeOf(e.Peer)
		if e.Role != checker.Leader {
			r.InSync = nil
		}
	case checker.EventEntry:
		r.Last, r.LastTerm, r.Durable = e.Index, e.Term, min(r.Durable, e.Index-1)
	case checker.EventWritten:
		r.Starts = !r.Up
		switch {
		case e.First == 0 && e.Term < r.Term: // a slow disk has written the vote of an earlier term
		case e.First == 0:
			r.Vote = st.NodeOf(e.Vote)
		case r.Alone:
			r.Last = e.Last
		}
	case checker.EventPersisted:
		r.Starts = !r.Up
		if e.First != 0 {
			r.Durable = min(max(r.Durable, e.Last), max(r.Last, e.Last))
		}
	case checker.EventCommit:
		r.Committed = e.Index
	case checker.EventApply:
		r.Applied = e.Index
	case checker.EventSnapshot:
		r.Applied, r.Committed = e.Index, max(r.Committed, e.Index)
		r.Last, r.Durable = max(r.Last, e.Index), max(r.Durable, e.Index)
	case checker.EventISR:
		r.InSync = e.Set
	case checker.EventFenced:
		r.Fenced, r.Role = e.Text, checker.Follower
	case checker.EventReplica:
		r.Fenced = ""
	default: // the other events do not change these states
	}
}

// Walk calls the function `visit` for each event, in order. It passes a description of the event,
// and the state of all replicas after the event. The function must not keep the states, because the
// next event changes them.
func (s *Story) Walk(visit func(e *Event, text string, after *States)) {
	tell, after := s.narrator().Teller(s)
	for i := range s.Events {
		text := tell(&s.Events[i])
		visit(&s.Events[i], text, after)
	}
}

// StatesAt returns the state of all replicas after the event with this index.
func (s *Story) StatesAt(event int) []Replica {
	st := NewTracker(s)
	for i := range s.Events[:min(event+1, len(s.Events))] {
		if s.Events[i].Kind == OfNode {
			st.Follow(&s.Events[i].Engine)
		}
	}
	out := make([]Replica, len(st.replicas))
	for i, r := range st.replicas {
		out[i] = *r
	}
	return out
}

// IndexAt returns the index of the last event up to the given time, or -1 if there is none.
func (s *Story) IndexAt(ns int64) int {
	return sort.Search(len(s.Events), func(i int) bool { return s.Events[i].AtNs > ns }) - 1
}

// ClockAt returns how far the clocks of a node were ahead of the true time at the given time.
func (s *Story) ClockAt(node uint64, ns int64) (monotonicNs, wallNs int64) {
	for i := range s.Clocks {
		c := &s.Clocks[i]
		if c.AtNs > ns {
			break
		}
		if c.Node == node {
			monotonicNs, wallNs = c.MonotonicNs, c.WallNs
		}
	}
	return monotonicNs, wallNs
}
