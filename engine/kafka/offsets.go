package kafka

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
)

// firstMaxTimestamp is the first version of ListOffsets in which a client can ask for the record with
// the largest timestamp (KIP-734).
const firstMaxTimestamp = 7

func (s *Server) listOffsets(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.ListOffsetsRequest)
	out := request.ResponseKind().(*kmsg.ListOffsetsResponse)
	total := 0
	for i := range request.Topics {
		topic := kmsg.NewListOffsetsResponseTopic()
		topic.Topic = request.Topics[i].Topic
		topic.Partitions = make([]kmsg.ListOffsetsResponseTopicPartition, len(request.Topics[i].Partitions))
		total += len(topic.Partitions)
		out.Topics = append(out.Topics, topic)
	}
	one := countdown(total, func() { done(out) })
	for i := range request.Topics {
		for k := range request.Topics[i].Partitions {
			in, p := &request.Topics[i].Partitions[k], &out.Topics[i].Partitions[k]
			*p = kmsg.NewListOffsetsResponseTopicPartition()
			p.Partition, p.Offset, p.Timestamp = in.Partition, -1, -1
			if in.Timestamp < engine.MaxTimestamp || in.Timestamp == engine.MaxTimestamp && r.Version < firstMaxTimestamp {
				p.ErrorCode = unsupportedVersion
				one()
				continue
			}
			if s.storesGroups(request.Topics[i].Topic) && s.mayDescribe(request.Topics[i].Topic) {
				// This topic stores consumer groups and has no records, so it begins and ends at
				// offset 0. The client gets no error, because after an error, tools that ask for
				// the offsets of all topics would try again and again.
				if in.Timestamp == engine.Earliest || in.Timestamp == engine.Latest {
					p.Offset = 0
				}
				one()
				continue
			}
			s.node.ListOffsets(engine.ListOffsetsRequest{
				Topic: request.Topics[i].Topic, Partition: in.Partition, Timestamp: in.Timestamp, LeaderEpoch: in.CurrentLeaderEpoch,
				Timeout: answerWithin, ReadCommitted: request.IsolationLevel == readCommitted,
			}, func(a engine.ListOffsetsResponse) {
				if p.ErrorCode = int16(a.Err); a.Err == engine.None {
					p.Offset, p.Timestamp, p.LeaderEpoch = a.Offset, a.Timestamp, a.RecordEpoch
				}
				one()
			})
		}
	}
}
