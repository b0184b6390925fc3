package adapter

import (
	"strings"
	"testing"
)

func TestTheStatusNamesTheCommandForDamageBeyondRepair(t *testing.T) {
	damaged := []DamagedStatus{{0, 10, true}, {20, 30, true}, {40, 50, false}}
	s := Status{Partitions: []PartitionStatus{{
		Topic: "t", Partition: 2, Leader: 1, ISR: []uint64{1}, MinISR: 2,
		Held: []ReplicaStatus{{Node: 1, State: "serving", Damaged: damaged}},
	}}}
	row := strings.Join(s.replicaTable().Rows[0], " ")
	if !strings.Contains(row, `"adapter delete-records t 2 30"`) || !strings.Contains(row, "min.insync.replicas") {
		t.Error(row)
	}
}
