package world

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// World is one run: machines, the links between them, and the faults that strike both.
type World struct {
	State

	Scheduler *sim.Scheduler
	Net       *netmodel.Net
	Machines  []*Machine     // the index is the node id - 1
	Clients   []*Client      // see AddClient
	Found     *runs.Findings // what the oracles of the world and of its guest have checked and found
	Livelock  Livelock
	Contact   Contact
	Probes    map[string]uint64 // becomes runs.Result.Probes

	SlowPlaces []string // becomes runs.Result.SlowPlaces
	Unrecorded bool     // becomes runs.Result.Unrecorded

	// Guest must be set before Run. The guest may change the other three until then.
	Guest Guest
	Load  Load
	Watch Watch
	Rules Rules

	options runs.Options
	entropy entropy // replaces crypto/rand.Reader during the run
	kinds   map[string]Kind
	hangs   bool // the run was ended because of a livelock

	flapping    []*flapping
	swaps       []swap // present swaps of disks between machines
	strikes     []*runs.Strike
	wheres      map[int]string                      // see runs.Result.Wheres
	inVain      map[*schedule.Fault]bool            // the faults that have found no Kind.Victim
	plannedAs   map[*schedule.Fault]*schedule.Fault // the originals of the copies that name their places
	aims        map[*schedule.Fault]Aim
	hits        map[*schedule.Fault]uint64 // the lookups or connections that a fault has struck
	effects     []*effect
	underFaults underFaults
	marks       []timeline.Mark
	unlisted    []checker.Violation // see runs.Result
}

// New returns a world whose machines have not booted yet. The schedule must have passed schedule.Prepare.
func New(s schedule.Schedule, o runs.Options) *World {
	k := sim.New(s.Seed)
	w := &World{
		State:     State{Schedule: &s, k: k, clientLinks: map[[2]netmodel.Addr]*Link{}},
		Scheduler: k, Found: runs.NewFindings(k.Now), options: o, kinds: maps.Clone(kinds), wheres: map[int]string{},
		inVain: map[*schedule.Fault]bool{}, plannedAs: map[*schedule.Fault]*schedule.Fault{},
		Probes: map[string]uint64{}, aims: map[*schedule.Fault]Aim{}, hits: map[*schedule.Fault]uint64{},
	}
	k.SetSink(o.Sink)
	k.SetInspector(w.inspect)
	w.Net = netmodel.New(k, netmodel.Config{Default: w.linkConfig()})
	for n := range s.Nodes + s.Joiners {
		m := w.newMachine(env.NodeID(n + 1))
		m.absent = n >= s.Nodes
		w.Machines = append(w.Machines, m)
		w.machines = append(w.machines, &m.MachineState)
	}
	w.setDefaults()
	return w
}

// Enter replaces crypto/rand.Reader, and returns a function that restores it. It panics if another run has not
// left yet.
func (w *World) Enter() (leave func()) { return w.entropy.install() }

// Present returns the machines that take part. It omits those that have not joined yet or were removed.
func (w *World) Present() []*Machine {
	return slices.DeleteFunc(slices.Clone(w.Machines), (*Machine).Absent)
}

// IDs returns the node ids of machines.
func IDs(machines []*Machine) []uint64 {
	nodes := make([]uint64, len(machines))
	for i, m := range machines {
		nodes[i] = uint64(m.ID)
	}
	return nodes
}

// ClientAddr returns the address of client n, counted from 0.
func ClientAddr(n int) netmodel.Addr { return netmodel.ClientBase + netmodel.Addr(n) }

// diskConfig returns the properties of a disk without faults.
func (w *World) diskConfig() diskmodel.Config {
	d := &w.Schedule.Disk
	latency := func(baseNs int64) diskmodel.Latency {
		return diskmodel.Latency{
			Base: time.Duration(baseNs), Jitter: time.Duration(d.JitterNs), PerKiB: time.Microsecond,
			TailPPM: d.TailPPM, Tail: time.Duration(d.TailNs),
		}
	}
	cfg := diskmodel.DefaultConfig()
	cfg.Read, cfg.Write, cfg.Entry = latency(d.WriteNs), latency(d.WriteNs), latency(d.WriteNs)
	cfg.Sync, cfg.SyncDir = latency(d.SyncNs), latency(d.SyncNs)
	cfg.SlowRemoval = time.Duration(d.SlowRemovalNs)
	cfg.StrictRoom = d.StrictRoom
	return cfg
}
