package scenarios

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// busyPartitions is the load for the oracle backpressure. Its producers offer 10,000 batches a second, and the journals
// take a few hundred. In two of three runs, a node that follows the quiet topic is paused or gets a slow disk.
func busyPartitions() Scenario {
	const name = "busy-partitions"
	return Scenario{
		Name:  name,
		Extra: true,
		About: "producers offer many partitions far more than the disks take; memory, leaders and a quiet topic do not suffer",
		Schedule: func(seed uint64) cluster.Schedule {
			s, draw := cluster.Defaults(seed), sim.NewRand(seed, name, 0)
			s.Scenario, s.Partitions = name, pick(draw, 90, 120)
			s.Disk.SyncNs = drawNs(draw, 6*time.Millisecond, 8*time.Millisecond)
			startNs := 8 * int64(s.Partitions) * s.Disk.SyncNs // about the time in which new nodes create their logs
			s.DurationNs = startNs + int64(9*time.Second)
			s.Network.TailPPM, s.Disk.TailPPM = 0, 0 // a rare delay could take as long as a fault
			e := &s.Engine
			e.MaxBatchBytes, e.JournalFileBytes, e.SegmentBytes, e.CheckpointBytes = 4<<10, 1<<20, 1<<20, 1<<20
			e.IdleNs, e.ISRLagNs = int64(time.Second), int64(10*time.Second)
			s.Limits = map[string]int64{"Idle.ShareFrom": 16, "ProduceWindowBytes": 128 << 10, "Journal.PendingBytes": 1 << 20}
			w := &s.Workload
			w.QuietTopic, w.Clients, w.ValueBytes = true, 1000, 2<<10
			w.ProducesPerMinute, w.FetchesPerMinute, w.ListsPerMinute = 600_000, 0, 0
			w.AttemptTimeoutNs, w.DeadlineNs = int64(15*time.Second), int64(15*time.Second)
			f := cluster.Fault{AtNs: drawNs(draw, 3*time.Second, 4*time.Second), Role: schedule.RoleFollower, Group: uint64(s.Partitions)}
			switch draw.Pick(3) {
			case 0:
				f.Kind, f.ForNs = cluster.Pause, int64(3*time.Second)
				s.Faults = append(s.Faults, f)
			case 1:
				f.Kind, f.ForNs, f.LatencyNs = cluster.SlowDisk, int64(4*time.Second), drawNs(draw, 50*time.Millisecond, 300*time.Millisecond)
				s.Faults = append(s.Faults, f)
			}
			return s
		},
		Check: func(r *cluster.Result) []checker.Violation {
			v := verdict{scenario: name}
			v.reached(r, "limits/produce-window-full", "idle/heartbeats-shared")
			v.overloaded(r)
			v.converged(r)
			return v.found
		},
	}
}

// overloaded checks that most batches for the busy partitions waited longer than the quiet topic may, and that some
// were acknowledged in each second of the load after the first two.
func (v *verdict) overloaded(r *cluster.Result) {
	const second = int64(time.Second)
	all, slow, progress := 0, 0, map[int64]bool{}
	for _, op := range r.History.Ops {
		if op.Topic == clients.QuietTopic || op.Outcome != checker.OK || op.CallNs >= r.HealedNs {
			continue
		}
		all++
		if op.ReturnNs-op.CallNs > second {
			slow++
		}
		progress[op.ReturnNs/second] = true
	}
	if 2*slow <= all {
		v.fail(0, "the load was no overload: only %d of %d batches took more than a second", slow, all)
	}
	for at := r.LoadedNs/second + 2; at < r.HealedNs/second; at++ {
		if !progress[at] {
			v.fail(at*second, "no busy partition acknowledged a batch for a second")
		}
	}
}
