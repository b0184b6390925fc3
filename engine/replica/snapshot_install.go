package replica

import (
	"errors"
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// installPhase is the progress of a snapshot that the leader has sent.
type installPhase uint8

const (
	noSnapshot installPhase = iota
	staging                 // the files are being fetched; raft does not know about the snapshot
	staged                  // all files are on this disk; raft has not accepted the snapshot yet
	installing              // raft has accepted the snapshot, and this replica is installing it
)

func (p installPhase) mayBecome(next phase) bool {
	switch next {
	case staging:
		return p != installing
	case staged:
		return p == staging
	case installing:
		return p == staged
	default:
		return true
	}
}

func (p installPhase) String() string {
	return [...]string{"no snapshot", "staging", "staged", "installing"}[p]
}

// install is the state of a snapshot that the leader has offered with a MsgSnap. The replica passes
// the MsgSnap to raft only when all files of the snapshot are on this disk. There are two reasons:
// raft cannot undo the installation, and the replica can do nothing else until the installation has
// ended.
type install struct {
	phase   installPhase
	round   int             // number of the present attempt; callbacks of earlier attempts are ignored
	ref     ship.Ref        // reference to the snapshot
	message *raftpb.Message // newest MsgSnap with this ref; nil once it was passed to raft
	from    env.NodeID      // node that sent the MsgSnap
	leader  env.ReplicaID
	files   *Staged
	inRaft  bool              // raft is processing the message
	queue   []*raftpb.Message // messages for the journal that wait until the installation has ended

	reportedAt    time.Duration
	reportedBytes int64 // bytes that had arrived at reportedAt

	// response is the acknowledgement of the last snapshot that was installed. It is nil if it need
	// not be repeated any more.
	response *raftpb.Message
}

// statusEvery is the time between two progress reports to the leader.
const statusEvery = time.Second

// NotInstalled is how the text of an EventSnapshotFailed begins if all files were staged, but the
// state machine could not install them. The simulator reports this as a bug, unless the disk is
// full or damaged.
const NotInstalled = "staged, and not installed: "

var errForeignSnapshot = errors.New("replica: not the snapshot that was offered")

// handleSnapshot handles a MsgSnap. If this replica does not need the snapshot, it passes the
// message to raft at once, and raft only answers it. Otherwise the files are fetched first.
func (r *Replica) handleSnapshot(from env.NodeID, m *raftpb.Message) {
	in := &r.install
	ref, err := ship.ParseRef(m.GetSnapshot().GetData())
	at := m.GetSnapshot().GetMetadata()
	if err != nil || ref.Group != r.cfg.Group || ref.Index != at.GetIndex() || ref.Term != at.GetTerm() ||
		m.GetTerm() < r.term || in.phase == installing {
		return // the leader gives up this snapshot after a while, and sends another
	}
	if term, err := r.view.Term(ref.Index); ref.Index <= r.commit || err == nil && term == ref.Term {
		r.step(env.ReplicaID(m.GetFrom()), m)
		return
	}
	switch {
	case in.phase == staged && ref == in.ref, in.phase == staging && ref == in.ref && from == in.from:
		in.message, in.from, in.leader = m, from, env.ReplicaID(m.GetFrom())
	case in.phase != noSnapshot && in.message != nil && m.GetTerm() == in.message.GetTerm() && ref.Index < in.ref.Index:
		// This message is late and is ignored: the same leader has already sent a newer snapshot.
	case r.unobtainable.pauses(m.GetTerm(), r.now()): // the leader repeats its offer
	default:
		r.stage(from, m, ref)
	}
}

// stage starts to fetch the files of a snapshot, and reuses files that an earlier attempt has
// fetched. If another node offers the same snapshot, the fetch continues from that node.
func (r *Replica) stage(from env.NodeID, m *raftpb.Message, ref ship.Ref) {
	in := &r.install
	in.round++
	become(r, &in.phase, staging)
	in.ref, in.message, in.from, in.files = ref, m, from, nil
	in.leader = env.ReplicaID(m.GetFrom())
	in.reportedAt = r.now() - statusEvery // the first bytes are reported at once, so that the leader keeps the files
	round := in.round
	r.cfg.Host.Stage(r, ref, from, r.afterComparing(func(files *Staged, err error) {
		r.guard(func() {
			if round == in.round {
				r.filesStaged(files, err)
				r.requestFlush()
			}
		})
	}))
}

func (r *Replica) filesStaged(files *Staged, err error) {
	in := &r.install
	if err == nil {
		if err = checkManifest(files.Manifest, in.message); err != nil {
			files.Discard()
		}
	}
	r.unobtainable.note(err, in.message.GetTerm(), r.now())
	if err != nil {
		r.trace(env.Event{Kind: env.EventSnapshotFailed, Index: in.ref.Index, Text: err.Error(), Cause: err})
		r.sendStatus(codeOf(err))
		r.endInstall()
		return
	}
	become(r, &in.phase, staged)
	in.files = files
}

// endInstall forgets the snapshot. It keeps the number of the attempt, so that late callbacks of
// earlier attempts are still recognized.
func (r *Replica) endInstall() {
	become(r, &r.install.phase, noSnapshot)
	r.install = install{round: r.install.round}
}

// codeOf returns the code that tells the leader why a snapshot failed.
func codeOf(err error) wire.Code {
	switch {
	case errors.Is(err, env.ErrNoSpace):
		return wire.Full
	case errors.Is(err, ship.ErrBusy):
		return wire.Busy
	default:
		return wire.Failed
	}
}

// checkManifest returns an error if the fetched files do not belong to the snapshot in the message.
func checkManifest(manifest machine.Manifest, offer *raftpb.Message) error {
	at, c := offer.GetSnapshot().GetMetadata(), manifest.Checkpoint
	m, err := decodeMeta(c.Meta)
	if err != nil {
		return err
	}
	if c.Index != at.GetIndex() || c.Term != at.GetTerm() {
		return fmt.Errorf("%w: it is at index %d, the offered one at %d", errForeignSnapshot, c.Index, at.GetIndex())
	}
	if err := m.members.ConfState().Equivalent(at.GetConfState()); err != nil {
		return fmt.Errorf("%w: %w", errForeignSnapshot, err)
	}
	return nil
}

// installStaged passes the MsgSnap of a staged snapshot to raft. If the state machine is making a
// checkpoint, or committed entries wait for it, the MsgSnap waits, too.
//
// If the leader's term is over, raft ignores the MsgSnap. The files are then kept for a MsgSnap of
// the next leader, unless the log reaches the snapshot's index before that.
func (r *Replica) installStaged() {
	in := &r.install
	if in.phase == staged && in.ref.Index <= r.commit {
		in.files.Discard()
		r.endInstall()
	}
	if in.phase != staged || in.message == nil || r.checkpoints.task == checkpointing || r.Holding() {
		return
	}
	m := in.message
	if complete := in.files.Complete; complete != nil && !complete() {
		r.stage(in.from, m, in.ref) // fetches only the missing files
		return
	}
	in.message, in.inRaft = nil, true
	r.step(env.ReplicaID(m.GetFrom()), m)
	r.drain()
	in.inRaft = false
}

// reportStaging tells the leader about progress, at most once a second (statusEvery). If no more
// bytes arrive while the files are being fetched, it sends nothing, and the leader gives up the
// snapshot after SnapshotTimeout. While the snapshot is being installed, it sends a report every
// second.
func (r *Replica) reportStaging(now time.Duration) {
	in := &r.install
	if in.phase != staging && in.phase != installing || now-in.reportedAt < statusEvery {
		return
	}
	if here := r.cfg.Host.StageProgress(r); here != in.reportedBytes || in.phase == installing {
		in.reportedAt = now
		in.reportedBytes = here
		r.sendStatus(wire.OK)
	}
}

func (r *Replica) sendStatus(code wire.Code) {
	in := &r.install
	if in.leader == 0 {
		return
	}
	r.sendControl(in.from, &wire.SnapshotStatus{
		From: r.cfg.Self, To: in.leader, Term: r.term, Index: in.ref.Index, Code: code, StagedBytes: in.reportedBytes,
	})
}

// installSnapshot installs the snapshot that raft has accepted. First the state machine replaces
// its state. Then the journal continues after the snapshot, and raft's responses are sent.
//
// If a crash interrupts the installation, Recover completes it. Recover recognizes this case
// because the checkpoint of the state machine is marked as installed, but the journal has no record
// of the snapshot.
func (r *Replica) installSnapshot(m *raftpb.Message) {
	in := &r.install
	if !in.inRaft || in.files == nil || m.GetSnapshot().GetMetadata().GetIndex() != in.ref.Index {
		panic(errForeignSnapshot)
	}
	become(r, &in.phase, installing)
	become(r, &r.checkpoints.task, restoring)
	r.machine.Restore(in.files.Manifest, in.files.Source, func(c machine.Checkpoint, err error) {
		become(r, &r.checkpoints.task, noTask)
		r.guard(func() { r.restored(m, c, err) })
	})
}

func (r *Replica) restored(m *raftpb.Message, c machine.Checkpoint, err error) {
	at := m.GetSnapshot().GetMetadata()
	if err == nil && (c.Index != at.GetIndex() || c.Term != at.GetTerm()) {
		err = fmt.Errorf("%w: the machine is at index %d, the snapshot at %d", ErrDamaged, c.Index, at.GetIndex())
	}
	var state meta
	if err == nil {
		state, err = decodeMeta(c.Meta)
	}
	if err != nil {
		r.trace(env.Event{Kind: env.EventSnapshotFailed, Index: at.GetIndex(), Text: NotInstalled + err.Error(), Cause: err})
		r.reopen()
		return
	}
	r.cfg.Journal.Restart(r.cfg.Group, hardStateOf(m), c.ID, c.Index, c.Term, func() {
		r.guard(func() { r.installed(m, c, state) })
	})
}

// installed ends the installation. The log then continues after the snapshot.
func (r *Replica) installed(m *raftpb.Message, c machine.Checkpoint, state meta) {
	in := &r.install
	r.applied, r.readyTerm, r.checkpoints.appliedBytes = c.Index, c.Term, 0
	r.commit, r.reported.commit = max(r.commit, c.Index), max(r.reported.commit, c.Index)
	r.view.SetApplied(c.Index)
	e := env.Event{Kind: env.EventSnapshot, Index: c.Index, Term: c.Term}
	e.File, e.Offset, e.Length = r.cfg.Journal.SpecialRecord(r.cfg.Group)
	r.trace(e)
	r.insync.state = state.insync
	r.setMembers(state.members)
	files, queue := in.files, in.queue
	r.endInstall()
	for _, response := range m.Responses {
		if response.GetType() == raftpb.MsgAppResp && response.GetTo() != uint64(r.cfg.Self) {
			in.response = response
		}
	}
	r.stored(m.Responses)
	for _, waiting := range queue {
		if r.rn != nil {
			r.store(waiting)
		}
	}
	r.traceCommit()
	files.Discard()
	r.requestFlush()
}

// repeatResponse is called for each message of another member, before raft gets it. The leader
// sends no entries until it knows that the snapshot is installed, and the acknowledgement may have
// been lost. So this replica repeats the acknowledgement after every heartbeat until entries
// arrive, or the commit index in a heartbeat shows that the leader has got it.
func (r *Replica) repeatResponse(m *raftpb.Message) {
	in, response := &r.install, r.install.response
	switch {
	case response == nil:
	case r.term != response.GetTerm(), m.GetType() == raftpb.MsgApp:
		in.response = nil
	case m.GetType() == raftpb.MsgHeartbeat && m.GetFrom() == response.GetTo():
		if m.GetCommit() >= response.GetIndex() {
			in.response = nil
			return
		}
		r.traceResponse(response)
		r.send(response)
	}
}

// reopen is called when the installation of a snapshot has failed. It asks the node to replace this
// Replica by a new one that recovers from the disk. This Replica cannot continue, because raft has
// already accepted the snapshot and cannot undo that.
func (r *Replica) reopen() {
	r.stopRaft(retired)
	r.leases.end()
	r.endQuiescence()
	r.abandon(ErrNotLeader)
	r.cfg.Host.Reopen(r)
}
