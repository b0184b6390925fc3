package replica

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// If a group has lost its quorum for good, the last resort is a takeover: one replica continues as
// the only voter, with everything that its disk has. Raft is not involved, and the node does not
// serve in the meantime. The steps are:
//
//	ReadAll   opens the state machine and applies the entries that are known to be committed,
//	          as Recover does
//	ReadRest  applies all other entries of the log
//	TakeOver  makes a checkpoint in which this node is the only voter, and lets the log in the
//	          journal continue after this checkpoint, under a new replica id
//
// All entries are applied, even those that are not known to be committed. The group may have
// acknowledged them to clients, and this replica may not have learned of that. Entries that were
// never acknowledged may be applied, too, because their clients were told that the outcome is
// unknown.
//
// The other members may still be alive, and must not interfere with the new group. So its log
// continues at an index, a term and a replica id that the old members cannot have reached. The new
// group ignores raft messages from old members, and tells them that they were removed. The logs of
// the old members end before the new log begins. So an old member that comes back always gets a
// snapshot. The term comes from the clock (takeover_term.go), and the replica id from the term. So both
// differ between two takeovers from the same state.
const (
	takeOverBits = 40      // low bits of an index, which count entries; the higher bits count takeovers
	takeOverIDs  = 1 << 20 // a takeover raises the replica id by at least this, beyond the ids of old members
)

// Takeovers returns how many takeovers a group has had. The high bits of an index in the group's log
// count the takeovers before that index.
func Takeovers(index uint64) int { return int(index >> takeOverBits) }

// precedesTakeOver reports whether a replica was a member before the last takeover. Such old
// members must stop before they elect a leader among themselves. So if an old member sends a
// message, every member of the new group tells it to stop.
//
// Other removed replicas must not stop while the group may still need their votes. Only the leader
// knows when that time is over, so only the leader tells them to stop.
func (r *Replica) precedesTakeOver(id env.ReplicaID) bool {
	return id != 0 && id+takeOverIDs <= r.cfg.Self && Takeovers(r.applied) > 0
}

// Copy describes the state of the group that ReadAll has found on this node's disk.
type Copy struct {
	// Unsure is the number of entries after the last one that is known to be committed.
	Unsure uint64
	// Behind is true if the replica was not in the in-sync set, so it may lack acknowledged
	// entries.
	Behind bool
	// Begun is true if an earlier call of TakeOver was interrupted. The state machine then already
	// has everything that the earlier call applied.
	Begun bool
	// Damage is the reason why the journal's entries cannot be used. The state machine may then
	// lack entries after its last checkpoint. If Damage is nil, all entries can be used.
	Damage error
}

// ReadAll opens the state machine and applies the entries that are known to be committed. Then it
// calls the function `unsure` for each later command of the state machine, without applying it.
//
// A takeover calls ReadAll instead of Recover. ReadAll makes only those changes to the disk that
// Recover would make, too.
//
// If the replica is fenced, its journal is probably damaged, so ReadAll does not use the entries.
// If the caller knows that the replica was fenced for another reason, it sets `silenced` to true,
// and ReadAll uses the entries.
//
// If ReadAll returns an error, this node has no state with which the group could continue.
func (r *Replica) ReadAll(t *env.Task, rec journal.Recovered, silenced bool, unsure func(command []byte)) (Copy, error) {
	if rec.Blank {
		return Copy{}, rec.Fenced
	}
	r.takeOverAt = r.now() + TakeOverPause
	checkpoint, err := env.AwaitResult(t, r.machine.Open)
	if err != nil {
		return Copy{}, fmt.Errorf("machine: %w", err)
	}
	m, err := decodeMeta(checkpoint.Meta)
	if err != nil {
		return Copy{}, err
	}
	r.insync.state, r.members = m.insync, m.members
	r.term, r.applied = max(rec.HardState.Term, rec.LastTerm, checkpoint.Term), checkpoint.Index
	r.lastIndex = r.applied
	if Takeovers(checkpoint.Index) > Takeovers(rec.Last) {
		return Copy{Begun: true}, nil
	}
	if rec.Fenced != nil && !silenced {
		return Copy{Damage: rec.Fenced}, nil
	}
	if rec.Fenced == nil { // a fenced journal accepts no changes
		rec = r.catchUpJournal(t, rec, checkpoint)
	}
	if err := checkRecovered(rec, checkpoint); err != nil {
		return Copy{Damage: err}, nil
	}
	r.commit, r.lastIndex = max(rec.HardState.Commit, checkpoint.Index), rec.Last
	if err = r.replay(t); err == nil {
		err = r.readUnsure(t, unsure)
	}
	if err != nil {
		r.lastIndex = r.applied
		return Copy{Damage: err}, nil
	}
	_, member := r.members.Member(rec.Replica)
	// If the log ends with the replica's removal from the set, it lacked nothing then. A clean stop leaves such a log.
	behind := member && !r.insync.state.Contains(rec.Replica) && r.insync.state.Version != rec.Last
	return Copy{Unsure: rec.Last - r.applied, Behind: behind}, nil
}

// readUnsure calls f for each command of the state machine that is not known to be committed.
func (r *Replica) readUnsure(t *env.Task, f func(command []byte)) error {
	if r.lastIndex == r.applied {
		return nil
	}
	return r.view.Replay(t, r.applied+1, r.lastIndex, func(e *raftpb.Entry) error {
		if data := e.GetData(); e.GetType() == raftpb.EntryNormal && len(data) > 0 && data[0] == commandMachine {
			f(data[1:])
		}
		return nil
	})
}

