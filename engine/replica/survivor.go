package replica

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// A group of two voters cannot elect a leader once one of them is lost. But each of its commits needed both
// voters, so the survivor has every committed entry. It may therefore do alone what the next leader would have
// done: begin a term, remove the lost voter, and commit the whole log. Unlike a takeover, this continues the
// history of the group, and uses only entries that every version knows.
//
// The other voter does no harm if it still runs, because it can neither commit nor be elected without the
// survivor. But the two must not both go on alone. So the caller must know that the other one never will: its
// node has reported it as lost, or was removed from the cluster.
//
// Entries may also have been committed by other members than the two that the survivor knows:
//
//   - By later members. The change to them needed the survivor, so it is in the survivor's log. Outlive refuses a
//     log with a change that is not applied.
//   - By earlier members, because a leader uses a change only once it has applied it. That matters if the other
//     voter was alone before, and has promoted the survivor. See committedTogether.

// partner returns the only other voter, if no entry can be committed without this replica and that one. In a joint
// configuration, that counts only if it removes the other voter and leaves this one alone, as Outlive does. A crash may
// have come between its two entries.
func (r *Replica) partner() (other membership.Member, ok bool) {
	voters := slices.DeleteFunc(slices.Clone(r.members.Members), func(m membership.Member) bool { return m.Learner })
	if r.members.Joint() {
		if len(voters) != 1 || voters[0].ID != r.cfg.Self {
			return other, false
		}
		voters = r.members.Outgoing
	}
	self := slices.IndexFunc(voters, func(m membership.Member) bool { return m.ID == r.cfg.Self })
	if len(voters) != 2 || self < 0 {
		return other, false
	}
	return voters[1-self], true
}

// committedTogether reports whether this replica has applied an entry that a leader proposed while both voters had a
// vote. Both have stored that entry, and with it a commit index that covers the promotion. So the other voter has
// committed nothing alone after it. A promoted voter enters the in-sync set through such an entry, and may leave it
// through a later one. The entry that begins a joint configuration is one, too.
func (r *Replica) committedTogether() bool {
	set := r.insync.state
	return r.applied > 0 && (set.Contains(r.cfg.Self) || set.Version > r.members.Index || r.members.Joint())
}

// Survives returns the other voter if this replica has no leader, and could go on without that voter as far as its
// applied entries show.
func (r *Replica) Survives() (other membership.Member, ok bool) {
	if r.life.stage != serving || r.leader != 0 || r.install.phase != noSnapshot || !r.committedTogether() {
		return other, false
	}
	return r.partner()
}

// About reports whether the report is about the member m, and not a late one about an earlier replica of its node.
func (l *Lost) About(m membership.Member) bool {
	laterProcess := m.Disk != l.Disk || m.Incarnation < l.Incarnation
	return l.Node == m.Node && (l.Replica == m.ID || (l.Replica < m.ID && laterProcess))
}

// needsLostVoter reports whether this leader can commit nothing, because the other one of two voters is lost. It must
// then propose no change of the members, which would stay in its log and keep it from going on alone.
func (r *Replica) needsLostVoter(now time.Duration) bool {
	other, ok := r.partner()
	if !ok {
		return false
	}
	silent := now-r.insync.tracker.LastHeard(other.ID) > r.electionTimeout()/2
	return r.changes.reportOf(other.Node, other.ID) != nil || (silent && slices.Contains(r.targets().Lost, other.Node))
}

// ErrChanging means that the log has a change of the members which is not applied.
var ErrChanging = errors.New("replica: the members of the group may have changed")

// Outlive retires a replica for which Survives is true, and appends the entries that make it the only voter. If the
// other voter's node should get a new replica, `successor` is its report, and otherwise nil. The caller must open the
// replica again afterwards, also after an error.
func (r *Replica) Outlive(t *env.Task, successor *Lost) error {
	other, _ := r.partner()
	r.Retire()
	if err := r.checkUnapplied(t); err != nil {
		return err
	}
	changes, err := r.removalOf(other, successor)
	if err != nil {
		return err
	}
	term := r.term + 1
	index := r.lastIndex
	var entries []*raftpb.Entry
	for _, cc := range changes {
		kind, data, err := raftpb.MarshalConfChange(cc)
		if err != nil {
			return err
		}
		index++
		entries = append(entries, &raftpb.Entry{Term: new(term), Index: new(index), Type: &kind, Data: data})
	}
	r.trace(env.Event{Kind: env.EventSurvives, Term: term, Index: r.lastIndex, Peer: other.ID})
	r.cfg.Journal.Append(r.cfg.Group, journal.HardState{Term: term, Vote: r.cfg.Self, Commit: index}, entries, nil)
	return nil
}

// checkUnapplied returns an error if the entries that a retired replica has not applied cannot be read, or change the
// members.
func (r *Replica) checkUnapplied(t *env.Task) error {
	if r.applied == r.lastIndex {
		return nil
	}
	err := r.view.Replay(t, r.applied+1, r.lastIndex, func(e *raftpb.Entry) error {
		if e.GetType() != raftpb.EntryNormal {
			return ErrChanging
		}
		return nil
	})
	if r.life.stage != retired {
		return ErrFenced
	}
	return err
}

// removalOf returns the changes that remove the other voter.
func (r *Replica) removalOf(other membership.Member, successor *Lost) ([]*raftpb.ConfChangeV2, error) {
	if r.members.Joint() {
		return []*raftpb.ConfChangeV2{r.members.Leave()}, nil
	}
	first, err := r.members.Swap(nil, []env.ReplicaID{other.ID})
	if successor != nil {
		first, err = r.members.Replace(other.ID, successor.member())
	}
	return []*raftpb.ConfChangeV2{first, r.members.Leave()}, err
}
