package clients

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// kafkaHabits describes how a simulated client uses Kafka's protocol. Each field is a choice that
// real clients make differently.
type kafkaHabits struct {
	// Versions of the requests. Fetches have at least version 5, because earlier responses lack the
	// log start offset, which the oracles need.
	produce, fetch, list, metadata, remove int16

	acks    int16         // -1 or 1
	codec   int16         // codec of the client's batches; 0 means uncompressed
	maxWait time.Duration // how long a fetch waits for new records
}

// firstZstd is the first version of a produce request that may have batches with the codec zstd
// (KIP-110).
const firstZstd = 7

func drawKafkaHabits(draw *sim.Rand) kafkaHabits {
	h := kafkaHabits{
		produce: int16(draw.Between(3, 11)), fetch: int16(draw.Between(5, 12)),
		list: int16(draw.Between(1, 7)), metadata: int16(draw.Between(0, 12)), remove: int16(draw.Between(0, 2)),
		acks:    int16(draw.Pick(2)*2 - 1),
		codec:   int16(draw.Pick(codecs)),
		maxWait: time.Duration(draw.Pick(2)) * 100 * time.Millisecond,
	}
	if h.codec == zstdCodec {
		h.produce = max(h.produce, firstZstd)
	}
	return h
}

// kafkaConn implements client.Conn for a simulated client that speaks Kafka's protocol.
type kafkaConn struct {
	c    Cluster
	from int
	user string // who sends the requests; see SuperUser
	kafkaHabits
	correlation int32
	batches     kafkaBatches
	fetches     kafkaFetches
	nearby      nearby
	sessions    map[env.NodeID]*fetchSession
}

var _ client.Conn = (*kafkaConn)(nil)

// SuperUser is the client id of the clients that may do everything. Others have the client id NAME or NAME@HOST: they
// are ordinary users, and need access rules.
const SuperUser = "sim"

// exchange sends a request to a node. When the response arrives, it decodes the response and passes
// it to done(). After an error of the connection, it calls failed().
func (n *kafkaConn) exchange(node env.NodeID, request kmsg.Request, done func(kmsg.Response), failed func(error)) *runs.Attempt {
	s := n.sessionFor(node, request)
	if s == nil {
		return n.exchangeOn(nil, node, request, done, failed)
	}
	return n.exchangeOn(&s.far, node, s.shorten(request.(*kmsg.FetchRequest)), func(response kmsg.Response) {
		a := response.(*kmsg.FetchResponse)
		if a.ErrorCode != 0 {
			n.garbled(node, request, fmt.Errorf("its session is refused with the error code %d", a.ErrorCode))
		} else if problem := s.complete(a); problem != "" {
			n.garbled(node, request, errors.New(problem))
		} else {
			done(a)
		}
	}, failed)
}

// exchangeOn is exchange on a connection with a fetch session, or on any other one if that is nil.
func (n *kafkaConn) exchangeOn(
	on *Connection, node env.NodeID, request kmsg.Request, done func(kmsg.Response), failed func(error),
) *runs.Attempt {
	n.correlation++
	correlation := n.correlation
	sent := kmsg.NewRequestFormatter(kmsg.FormatterClientID(cmp.Or(n.user, SuperUser))).AppendRequest(nil, request, correlation)
	return n.c.SendKafka(n.from, node, len(sent), func(to Node, reply func(int, func())) {
		accepted := to.AnswerKafka(on, sent[4:], func(answer []byte) {
			reply(len(answer), func() {
				n.c.Findings().Count(clientside.OracleKafka, 1)
				response, err := readKafka(request, correlation, answer)
				if err != nil {
					n.garbled(node, request, err)
					return
				}
				done(response)
			})
		})
		if !accepted {
			reply(0, func() { failed(client.ErrNotSent) })
		}
	}, failed)
}

// garbled is called when a client cannot use the answer of a node. It reports a violation.
func (n *kafkaConn) garbled(node env.NodeID, request kmsg.Request, err error) {
	n.c.Findings().Violate(clientside.OracleKafka, fmt.Sprintf(
		"node %d answered a request (%s, version %d) of client %d: %v",
		node, kmsg.NameForKey(request.Key()), request.GetVersion(), n.from, err))
}

