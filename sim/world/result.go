package world

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

type counts struct {
	crashes, crashesInRecovery, powerLosses, stops, restarts, selfStops uint64
	pauses, partitions, oneWayPartitions, skipped, damages              uint64
	lostWrites, tornSectors, lostEntries, lostFiles                     uint64
}

func (n *counts) loss(r diskmodel.LossReport) {
	n.lostWrites += uint64(r.LostWrites)
	n.tornSectors += uint64(r.TornSectors)
	n.lostEntries += uint64(r.LostEntries)
	n.lostFiles += uint64(r.LostFiles)
}

// Result returns the result of a run that has ended. The report has the verdicts of all oracles: see Report.
func (w *World) Result(report checker.Report) *runs.Result {
	r := &runs.Result{
		Seed: w.Schedule.Seed, Scenario: w.Schedule.Scenario,
		Hash: w.Scheduler.Hash(), VirtualNs: w.Now(), Events: w.Scheduler.Recorded(),
		Passed: report.Passed() && len(report.Violations) == 0, Violations: append([]checker.Violation{}, report.Violations...),
		Oracles: report.Verdicts, Excused: report.Excused, Unproven: w.unproven(), Ops: w.Load.Counts(),
		Missed: w.missed(), Strikes: w.strikes, Wheres: w.wheres, Counters: w.counters(), Probes: w.Probes, SlowPlaces: w.SlowPlaces,
		LoadedNs: w.loadedNs, HealedNs: w.healedNs, Timeline: w.marks, Notes: w.notes(), Names: w.Load.Names(),
	}
	faults, withoutEffect := w.countFaults()
	r.Faults = faults
	if withoutEffect > 0 {
		r.Counters["faultsWithoutEffect"] = withoutEffect
	}
	r.Unlisted, r.Unrecorded = w.unlisted, w.Unrecorded
	for _, m := range w.Machines {
		r.DiskOperations = append(r.DiskOperations, m.operations)
	}
	if !r.Passed || w.options.KeepHistory {
		r.History = &checker.History{Meta: checker.Meta{Source: "simulation", Seed: r.Seed, Scenario: r.Scenario, Complete: true}}
	}
	return r
}

// Report adds what World.Found has to the report of further oracles, which may be empty. It must be called once, at the end.
func (w *World) Report(others checker.Report) checker.Report {
	w.Found.Count(checker.Convergence, 1)
	w.Found.Count(checker.Crash, w.Starts())
	return w.Found.AddTo(others)
}

// ProgramsReport is Report for a guest without further oracles. It returns the report with its violations sorted by time, because the first one often causes the others.
// The time 0 would mean that the time is unknown, but programs may fail at the very beginning.
func (w *World) ProgramsReport() checker.Report {
	report := w.Report(checker.Report{})
	// The other oracles of package checker are about the engine.
	report.Verdicts = slices.DeleteFunc(report.Verdicts, func(v checker.Verdict) bool { return v.Checked == 0 && v.Violations == 0 })
	w.unlisted = w.Found.Unlisted()
	forPeople(report.Violations)
	forPeople(w.unlisted)
	return report
}

func forPeople(all []checker.Violation) {
	for i := range all {
		all[i].AtNs = max(all[i].AtNs, 1)
		all[i].Message, all[i].Details = timeline.Printable(all[i].Message), timeline.Printable(all[i].Details)
	}
	slices.SortStableFunc(all, func(a, b checker.Violation) int { return cmp.Compare(a.AtNs, b.AtNs) })
}

// unproven returns what the run does not prove, or "". It looks only at the time before the machines were
// healed. Faults that ended at once, such as a crash with an immediate restart, leave nothing to prove
// about the time while they lasted.
func (w *World) unproven() string {
	u := &w.underFaults
	if u.spentNs == 0 || w.healedNs == 0 || u.ok > 0 {
		return ""
	}
	return fmt.Sprintf("no operation succeeded while faults lasted, which was %v in all", schedule.Rounded(u.spentNs))
}

// counters returns the statistics for Result.Counters, by name.
func (w *World) counters() map[string]uint64 {
	n, net := &w.count, w.Net.Stats()
	all := map[string]uint64{
		"crashes": n.crashes, "crashesInRecovery": n.crashesInRecovery, "powerLosses": n.powerLosses,
		"cleanStops": n.stops, "restarts": n.restarts, "selfStops": n.selfStops, "pauses": n.pauses,
		"partitions": n.partitions, "oneWayPartitions": n.oneWayPartitions, "faultsWithoutTarget": n.skipped,
		"lostUnsyncedWrites": n.lostWrites, "tornSectors": n.tornSectors, "lostEntries": n.lostEntries,
		"lostFiles": n.lostFiles, "damages": n.damages,
		"framesSent": net.Sent, "framesLost": net.Lost, "framesDuplicated": net.Duplicated,
		"framesReordered": net.Reordered, "framesCorrupted": net.Corrupted, "framesCut": net.Cut,
	}
	w.Contact.count(all)
	for _, m := range w.Machines {
		s := m.disk.Stats()
		all["syncs"] += s.Syncs
		all["failedSyncs"] += s.FailedSyncs
		all["diskBytesWritten"] += s.BytesWritten
	}
	return all
}
