package adapter

import (
	"strings"
	"testing"
)

func TestTheStatusNamesTheCommandForDamageBeyondRepair(t *testing.T) {
	damaged := []DamagedStatus{{0, 10, true}, {20, 30, true}, {40, 50, false}}
	s := Status{Partitions: []PartitionStatus{{
		Topic: "t", Partition: 2, Leader: 1, Held: []ReplicaStatus{{Node: 1, State: "serving", Damaged: damaged}},
	}}}
	if row := strings.Join(s.replicaTable().Rows[0], " "); !strings.Contains(row, `"adapter delete-records t 2 30"`) {
		t.Error(row)
	}
}