// readKafka decodes the response to a request. The bytes `b` begin with the length of the response,
// as on a connection.
func readKafka(request kmsg.Request, correlation int32, b []byte) (kmsg.Response, error) {
	response := request.ResponseKind()
	header := 8
	if response.IsFlexible() {
		header++ // one more byte for the number of tagged fields
	}
	switch {
	case len(b) < header:
		return nil, errors.New("the response has no complete header")
	case int(binary.BigEndian.Uint32(b)) != len(b)-4:
		return nil, errors.New("the response has a wrong length")
	case int32(binary.BigEndian.Uint32(b[4:])) != correlation:
		return nil, errors.New("the response belongs to another request")
	case header == 9 && b[8] != 0:
		return nil, errors.New("the response has unknown tagged fields")
	}
	return response, response.ReadFrom(b[header:])
}

// leaderIn converts the id and the epoch of the leader in a response. The id of an unknown leader
// is -1 in Kafka's protocol and 0 in the engine.
func leaderIn(id, epoch int32) (env.NodeID, int32) {
	if id < 0 {
		return 0, -1
	}
	return env.NodeID(id), epoch
}

// ListOffsets asks for the offset of one partition.
func (n *kafkaConn) ListOffsets(node env.NodeID, r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	request := kmsg.NewPtrListOffsetsRequest()
	request.Version = n.list
	topic, part := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	part.Partition, part.Timestamp = r.Partition, r.Timestamp
	topic.Topic, topic.Partitions = r.Topic, []kmsg.ListOffsetsRequestTopicPartition{part}
	request.Topics = []kmsg.ListOffsetsRequestTopic{topic}
	var at *runs.Attempt
	at = n.exchange(node, request, func(body kmsg.Response) {
		response := body.(*kmsg.ListOffsetsResponse)
		if len(response.Topics) != 1 || response.Topics[0].Topic != r.Topic || len(response.Topics[0].Partitions) != 1 ||
			response.Topics[0].Partitions[0].Partition != r.Partition {
			n.garbled(node, request, fmt.Errorf("the response has other partitions than %s/%d", r.Topic, r.Partition))
			return
		}
		a := &response.Topics[0].Partitions[0]
		out := engine.ListOffsetsResponse{Err: engine.Code(a.ErrorCode), Offset: a.Offset, LeaderEpoch: a.LeaderEpoch}
		receives(at, out.Err, out.Offset)
		n.locate(target{node, r.Topic, r.Partition}, out.Err, &out.Leader, &out.LeaderEpoch, func() { done(out, nil) })
	}, func(err error) { done(engine.ListOffsetsResponse{}, err) })
	requests(at, checker.ListOffsets, r.Topic, r.Partition, -1)
}

// DeleteRecords deletes the oldest records of one partition.
func (n *kafkaConn) DeleteRecords(node env.NodeID, r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse, error)) {
	n.c.Probes().Asks(n.from, node)
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Version, request.TimeoutMillis = n.remove, int32(max(r.Timeout.Milliseconds(), 1))
	topic, part := kmsg.NewDeleteRecordsRequestTopic(), kmsg.NewDeleteRecordsRequestTopicPartition()
	part.Partition, part.Offset = r.Partition, r.Offset
	topic.Topic, topic.Partitions = r.Topic, []kmsg.DeleteRecordsRequestTopicPartition{part}
	request.Topics = []kmsg.DeleteRecordsRequestTopic{topic}
	var at *runs.Attempt
	at = n.exchange(node, request, func(body kmsg.Response) {
		response := body.(*kmsg.DeleteRecordsResponse)
		if len(response.Topics) != 1 || response.Topics[0].Topic != r.Topic || len(response.Topics[0].Partitions) != 1 ||
			response.Topics[0].Partitions[0].Partition != r.Partition {
			n.garbled(node, request, fmt.Errorf("the response has other partitions than %s/%d", r.Topic, r.Partition))
			return
		}
		a := &response.Topics[0].Partitions[0]
		out := engine.DeleteRecordsResponse{Err: engine.Code(a.ErrorCode), LogStart: a.LowWatermark}
		receives(at, out.Err, out.LogStart)
		n.locate(target{node, r.Topic, r.Partition}, out.Err, &out.Leader, &out.LeaderEpoch, func() { done(out, nil) })
	}, func(err error) { done(engine.DeleteRecordsResponse{}, err) })
	requests(at, checker.DeleteRecords, r.Topic, r.Partition, r.Offset)
}

