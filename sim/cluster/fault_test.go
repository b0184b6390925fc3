package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// under runs a cluster for seven seconds with the given faults, and expects the run to pass.
func under(t *testing.T, faults ...Fault) *Result {
	t.Helper()
	r, _ := traced(t, faults...)
	return r
}

// traced is like under, and also returns what messages, disks and nodes did.
func traced(t *testing.T, faults ...Fault) (r *Result, trace []sim.Event) {
	t.Helper()
	s := Defaults(11)
	s.DurationNs = int64(7 * time.Second)
	s.Workload.ProducesPerMinute = 1200
	s.Faults = faults
	r = run(t, s, Options{KeepHistory: true, Sink: func(e sim.Event) {
		if e.Seq = 0; e.Kind != sim.KindFault { // the sequence numbers count the faults, too
			trace = append(trace, e)
		}
	}})
	mustPass(t, r)
	return r, trace
}

func at(ms, forMs int64) Fault {
	return Fault{AtNs: ms * int64(time.Millisecond), ForNs: forMs * int64(time.Millisecond)}
}

// TestEveryKindOfFaultIsSurvived strikes the leader with each kind of fault. The run must pass, and must differ from
// a run without faults.
func TestEveryKindOfFaultIsSurvived(t *testing.T) {
	shorttest.Skip(t)
	_, usual := traced(t)
	// These kinds need more than a single target, large frames, another leader or old files.
	idle := []string{Ring, FrameLimit, TransferLeader, Rot, BadRead}
	for _, k := range schedule.Kinds() {
		kind := k.Name
		if k.Runs == schedule.Managed || !k.ForNodes() {
			continue // a static cluster has no such commands, and nodes have no connections that can be silent
		}
		t.Run(kind, func(t *testing.T) {
			f := at(2000, 2500)
			f.Kind, f.Role = kind, schedule.RoleLeader
			if draw := schedule.KindOf(kind).Draw; draw != nil {
				draw(&f, sim.NewRand(11, "test", 0))
			}
			f.LatencyNs, f.LossPPM, f.Direction = int64(20*time.Millisecond), 100_000, schedule.DirectionOut
			f.PeriodNs, f.BytesPerSecond, f.DriftPPM = int64(100*time.Millisecond), 200_000, 500
			r, trace := traced(t, f)
			if r.Faults[kind] != 1 {
				t.Errorf("faults %v", r.Faults)
			}
			if slices.Equal(trace, usual) && !slices.Contains(idle, kind) {
				t.Errorf("%s does nothing: all machines do the same without it", kind)
			}
		})
	}
}

// TestKindsEndWhenNodesAreHealed checks that healing ends each kind of fault that disks have.
func TestKindsEndWhenNodesAreHealed(t *testing.T) {
	w := newCluster(Defaults(1), Options{}).world
	for _, k := range schedule.Kinds() {
		if !w.Kind(k.Name).Healed || k.Damages || k.Runs == schedule.Managed || !k.ForNodes() {
			continue
		}
		t.Run(k.Name, func(t *testing.T) {
			s := Defaults(11)
			s.DurationNs = int64(3 * time.Second)
			f := at(2000, 60_000)
			f.Kind, f.Role = k.Name, schedule.RoleLeader
			if k.Draw != nil {
				k.Draw(&f, sim.NewRand(11, "test", 0))
			}
			s.Faults = []Fault{f}
			c := afterLoad(t, s)
			c.world.Heal(c.world.Present())
			c.k.SetSink(func(e sim.Event) {
				if e.Kind == sim.KindDisk && strings.Contains(diskmodel.Describe(e), "lifted") {
					t.Errorf("%s still affects a disk after healing: make its kind with stacked", k.Name)
				}
			})
			for _, h := range c.hosts {
				h.machine.Device().LiftFaults()
			}
		})
	}
}

func TestOverlappingCrashesRestartOnce(t *testing.T) {
	a, b := at(2000, 1000), at(2500, 2000)
	a.Kind, a.Nodes = Crash, []uint64{1}
	b.Kind, b.Nodes = PowerLoss, []uint64{1}
	r := under(t, a, b)
	var served []int64
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkServes && m.Node == 1 {
			served = append(served, m.AtNs/int64(time.Millisecond))
		}
	}
	if len(served) != 2 || served[1] < 4500 {
		t.Errorf("node 1 served from %v ms on, expected a single return after 4500 ms", served)
	}
}

