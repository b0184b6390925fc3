package replica

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/ship"
)

// Replica is one member of a raft group. All its methods run on the event loop.
type Replica struct {
	cfg        Config
	env        env.Env
	tracesSums bool          // the tracer wants the checksums of entries
	rn         *raft.RawNode // nil while raft does not run
	view       *journal.View
	machine    machine.StateMachine
	log        logMachine // the state machine, if it is a log
	borrows    bool       // the state machine keeps no reference to the data of applied entries

	sharer machine.Sharer    // the state machine, if other goroutines use its state
	held   []*raftpb.Message // committed entries that wait for the sharer
	resume func()            // applyHeld, allocated once

	life lifecycle
	raftState
	sharing    sharing
	entryBytes uint64 // moving average of the sizes of entries
	reported   reported
	flushAsked bool
	expected   int64 // bytes of received entries for which the journal keeps room until the next Flush

	members   membership.State // membership as of the last applied entry
	changes   changes
	departure departure
	routes    []route // where to reach new replicas that are not in `members` yet

	insync    insync
	proposals proposals
	lent      lent    // commands whose memory is shared with raft
	waiters   waiters // proposals that are not answered yet
	reads     reads
	leases    leases

	readQuorum readQuorum

	checkpoints checkpoints
	sendings    sendings      // snapshots that this leader sends to other members
	unsent      []ship.Ref    // snapshots that raft has asked for, and whose messages are not sent yet
	advancedAt  time.Duration // when a snapshot that this replica sends last made progress; 0 if none has
	commitWait  commitWait
	notices     commitNotices
	install     install // snapshot that this replica gets from the leader

	unobtainable unobtainable

	campaign   campaigning
	elections  electionPace
	yieldAt    time.Duration // time from which yieldIfDiskStalls may act again
	finishing  finishing
	askUntil   time.Duration // time at which repeatHandOver stops asking the successor
	quiescence quiescence
	comparison comparison
	stop       stop
	takeOverAt time.Duration // time before which TakeOver does not read the wall clock
}

// logMachine has the additional methods of a state machine that is a log.
type logMachine interface {
	EndOffset() int64
	// Backlog returns how many applied bytes are not written to the disk yet.
	Backlog() int64
}

// New returns a replica that does nothing until Recover has succeeded.
func New(cfg Config) *Replica {
	r := &Replica{
		cfg: cfg, env: cfg.Env, tracesSums: env.Summed(cfg.Env.Tracer), view: cfg.Journal.View(cfg.Group), machine: cfg.Machine,
		members: membership.Genesis(cfg.Genesis),
	}
	r.log, _ = cfg.Machine.(logMachine)
	r.comparison.machine, _ = cfg.Machine.(machine.Comparer)
	r.sharer, _ = cfg.Machine.(machine.Sharer)
	r.resume = r.applyHeld
	_, r.borrows = cfg.Machine.(machine.Borrower)
	// The context of a ReadIndex round is its number. It must be unique, even if the node restarts
	// or opens the replica again. So the numbers start at a value that is made from two counters:
	// the upper half of the incarnation counts the restarts, and Opens counts the replicas of this
	// group that this process has opened before.
	r.reads.sequence = cfg.Journal.Incarnation()>>32<<32 | cfg.Opens<<20
	return r
}

// Group returns the id of the raft group.
func (r *Replica) Group() env.GroupID { return r.cfg.Group }

// Self returns the id of this replica.
func (r *Replica) Self() env.ReplicaID { return r.cfg.Self }

// Machine returns the state machine.
func (r *Replica) Machine() machine.StateMachine { return r.machine }

// Term returns raft's current term on this replica, which is Kafka's leader epoch.
func (r *Replica) Term() uint64 { return r.term }

// AppliedIndex returns the index of the last entry that is applied on this replica.
func (r *Replica) AppliedIndex() uint64 { return r.applied }

// UpToDate reports whether every entry of this replica's log is applied, and no proposed command
// waits to be appended to the log.
func (r *Replica) UpToDate() bool { return r.applied == r.lastIndex && len(r.proposals.queued) == 0 }

