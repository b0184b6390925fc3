package adapter_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// pipeline is a connection of a client that sends requests without waiting for the answers to its
// earlier ones.
type pipeline struct {
	net.Conn
	t *testing.T
}

func pipelineTo(t *testing.T, address string) *pipeline {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &pipeline{conn, t}
}

// ask sends all requests at once, and returns their answers.
func (p *pipeline) ask(all ...kmsg.Request) (answers []kmsg.Response) {
	p.t.Helper()
	var b []byte
	for i, r := range all {
		b = kmsg.NewRequestFormatter().AppendRequest(b, r, int32(i))
	}
	if err := p.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		p.t.Fatal(err)
	}
	if _, err := p.Write(b); err != nil {
		p.t.Fatal(err)
	}
	for i, r := range all {
		var head [8]byte
		if _, err := io.ReadFull(p, head[:]); err != nil || binary.BigEndian.Uint32(head[4:]) != uint32(i) {
			p.t.Fatalf("answer %d instead of %d, %v", binary.BigEndian.Uint32(head[4:]), i, err)
		}
		body := make([]byte, binary.BigEndian.Uint32(head[:])-4)
		if _, err := io.ReadFull(p, body); err != nil {
			p.t.Fatal(err)
		}
		a := r.ResponseKind()
		if a.IsFlexible() {
			body = body[1:]
		}
		if err := a.ReadFrom(body); err != nil {
			p.t.Fatal(err)
		}
		answers = append(answers, a)
	}
	return answers
}

// TestChangesAreVisibleToTheNextRequest changes a cluster through each of its nodes, and asks the same node
// for the result without waiting for the answer.
func TestChangesAreVisibleToTheNextRequest(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	seeds, _ := kafkaCluster(t, 3)
	for i, seed := range seeds {
		p, name := pipelineTo(t, seed), fmt.Sprintf("t%d", i)
		create, metadata, remove := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewPtrMetadataRequest(), kmsg.NewPtrDeleteTopicsRequest()
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 3
		create.Version, create.TimeoutMillis, create.Topics = 5, 60_000, []kmsg.CreateTopicsRequestTopic{topic}
		metadata.Version, metadata.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: &name}}
		remove.Version, remove.TimeoutMillis, remove.TopicNames = 4, 60_000, []string{name}
		more := kmsg.NewPtrCreatePartitionsRequest()
		more.TimeoutMillis, more.Topics = 60_000, []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: 2}}
		partitions := func(change kmsg.Request) int {
			return len(p.ask(change, metadata)[1].(*kmsg.MetadataResponse).Topics[0].Partitions)
		}
		if got := partitions(create); got != 1 {
			t.Errorf("after CreateTopics, node %d shows %d partitions", i+1, got)
		}
		if got := partitions(more); got != 2 {
			t.Errorf("after CreatePartitions, node %d shows %d partitions", i+1, got)
		}
		alter, describe := kmsg.NewPtrIncrementalAlterConfigsRequest(), kmsg.NewPtrDescribeConfigsRequest()
		describe.Version = 1
		for k := range 20 {
			value := strconv.Itoa(100_000_000 + k)
			alter.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: &value}},
			}}
			describe.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: []string{"retention.ms"}}}
			var answers []kmsg.Response
			if err := retried(func() error { // on a busy machine, the controller may not answer in time
				answers = p.ask(alter, describe)
				return kerr.ErrorForCode(answers[0].(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
			}); err != nil {
				t.Fatal(err)
			}
			if got := *answers[1].(*kmsg.DescribeConfigsResponse).Resources[0].Configs[0].Value; got != value {
				t.Errorf("after IncrementalAlterConfigs, node %d shows %s instead of %s", i+1, got, value)
			}
		}
		if got := partitions(remove); got != 0 {
			t.Errorf("after DeleteTopics, node %d shows %d partitions", i+1, got)
		}
	}
}

// TestRequestsTakeEffectInTheirOrder sends requests in pairs, without waiting for the first answer. The
// second answer must show what the first request has done, as it does with Apache Kafka. A Java
// consumer, for example, sends OffsetCommit and OffsetFetch like this.
func TestRequestsTakeEffectInTheirOrder(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	seeds, _ := kafkaCluster(t, 1)
	p := pipelineTo(t, seeds[0])
	create, metadata := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewPtrMetadataRequest()
	create.Version, create.TimeoutMillis, metadata.Version = 5, 60_000, 9
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "t", 1, 1
	create.Topics, metadata.Topics = append(create.Topics, topic), []kmsg.MetadataRequestTopic{{Topic: new("t")}}
	if a := p.ask(create, metadata)[1].(*kmsg.MetadataResponse); len(a.Topics) != 1 || len(a.Topics[0].Partitions) != 1 {
		t.Errorf("after CreateTopics: %+v", a.Topics)
	}
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorKey = "g"
	if err := retried(func() error { return kerr.ErrorForCode(p.ask(find)[0].(*kmsg.FindCoordinatorResponse).ErrorCode) }); err != nil {
		t.Fatal(err)
	}

	commit, fetch := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrOffsetFetchRequest()
	commit.Version, commit.Group, commit.Generation = 7, "g", -1
	fetch.Version, fetch.Group, fetch.Topics = 7, "g", []kmsg.OffsetFetchRequestTopic{{Topic: "t", Partitions: []int32{0}}}
	offset := kmsg.NewOffsetCommitRequestTopicPartition()
	commit.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "t", Partitions: []kmsg.OffsetCommitRequestTopicPartition{offset}}}
	if err := retried(func() error {
		return kerr.ErrorForCode(p.ask(commit)[0].(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	}); err != nil {
		t.Fatal(err)
	}
	builder := record.NewBuilder(time.Now().UnixMilli())
	builder.Add(time.Now().UnixMilli(), nil, []byte("value"))
	produce, list, truncate := kmsg.NewPtrProduceRequest(), kmsg.NewPtrListOffsetsRequest(), kmsg.NewPtrDeleteRecordsRequest()
	produce.Version, produce.Acks, produce.TimeoutMillis, list.Version, list.ReplicaID, truncate.TimeoutMillis = 8, -1, 60_000, 4, -1, 60_000
	produce.Topics = []kmsg.ProduceRequestTopic{{Topic: "t", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: builder.Build()}}}}
	listed := kmsg.NewListOffsetsRequestTopicPartition()
	truncate.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: "t", Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}

	for i := range int64(50) {
		commit.Topics[0].Partitions[0].Offset = i
		if got := p.ask(commit, fetch)[1].(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset; got != i {
			t.Fatalf("offset %d was committed, and %d is read", i, got)
		}
		end := func(timestamp int64, first kmsg.Request) int64 {
			listed.Timestamp = timestamp
			list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsRequestTopicPartition{listed}}}
			return p.ask(first, list)[1].(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset
		}
		if got := end(-1, produce); got != i+1 {
			t.Fatalf("%d records were written, and the log ends at %d", i+1, got)
		}
		if got := end(-2, truncate); got != i+1 {
			t.Fatalf("records before %d were deleted, and the log begins at %d", i+1, got)
		}
	}
}
