package adapter

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// HangingTransaction is the oldest open transaction of a partition, if it is older than any timeout allows.
type HangingTransaction struct {
	ProducerID  int64 `json:"producerId"`
	FirstOffset int64 `json:"firstOffset"` // 0 in __consumer_offsets
	OpenMs      int64 `json:"openMs"`      // how long it has been open
}

// hangingTransactions returns those of the partitions that this node leads. It must not be called on the event loop.
func (n *Node) hangingTransactions() (all []*clientpb.HangingTransaction) {
	var s engine.ProducerStatus
	n.loop.Call(func() { s = n.engine.ProducerStatus() })
	for i := range s.Partitions {
		if p, t := &s.Partitions[i], s.Partitions[i].Oldest; t != nil && t.Hangs {
			all = append(all, &clientpb.HangingTransaction{
				Topic: p.Topic, Partition: p.Partition, ProducerId: t.ProducerID, FirstOffset: t.FirstOffset, OpenMs: t.Age.Milliseconds(),
			})
		}
	}
	return all
}

// hangingProblems returns one problem for all partitions with a hanging transaction.
func (s *Status) hangingProblems() []problem {
	var where []string
	for i := range s.Partitions {
		if p, t := &s.Partitions[i], s.Partitions[i].Hanging; t != nil {
			age := (time.Duration(t.OpenMs) * time.Millisecond).Round(time.Second)
			where = append(where, fmt.Sprintf("%s/%d (producer %d, from offset %d, open for %v)", p.Topic, p.Partition, t.ProducerID, t.FirstOffset, age))
		}
	}
	if len(where) == 0 {
		return nil
	}
	return []problem{{
		Severe: true, What: "a transaction hangs in " + metadata.Enumerate(where), Link: "kafka/monitoring.md#a-hanging-transaction",
		Effect: "Consumers with read_committed wait for it.",
		Do:     "first see to it that all partitions have a leader and accept records. If it stays, abort it with kafka-transactions.sh",
	}}
}