func TestAPausedNodeDoesNothing(t *testing.T) {
	f := at(2000, 2000)
	f.Kind, f.Nodes = Pause, []uint64{2}
	s := Defaults(4)
	s.DurationNs = int64(6 * time.Second)
	s.Faults = []Fault{f}
	r := run(t, s, Options{OnEvent: func(e checker.Event) {
		if e.Node == 2 && e.AtNs > f.AtNs && e.AtNs < f.AtNs+f.ForNs {
			t.Errorf("node 2 traced kind %v at %v", e.Kind, time.Duration(e.AtNs))
		}
	}})
	mustPass(t, r)
	if r.Counters["pauses"] != 1 {
		t.Errorf("counters %v", r.Counters)
	}
}

func TestAFaultOnAWriteStrikesAtTheWrite(t *testing.T) {
	f := at(2000, 500)
	f.Kind, f.Nodes, f.On, f.DelayNs, f.Mode = PowerLoss, []uint64{3}, schedule.OnWrite, int64(500*time.Microsecond), "all"
	losses, lost := uint64(0), uint64(0)
	for seed := range uint64(6) { // in some of the runs, the write is already synced
		s := Defaults(seed)
		s.DurationNs = int64(5 * time.Second)
		s.Disk = schedule.Disk{WriteNs: int64(20 * time.Microsecond), SyncNs: int64(time.Millisecond)}
		s.Faults = []Fault{f}
		r := run(t, s, Options{})
		mustPass(t, r)
		losses += r.Counters["powerLosses"]
		lost += min(r.Counters["lostUnsyncedWrites"], 1)
	}
	if losses != 6 || lost < 2 {
		t.Errorf("%d power losses, of which %d lost writes", losses, lost)
	}
}

func TestAMinorityLeaderAcknowledgesNothing(t *testing.T) {
	f := at(2000, 4000)
	f.Kind, f.Role = Partition, schedule.RoleLeader
	r := under(t, f)
	i := slices.IndexFunc(r.Timeline, func(m timeline.Mark) bool { return m.Kind == timeline.MarkFault })
	cut := r.Timeline[i]
	for _, op := range r.History.Ops {
		if op.Kind == checker.Produce && op.Outcome == checker.OK && op.Node == cut.Nodes[0] && op.CallNs > cut.AtNs && op.ReturnNs < cut.AtNs+f.ForNs {
			t.Errorf("node %d acknowledged operation %d", op.Node, op.Seq)
		}
	}
	if r.Metrics.FailoverMs == nil || r.Metrics.FailoverMs.Samples != 1 || len(r.ElectionNs) != 2 {
		t.Errorf("failover %+v, elections %v", r.Metrics.FailoverMs, r.ElectionNs)
	}
}

func TestAFailedSyncStopsTheNodeAndItReturns(t *testing.T) {
	f := at(2000, 1000)
	f.Kind, f.Nodes = FailSync, []uint64{1}
	r := under(t, f)
	if r.Counters["failedSyncs"] == 0 || r.Counters["selfStops"] != 1 || r.Counters["restarts"] != 1 {
		t.Errorf("counters %v", r.Counters)
	}
}

// TestKindsHaveActions checks that each kind of fault does something, and that it ends if its record
// says so.
func TestKindsHaveActions(t *testing.T) {
	w := newCluster(Defaults(1), Options{}).world
	for _, k := range schedule.Kinds() {
		does := w.Kind(k.Name)
		switch {
		case k.Runs == schedule.Whole || k.Runs == schedule.TestsOrWhole: // the runs of programs say what these do
		case does.Begin == nil:
			t.Errorf("%s does nothing: add it to sim/world, or to defineFaults", k.Name)
		case (does.End == nil) != (k.Span == schedule.Momentary) && k.Name != GiveUp: // GiveUp plans the end itself
			t.Errorf("%s: ends %t, but its span is %d", k.Name, does.End != nil, k.Span)
		}
	}
}

