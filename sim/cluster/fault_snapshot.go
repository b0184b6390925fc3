package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// An old copy with Fault.Running is a snapshot. A node must recognize it if it got a frame that the original sent
// after a later write to its journal. This file finds out which nodes these are. It uses the events of the
// original, and not the positions that the engine reports.

var oracleOldCopy = checker.Declare(checker.Oracle{
	Name: "old-copy-refused", About: "a node that has seen another node further ahead than a snapshot of its disk does not accept a process on that snapshot",
	Meaning: "A node relies on another one that has forgotten votes or entries, although it could have known.",
	Unless:  "the node has restarted, and had no time or no sound disk to store what it knew",
})

// rememberWithin is how long a node on a sound machine may take to make durable what it has seen.
const rememberWithin = 2 * time.Second

// snapshot is what has happened since a snapshot was taken.
type snapshot struct {
	written []extent        // writes to the journal that began after the snapshot
	ahead   bool            // one of them is durable
	frames  map[string]bool // the checksums and lengths of the frames that were sent since
	seenBy  []*process      // processes that got such a frame
	keptBy  []*host         // hosts that must remember that after a restart
	damages uint64          // how often disks had been damaged when the snapshot was restored
	fenced  bool            // a process on the snapshot has fenced a replica, so it may have given up its history
}

func frameKey(frame []byte) string { return string(frame[:8]) }

// followSnapshotted notes when the original has durably written something that its snapshot lacks.
func (p *process) followSnapshotted(e *env.Event) {
	s := p.host.old.snapshot
	if s == nil || s.ahead || p.host.old.backup == nil || !p.ready || !strings.HasPrefix(e.File, journalDir+"/") {
		return
	}
	switch write := (extent{file: e.File, off: e.Offset, n: e.Length}); e.Kind {
	case env.EventWritten:
		s.written = append(s.written, write)
	case env.EventPersisted:
		s.ahead = slices.Contains(s.written, write)
	default:
	}
}

func (w *witness) Send(to env.NodeID, lane env.Lane, frame []byte) {
	if own := &w.p.host.old; own.backup != nil && own.snapshot != nil && own.snapshot.ahead {
		own.snapshot.frames[frameKey(frame)] = true
	}
	if f, err := wire.Decode(frame); err == nil {
		w.accepted[to] = f.Stamp.Seen
		if h := w.p.c.hosts[to-1]; w.sawAhead(h) {
			problem := ""
			if slices.Contains(h.old.incarnations, f.Stamp.Seen) {
				problem = fmt.Sprintf("node %d accepts node %d, which runs on a snapshot, although it has seen that node further ahead", w.p.host.id, to)
			}
			w.p.c.found.Rule(oracleOldCopy, problem)
		}
	}
	w.Network.Send(to, lane, frame)
}

// noteAhead is called for each frame of a process that runs on no old copy. Frames do not count if the receiver may
// drop them: they are late, or they come from a process that has not introduced itself to this one.
func (w *witness) noteAhead(sender *host, f *wire.Frame, frame []byte) {
	s := sender.old.snapshot
	if s == nil || sender.old.backup == nil || !s.frames[frameKey(frame)] || slices.Contains(s.seenBy, w.p) ||
		f.Incarnation < w.heard[f.From] || w.accepted[f.From] != f.Incarnation {
		return
	}
	s.seenBy = append(s.seenBy, w.p)
	w.awaitKept(s, rememberWithin)
}

// awaitKept notes that the host remembers what it has seen, once it was sound for the time `left`.
func (w *witness) awaitKept(s *snapshot, left time.Duration) {
	h := w.p.host
	switch {
	case h.process != w.p || h.disk.Stats().NoSpace > h.roomRefusals:
	case !h.sound() || h.clock.still:
		h.c.k.After(lookEvery, func() { w.awaitKept(s, rememberWithin) })
	case left > 0:
		h.c.k.After(lookEvery, func() { w.awaitKept(s, left-lookEvery) })
	default:
		s.keptBy = append(s.keptBy, h)
	}
}

// sawAhead reports whether the process must recognize the restored snapshot of a host.
func (w *witness) sawAhead(h *host) bool {
	s, own := h.old.snapshot, w.p.host
	// Damage may hide where the snapshot ends. Nodes forget a node that has left.
	if s == nil || !h.old.unaware || s.fenced || s.damages != w.p.c.count.damages || h.leaving || h.absent {
		return false
	}
	return slices.Contains(s.seenBy, w.p) || slices.Contains(s.keptBy, own) && !own.damage.any()
}