// metadataPatience is how long a client waits for the metadata that it needs after an error.
const metadataPatience = 100 * time.Millisecond

// locate is called with the answer of a node. If the node does not lead the partition and the
// answer names no leader, the client first asks the node for metadata to find the leader, as
// Kafka's clients do. In every case, locate then calls done().
func (n *kafkaConn) locate(at target, code engine.Code, leader *env.NodeID, epoch *int32, done func()) {
	finish := func() {
		n.c.Probes().Answered(n.from, at.node, code, *leader)
		done()
	}
	if code != engine.NotLeaderOrFollower || *leader != 0 {
		finish()
		return
	}
	ended := false
	end := func() {
		if !ended {
			ended = true
			finish()
		}
	}
	n.c.Scheduler().After(metadataPatience, end)
	n.Metadata(at.node, []string{at.topic}, func(m engine.MetadataResponse, _ error) {
		for i := range m.Partitions {
			if p := &m.Partitions[i]; !ended && p.Partition == at.partition {
				*leader, *epoch = p.Leader, p.LeaderEpoch
			}
		}
		end()
	})
}

// Metadata asks for the leaders of topics.
func (n *kafkaConn) Metadata(node env.NodeID, topics []string, done func(engine.MetadataResponse, error)) {
	request := kmsg.NewPtrMetadataRequest()
	request.Version = n.metadata
	for _, name := range topics {
		topic := kmsg.NewMetadataRequestTopic()
		topic.Topic = new(name)
		request.Topics = append(request.Topics, topic)
	}
	n.exchange(node, request, func(body kmsg.Response) {
		m := body.(*kmsg.MetadataResponse)
		if number, twice := listedTwice(m); twice {
			n.garbled(node, request, fmt.Errorf("partition %d of a topic is listed twice", number))
		}
		if err := outsideReplicas(m); err != nil {
			n.garbled(node, request, err)
		}
		done(n.described(m), nil)
	}, func(err error) { done(engine.MetadataResponse{}, err) })
}

// listedTwice returns a partition that the response lists twice for the same topic, if there is
// one.
func listedTwice(m *kmsg.MetadataResponse) (partition int32, twice bool) {
	for i := range m.Topics {
		seen := map[int32]bool{}
		for _, p := range m.Topics[i].Partitions {
			if seen[p.Partition] {
				return p.Partition, true
			}
			seen[p.Partition] = true
		}
	}
	return 0, false
}

// outsideReplicas returns an error if a leader or an in-sync replica is not among the replicas of its partition.
func outsideReplicas(m *kmsg.MetadataResponse) error {
	for i := range m.Topics {
		for _, p := range m.Topics[i].Partitions {
			outside := func(node int32) bool { return node > 0 && !slices.Contains(p.Replicas, node) }
			if outside(p.Leader) || slices.ContainsFunc(p.ISR, outside) {
				return fmt.Errorf("partition %d has the replicas %v, but the leader %d and the in-sync replicas %v",
					p.Partition, p.Replicas, p.Leader, p.ISR)
			}
		}
	}
	return nil
}

// described converts a metadata response. If the response has no address for a leader, the leader
// counts as unknown.
func (n *kafkaConn) described(response *kmsg.MetadataResponse) (out engine.MetadataResponse) {
	for i := range response.Topics {
		t := &response.Topics[i]
		if t.ErrorCode != 0 {
			out.Partitions = append(out.Partitions, engine.PartitionStatus{Topic: *t.Topic, Partition: -1, Err: engine.Code(t.ErrorCode)})
		}
		for k := range t.Partitions {
			p := &t.Partitions[k]
			s := engine.PartitionStatus{Topic: *t.Topic, Partition: p.Partition, Err: engine.Code(p.ErrorCode)}
			if slices.ContainsFunc(response.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == p.Leader }) {
				s.Leader, s.LeaderEpoch = leaderIn(p.Leader, p.LeaderEpoch)
			}
			out.Partitions = append(out.Partitions, s)
		}
	}
	return out
}
