package replica

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

var (
	// ErrNotInSync means that the node has no in-sync voter of the group, so it cannot become the
	// leader.
	ErrNotInSync = errors.New("replica: the node has no in-sync voter of the group")
	// ErrSilent means that the node has an in-sync voter of the group, but that this voter does not
	// answer the leader at present, or is still getting a snapshot.
	ErrSilent = errors.New("replica: the node's voter does not answer the leader")
)

// TransferAway starts to hand over leadership to the in-sync voter with the longest durable log. It
// ignores voters that do not answer or get a snapshot, and voters on nodes for which the function `avoid` returns
// true. If no voter is left, nothing happens.
//
// From then on, proposals are refused (ErrTransferring), but reads are still answered. The leader first
// finishes its proposals (see Finishing). Raft gives up the transfer itself after an election timeout.
func (r *Replica) TransferAway(avoid func(env.NodeID) bool) {
	if r.CheckLeader() != nil {
		return
	}
	if to, _ := r.successor(r.candidates(), avoid); to != 0 {
		r.handOver(to, "to another node")
	}
}

// Successors yields the nodes among which TransferAway chooses.
func (r *Replica) Successors() iter.Seq[env.NodeID] {
	return func(yield func(env.NodeID) bool) {
		if !r.Leading() {
			return
		}
		for _, id := range r.candidates() {
			if id != r.cfg.Self && r.insync.matchOf(id) > 0 && r.mayTakeOver(id) && !yield(r.members.Node(id)) {
				return
			}
		}
	}
}

// KeepsUp reports whether the member on a node acknowledges entries quickly, and whether it has all committed ones.
func (r *Replica) KeepsUp(node env.NodeID) (quick, complete bool) {
	m, ok := r.members.OnNode(node)
	if !ok || r.insync.tracker == nil {
		return false, false
	}
	return r.insync.tracker.Quick(r.now(), m.ID, r.electionTimeout()/2), r.insync.matchOf(m.ID) >= r.commit
}

// TransferTo starts to hand over leadership to the member on a node. It returns nil if it has
// started the transfer, or if the leader already is on that node. ErrNotInSync and ErrSilent mean that
// the member on that node cannot take over now.
func (r *Replica) TransferTo(node env.NodeID) error {
	if err := r.CheckLeader(); err != nil {
		return err
	}
	m, ok := r.members.OnNode(node)
	switch {
	case m.ID == r.cfg.Self:
		return nil
	case !ok, !slices.Contains(r.insync.inForce, m.ID):
		return fmt.Errorf("%w: group %d, node %d; in sync are nodes %v", ErrNotInSync, r.cfg.Group, node, r.InSync(nil))
	case !r.mayTakeOver(m.ID):
		return fmt.Errorf("%w: group %d, node %d", ErrSilent, r.cfg.Group, node)
	}
	r.handOver(m.ID, "on request")
	return nil
}

// finishing is a hand-over that waits for the answers to earlier proposals. Raft waits only until the successor has
// their entries. A leader that was deposed then could not tell its clients whether they are committed.
type finishing struct {
	to    env.ReplicaID // 0 if no hand-over waits
	until time.Duration
}

// finishTimeouts is how many election timeouts a hand-over waits for proposals.
const finishTimeouts = 3

// Finishing reports whether a hand-over waits for the answers to earlier proposals. That takes at most three election
// timeouts.
func (r *Replica) Finishing() bool { return r.finishing.to != 0 }

// handOver refuses further proposals, and starts the transfer when the earlier ones are answered.
func (r *Replica) handOver(to env.ReplicaID, why string) {
	r.noteActivity()
	r.traceTransfer(to, why)
	switch {
	case r.Finishing():
		r.finishing.to = to
	case r.waitingProposals() == 0 || r.transferring():
		r.transfer(to)
	default:
		r.finishing = finishing{to: to, until: r.now() + finishTimeouts*r.electionTimeout()}
		r.sharing.on, r.sharing.handsOver = false, true
	}
}

func (r *Replica) traceTransfer(to env.ReplicaID, why string) {
	r.trace(env.Event{Kind: env.EventTransfer, Term: r.term, Peer: to, Text: why})
}

// finishHandOver is called at each Flush of a leader.
func (r *Replica) finishHandOver(now time.Duration) {
	f := r.finishing
	if f.to == 0 || (r.waitingProposals() > 0 && now < f.until) {
		return
	}
	r.finishing = finishing{}
	if r.mayTakeOver(f.to) {
		r.transfer(f.to)
	}
}

// transfer lets raft hand over the leadership.
func (r *Replica) transfer(to env.ReplicaID) {
	r.finishing = finishing{}
	r.noteActivity()
	r.sharing.on = false
	r.sharing.handsOver = true
	r.guard(func() {
		if r.rn.BasicStatus().LeadTransferee != uint64(to) { // otherwise raft goes on with the earlier transfer
			r.askUntil = r.now() + time.Duration(r.elections.every())*r.electionTimeout()/2
		}
		r.rn.TransferLeader(uint64(to))
		r.requestFlush()
	})
}

