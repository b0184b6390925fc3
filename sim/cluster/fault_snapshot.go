package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// An old copy with Fault.Running is a snapshot. A node must recognize it if it got a frame that the original sent
// after a later write of entries or a vote. This file finds out which nodes these are.
// It uses the events of the original, and not the positions that the engine reports.

// rememberWithin is how long a node on a sound machine may take to make durable what it has seen.
const rememberWithin = 2 * time.Second

// snapshot is what has happened since a snapshot was taken.
type snapshot struct {
	written []world.Extent  // writes to the journal that began after the snapshot
	ahead   bool            // one of them is durable
	frames  map[string]bool // by checksum and length, the frames that were sent since
	seenBy  []*process      // processes that got one of them
	keptBy  []*host         // hosts that must remember that after a restart
	damages uint64          // how often disks had been damaged when the snapshot was restored
	fenced  bool            // a process on the snapshot has fenced a replica
	blurred bool            // a process has started with or after a fence, so it may have given up its history
}

// followRestored is called for each event of a process on the snapshot. A process keeps the history with which it has
// started, so it must still be recognized if it fences a replica while it serves.
func (s *snapshot) followRestored(p *process, e *env.Event) {
	s.fenced = s.fenced || e.Kind == env.EventFenced
	s.blurred = s.blurred || (s.fenced && !p.Ready())
}

func frameKey(frame []byte) string { return string(frame[:8]) }

// ballot is the term and the vote that a replica has last written.
type ballot struct {
	replica, vote env.ReplicaID
	term          uint64
}

// promises reports whether a write to the journal has entries, or another term or vote. A write of only a commit index
// promises nothing: raft learns that index again, and a crash may lose it, too.
func (old *oldCopy) promises(e *env.Event) bool {
	if e.First > 0 {
		return true
	}
	if old.ballots == nil {
		old.ballots = map[env.GroupID]ballot{}
	}
	before := old.ballots[e.Group]
	old.ballots[e.Group] = ballot{replica: e.Replica, vote: e.Vote, term: e.Term}
	return old.ballots[e.Group] != before
}

// followSnapshotted notes when the original has durably written a promise that its snapshot lacks.
func (p *process) followSnapshotted(e *env.Event) {
	if !strings.HasPrefix(e.File, view.JournalDir+"/") {
		return
	}
	s := p.host.old.snapshot
	promises := e.Kind == env.EventWritten && p.host.old.promises(e)
	if s == nil || s.ahead || p.host.old.backup == nil || !p.Ready() {
		return
	}
	switch write := (world.Extent{File: e.File, Off: e.Offset, N: e.Length}); e.Kind {
	case env.EventWritten:
		if promises {
			s.written = append(s.written, write)
		}
	case env.EventPersisted:
		if slices.Contains(s.written, write) {
			s.ahead = true
		}
	default:
	}
}

func (w *witness) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	frame := env.Join(pieces)
	if own := &w.p.host.old; own.backup != nil && own.snapshot != nil && own.snapshot.ahead {
		own.snapshot.frames[frameKey(frame)] = true
	}
	if f, err := wire.Decode(frame); err == nil {
		w.accepted[to] = f.Stamp.Seen
		h := w.p.c.hosts[to-1]
		if r, saw := w.recognition(h); saw {
			w.p.c.judge.Differences.Accepts(w.p.host.ID, to, r, slices.Contains(h.old.incarnations, f.Stamp.Seen))
		}
	}
	w.Network.Send(to, lane, frame)
}

// noteAhead is called for each frame of a process that runs on no old copy. Frames do not count if the receiver may
// drop them: they are late, or they come from a process that has not introduced itself to this one.
func (w *witness) noteAhead(sender *host, f *wire.Frame, frame []byte) {
	s := sender.old.snapshot
	if s == nil || sender.old.backup == nil || slices.Contains(s.seenBy, w.p) ||
		f.Incarnation < w.heard[f.From] || w.accepted[f.From] != f.Incarnation {
		return
	}
	if s.frames[frameKey(frame)] {
		s.seenBy = append(s.seenBy, w.p)
		w.awaitKept(s, rememberWithin)
	}
}

// awaitKept notes that the host remembers what it has seen, once it was sound for the time `left`.
func (w *witness) awaitKept(s *snapshot, left time.Duration) {
	h := w.p.host
	switch {
	case h.process != w.p || h.RefusedRoom():
	case !h.Sound() || h.Clock().Still():
		h.c.k.After(world.LookEvery, func() { w.awaitKept(s, rememberWithin) })
	case left > 0:
		h.c.k.After(world.LookEvery, func() { w.awaitKept(s, left-world.LookEvery) })
	default:
		s.keptBy = append(s.keptBy, h)
	}
}

// sawAhead reports whether the process must recognize the restored snapshot of a host.
func (w *witness) sawAhead(h *host) bool {
	r, saw := w.recognition(h)
	return saw && r == judge.Recognition{}
}

// recognition returns what may keep the process from recognizing the restored snapshot of a host. It returns false if
// there is no such snapshot, or if no process on this machine has seen the host further ahead.
func (w *witness) recognition(h *host) (r judge.Recognition, saw bool) {
	s, own := h.old.snapshot, w.p.host
	if s == nil || !h.Unaware {
		return r, false
	}
	if !slices.ContainsFunc(s.seenBy, func(p *process) bool { return p.host == own }) {
		return r, false
	}
	return judge.Recognition{
		Forgotten: !slices.Contains(s.seenBy, w.p) && (!slices.Contains(s.keptBy, own) || own.Damage.Any()),
		Blurred:   s.blurred || s.damages != w.p.c.Damages() || h.Leaving || h.Absent(),
	}, true
}