// ReadRest applies the entries that ReadAll has not applied. If it returns an error, some of the
// last entries are not applied.
func (r *Replica) ReadRest(t *env.Task) error {
	r.commit = r.lastIndex
	return r.replay(t)
}

// Sole describes the group after a takeover. The group's only voter is on this node.
type Sole struct {
	Node env.NodeID
	// Learners are the nodes that get a new replica. Each of these replicas begins as a learner,
	// and becomes a voter when it has caught up.
	Learners []env.NodeID
	// Commands are applied to the state machine before the group continues.
	Commands [][]byte
	// Term and Index are those that the group has reached elsewhere. It continues above them, and above its own.
	Term, Index uint64
	// Reason is the error that the journal stores for this node's old replica when TakeOver fences
	// that replica. The node continues with a new replica id.
	Reason error
	// Checkpointed, if set, is called when the new checkpoint is durable, and the journal still has the old replica.
	// The old entries are no longer needed then, but ReadAll would report an interrupted takeover.
	Checkpointed func()
}

// TakeOver makes this node the only voter of the group, as described by s. The result is durable
// when TakeOver returns. If the process ends earlier, the next process can call ReadAll and TakeOver
// again. After TakeOver, this Replica cannot be used any more. The next process must make a new one
// with the returned id. TakeOver first waits until TakeOverPause has passed since ReadAll.
func (r *Replica) TakeOver(t *env.Task, s Sole) (env.ReplicaID, error) {
	term, err := r.nextTerm(t, s.Term)
	if err != nil {
		return 0, err
	}
	index := (max(r.applied, s.Index)>>takeOverBits + 1) << takeOverBits
	id := max(r.members.Next+takeOverIDs, r.cfg.Self+1+takeOverIDs, env.ReplicaID(term)*takeOverIDs)
	j := r.cfg.Journal
	err = catchPanic(func() error {
		r.machine.Apply(machine.Entry{Index: index, Term: term})
		for _, c := range s.Commands {
			index++
			if result := r.machine.Apply(machine.Entry{Index: index, Term: term, Data: c}); result.Err != nil {
				return result.Err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	members := membership.State{Index: index, Next: id + 1, Members: []membership.Member{{
		ID: id, Node: s.Node, Disk: j.Disk(), Incarnation: j.Incarnation(),
	}}}
	for _, node := range s.Learners {
		members.Members = append(members.Members, membership.Member{ID: members.Next, Node: node, Learner: true})
		members.Next++
	}
	state := meta{isr.State{Version: index, Members: []env.ReplicaID{id}}, members}
	checkpoint, err := env.AwaitResult(t, func(done func(machine.Checkpoint, error)) { r.machine.Checkpoint(state.encode(), done) })
	if err != nil {
		return 0, fmt.Errorf("checkpoint: %w", err)
	}
	if s.Checkpointed != nil {
		s.Checkpointed()
	}
	return id, r.restartAs(t, id, checkpoint, s.Reason)
}

// nextTerm returns a term above all that the group has had, here or elsewhere.
func (r *Replica) nextTerm(t *env.Task, elsewhere uint64) (uint64, error) {
	if wait := r.takeOverAt - r.now(); wait > 0 {
		t.Sleep(r.env.Clock, wait)
	}
	return termAfter(max(r.term, elsewhere), r.env.Clock.Wall())
}

// RaiseTerm is called instead of TakeOver if this replica is the only voter already. It raises the term in the same
// way, because the directory may be an old copy, and changes nothing else.
func (r *Replica) RaiseTerm(t *env.Task) error {
	term, err := r.nextTerm(t, 0)
	if err != nil {
		return err
	}
	j, g := r.cfg.Journal, r.cfg.Group
	state := journal.HardState{Term: term, Commit: j.Group(g).HardState.Commit}
	t.Await(func(done func()) { j.Append(g, state, nil, done) })
	return nil
}

// restartAs gives the replica a new id in the journal. The journal drops the replica's entries and
// continues after the checkpoint c.
func (r *Replica) restartAs(t *env.Task, id env.ReplicaID, c machine.Checkpoint, reason error) (err error) {
	j := r.cfg.Journal
	g := r.cfg.Group
	j.Fence(g, reason)
	t.Await(func(done func()) { j.Drained(g, done) })
	t.Await(func(done func()) {
		if err = j.Adopt(g, id, c.ID, c.Index, c.Term, done); err != nil {
			done()
		}
	})
	if err != nil {
		return err
	}
	r.storeFirstVote(t, id, c)
	return nil
}

func (r *Replica) storeFirstVote(t *env.Task, id env.ReplicaID, c machine.Checkpoint) {
	t.Await(func(done func()) {
		r.cfg.Journal.Append(r.cfg.Group, journal.HardState{Term: c.Term, Vote: id, Commit: c.Index}, nil, done)
	})
}

// completeTakeOver stores the term of a takeover if a crash has come between the last two steps of
// restartAs. Otherwise the replica would elect itself in a term below that of its checkpoint.
func (r *Replica) completeTakeOver(t *env.Task, rec journal.Recovered, c machine.Checkpoint) journal.Recovered {
	if rec.HardState.Term != 0 || Takeovers(c.Index) == 0 || r.members.Index != c.Index || !r.insync.state.Contains(r.cfg.Self) {
		return rec
	}
	r.storeFirstVote(t, r.cfg.Self, c)
	return r.cfg.Journal.Group(r.cfg.Group)
}

// ErrTakenOver is the reason why TakeOver fences the old replica. The journal stores this reason,
// with details.
var ErrTakenOver = errors.New("replica: the group continues with this copy only")
