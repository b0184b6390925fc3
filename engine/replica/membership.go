package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// ErrRemoved marks the error of a replica that its group has removed. The replica is out of service
// for good. Its node may ask for a new id.
var ErrRemoved = errors.New("replica: removed from its group")

// changes has the state that a leader needs to change the membership. It is not handed to the next
// leader. That leader finds the same membership, gets the same reports, and derives the next step
// itself.
type changes struct {
	reviewDue bool     // a tick has passed since the last review
	pending   uint64   // index of a proposed change that is not applied yet; 0 if there is none
	reports   []Lost   // the newest report of each node
	caughtUp  []streak // learners that keep up with the log
	exchange  exchange // the exchange of voters that the leader wants to propose

	lostSince time.Duration // since when the leader has wanted to remove a lost voter; 0 if there is none

	handOver bool // the next step would remove this leader, so it must hand over leadership first
	mark     mark
	markDue  bool // the leader must propose the mark, an empty entry (see removal.go)
}

// streak says since when a learner has kept up with the log without a break.
type streak struct {
	id    env.ReplicaID
	since time.Duration
}

// exchange describes a change that the leader wants to propose. After this change, the members on
// the nodes in `voters` are the only voters. The leader has wanted this since the time `since`.
type exchange struct {
	voters []env.NodeID
	since  time.Duration
}

// applyMembership applies a configuration change. A change that does not fit the present
// membership is skipped on all replicas, and raft does not get it.
func (r *Replica) applyMembership(e *raftpb.Entry) error {
	cc := &raftpb.ConfChangeV2{}
	if err := proto.Unmarshal(e.GetData(), cc); err != nil {
		return fmt.Errorf("entry %d: configuration change: %w", e.GetIndex(), err)
	}
	next, err := r.members.Apply(e.GetIndex(), cc)
	if err != nil {
		return nil //nolint:nilerr // all replicas skip this change
	}
	if r.rn != nil {
		cs := r.rn.ApplyConfChange(cc)
		if err := next.ConfState().Equivalent(cs); err != nil {
			return fmt.Errorf("entry %d: raft's configuration is not the group's: %w", e.GetIndex(), err)
		}
	}
	r.setMembers(next)
	return nil
}

// setMembers sets the membership of this replica, and updates everything that depends on it.
func (r *Replica) setMembers(next membership.State) {
	r.members = next
	r.noteActivity()
	state := keepVoters(r.insync.state, next)
	r.insync.setMembers(state, next)
	r.leases.reconfigured(r)
	r.forgetRoutes()
	r.lent.leaveToCollector() // messages to a new member may still use the memory of old commands
	r.reported.changed = true // tell the host, because it shows the members to users
	r.traceMembers()
	r.sendGrants()
}

// keepVoters removes from the in-sync set all replicas that are not voters of the newest
// configuration.
func keepVoters(state isr.State, m membership.State) isr.State {
	voters, _ := splitIDs(m.Members)
	for _, id := range state.Members {
		if !slices.Contains(voters, id) {
			state = state.Without(id, max(state.Version, m.Index))
		}
	}
	return state
}

// setMembers stores the in-sync set that results from a change of the membership, and makes a
// leader track the new members.
func (s *insync) setMembers(state isr.State, m membership.State) {
	s.state, s.reviewDue = state, true
	if s.tracker != nil {
		voters, learners := splitIDs(m.Members)
		s.tracker.SetFollowers(voters, learners)
	}
}

func splitIDs(members []membership.Member) (voters, learners []env.ReplicaID) {
	voters = slices.Grow(voters, len(members))
	for _, m := range members {
		if m.Learner {
			learners = append(learners, m.ID)
		} else {
			voters = append(voters, m.ID)
		}
	}
	return voters, learners
}

func (r *Replica) traceMembers() {
	e := env.Event{Kind: env.EventMembers, Index: r.members.Index, Term: r.term}
	e.Voters, e.Learners = splitIDs(r.members.Members)
	e.Outgoing, _ = splitIDs(r.members.Outgoing)
	r.trace(e)
}

// removed reports whether the group has removed this replica. A removed replica is not a member.
// But a new replica is not a member either, until it has applied the change that adds it. The ids
// tell them apart: only the id of a removed replica is lower than members.Next.
func (r *Replica) removed() bool {
	_, member := r.members.Member(r.cfg.Self)
	return !member && r.cfg.Self < r.members.Next
}

// fenceDurably fences the replica and records this in the journal, so that it stays fenced after a
// restart.
func (r *Replica) fenceDurably(err error) {
	r.cfg.Journal.Fence(r.cfg.Group, err)
	r.Fence(err)
}

