package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// sendings holds the snapshots that a leader is sending, at most one for each member. Raft sends no
// entries to such a member until the leader has called ReportSnapshot.
type sendings []sending

type sending struct {
	to          env.ReplicaID
	ref         ship.Ref
	message     *raftpb.Message // the MsgSnap that offers the snapshot
	repeatAt    time.Duration   // when the message is sent again if the member reports nothing before
	deadline    time.Duration
	unthrottled bool // the member was told that commits wait for it
}

// repeatOfferAfter is how long a member may report nothing before the leader sends the MsgSnap
// again. A member that makes progress reports it once a second (statusEvery).
const repeatOfferAfter = statusEvery * 3 / 2

// latestSnapshot returns the newest durable checkpoint as a snapshot for raft. If the membership
// has changed since the checkpoint, latestSnapshot requests a new checkpoint and returns an error.
// The reason is that the receiver may be a new member, and raft drops a snapshot whose
// configuration lacks the receiver.
func (r *Replica) latestSnapshot() (*raftpb.Snapshot, error) {
	manifest, err := r.machine.Snapshot()
	if err != nil {
		r.checkpoints.due = r.checkpoints.due || errors.Is(err, machine.ErrCheckpointLost) && !r.Busy()
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	m, err := decodeMeta(manifest.Checkpoint.Meta)
	if err != nil {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	if m.members.Index < r.members.Index {
		// Flush will start the new checkpoint. It must not start here, because raft is calling this
		// method.
		r.checkpoints.due = true
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	ref, err := r.cfg.Host.Offer(r, manifest)
	if err != nil {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	r.unsent = append(r.unsent, ref)
	index, term := manifest.Checkpoint.Index, manifest.Checkpoint.Term
	return &raftpb.Snapshot{
		Data:     ref.Append(nil),
		Metadata: &raftpb.SnapshotMetadata{ConfState: m.members.ConfState(), Index: &index, Term: &term},
	}, nil
}

// withdrawUnsent withdraws the snapshots whose messages will never be sent. This replica may have ceased
// to lead since raft asked for them, or their receivers may have left the group.
func (r *Replica) withdrawUnsent() {
	for _, ref := range r.unsent {
		r.cfg.Host.Withdraw(ref)
	}
	r.unsent = nil
}

// began records that raft has sent a snapshot to a member.
func (s *sendings) began(r *Replica, m *raftpb.Message) {
	ref, err := ship.ParseRef(m.GetSnapshot().GetData())
	if err != nil {
		panic("a snapshot that this replica did not offer: " + err.Error())
	}
	at := slices.Index(r.unsent, ref)
	r.unsent = slices.Delete(r.unsent, at, at+1)
	to := env.ReplicaID(m.GetTo())
	s.end(r, to)
	now := r.now()
	*s = append(*s, sending{to: to, ref: ref, message: m, repeatAt: now + repeatOfferAfter, deadline: now + r.cfg.SnapshotTimeout})
	r.tellUnthrottle(s.of(to)) // before the offer, which a member that is busy with other snapshots would decline
	r.trace(env.Event{Kind: env.EventSnapshotSent, Peer: to, Index: ref.Index, Term: ref.Term})
}

// of returns the snapshot that is being sent to a member, or nil.
func (s sendings) of(to env.ReplicaID) *sending {
	for i := range s {
		if s[i].to == to {
			return &s[i]
		}
	}
	return nil
}

// needsSnapshot reports whether a member is getting a snapshot, or lacks entries that this leader has dropped.
// Nothing is being sent to such a member while it declines the snapshot, or while the leader makes a checkpoint for it.
func (r *Replica) needsSnapshot(id env.ReplicaID) bool {
	needs := r.sendings.of(id) != nil
	if first, err := r.view.FirstIndex(); err == nil && r.insync.matchOf(id)+1 < first {
		// A new leader does not know the member's log yet. Raft then assumes that it is complete.
		r.rn.WithProgress(func(member uint64, _ raft.ProgressType, p tracker.Progress) {
			needs = needs || (member == uint64(id) && p.Next < first)
		})
	}
	return needs
}

// end forgets the snapshot that is being sent to a member, if there is one, and releases its files.
func (s *sendings) end(r *Replica, to env.ReplicaID) {
	kept := (*s)[:0]
	for _, one := range *s {
		if one.to == to {
			r.cfg.Host.Withdraw(one.ref)
		} else {
			kept = append(kept, one)
		}
	}
	*s = kept
}

// reached ends the transfer if the member has acknowledged the snapshot's index, and reports this
// to raft. Raft needs this report if the journal has dropped the entries after the snapshot.
// Without the report, raft would wait for ever. If the journal still has these entries, the
// acknowledgement alone is enough for raft.
func (s *sendings) reached(r *Replica, from env.ReplicaID, index uint64) {
	if one := s.of(from); one != nil && index >= one.ref.Index {
		s.end(r, from)
		r.advancedAt = r.now()
		r.rn.ReportSnapshot(uint64(from), raft.SnapshotFinish)
	}
}

// fail gives up the snapshot that is being sent to a member. Raft then probes the member again.
func (s *sendings) fail(r *Replica, to env.ReplicaID, why string) {
	one := s.of(to)
	if one == nil {
		return
	}
	r.trace(env.Event{Kind: env.EventSnapshotFailed, Peer: to, Index: one.ref.Index, Text: why})
	s.end(r, to)
	r.rn.ReportSnapshot(uint64(to), raft.SnapshotFailure)
}

// expire gives up the snapshots that have made no progress for SnapshotTimeout.
func (s *sendings) expire(r *Replica, now time.Duration) {
	for _, one := range slices.Backward(*s) { // backwards, because fail removes snapshots
		if one.deadline <= now {
			s.fail(r, one.to, fmt.Sprintf("no progress for %v", r.cfg.SnapshotTimeout))
		}
	}
}

// repeat sends the MsgSnap again to each member that has reported nothing for 1.5 s
// (repeatOfferAfter). The MsgSnap may have been lost. The member may also have reported that it
// could not fetch the files, and this report may have been lost. Raft does not repeat a MsgSnap, so
// without this method the member would have to wait until SnapshotTimeout has passed. A member that
// is still fetching the files of the snapshot ignores the repetition.
func (s sendings) repeat(r *Replica, now time.Duration) {
	for i := range s {
		if one := &s[i]; one.repeatAt <= now {
			one.repeatAt = now + repeatOfferAfter
			if node := r.nodeOf(one.to); node != 0 { // 0 if the member was removed
				r.transmit(node, one.message)
			}
		}
	}
}

// down gives up the snapshots that are being sent to a node.
func (s *sendings) down(r *Replica, node env.NodeID, why string) {
	for _, one := range slices.Backward(*s) {
		if r.nodeOf(one.to) == node {
			s.fail(r, one.to, why)
		}
	}
}

// stopLeading gives up all snapshots, because this replica does not lead any more. The next leader
// sends its own snapshots.
func (s *sendings) stopLeading(r *Replica) {
	for _, one := range *s {
		r.cfg.Host.Withdraw(one.ref)
	}
	*s = nil
	r.commitWait = commitWait{}
}

// SendsSnapshot reports whether a member has made progress with a snapshot of this leader within the last seconds. It may
// still fetch it, or need another one at once.
func (r *Replica) SendsSnapshot() bool {
	return r.advancedAt != 0 && r.now()-r.advancedAt < 2*repeatOfferAfter
}

// SnapStatus handles a member's report about its snapshot. After a report of progress, the member
// gets more time. After a report of a failure, the leader gives up the snapshot.
func (r *Replica) SnapStatus(from env.NodeID, o *wire.SnapshotStatus) {
	one := r.sendings.of(o.From)
	if one == nil || o.To != r.cfg.Self || o.Index != one.ref.Index || r.nodeOf(o.From) != from {
		return
	}
	if o.Code == wire.OK {
		now := r.now()
		r.advancedAt = now
		one.repeatAt, one.deadline = now+repeatOfferAfter, now+r.cfg.SnapshotTimeout
		return
	}
	r.guard(func() {
		r.sendings.fail(r, o.From, "the member says: "+o.Code.String())
		r.requestFlush()
	})
}
