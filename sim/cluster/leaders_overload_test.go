package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// The clients send about twice what the journals can write, and give up each attempt after half a second.
func TestOverloadDoesNotDelayElections(t *testing.T) {
	for _, partitions := range []int{1, 4} {
		t.Run(fmt.Sprint(partitions, " partitions"), func(t *testing.T) {
			s := cluster.Defaults(1)
			s.Managed = true
			s.Partitions = partitions
			s.DurationNs = int64(6 * time.Second)
			s.Disk.SyncNs = int64(8 * time.Millisecond)
			s.Disk.JitterNs = int64(6 * time.Millisecond)
			s.Engine.JournalFileBytes = 8 << 10
			s.Engine.MaxBatchBytes = 2 << 10
			s.Workload.Clients = 100
			s.Workload.ProducesPerMinute = 6000
			s.Workload.ValueBytes = 1500
			s.Workload.MaxRecords = 1
			s.Workload.AttemptTimeoutNs = int64(500 * time.Millisecond)
			s.Faults = []cluster.Fault{{Kind: cluster.Partition, Role: "leader", AtNs: int64(2 * time.Second), ForNs: int64(3 * time.Second)}}
			r, err := cluster.Run(s, cluster.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if !r.Passed || len(r.FailoverNs) == 0 {
				t.Fatalf("%d failovers; violations: %v", len(r.FailoverNs), r.Violations)
			}
			if longest := time.Duration(slices.Max(slices.Concat(r.ElectionNs, r.FailoverNs))); longest > 2500*time.Millisecond {
				t.Errorf("an election or a failover takes %v", longest)
			}
		})
	}
}
