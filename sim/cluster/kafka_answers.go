package cluster

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
)

// Package engine/kafka translates the answers of the engine, so what Kafka's clients get is judged once more.

// oracleOverload is the oracle for what Kafka's clients hear from a node that has reached a limit.
var oracleOverload = checker.Declare(checker.Oracle{
	Name: "overload", About: "a node at one of its limits does not tell Kafka clients that the leader has changed, and their fetches wait for the disk instead of being refused",
	Meaning: "A busy leader sent a Kafka client in search of another one, or refused to read a partition because it was reading others.",
})

// doubts remembers when the engine last gave a reason to look for another leader of a partition.
type doubts struct {
	count uint64 // such answers so far
	last  map[namedPartition]uint64
}

type namedPartition struct {
	topic     string
	partition int32
}

// noteDoubt is called for each answer of the engine.
func (p *process) noteDoubt(a *clientAnswer) {
	switch {
	case p == nil, p.kafka == nil, a.code == engine.None, a.code == engine.ThrottlingQuotaExceeded:
	case a.code == engine.RequestTimedOut && a.kind != checker.Fetch: // fetches have no code for it
	default:
		d := &p.kafka.doubts
		if d.count++; d.last == nil {
			d.last = map[namedPartition]uint64{}
		}
		d.last[namedPartition{a.topic, a.partition}] = d.count
	}
}

// judgeResponse checks a response to a Kafka client. `before` is doubts.count at the arrival of the request.
func (p *process) judgeResponse(before uint64, response kmsg.Response) {
	if p.host.process != p {
		return // the process ends, so noteDoubt has not seen its last answers
	}
	told := func(topic string, partition int32, code int16) {
		wrong := ""
		if engine.Code(code) == engine.NotLeaderOrFollower && p.kafka.doubts.last[namedPartition{topic, partition}] <= before {
			wrong = fmt.Sprintf("node %d answers a Kafka request (%s) for %s/%d with %v, although it is only busy",
				p.host.id, kmsg.NameForKey(response.Key()), topic, partition, engine.Code(code))
		}
		p.c.found.Rule(oracleOverload, wrong)
	}
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
				if wrong := logmodel.WrongMarkers(a.RecordBatches); wrong != "" {
					p.c.found.Violate(clients.OracleKafka, fmt.Sprintf("node %d answers a fetch of %s/%d: %s", p.host.id, t.Topic, a.Partition, wrong))
				}
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	}
}

// judgeTurn checks that the fetch of a Kafka client is not refused because of FetchBytes.
func (n watchedNode) judgeTurn(r *engine.FetchRequest, a *engine.FetchResponse) {
	if r.Group == nil {
		return
	}
	wrong := ""
	if a.Err == engine.ThrottlingQuotaExceeded && !n.c.limitsPartitions(checker.Fetch) {
		wrong = fmt.Sprintf("node %d refuses to read %s/%d for a Kafka client, although few requests wait for this partition", n.id, r.Topic, r.Partition)
	}
	n.c.found.Rule(oracleOverload, wrong)
}