// electionTimeout returns the minimum election timeout. Raft campaigns only if no message of the
// leader has arrived for at least this time.
func (r *Replica) electionTimeout() time.Duration {
	return time.Duration(r.cfg.ElectionTicks) * r.cfg.Tick
}

// reviewMembership proposes the next change of the membership, if one is needed. It must be called
// only by a leader that has committed an entry of its own term, which flushLeader checks. Otherwise
// two leaders could change the membership from different starting points. This bug in section 4.1
// of the raft dissertation was found in 2015, and the raft library does not prevent it.
func (r *Replica) reviewMembership(now time.Duration) {
	c := &r.changes
	r.forgetFinished(now)
	if c.pending > r.applied || r.needsLostVoter(now) {
		return
	}
	cc := r.nextChange(now)
	if c.handOver {
		c.handOver = false
		r.TransferAway(func(env.NodeID) bool { return false })
	}
	if cc == nil || r.rn == nil {
		return
	}
	kind, data, err := raftpb.MarshalConfChange(cc)
	if err != nil {
		panic("a configuration change does not encode: " + err.Error())
	}
	rd, err := r.proposeEntries([]*raftpb.Entry{{Type: &kind, Data: data}})
	if err != nil {
		return // the next tick tries again
	}
	if e := rd.Entries[len(rd.Entries)-1]; e.GetType() == kind {
		c.pending = e.GetIndex()
	}
	r.ready(rd)
}

// caughtUp reports whether a learner has kept up for an election timeout and has all committed
// entries. A learner that lags must not become a voter. If a quorum needed this learner, new
// entries could not be committed until it had caught up.
func (r *Replica) caughtUp(now time.Duration, id env.ReplicaID) bool {
	c := &r.changes
	at := slices.IndexFunc(c.caughtUp, func(s streak) bool { return s.id == id })
	wait := r.electionTimeout()
	keepsUp := now-r.insync.tracker.CaughtUp(id) <= wait
	switch {
	case keepsUp && at < 0:
		c.caughtUp = append(c.caughtUp, streak{id: id, since: now})
		return false
	case !keepsUp && at >= 0:
		c.caughtUp = slices.Delete(c.caughtUp, at, at+1)
		return false
	case !keepsUp:
		return false
	default:
		return now-c.caughtUp[at].since >= wait && r.insync.matchOf(id) >= r.commit
	}
}

// keptUpFor returns for how long a learner has kept up without a break.
func (r *Replica) keptUpFor(now time.Duration, id env.ReplicaID) time.Duration {
	at := slices.IndexFunc(r.changes.caughtUp, func(s streak) bool { return s.id == id })
	if at < 0 {
		return 0
	}
	return now - r.changes.caughtUp[at].since
}

// exchangePlanned returns the time at which the leader began to plan that the members on the given
// nodes become the only voters.
func (c *changes) exchangePlanned(now time.Duration, voters []env.NodeID) time.Duration {
	if !slices.Equal(c.exchange.voters, voters) {
		c.exchange = exchange{voters: slices.Clone(voters), since: now}
	}
	return c.exchange.since
}

// enoughRespond reports whether the leader may propose a change after which only the members on the
// given nodes are voters. If a majority of these future voters were down, the group could commit
// nothing after the change until they were back, not even a change to other voters.
//
// So a majority of the future voters must be in sync. But a member that has failed still counts as
// in sync for a while. So each member of this majority must also have had the whole log at some
// time after `planned`, when the leader began to plan the change. Since that may be long ago, it must
// also have answered within the last election timeout.
func (r *Replica) enoughRespond(now, planned time.Duration, voters []env.NodeID) bool {
	respond := 0
	least := max(planned, now-r.cfg.ISRLag)
	for _, m := range r.members.Members {
		answers := r.insync.tracker.CaughtUp(m.ID) > least && now-r.insync.tracker.LastHeard(m.ID) <= r.electionTimeout()
		if slices.Contains(voters, m.Node) && (m.ID == r.cfg.Self || answers) {
			respond++
		}
	}
	return respond > len(voters)/2
}

func (c *changes) stopLeading() { *c = changes{} }

// Membership returns the membership that is applied on this replica.
func (r *Replica) Membership() membership.State { return r.members }

// Behind reports whether the member on a node lacks entries that are applied here. The result has a
// meaning only on a leader.
func (r *Replica) Behind(node env.NodeID) bool {
	m, ok := r.members.OnNode(node)
	return ok && r.insync.matchOf(m.ID) < r.applied
}
