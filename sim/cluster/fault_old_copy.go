package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// A node that runs on an old copy of its data directory has forgotten votes and entries, and cannot know it. So it
// may say anything, and the other nodes must not rely on it. To check this, the oracles are told that the disk is
// lost, and get no events of the node until it has learnt that it is outdated. If another node counts one of its
// votes or acknowledgements, the oracles see an election or a commit without a quorum.
//
// With Fault.Unnoticed, nodes that know no better rely on an old copy. No protocol can then keep what was
// acknowledged after the copy was made, and replicas may come to differ. Everything else must still hold: what
// was acknowledged before survives, no node panics, differences are reported, and the cluster recovers.

// oldCopy is the state of the fault OldCopy on a host.
type oldCopy struct {
	backup   *diskmodel.Backup // nil unless a copy waits to be restored
	by       *Fault            // the fault that has made the copy
	copiedNs sim.Time
	restored bool // the present disk was restored from the copy
	// incarnations has those of the processes that started while the node was unaware. Their frames may arrive late.
	incarnations []uint64
	snapshot     *snapshot // nil without Fault.Running

	ballots map[env.GroupID]ballot
}

// beginOldCopy ends the process of each target, copies its disk, and starts it again. With Fault.Running, it only
// copies the disk.
func (c *Cluster) beginOldCopy(f *Fault, targets []*host) {
	for _, h := range targets {
		if !f.Running {
			h.machine.Crash()
		}
		if h.old.backup == nil && c.atlas.mayGoBack(h.Host) {
			h.old.backup, h.old.by, h.old.copiedNs, h.old.snapshot = h.machine.Device().Backup(), f, c.Now(), nil
			if f.Running {
				h.old.snapshot = &snapshot{frames: map[string]bool{}}
			}
		}
		if !f.Running {
			h.machine.StartUnlessDown()
		}
	}
}

// endOldCopy turns each target off, puts the copy back, and starts it again.
func (c *Cluster) endOldCopy(f *Fault, targets []*host) {
	for _, h := range targets {
		backup := h.old.backup
		if backup == nil || h.old.by != f {
			continue
		}
		if h.old.backup = nil; !c.atlas.mayGoBack(h.Host) {
			c.world.Mark(timeline.Mark{Kind: timeline.MarkDamage, Node: uint64(h.ID), Text: fmt.Sprintf("node %d keeps its disk, because the atlas allows no old copy", h.ID)})
			continue
		}
		c.world.LoseDisk(h.machine, nil, "old copy restored")
		h.machine.Device().Restore(backup)
		h.old.restored, h.Unaware = true, true
		if s := h.old.snapshot; s != nil {
			s.damages = c.Damages()
		}
		c.probes.Reach(probes.OldCopyRestored)
		h.machine.StartUnlessDown()
	}
}

// stoppedOnOldCopy is called when the process of a host has stopped itself. If it has found out that it is outdated,
// an operator formats the disk, as the error asks. Without Fault.Formatted, that happens only in the second phase,
// and until then the supervisor starts the node again and again.
func (h *host) stoppedOnOldCopy(err error) {
	if !h.old.restored || !errors.Is(err, engine.ErrOutdated) {
		return
	}
	h.c.probes.Reach(probes.OldCopyRefused)
	h.Unaware = false
	if h.old.by.Formatted || h.c.Healed() {
		h.giveUpOldCopy()
	}
}

// giveUpOldCopy lets an operator replace the restored disk by a formatted one.
func (h *host) giveUpOldCopy() {
	h.c.k.After(0, func() {
		if h.old.restored && !h.Foreign() {
			h.c.world.LoseDisk(h.machine, nil, "old copy given up")
			h.Blank, h.attended = true, true
			h.machine.StartUnlessDown()
		}
	})
}

// unaware is the env.Tracer of a process that does not know that it runs on an old copy. The oracles get none of
// its events. With Fault.Unnoticed, they get those on which other nodes may act: its acknowledgements, its roles and
// its reports of a full disk.
type unaware process