// Unused reports whether the replica has no entry of any leader, knows no leader, and does not wait for votes.
func (r *Replica) Unused() bool {
	if r.rn == nil || r.life.fenced != nil || r.Leader() != 0 || r.role == env.Candidate {
		return false
	}
	term, err := r.view.Term(r.lastIndex)
	return err == nil && term == 0
}

// Fenced returns the reason why the replica was fenced, or nil if it was not.
func (r *Replica) Fenced() error { return r.life.fenced }

// CheckpointSoon requests a checkpoint. The checkpoint begins at the end of this turn of the event
// loop, or later if the state machine is busy with another task.
func (r *Replica) CheckpointSoon() {
	r.checkpoints.due = true
	r.requestFlush()
}

// Busy reports whether the state machine is making a checkpoint or restoring a snapshot. The state
// machine must not be closed or opened again before this task has ended.
func (r *Replica) Busy() bool { return r.checkpoints.task != noTask }

// Leader returns the node of the leader, or 0 if this replica knows of none.
func (r *Replica) Leader() env.NodeID { return r.nodeOf(r.leader) }

// LeaderOfTerm returns the node that has led in this replica's term, even if the replica misses it now. It returns 0 if the
// replica has not heard of one since it was opened.
func (r *Replica) LeaderOfTerm() env.NodeID { return r.nodeOf(r.termLeader) }

// LeaderSilentFor returns for how long the replica has got no message and no shared heartbeat of its leader.
// Requests for a pre-vote do not count, because their sender has ceased to lead.
func (r *Replica) LeaderSilentFor() time.Duration { return r.now() - r.leaderHeardAt }

// Leading reports whether this replica is the leader and has applied an entry of its own term.
func (r *Replica) Leading() bool { return r.CheckLeader() == nil }

// CheckLeader returns nil if this replica can serve requests that need a leader. Otherwise it
// returns the reason why not.
func (r *Replica) CheckLeader() error {
	switch {
	case r.life.fenced != nil:
		return r.outOfService()
	case r.rn == nil || r.role != env.Leader:
		return ErrNotLeader
	case r.readyTerm != r.term:
		return ErrNotReady
	default:
		return nil
	}
}

// outOfService returns the error for requests to a fenced replica. It is ErrNotLeader if the group has
// removed the replica, or if this disk has no replica of the group yet. Otherwise it is ErrFenced.
func (r *Replica) outOfService() error {
	if errors.Is(r.life.fenced, ErrRemoved) || errors.Is(r.life.fenced, journal.ErrBlank) {
		return ErrNotLeader
	}
	return ErrFenced
}

// Current reports whether this replica has a leader and has applied an entry of the current
// term. It has then applied all entries that were committed in earlier terms.
func (r *Replica) Current() bool {
	return r.life.fenced == nil && r.leader != 0 && r.readyTerm == r.term
}

// InSync appends the nodes of the in-sync set to dst. A leader leaves out a follower as soon as it
// lags. Other replicas only know the set that is recorded in the log. A lagging follower is removed
// from that set later.
func (r *Replica) InSync(dst []env.NodeID) []env.NodeID {
	members := r.insync.state.Members
	if r.Leading() {
		members = r.insync.inForce
	}
	dst = slices.Grow(dst, len(members))
	for _, id := range members {
		dst = append(dst, r.members.Node(id))
	}
	return dst
}

// ReplicatedInSync returns the in-sync set that the log contains. It is the same on all replicas
// that have applied the same entries. The caller must not modify the slice Members of the result,
// because the replica still uses it.
func (r *Replica) ReplicatedInSync() isr.State { return r.insync.state }

func (r *Replica) now() time.Duration { return r.env.Clock.Monotonic() }

// trace sends an event to the tracer, with the ids of the group and of this replica.
func (r *Replica) trace(e env.Event) {
	e.Group, e.Replica = r.cfg.Group, r.cfg.Self
	r.env.Tracer.Trace(e)
}
