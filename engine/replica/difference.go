package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/varints"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Replicas differ if their digests do (compare.go), if a member has committed entries that the leader
// lacks, or if the leader's snapshot does not continue the state of a member. No replica can know
// which of them is right: a minority may have the acknowledged entries.
//
// If the state machine asks for it, the replica that finds the difference stops: it drops raft,
// writes the reason into a checkpoint, and tells the other nodes again and again. Their replicas do
// the same. Files and journal entries stay. An operator then chooses one replica, which takes over
// the group (takeover.go) and tells the others that they were removed.

// ErrDiffers marks the reason why a replica has stopped because the replicas of its group differ.
var ErrDiffers = errors.New("the replicas differ")

// stop is the state of a replica that has stopped because of a difference.
type stop struct {
	why    string // empty unless the replica has stopped
	saved  bool   // a checkpoint has the reason
	tellAt time.Duration
}

const (
	tellEvery    = time.Second
	maxStopBytes = 256
	// metaStopped begins the meta of a stopped replica's checkpoint. The replica's id, the length of
	// the reason (uvarints) and the reason follow, and then the meta of version metaVersion.
	metaStopped = 3
)

// Stopped reports whether the replica has stopped because the replicas of its group differ.
func (r *Replica) Stopped() bool { return r.stop.why != "" && r.life.stage == retired }

// Difference describes how the replicas of the group differ. It returns "" if no difference is known.
func (r *Replica) Difference() string {
	if r.Stopped() {
		return r.stop.why
	}
	if err := r.Fenced(); errors.Is(err, ErrContradiction) {
		return fmt.Sprintf("the state on node %d is out of service (%v)", r.members.Node(r.cfg.Self), err)
	}
	var nodes []string
	for _, node := range r.differing() {
		nodes = append(nodes, "node "+strconv.FormatUint(uint64(node), 10))
	}
	if nodes == nil {
		return ""
	}
	return fmt.Sprintf("the state on %s is not that of the leader, node %d", strings.Join(nodes, " and "), r.Leader())
}

func (r *Replica) differing() []env.NodeID {
	if r.comparison.term != r.term || r.leader == 0 {
		return nil
	}
	return r.comparison.differing
}

// Agreeing is like InSync, but leaves out replicas whose state differs from the leader's. This is
// the in-sync set that users see. Such replicas still count for acknowledgements, because their
// journals keep the entries, and the group could not go on without them.
func (r *Replica) Agreeing(dst []env.NodeID) []env.NodeID {
	if r.Stopped() {
		return dst
	}
	return slices.DeleteFunc(r.InSync(dst), func(node env.NodeID) bool { return slices.Contains(r.differing(), node) })
}

func (r *Replica) stopsOnDifference() bool {
	return r.compares() && r.comparison.machine.StopsOnDifference()
}

// stopForDifference takes the replica out of service until an operator has chosen a replica.
func (r *Replica) stopForDifference(why string) {
	r.stop = stop{why: why[:min(len(why), maxStopBytes)]}
	r.Retire()
	r.trace(env.Event{Kind: env.EventDiffers, Term: r.term, Index: r.applied, Text: r.stop.why})
	if r.cfg.Stopped != nil {
		r.cfg.Stopped()
	}
}

// contradicted is called on a replica that cannot follow its leader without giving up committed state.
func (r *Replica) contradicted(why string) {
	if r.stopsOnDifference() {
		r.stopForDifference(fmt.Sprintf("on node %d, %s", r.members.Node(r.cfg.Self), why))
		return
	}
	r.Fence(fmt.Errorf("%w: %s", ErrContradiction, why))
}

// isAhead reports whether a member acknowledges entries that this leader does not have. A member
// answers an append below its commit index with that index, so it has committed them. Raft would
// believe that the member has every entry that the leader appends up to there.
func (r *Replica) isAhead(m *raftpb.Message) bool {
	if m.GetType() != raftpb.MsgAppResp || m.GetReject() || r.role != env.Leader || m.GetTerm() != r.term || m.GetIndex() <= r.lastIndex {
		return false
	}
	member := env.ReplicaID(m.GetFrom())
	switch {
	case r.stopsOnDifference():
		r.stopForDifference(fmt.Sprintf("node %d has committed entry %d, but the log of its leader, node %d, ends with entry %d",
			r.nodeOf(member), m.GetIndex(), r.Leader(), r.lastIndex))
	case r.compares():
		r.comparing().ensureQuestion(member).differs = true
		r.reviewDiffering()
	}
	return true
}

// snapshotComparer is a state machine that can tell whether a snapshot continues its state.
type snapshotComparer interface {
	CompareSnapshot(m machine.Manifest, from machine.Source, done func(difference string, err error))
}