// TestAStrayedJournalWriteIsNoticed checks that a node notices a lost or misdirected write of its
// journal when it starts, and that its replica is then replaced.
func TestAStrayedJournalWriteIsNoticed(t *testing.T) {
	for _, kind := range []string{LostWrite, MisdirectedWrite} {
		for _, ms := range []int64{3000, 4100, 5300} {
			stray, crash := at(ms, 0), at(ms+1, 200)
			stray.Kind, stray.Nodes, stray.Area = kind, []uint64{2}, schedule.AreaJournal
			crash.Kind, crash.Nodes = Crash, []uint64{2}
			r := under(t, stray, crash)
			if r.Probes[probes.JournalStrayed.Name()] != 1 || r.Probes[probes.ReplicaFenced.Name()] == 0 {
				t.Errorf("%s at %d ms: %v", kind, ms, r.Probes)
			}
		}
	}
}

// TestLaterJournalFilesAreAProof checks what proves that a journal file was durable: any later file that
// is durable, even if a crash has interrupted the creation of the newest one. Without a later file, the
// proof is in the file itself, and may be unreadable.
func TestLaterJournalFilesAreAProof(t *testing.T) {
	s := Defaults(1)
	s.DurationNs = int64(4 * time.Second)
	s.Engine.JournalFileBytes, s.Engine.MaxBatchBytes, s.Workload.ValueBytes = 64<<10, 16<<10, 700
	s.Engine.CheckpointBytes, s.Workload.ProducesPerMinute = 4<<20, 6000
	c := afterLoad(t, s)
	h := c.hosts[0]
	files := slices.DeleteFunc(h.Disk().Files(), func(name string) bool { area, _ := schedule.AreaOf(name); return area != schedule.AreaJournal })
	if len(files) < 3 {
		t.Fatalf("the journal has only the files %v", files)
	}
	h.tail = tail{file: files[len(files)-1] + "+"} // a file that the disk does not have
	for i, name := range files {
		newest := i == len(files)-1
		if end := h.sealedEnd(name); (end == maxBytes) == newest {
			t.Errorf("%s, file %d of %d, is proven up to %d", name, i+1, len(files), end)
		}
		h.machine.Device().FailReads(name, 4*world.SectorBytes, world.SectorBytes)
		if h.proofUnreadable(name, 5*world.SectorBytes) || h.proofUnreadable(name, 4*world.SectorBytes) != newest {
			t.Errorf("%s, file %d of %d: wrong answer about an unreadable sector", name, i+1, len(files))
		}
	}
}

// TestFaultsStrikeFetchedSnapshots checks two kinds of faults that wait for a node to get a
// snapshot. One ends the process while it fetches the files, the other between the end of the fetch
// and the installation.
func TestFaultsStrikeFetchedSnapshots(t *testing.T) {
	shorttest.Skip(t)
	for on, want := range map[string]probes.ID{schedule.OnStageIO: probes.DiedFetching, schedule.OnInstallIO: probes.DiedInstalling} {
		s := Defaults(5)
		s.DurationNs = int64(20 * time.Second)
		s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes, s.Engine.CheckpointBytes = 64<<10, 1, 4<<10
		s.Engine.MaxBatchBytes = 16 << 10
		s.Workload.ProducesPerMinute, s.Workload.ValueBytes = 2400, 700
		away, strike := at(1000, 12_000), at(2000, 300)
		away.Kind, away.Nodes = Crash, []uint64{2}
		strike.Kind, strike.Nodes, strike.On, strike.Nth = Crash, []uint64{2}, on, 2
		s.Faults = []Fault{away, strike}
		r := run(t, s, Options{})
		mustPass(t, r)
		if r.Probes[want.Name()] != 1 || r.Probes[probes.SnapshotInstalled.Name()] == 0 {
			t.Errorf("%s: %v", on, r.Probes)
		}
	}
}

func TestProcessKnowsItsFetchedSnapshots(t *testing.T) {
	p := new(process)
	for i, step := range []struct {
		kind  env.EventKind
		group env.GroupID
		left  int
	}{
		{env.EventSnapshotStaged, 1, 1},
		{env.EventSnapshotStaged, 1, 1},
		{env.EventSnapshotStaged, 2, 2},
		{env.EventSnapshot, 1, 1},
		{env.EventSnapshotFailed, 2, 0},
	} {
		p.followSnapshot(&env.Event{Kind: step.kind, Group: step.group})
		if len(p.staged) != step.left {
			t.Errorf("after step %d: %v", i, p.staged)
		}
	}
}
