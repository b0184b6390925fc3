package kafka

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// Package engine never returns these error codes of Kafka. Only this package does.
const (
	invalidRequiredAcks         = 21
	unsupportedForMessageFormat = 43
	transactionalIDAuthFailed   = 53
	unsupportedCompression      = 76
)

// These are versions of the produce request. From firstCurrentFormat on, records have the current
// format. From firstZstd on, they may be compressed with zstd. From firstWithLeader on, the response can
// name a new leader with its address.
const (
	firstCurrentFormat = 3
	firstZstd          = 7
	firstWithLeader    = 10
)

// fewTopics is the largest number of topics in a request without engine.ProduceRequest.ManyTopics.
const fewTopics = 8

// withoutLogStart has the errors after which Apache Kafka does not say where the log begins.
var withoutLogStart = []engine.Code{
	engine.UnknownTopicOrPartition, engine.NotLeaderOrFollower, engine.MessageTooLarge, engine.CorruptMessage, engine.KafkaStorageError,
}

func (s *Server) produce(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ProduceRequest)
	out := request.ResponseKind().(*kmsg.ProduceResponse)
	refusal := s.refused(r)
	total := 0
	for i := range request.Topics {
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic = request.Topics[i].Topic
		for k := range request.Topics[i].Partitions {
			p := kmsg.NewProduceResponseTopicPartition()
			p.Partition, p.BaseOffset, p.ErrorCode = request.Topics[i].Partitions[k].Partition, -1, refusal
			topic.Partitions = append(topic.Partitions, p)
			total++
		}
		out.Topics = append(out.Topics, topic)
	}
	finish := func() {
		if request.Acks == 0 && !anyRefused(out) {
			done(nil)
			return
		}
		done(out)
	}
	if refusal != 0 {
		finish()
		return
	}
	one, batch := countdown(total, finish), 0
	for i := range request.Topics {
		for k := range request.Topics[i].Partitions {
			in, p := &request.Topics[i].Partitions[k], &out.Topics[i].Partitions[k]
			s.produceTo(engine.ProduceRequest{
				Topic: request.Topics[i].Topic, Partition: in.Partition, Batch: in.Records, LeaderEpoch: -1,
				Timeout: milliseconds(request.TimeoutMillis), Opened: r.openedAt(batch),
				TransactionalID: value(request.TransactionID), AddsPartition: r.Version >= firstAddingProduce,
				ManyTopics: len(request.Topics) > fewTopics,
			}, func(a engine.ProduceResponse) {
				code := produceError(&a)
				p.ErrorCode = int16(code)
				if !slices.Contains(withoutLogStart, code) {
					p.LogStartOffset = a.LogStart
				}
				switch {
				case code == engine.None:
					p.BaseOffset = a.BaseOffset
					if a.AppendTimeMs > 0 {
						p.LogAppendTime = a.AppendTimeMs
					}
				case code == engine.ThrottlingQuotaExceeded:
					p.ErrorMessage = text("the node is overloaded and has not written the records: send them again")
				case code == engine.KafkaStorageError:
					p.ErrorMessage = cmp.Or(s.fullDisks(), text(`the disk of the node does not keep up, or its replica is out of service; "adapter status" shows why`))
				case code == engine.InvalidTxnState:
					p.ErrorCode = abortableFor(r.Version >= 11 && anyBatch(request, (*record.Header).Transactional), p.ErrorCode)
				case code == engine.UnknownTopicOrPartition && s.storesGroups(request.Topics[i].Topic):
					p.ErrorCode = metadata.InvalidTopic // a producer does not try again after this error
				}
				if a.Rejected != nil || a.LatestMs != 0 {
					r.later = append(r.later, func() {
						if p.ErrorRecords = errorRecords(in.Records, &a); len(p.ErrorRecords) > 0 {
							p.ErrorMessage = p.ErrorRecords[0].ErrorMessage
						}
					})
				}
				if r.Version >= firstWithLeader && (code == engine.NotLeaderOrFollower || code == engine.FencedLeaderEpoch) {
					s.nameLeader(r, out, p, &a)
				}
				one()
			})
			batch++
		}
	}
}

// produceError returns the error code that the client gets. The code alone tells the client whether the
// batch may have been written. Clients treat NOT_LEADER_OR_FOLLOWER and KAFKA_STORAGE_ERROR as proof
// that it was not written (for librdkafka, see rd_kafka_err_action). Therefore a leader that was
// deposed after the append returns another code, which leaves the outcome open.
func produceError(a *engine.ProduceResponse) engine.Code {
	if a.Unknown && a.Err != engine.RequestTimedOut {
		return engine.NotEnoughReplicasAfterAppend
	}
	return a.Err
}

// anyRefused reports whether a response has an error.
func anyRefused(r *kmsg.ProduceResponse) bool {
	return slices.ContainsFunc(r.Topics, func(t kmsg.ProduceResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.ProduceResponseTopicPartition) bool { return p.ErrorCode != 0 })
	})
}

// refused returns an error code if the whole request must be refused, and 0 otherwise.
func (s *Server) refused(request *Request) int16 {
	r := request.Body.(*kmsg.ProduceRequest)
	switch {
	case r.Acks < -1 || r.Acks > 1:
		return invalidRequiredAcks
	case r.Version < firstCurrentFormat:
		return unsupportedForMessageFormat
	case request.noTransaction, r.TransactionID == nil && anyBatch(r, (*record.Header).Transactional):
		return transactionalIDAuthFailed
	case r.Version < firstZstd && anyBatch(r, (*record.Header).Zstd): // KIP-110
		return unsupportedCompression
	default:
		return 0
	}
}

// anyBatch reports whether the header of a batch in the request has a property.
func anyBatch(r *kmsg.ProduceRequest, has func(*record.Header) bool) bool {
	var h record.Header
	var err error
	for i := range r.Topics {
		for k := range r.Topics[i].Partitions {
			if h, err = record.ParseHeader(r.Topics[i].Partitions[k].Records); err == nil && has(&h) {
				return true
			}
		}
	}
	return false
}

// nameLeader tells the client the present leader of a partition, with its address: the client may not know
// this node yet, and kafka-python ends if it gets only the id of such a node.
func (s *Server) nameLeader(r *Request, out *kmsg.ProduceResponse, p *kmsg.ProduceResponseTopicPartition, a *engine.ProduceResponse) {
	host, port, ok := s.address(r, a.Leader)
	if !ok {
		return
	}
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = int32(a.Leader), a.LeaderEpoch
	if !slices.ContainsFunc(out.Brokers, func(b kmsg.ProduceResponseBroker) bool { return b.NodeID == int32(a.Leader) }) {
		b := kmsg.NewProduceResponseBroker()
		b.NodeID, b.Host, b.Port = int32(a.Leader), host, port
		for _, n := range s.node.Metadata([]string{}).Nodes {
			if n.ID == a.Leader {
				b.Rack = rack(n.Rack)
			}
		}
		out.Brokers = append(out.Brokers, b)
	}
}

func (s *Server) initProducerID(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.InitProducerIDRequest)
	out := request.ResponseKind().(*kmsg.InitProducerIDResponse)
	out.ProducerID, out.ProducerEpoch = -1, -1
	if request.TransactionalID != nil {
		s.initTransactions(r, done)
		return
	}
	s.node.NewProducerID(answerWithin, func(id int64, code engine.Code) {
		if out.ErrorCode = int16(code); code == engine.None {
			out.ProducerID, out.ProducerEpoch = id, 0
		}
		done(out)
	})
}