// repeatHandOver asks the successor again to campaign. Raft asks only once, but the request may be lost, and a
// successor ignores it shortly after a restart. The leader would then refuse all writes until raft gives up the
// transfer. A successor that already campaigns is in a later term, and ignores the repetition.
//
// The repetitions end halfway to raft's deadline. After that deadline the leader appends entries again, and a
// successor that campaigned then would depose the leader without being able to win.
func (r *Replica) repeatHandOver(now time.Duration) {
	if now >= r.askUntil {
		return
	}
	to := r.rn.BasicStatus().LeadTransferee
	if to != 0 && r.insync.matchOf(env.ReplicaID(to)) == r.lastIndex {
		r.askToCampaign(env.ReplicaID(to))
	}
}

// mayTakeOver reports whether a transfer to a follower can succeed before raft gives it up. A follower that needs a
// snapshot may still count as in sync, but it needs an unknown time, during which the leader could write nothing.
func (r *Replica) mayTakeOver(id env.ReplicaID) bool {
	return r.answers(id) && !r.needsSnapshot(id)
}

// answers reports whether a follower has answered this leader recently. If a follower does not
// answer, a transfer to it fails, and the leader can write nothing until raft gives up the
// transfer. If the leader tried such transfers again and again, the group would be out of service
// for a long time.
func (r *Replica) answers(id env.ReplicaID) bool {
	s := &r.insync
	if s.tracker == nil {
		return true // this replica has just become the leader
	}
	heard := s.tracker.LastHeard(id)
	// The leader starts no transfer to a follower that has been silent for longer than this limit.
	// Raft gives up a transfer after one election timeout, and the limit is shorter than that. So
	// if a transfer fails because the follower was cut off, the follower has been silent for too
	// long by then, and the leader does not choose the same follower again.
	limit := time.Duration(r.elections.every()) * r.electionTimeout() * 3 / 4
	if r.Quiescent() || s.wasQuiescent {
		// The replicas of a quiescent group send no heartbeats. Only their nodes do, and the time between
		// two of these heartbeats (beats) may be longer than an election timeout.
		heard = max(heard, r.cfg.Idle.groups.Fresh(r.members.Node(id)))
		limit = max(limit, 3*r.cfg.Idle.cfg.BeatEvery)
	}
	return r.now()-heard <= limit
}

func (r *Replica) transferring() bool { return r.Finishing() || r.rn.BasicStatus().LeadTransferee != 0 }

// successor returns which of the given voters has the longest durable log, and the last index of that log.
// It ignores voters that may not take over, and voters on nodes for which the function `avoid` returns
// true. Nodes for which Config.LowPriority is true come last.
func (r *Replica) successor(ids []env.ReplicaID, avoid func(env.NodeID) bool) (best env.ReplicaID, most uint64) {
	bestIsLow := false
	for _, id := range ids {
		match := r.insync.matchOf(id)
		node := r.members.Node(id)
		if id == r.cfg.Self || match == 0 || !r.mayTakeOver(id) || (avoid != nil && avoid(node)) {
			continue
		}
		low := r.cfg.LowPriority != nil && r.cfg.LowPriority(node)
		if best == 0 || (bestIsLow && !low) || (low == bestIsLow && match > most) {
			best, most = id, match
			bestIsLow = low
		}
	}
	return best, most
}

// candidates returns the in-sync set. Before a leader has committed an entry in its term, it does not
// know this set, and any voter may be the successor. This is safe, because raft waits until the
// successor has the whole log.
func (r *Replica) candidates() []env.ReplicaID {
	if len(r.insync.inForce) > 0 {
		return r.insync.inForce
	}
	voters, _ := splitIDs(r.members.Members)
	return voters
}

// yieldIfDiskStalls hands over leadership if a write of this node's journal takes too long and
// another member has more durable entries than this one. That member must also have a much faster
// disk. Otherwise, nodes that share one slow disk would hand over to each other again and again,
// and each transfer interrupts the service.
func (r *Replica) yieldIfDiskStalls(now time.Duration) {
	waited := r.cfg.Journal.WriteAge()
	if r.cfg.StallAfter == 0 || now < r.yieldAt || waited < r.cfg.StallAfter {
		return
	}
	// The in-sync set cannot grow while this replica applies nothing, so voters that have caught up count, too.
	voters, _ := splitIDs(r.members.Members)
	voters = slices.DeleteFunc(voters, func(id env.ReplicaID) bool {
		return !slices.Contains(r.candidates(), id) && !slices.Contains(r.insync.wanted, id)
	})
	to, durable := r.successor(voters, func(node env.NodeID) bool {
		m, _ := r.members.OnNode(node)
		return r.insync.tracker == nil || r.insync.tracker.Took(m.ID) > waited/2
	})
	if durable <= r.insync.matchOf(r.cfg.Self) {
		return
	}
	r.yieldAt = now + 2*r.electionTimeout() // the transfer has ended by that time
	r.leases.revoke(r, "the disk stalls")
	r.traceTransfer(to, "the disk stalls")
	r.transfer(to)
}