// afterComparing returns a callback for Host.Stage that calls next, unless the snapshot would
// overwrite committed state with something else. The snapshot after a takeover is meant to do that.
// Another leader may have sent entries beyond the snapshot while it was fetched. It is then dropped
// without a comparison (see installStaged).
func (r *Replica) afterComparing(next func(*Staged, error)) func(*Staged, error) {
	round := r.install.round
	current := func() bool { return r.rn != nil && round == r.install.round }
	return func(files *Staged, err error) {
		c, ok := r.machine.(snapshotComparer)
		if err != nil || !ok || !current() || !mustContinue(r.applied, files.Manifest.Checkpoint.Index) {
			next(files, err)
			return
		}
		c.CompareSnapshot(files.Manifest, files.Source, func(difference string, err error) {
			switch {
			case !current():
			case err != nil:
				files.Discard()
				next(nil, err)
			case difference != "":
				files.Discard()
				r.endInstall()
				r.contradicted(difference)
			default:
				next(files, nil)
			}
		})
	}
}

// mustContinue reports whether the state at the index `later` must have followed from that at `index`.
func mustContinue(index, later uint64) bool {
	return index <= later && Takeovers(index) == Takeovers(later)
}

// TickStopped must be called at each tick while the replica is stopped. It makes the stop durable,
// and tells the nodes that `others` returns.
func (r *Replica) TickStopped(others func() []env.NodeID) {
	now := r.now()
	if !r.Stopped() || now < r.stop.tellAt {
		return
	}
	r.stop.tellAt = now + tellEvery
	if !r.stop.saved {
		r.Checkpoint(func(err error) { r.stop.saved = err == nil })
	}
	for _, node := range others() {
		if r.cfg.Announced(node) {
			r.sendControl(node, &wire.Diverged{From: r.cfg.Self, Term: r.term, Reason: []byte(r.stop.why)})
		}
	}
}

// heardOfStop handles the message of a stopped replica. A takeover raises the ids by about takeOverIDs,
// so they show whether the sender has stopped before or after the takeovers that this replica is from.
// The applied index would not: a new learner begins with its old checkpoint.
func (r *Replica) heardOfStop(from env.NodeID, o *wire.Diverged) {
	const apart = takeOverIDs / 2
	c := r.comparison.machine
	switch {
	case o.From+apart < r.cfg.Self:
		if r.rn != nil || r.Stopped() {
			r.tellRemoved(from, o.From)
		}
	case r.cfg.Self+apart < o.From, r.rn == nil, c == nil, len(o.Reason) == 0:
	case r.install.phase == installing: // the sender repeats its message
	case c.StopsOnDifference():
		r.stopForDifference(string(o.Reason))
	}
}

// notChosen reports whether the notice of a removal tells a stopped replica that an
// operator has chosen another one.
func (r *Replica) notChosen(o *wire.Removed) bool {
	return r.Stopped() && Takeovers(o.Index) > Takeovers(r.applied)
}

// PrepareChoice applies all entries of a stopped replica, and makes a checkpoint. Entries that are not
// known to be committed may have been acknowledged, as in a takeover.
func (r *Replica) PrepareChoice(t *env.Task) error {
	t.Await(func(done func()) { r.cfg.Journal.Drained(r.cfg.Group, done) })
	if !r.Stopped() {
		return ErrFenced
	}
	if err := r.ReadRest(t); err != nil {
		return err
	}
	for r.Busy() {
		t.Sleep(r.env.Clock, r.cfg.Tick)
	}
	return t.AwaitError(r.Checkpoint)
}

// withStop puts the reason why the replica has stopped, if it has, before the meta of a checkpoint.
func (r *Replica) withStop(meta []byte) []byte {
	if r.stop.why == "" {
		return meta
	}
	b := binary.AppendUvarint([]byte{metaStopped}, uint64(r.cfg.Self))
	b = binary.AppendUvarint(b, uint64(len(r.stop.why)))
	return append(append(b, r.stop.why...), meta...)
}

// cutStop undoes withStop. The id is 0 if the checkpoint is not that of a stopped replica.
func cutStop(meta []byte) (id env.ReplicaID, why string, rest []byte) {
	if len(meta) == 0 || meta[0] != metaStopped {
		return 0, "", meta
	}
	in := varints.Reader{B: meta[1:]}
	id, n := env.ReplicaID(in.Uvarint()), in.Uvarint()
	if in.Bad || n > uint64(len(in.B)) {
		return 0, "", nil
	}
	return id, string(in.B[:n]), in.B[n:]
}
