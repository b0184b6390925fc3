package world

import (
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// gauge tells whether a fault has had an effect.
type gauge struct {
	// read returns a number that changes when a fault hits something. Faults that overlap may share their hits.
	read func(w *World, f *schedule.Fault, targets []*Machine) uint64
	none string // why a fault without a hit has had no effect
}

const (
	noMessage    = "no message used its links"
	noConnection = "its links had no connection"
	noDelay      = "it delayed no operation of the disk"
	noFailure    = "it made no operation fail"
	noDamage     = "it found nothing that it may damage"
)

// gauges has the kinds of faults that can miss. The others always change a process or a clock.
var gauges = map[string]gauge{
	schedule.Partition: ofLinks((*World).border, noMessage),
	schedule.Flap:      ofLinks((*World).border, noMessage),
	schedule.ClientCut: ofLinks((*World).toClients, noMessage),
	schedule.OneWay:    ofLinks((*World).oneWay, noMessage),
	schedule.Ring:      ofLinks((*World).ring, noMessage),
	schedule.Bridge:    ofLinks((*World).bridge, noMessage),
	schedule.Clog:      ofLinks((*World).clogged, noMessage),
	schedule.Degrade:   ofLinks((*World).degraded, noMessage),
	schedule.Reset:     ofLinks((*World).border, noConnection),
	schedule.Silence:   ofLinks((*World).border, noConnection),

	schedule.DNSOutage:   {read: hits, none: "no lookup met it"},
	schedule.IdleTimeout: {read: hits, none: "no connection without keep-alive was idle for that long"},

	schedule.SlowDisk:     ofDisks(func(s diskmodel.Stats) uint64 { return s.Slowed }, noDelay),
	schedule.ThrottleDisk: ofDisks(func(s diskmodel.Stats) uint64 { return s.Throttled }, noDelay),
	schedule.StallDisk:    ofDisks(func(s diskmodel.Stats) uint64 { return s.Stalled }, noDelay),
	schedule.FailSync:     ofDisks(func(s diskmodel.Stats) uint64 { return s.FailedSyncs }, noFailure),
	schedule.SyncErrors:   ofDisks(func(s diskmodel.Stats) uint64 { return s.FailedSyncs }, noFailure),
	schedule.FullDisk:     ofDisks(func(s diskmodel.Stats) uint64 { return s.NoSpace }, noFailure),
	schedule.Shortage:     ofDisks(func(s diskmodel.Stats) uint64 { return s.NoSpace + s.Waits }, noFailure),

	schedule.BadRead:          {read: damages, none: noDamage},
	schedule.Rot:              {read: damages, none: noDamage},
	schedule.MisdirectedWrite: {read: damages, none: noDamage},
	schedule.LostWrite:        {read: damages, none: noDamage},
}

func ofLinks(each func(*World, *schedule.Fault, []*Machine, func(from, to netmodel.Addr)), none string) gauge {
	return gauge{none: none, read: func(w *World, f *schedule.Fault, targets []*Machine) (n uint64) {
		each(w, f, targets, func(from, to netmodel.Addr) { n += w.Net.Uses(from, to) })
		return n
	}}
}

func (w *World) border(f *schedule.Fault, targets []*Machine, act func(from, to netmodel.Addr)) {
	w.peers(f, targets, bothWays(act))
}

func (w *World) toClients(f *schedule.Fault, targets []*Machine, act func(from, to netmodel.Addr)) {
	w.clientPeers(f, targets, bothWays(act))
}

func ofDisks(count func(diskmodel.Stats) uint64, none string) gauge {
	return gauge{none: none, read: func(_ *World, _ *schedule.Fault, targets []*Machine) (n uint64) {
		for _, m := range targets {
			n += count(m.disk.Stats())
		}
		return n
	}}
}

func hits(w *World, f *schedule.Fault, _ []*Machine) uint64 { return w.hits[f] }

func damages(w *World, _ *schedule.Fault, _ []*Machine) uint64 { return w.count.damages }

// effect is what is known about the effect of a fault that has begun.
type effect struct {
	fault  *schedule.Fault
	before uint64 // what its gauge showed then
	none   string // why it has had no effect; empty if it has had one, or has not ended
}

// watchEffect must be called before a fault is inflicted. Measuring does not change the run.
func (w *World) watchEffect(f *schedule.Fault, targets []*Machine) *effect {
	e := &effect{fault: f}
	if g, has := gauges[f.Kind]; has && w.Rules.Programs {
		e.before = g.read(w, f, targets)
	}
	w.effects = append(w.effects, e)
	return e
}

// measure must be called when a fault ends.
func (w *World) measure(e *effect, targets []*Machine) {
	if g, has := gauges[e.fault.Kind]; has && w.Rules.Programs && !e.fault.OnConnection() && g.read(w, e.fault, targets) == e.before {
		e.none = g.none
	}
}

// whyNone returns why a fault has had no effect, or "". The run must be over.
func (w *World) whyNone(e *effect) string {
	switch {
	case schedule.Idle(e.fault):
		return "it has no forNs, so it ended at once"
	case e.fault.Kind == schedule.SlowPlaces && len(w.SlowPlaces) == 0:
		return "no program was delayed at its places"
	}
	return e.none
}

// whyNever returns why a fault has had no effect whenever it began. It returns "" if it has had one, or never began.
func (w *World) whyNever(f *schedule.Fault) (why string) {
	for _, e := range w.effects {
		if e.fault != f && w.plannedAs[e.fault] != f {
			continue
		}
		if why = w.whyNone(e); why == "" {
			return ""
		}
	}
	if why != "" && !f.Clients && !f.OnConnection() && w.Rules.Programs && slices.Contains(schedule.KindsForClients, f.Kind) {
		why += `; "clients": true extends it to the clients`
	}
	return why
}

// countFaults returns how often each kind of fault has struck, and how many faults are left out because they had no effect.
func (w *World) countFaults() (byKind map[string]int, withoutEffect uint64) {
	byKind = map[string]int{}
	for _, e := range w.effects {
		if w.Rules.Programs && w.whyNone(e) != "" {
			withoutEffect++
		} else {
			byKind[e.fault.Kind]++
		}
	}
	return byKind, withoutEffect
}
