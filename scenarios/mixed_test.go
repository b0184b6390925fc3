package scenarios

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestRareLoadsAndFaultsOfMixed tests rare loads and rare faults of the scenario "mixed". For each of
// them, it runs the first seed whose schedule has it. The run must pass. If the table names a probe
// (runs.Probe), the run must also reach it.
func TestRareLoadsAndFaultsOfMixed(t *testing.T) {
	shorttest.Skip(t)
	has := func(is func(f *cluster.Fault) bool) func(s *cluster.Schedule) bool {
		return func(s *cluster.Schedule) bool {
			return slices.ContainsFunc(s.Faults, func(f cluster.Fault) bool { return is(&f) })
		}
	}
	lost := has(func(f *cluster.Fault) bool { return f.Kind == cluster.LoseNode })
	mostFull := func(s *cluster.Schedule) bool {
		strikes := has(func(f *cluster.Fault) bool { return f.Kind == cluster.FullDisk && f.Count > 1 && f.AtNs < s.DurationNs })
		return strikes(s) && !lost(s) // the disks of lost nodes cannot fill up
	}
	for name, c := range map[string]struct {
		is    func(s *cluster.Schedule) bool
		probe string
	}{
		"one replica":             {func(s *cluster.Schedule) bool { return s.Replication == 1 }, "replication/committed-alone"},
		"two replicas":            {func(s *cluster.Schedule) bool { return s.Replication == 2 }, "replication/committed-by-two"},
		"small messages":          {func(s *cluster.Schedule) bool { return s.Engine.FrameBytes == 256 }, ""},
		"one remembered producer": {func(s *cluster.Schedule) bool { return s.Engine.MaxProducers == 1 }, "client/producer-forgotten"},
		"producers expire":        {func(s *cluster.Schedule) bool { return s.Engine.ProducerExpiryNs > 0 }, ""},
		"fetches from the start":  {func(s *cluster.Schedule) bool { return s.Workload.FromStartPPM > 0 }, ""},
		"strayed journal write":   {has(func(f *cluster.Fault) bool { return f.Area == schedule.AreaJournal && f.Kind == cluster.LostWrite }), ""},
		"most disks full":         {mostFull, "disk/most-full"},
		"struck fetch":            {has(func(f *cluster.Fault) bool { return f.On == schedule.OnStageIO }), ""},
		"struck installation":     {has(func(f *cluster.Fault) bool { return f.On == schedule.OnInstallIO }), ""},
	} {
		t.Run(name, func(t *testing.T) {
			sc := mixed()
			missed := 0
			for seed := range uint64(3000) {
				s := sc.Schedule(seed)
				if !c.is(&s) {
					continue
				}
				r, err := cluster.Run(s, cluster.Options{})
				if err != nil {
					t.Fatal(err)
				}
				for _, v := range r.Violations {
					t.Errorf("seed %d: %v", seed, v)
				}
				if c.probe != "" && r.Probes[c.probe] == 0 {
					// Whether one run reaches a probe depends on its course, which changes with the engine.
					if missed++; missed < 3 {
						continue
					}
					t.Errorf("neither seed %d nor two earlier ones reached %s", seed, c.probe)
				}
				return
			}
			t.Error("no seed below 3000")
		})
	}
}

// TestLargeRecordsOfStockProducersStopInTime checks the length of runs whose cost is not limited by their events.
func TestLargeRecordsOfStockProducersStopInTime(t *testing.T) {
	runs := 0
	for seed := range uint64(5000) {
		s := mixed().Schedule(seed)
		if s.Workload.StockProducers == 0 || s.Workload.ValueBytes < largeValue {
			continue
		}
		runs++
		if d := time.Duration(s.DurationNs); d > 2*time.Minute {
			t.Errorf("in seed %d, stock producers write records of %d bytes for %v", seed, s.Workload.ValueBytes, d)
		}
	}
	if runs == 0 {
		t.Error("no seed has stock producers with large records")
	}
}

// TestSnapshotsOfStockProducersFit checks the limit on the size of snapshots, beyond which no replica can move.
func TestSnapshotsOfStockProducersFit(t *testing.T) {
	s := mixed().Schedule(3130005570003)
	if w := &s.Workload; w.StockProducers != 6 || w.ValueBytes != 3000 || s.Limits["Ship.RepairsAtOnce"] == 0 {
		t.Fatal("the seed no longer has a log of over 1 MiB and unusual limits")
	}
	if limit := s.Limits[stageLimit]; limit != 0 {
		t.Errorf("a snapshot may have %d bytes", limit)
	}
}
