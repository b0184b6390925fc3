package sweep

import (
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// faultEdits returns changes to a schedule. Each change weakens one of the n faults.
func faultEdits(n int, areas bool) []Edit {
	var list []Edit
	for i := range n {
		for _, weaken := range [][]func(f *schedule.Fault){triggerEdits(), kindEdits(), linkEdits(), diskEdits(areas), extentEdits()} {
			for _, f := range weaken {
				list = append(list, func(s *schedule.Schedule) { f(&s.Faults[i]) })
			}
		}
	}
	return list
}

// triggerEdits returns changes that simplify the condition for the start of a fault. The first
// change makes the fault begin at a fixed time, without waiting for an event. The other changes
// make it wait for fewer occurrences of the event, or remove the delay after the event.
func triggerEdits() []func(f *schedule.Fault) {
	return []func(f *schedule.Fault){
		func(f *schedule.Fault) {
			if f.AtStep() { // a step says more than a time does, and without its call site it survives a rebuild
				f.Where, _, _ = strings.Cut(f.Where, " at ")
				return
			}
			f.On = ""
			f.Nth = 0
			f.Where = ""
			f.DelayNs = 0
			f.HoldsSyncs = false
		},
		func(f *schedule.Fault) { f.HoldsSyncs = false },
		func(f *schedule.Fault) { f.Nth, f.DelayNs = 0, 0 },
		func(f *schedule.Fault) { f.Nth = 0 },
		func(f *schedule.Fault) { f.Nth /= 2 },
		func(f *schedule.Fault) { f.DelayNs = 0 },
	}
}

// kindEdits returns changes that simplify the fields that only some kinds use.
func kindEdits() []func(f *schedule.Fault) {
	return []func(f *schedule.Fault){
		func(f *schedule.Fault) {
			if f.Kind != schedule.Clog { // which would then hold both directions
				f.Direction = ""
			}
		},
		func(f *schedule.Fault) {
			if f.Kind != schedule.IdleTimeout { // which would then forget more
				f.PeriodNs = halved(f.PeriodNs)
			}
		},
		func(f *schedule.Fault) { f.Answer = "" },
		func(f *schedule.Fault) { f.DriftPPM /= 2 },
		func(f *schedule.Fault) { f.SlowPPM /= 2 },
		func(f *schedule.Fault) { f.Child = 0 },
		func(f *schedule.Fault) { f.Closes = false },
		func(f *schedule.Fault) {
			if f.OnConnection() {
				f.Bytes = 0
			}
		},
	}
}

// linkEdits returns changes that reduce the effects of a fault on network links.
func linkEdits() []func(f *schedule.Fault) {
	return []func(f *schedule.Fault){
		func(f *schedule.Fault) { f.LossPPM, f.DuplicatePPM, f.ReorderPPM, f.CorruptPPM = 0, 0, 0, 0 },
		func(f *schedule.Fault) { f.CorruptPPM = 0 },
		func(f *schedule.Fault) { f.ReorderPPM = 0 },
		func(f *schedule.Fault) { f.DuplicatePPM = 0 },
		func(f *schedule.Fault) { f.LossPPM = 0 },
		func(f *schedule.Fault) { f.LatencyNs = 0 },
		func(f *schedule.Fault) { f.LatencyNs = halved(f.LatencyNs) },
		func(f *schedule.Fault) { f.BytesPerSecond, f.QueueBytes = 0, 0 },
		func(f *schedule.Fault) { f.QueueBytes = 0 },
		func(f *schedule.Fault) { f.BytesPerSecond *= 10 },
		func(f *schedule.Fault) { f.Clients = false },
	}
}

// diskEdits returns changes that reduce the damage to a disk, or restrict it to one kind of file.
func diskEdits(areas bool) []func(f *schedule.Fault) {
	list := []func(f *schedule.Fault){
		func(f *schedule.Fault) { f.Sectors, f.Shift = 0, 0 },
		func(f *schedule.Fault) { f.Sectors = 0 },
		func(f *schedule.Fault) { f.Sectors /= 2 },
		func(f *schedule.Fault) { f.Shift = 0 },
		func(f *schedule.Fault) { f.Formatted = false },
	}
	for _, area := range []string{schedule.AreaJournal, schedule.AreaSegment, schedule.AreaIndex, schedule.AreaCheckpoint} {
		list = append(list, func(f *schedule.Fault) {
			if areas && schedule.KindOf(f.Kind).Damages && (f.Area == "" || f.Area == schedule.AreaAny) {
				f.Area = area
			}
		})
	}
	return list
}

// extentEdits returns changes that reduce the number of nodes that a fault strikes, or the duration
// of the fault.
func extentEdits() []func(f *schedule.Fault) {
	list := []func(f *schedule.Fault){
		func(f *schedule.Fault) { f.Count = 0 },
		func(f *schedule.Fault) { f.Nodes = f.Nodes[:min(1, len(f.Nodes))] },
		func(f *schedule.Fault) { f.Nodes = f.Nodes[:(len(f.Nodes)+1)/2] },
		func(f *schedule.Fault) { f.Nodes = f.Nodes[len(f.Nodes)/2:] },
	}
	for _, d := range []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond, time.Second} {
		list = append(list, func(f *schedule.Fault) { Lower(&f.ForNs, int64(d)) })
	}
	return append(list, func(f *schedule.Fault) { f.ForNs = halved(f.ForNs) })
}

// targetEdits returns changes to a schedule. Each change makes a fault strike one fixed node
// instead of a role, such as the leader. These changes are tried last, because the other changes
// may remove nodes. A role is still valid in the smaller cluster, but a fixed node may be gone.
func targetEdits(n, nodes int) []Edit {
	var list []Edit
	for i := range n {
		for node := range uint64(nodes) {
			list = append(list, func(s *schedule.Schedule) {
				if f := &s.Faults[i]; f.Role != "" {
					f.Nodes, f.Role, f.Group, f.Count = []uint64{node + 1}, "", 0, 0
				}
			})
		}
	}
	return list
}

// halved returns half of a time, or the time itself if it is below 20 ms.
func halved(ns int64) int64 {
	if ns < int64(20*time.Millisecond) {
		return ns
	}
	return ns / 2
}
