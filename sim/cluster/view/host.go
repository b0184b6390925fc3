package view

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Host is a machine, with what is known about its node.
type Host struct {
	*world.MachineState

	Cluster *Cluster
	Process *Process // nil if no process runs

	Damage      Damage
	Blank       bool // the disk is empty and must be formatted
	Reformatted bool // the disk was lost, and the new one was formatted
	Unaware     bool // the disk is an old copy, and the node has not learnt that yet, or has not stored it

	// FullAt has one element for each host: what its clock showed when the process on this host last found its disk
	// full, found room again, or ended with a full disk. It is empty if that never happened.
	FullAt []int64

	// The other fields are only set if nodes can join and leave the cluster (Schedule.Managed).
	Leaving   bool // the node is being removed from the cluster
	Removed   bool
	ForcedOut bool // an operator has removed the node by force, with whatever only it has
	GivenUp   bool // the cluster continues without the node, whose process must stop
}

// Address returns the address at which users find the node. It changes whenever the node restarts, as
// in a cluster of containers. The simulated network does not use it.
func (h *Host) Address() string { return fmt.Sprintf("node%d-%d:9000", h.ID, h.Boots()) }

// Status returns what the host's node reports to users about a partition. It is empty if no node runs.
func (h *Host) Status(id env.GroupID) engine.PartitionStatus {
	if !h.RunsNode() {
		return engine.PartitionStatus{}
	}
	return h.Process.Node.Status(id)
}

// RunsNode reports whether the host has a process, and this is not formatting the disk.
func (h *Host) RunsNode() bool { return h.Process != nil && h.Process.Node != nil }

// Instant returns the true time and the time that the host's clock shows.
func (h *Host) Instant() Instant {
	now := h.Cluster.Now()
	return Instant{True: now, Local: h.Clock().Local(now)}
}

// Slowest is the largest additional delay with which a disk still counts as working. It is one tick
// of raft, because an election needs several writes and syncs one after the other, and must end
// within a few ticks.
const Slowest = 50 * time.Millisecond

// Fit reports whether a host can take part in its groups: its node and its clock run, its disk
// works and is no old copy, and it accepts frames of every size.
func (h *Host) Fit() bool { return h.FitOrSlow() && h.SlowNs() <= int64(Slowest) }

// FitOrSlow is like Fit, but allows a slow disk.
func (h *Host) FitOrSlow() bool {
	return h.Awake() && !h.Foreign() && !h.Unaware && !h.Excused(schedule.Elections)
}

// Sound reports whether no fault but a stop is in force on the host, its disk has never failed its process, and all
// damage is repaired.
func (h *Host) Sound() bool {
	return !slices.ContainsFunc(h.Faults(), func(f *schedule.Fault) bool { return f.Kind != schedule.Stop }) && !h.Paused() &&
		!h.Refused() && !h.RefusedRoom() && !h.Foreign() && !h.Damage.LastsAnywhere()
}

// OpenDamage returns the damage that is not repaired yet. It omits files whose directory entry was
// lost, because the node may have been about to delete them. If such a file is still needed, the
// comparison of the replicas finds the loss.
func (h *Host) OpenDamage() []diskmodel.Damage {
	all := h.Disk().Damaged()
	nameless := map[string]bool{}
	for _, d := range all {
		if d.Kind == diskmodel.KindLostEntry {
			nameless[d.Name] = true
		}
	}
	return slices.DeleteFunc(all, func(d diskmodel.Damage) bool { return nameless[d.Name] })
}

// Process is one process of a node.
type Process struct {
	*world.ProcessState

	Host      *Host
	Node      *Node     // nil while formatting
	Announced uint64    // the incarnation by which other nodes know the process
	Full      bool      // the node has found its disk full
	Members   []*Member // the index is the group id - 1; nil if the host has no replica
}

// Known returns the state of the process's replica of a group, or nil if no event has reported that
// replica yet.
func (p *Process) Known(g *Group) *Member {
	if int(g.ID) > len(p.Members) {
		return nil
	}
	return p.Members[g.ID-1]
}

// Leading returns the process's replica of a group if it is a leader that can serve clients: it has
// committed and applied an entry of its own term. Otherwise the method returns nil.
func (p *Process) Leading(g *Group) *Member {
	m := p.Known(g)
	if m == nil || m.Fenced || m.Role != env.Leader || !m.Confirmed || m.Applied < m.OwnFirst {
		return nil
	}
	return m
}

// LogOf returns the log of a process's replica. It returns nil if the topics of the load are not
// compacted, or if the node has no replicated log for this group.
func (p *Process) LogOf(g *Group) Log {
	if p == nil || p.Node == nil || !p.Host.Cluster.Schedule.Workload.Compacted() || g.IsMetadata || g.Unreplicated != nil {
		return nil
	}
	log, _ := p.Node.Log(g.ID)
	return log
}