func (t *unaware) Trace(e env.Event) {
	(*offline)(t).Trace(e)
	if s := t.host.old.snapshot; s != nil {
		s.followRestored((*process)(t), &e)
	}
	switch {
	case e.Kind == env.EventBooted:
		t.Announced = e.Incarnation()
		t.host.old.incarnations = append(t.host.old.incarnations, t.Announced)
	case !t.host.old.by.Unnoticed || int(e.Group) > len(t.c.Groups):
	case e.Kind == env.EventAckSent:
		t.c.judge.Joins.Acknowledges(t.c.Groups[e.Group-1], &e)
	case e.Kind == env.EventRole:
		t.c.judge.Differences.TakesRole(t.c.Groups[e.Group-1], &e)
	case e.Kind == env.EventFull, e.Kind == env.EventSpace:
		if t.Full = e.Kind == env.EventFull; t.Full {
			t.c.judge.Answers.JudgeFull(t.Host)
		}
		t.host.noteFull()
	}
}

// witness is the network of a process in a run with the fault OldCopy. The engine promises to refuse an old copy only
// if it knows a later incarnation of the disk, or has seen its journal further ahead. So witness keeps track of what
// the process knows, and drops the frames of an old copy if the process could not tell, except with Fault.Unnoticed.
type witness struct {
	env.Network
	env.Receiver
	p     *process
	heard map[env.NodeID]uint64 // the latest incarnation from which the process has got a frame
	// accepted has the incarnations that the process has named in its latest frames to the other nodes.
	accepted map[env.NodeID]uint64
}

func (w *witness) Attach(r env.Receiver) {
	w.Receiver = r
	w.Network.Attach(w)
}

func (w *witness) Receive(from env.NodeID, lane env.Lane, frame []byte) {
	f, err := wire.Decode(frame)
	switch sender := w.p.c.hosts[from-1]; {
	case err != nil || w.p.node == nil || !w.p.node.Ready():
	case !slices.Contains(sender.old.incarnations, f.Incarnation):
		if !sender.Damage.Any() {
			w.noteAhead(sender, &f, frame)
			w.heard[from] = max(w.heard[from], f.Incarnation)
		}
	case w.sawAhead(sender), w.canTell(&f):
	case sender.old.by.Unnoticed && (!w.p.c.Healed() || w.p.c.regrows()):
		w.p.c.believe(sender, &f)
	default:
		if w.p.c.Healed() && sender.Unaware {
			sender.giveUpOldCopy() // perhaps no node is left that can tell
		}
		return
	}
	w.Receiver.Receive(from, lane, frame)
}

// canTell reports whether the process knows that the sender of a frame is outdated, from an earlier frame or from the metadata.
func (w *witness) canTell(f *wire.Frame) bool {
	later := func(known uint64) bool { return known > f.Incarnation || env.Forked(known, f.Incarnation) }
	if s := w.p.node.Cluster(); s != nil {
		if n, _ := s.Node(f.From); later(n.Incarnation) {
			return true
		}
	}
	return later(w.heard[f.From])
}

// regrows reports whether a group may have too few voters to lose one, because an operator has chosen one of its
// replicas. An old copy may be its second voter, or about to become that, so the copy must stay for now.
func (c *Cluster) regrows() bool {
	return slices.ContainsFunc(c.Groups, func(g *view.Group) bool {
		knowsEnough := func(h *view.Host) bool {
			if !h.Serves() || h.Unaware {
				return false
			}
			r := h.Process.Node.Replica(g.ID)
			if r == nil {
				return false
			}
			// Until a new replica has a snapshot, it reports the voters of the group's first start.
			voters := r.Membership().ConfState().GetVoters()
			return len(voters) >= min(3, c.Schedule.Replication) && env.ReplicaID(slices.Min(voters)) >= g.Since
		}
		return g.Since != 0 && !g.Deleted && !slices.ContainsFunc(c.Hosts, knowsEnough)
	})
}

// believe is called for each frame of an old copy that reaches a node that cannot recognize it.
func (c *Cluster) believe(sender *host, f *wire.Frame) {
	if !slices.ContainsFunc(f.Messages, func(m wire.Message) bool { return m.Raft != nil }) {
		return
	}
	for _, m := range f.Messages {
		if m.Raft != nil {
			c.judge.Differences.Believe(m.Group, env.ReplicaID(m.Raft.GetFrom()))
		}
	}
	if b := &c.Believed; b.HeardNs == 0 {
		b.HeardNs, b.CopiedNs = c.Now(), sender.old.copiedNs
		c.probes.Reach(probes.OldCopyBelieved)
	}
	c.Believed.CopiedNs = min(c.Believed.CopiedNs, sender.old.copiedNs)
}
