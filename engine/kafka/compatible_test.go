package kafka_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
)

// The tests in this file check requests that this server once answered differently from Apache Kafka
// 4.3. The differential test (test/differential) found the differences.

func (n *metadataNode) AskMetadata(topics []string, _ time.Duration, done func(engine.MetadataResponse)) {
	done(n.Metadata(topics))
}

func (n *metadataNode) Produce(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
	done(engine.ProduceResponse{})
}

// ask sends a request to a server for the node and returns the response.
func ask[T kmsg.Response](t *testing.T, n kafka.Node, body kmsg.Request) (out T) {
	t.Helper()
	server := kafka.NewServer(n, kafkatest.SteadyGuide{})
	server.Handle(&kafka.Request{Key: body.Key(), Version: body.GetVersion(), Body: body}, func(r *kafka.Response) {
		out = r.Body.(T)
	})
	return out
}

func creation(names ...string) *kmsg.CreateTopicsRequest {
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version = 7
	for _, name := range names {
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
		r.Topics = append(r.Topics, topic)
	}
	return r
}

// TestAnExistingTopicIsReportedFirst creates and alters topics with an invalid setting. If a topic
// that is created exists already, the error must be TopicAlreadyExists, and not InvalidConfig. Some
// programs create their topics at each start, and accept only TopicAlreadyExists.
func TestAnExistingTopicIsReportedFirst(t *testing.T) {
	n := newMetadataNode(t)
	create := creation("a", "new")
	alter := kmsg.NewPtrAlterConfigsRequest()
	for i, name := range []string{"a", "new"} {
		create.Topics[i].Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "preallocate", Value: new("yes")}}
		alter.Resources = append(alter.Resources, kmsg.AlterConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "preallocate", Value: new("yes")}},
		})
	}
	made, altered := ask[*kmsg.CreateTopicsResponse](t, n, create), ask[*kmsg.AlterConfigsResponse](t, n, alter)
	for i, want := range []struct{ created, altered int16 }{
		{metadata.TopicAlreadyExists, metadata.InvalidConfig}, {metadata.InvalidConfig, metadata.UnknownTopicOrPartition},
	} {
		if made.Topics[i].ErrorCode != want.created || altered.Resources[i].ErrorCode != want.altered {
			t.Errorf("topic %d: error %d for the creation and %d for the change, want %+v", i, made.Topics[i].ErrorCode, altered.Resources[i].ErrorCode, want)
		}
	}
}

// TestATopicThatIsNamedTwiceIsNotCreated sends a request that names a topic twice. The response
// must contain the topic once, with an error.
func TestATopicThatIsNamedTwiceIsNotCreated(t *testing.T) {
	n := newMetadataNode(t)
	out := ask[*kmsg.CreateTopicsResponse](t, n, creation("new", "other", "new"))
	if len(out.Topics) != 2 || out.Topics[0].ErrorCode != metadata.InvalidRequest || out.Topics[1].ErrorCode != 0 || n.state.Topic("new") != nil {
		t.Errorf("%d topics in the response, the first with error %d", len(out.Topics), out.Topics[0].ErrorCode)
	}
}

// TestAmbiguousRequestsChangeNothing names topics and settings twice, and gives empty assignments.
func TestAmbiguousRequestsChangeNothing(t *testing.T) {
	n := newMetadataNode(t)
	before := n.state
	deleted := ask[*kmsg.DeleteTopicsResponse](t, n, &kmsg.DeleteTopicsRequest{TopicNames: []string{"a", "a"}}).Topics
	grow := func(topics ...kmsg.CreatePartitionsRequestTopic) []kmsg.CreatePartitionsResponseTopic {
		return ask[*kmsg.CreatePartitionsResponse](t, n, &kmsg.CreatePartitionsRequest{Topics: topics}).Topics
	}
	more := kmsg.CreatePartitionsRequestTopic{Topic: "a", Count: 4}
	grown := grow(more, more)
	if len(deleted) != 1 || len(grown) != 1 {
		t.Errorf("a topic is answered %d and %d times", len(deleted), len(grown))
	}
	more.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{}
	create := creation("new")
	create.Topics[0].NumPartitions = -1
	create.Topics[0].ReplicationFactor = -1
	create.Topics[0].ReplicaAssignment = make([]kmsg.CreateTopicsRequestTopicReplicaAssignment, 1)
	twice := removal("a", "retention.ms")
	twice.Resources = append(twice.Resources, twice.Resources[0])
	alter := func(r kmsg.Request) int16 {
		return ask[*kmsg.IncrementalAlterConfigsResponse](t, n, r).Resources[0].ErrorCode
	}
	for what, code := range map[string][2]int16{
		"deleted twice":   {deleted[0].ErrorCode, metadata.InvalidRequest},
		"grown twice":     {grown[0].ErrorCode, metadata.InvalidRequest},
		"altered twice":   {alter(twice), metadata.InvalidRequest},
		"a setting twice": {alter(removal("a", "retention.ms", "retention.ms")), metadata.InvalidRequest},
		"no assignment":   {grow(more)[0].ErrorCode, metadata.InvalidReplicaAssignment},
		"no nodes": {
			ask[*kmsg.CreateTopicsResponse](t, n, create).Topics[0].ErrorCode, metadata.InvalidReplicaAssignment,
		},
	} {
		if code[0] != code[1] {
			t.Errorf("%s: error %d, want %d", what, code[0], code[1])
		}
	}
	if n.state != before {
		t.Error("the metadata has changed")
	}
}

// TestInvalidNamesAreReportedAsSuch asks for topics with invalid names. If the error only said that
// such a topic is unknown, a producer would wait a minute for its creation.
func TestInvalidNamesAreReportedAsSuch(t *testing.T) {
	r := kmsg.NewPtrMetadataRequest()
	for _, name := range []string{"x/y", "", "missing"} {
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	out := ask[*kmsg.MetadataResponse](t, newMetadataNode(t), r)
	for i, want := range []int16{metadata.InvalidTopic, metadata.InvalidTopic, metadata.UnknownTopicOrPartition} {
		if out.Topics[i].ErrorCode != want {
			t.Errorf("%q: error %d, want %d", *out.Topics[i].Topic, out.Topics[i].ErrorCode, want)
		}
	}
}

// TestATopicThatIsNamedTwiceIsDescribedOnce checks that a client does not see partitions twice.
func TestATopicThatIsNamedTwiceIsDescribedOnce(t *testing.T) {
	r := kmsg.NewPtrMetadataRequest()
	r.Topics = []kmsg.MetadataRequestTopic{{Topic: new("a")}, {Topic: new("b")}, {Topic: new("a")}}
	out := ask[*kmsg.MetadataResponse](t, newMetadataNode(t), r)
	if len(out.Topics) != 2 || len(out.Topics[0].Partitions) != 3 || len(out.Topics[1].Partitions) != 1 {
		t.Errorf("%d topics, the first with %d partitions", len(out.Topics), len(out.Topics[0].Partitions))
	}
}

// TestEverybodyMayDoEverything checks the authorized operations in the responses of a server without
// access control. If the client asks for them, the response must list all operations. Otherwise it
// must list none.
func TestEverybodyMayDoEverything(t *testing.T) {
	n := newMetadataNode(t)
	for _, asks := range []bool{true, false} {
		topic, cluster := int32(3576), int32(8096)
		if !asks {
			topic, cluster = -1<<31, -1<<31
		}
		r, d := kmsg.NewPtrMetadataRequest(), kmsg.NewPtrDescribeClusterRequest()
		r.Version, r.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: new("a")}}
		r.IncludeTopicAuthorizedOperations, r.IncludeClusterAuthorizedOperations, d.IncludeClusterAuthorizedOperations = asks, asks, asks
		out := ask[*kmsg.MetadataResponse](t, n, r)
		if out.Topics[0].AuthorizedOperations != topic || out.AuthorizedOperations != cluster {
			t.Errorf("asked: %v, got %d for the topic and %d for the cluster", asks, out.Topics[0].AuthorizedOperations, out.AuthorizedOperations)
		}
		if got := ask[*kmsg.DescribeClusterResponse](t, n, d).ClusterAuthorizedOperations; got != cluster {
			t.Errorf("asked: %v, got %d for the cluster", asks, got)
		}
	}
}

// TestRetentionReturnsToAWeek removes retention.ms from a topic, by each of the two requests that
// change settings. The topic must then get Kafka's default of a week. A topic that never had the
// setting keeps its records for ever. It gets the default only if a request names the setting.
func TestRetentionReturnsToAWeek(t *testing.T) {
	for _, replace := range []bool{true, false} {
		n := newMetadataNode(t) // this node has a topic "a" without settings
		ask[*kmsg.CreateTopicsResponse](t, n, creation("new"))
		n.do(t, metadata.AlterTopic{Name: "new", Set: []metadata.Setting{{Key: metadata.RetentionMs, Value: 5}}})
		ofA := int64(metadata.KafkasRetentionMs)
		if replace {
			ofA = 0
		}
		for _, c := range []struct {
			topic string
			want  int64
		}{{"a", ofA}, {"new", metadata.KafkasRetentionMs}} {
			var r kmsg.Request
			if replace {
				all := kmsg.NewPtrAlterConfigsRequest()
				all.Resources = []kmsg.AlterConfigsRequestResource{{
					ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.topic,
					Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "min.insync.replicas", Value: new("1")}},
				}}
				r = all
			} else {
				one := kmsg.NewPtrIncrementalAlterConfigsRequest()
				one.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
					ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.topic,
					Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "retention.ms", Op: kmsg.IncrementalAlterConfigOpDelete}},
				}}
				r = one
			}
			ask[kmsg.Response](t, n, r)
			if got, _ := n.state.Topic(c.topic).Configs.Get(metadata.RetentionMs); got != c.want {
				t.Errorf("all settings replaced: %v, topic %s: retention.ms is %d, want %d", replace, c.topic, got, c.want)
			}
		}
	}
}

// TestAWrongEndpointTypeHasNoOtherAnswer asks for the addresses of the controllers. A controller has
// no address besides that of its node, so the response must contain an error and no nodes.
func TestAWrongEndpointTypeHasNoOtherAnswer(t *testing.T) {
	r := kmsg.NewPtrDescribeClusterRequest()
	r.Version, r.EndpointType = 1, 2
	if out := ask[*kmsg.DescribeClusterResponse](t, newMetadataNode(t), r); out.ErrorCode != 114 || out.EndpointType != 1 || out.ControllerID != -1 || len(out.Brokers) > 0 {
		t.Errorf("got %+v", out)
	}
}

// TestLogDirsOfUnknownPartitionsAreRefused names one partition that exists and three that do not.
// The response must have an error for each of the three.
func TestLogDirsOfUnknownPartitionsAreRefused(t *testing.T) {
	r := kmsg.NewPtrAlterReplicaLogDirsRequest()
	r.Dirs = []kmsg.AlterReplicaLogDirsRequestDir{{Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{
		{Topic: "a", Partitions: []int32{0, 9, -1}}, {Topic: "missing", Partitions: []int32{0}},
	}}}
	out := ask[*kmsg.AlterReplicaLogDirsResponse](t, newMetadataNode(t), r)
	var codes []int16
	for _, topic := range out.Topics {
		for _, p := range topic.Partitions {
			codes = append(codes, p.ErrorCode)
		}
	}
	if len(codes) != 4 || codes[0] != 0 || codes[1] != 3 || codes[2] != 3 || codes[3] != 3 {
		t.Errorf("got the errors %v", codes)
	}
}

// TestOldProducersCannotUseZstd checks that a produce request below version 7 must not contain
// zstd, because equally old consumers cannot read it.
func TestOldProducersCannotUseZstd(t *testing.T) {
	b := record.NewBuilder(1)
	b.Add(1, nil, nil)
	plain := b.Build()
	for _, c := range []struct {
		version, codec int16
		want           int16
	}{{6, 4, 76}, {7, 4, 0}, {3, 3, 0}} {
		r := kmsg.NewPtrProduceRequest()
		r.Version, r.Acks = c.version, -1
		r.Topics = []kmsg.ProduceRequestTopic{{Topic: "a", Partitions: []kmsg.ProduceRequestTopicPartition{
			{Records: record.WithCompressed(plain, c.codec, nil)},
		}}}
		if got := ask[*kmsg.ProduceResponse](t, newMetadataNode(t), r).Topics[0].Partitions[0].ErrorCode; got != c.want {
			t.Errorf("%+v: error %d", c, got)
		}
	}
}

// TestKafkasLargestMessageIsAccepted creates a topic with Kafka's default for max.message.bytes,
// which is 12 bytes more than nodes accept by default. The topic must be created with the limit of
// the nodes, because tools that copy all settings of a topic send this value.
func TestKafkasLargestMessageIsAccepted(t *testing.T) {
	n, r := newMetadataNode(t), creation("new")
	r.Topics[0].Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "max.message.bytes", Value: new("1048588")}}
	out := ask[*kmsg.CreateTopicsResponse](t, n, r).Topics[0]
	if out.ErrorCode != 0 {
		t.Fatalf("error %d", out.ErrorCode)
	}
	if got, _ := n.state.Topic("new").Configs.Get(metadata.MaxMessageBytes); got != 1<<20 {
		t.Errorf("got %d bytes", got)
	}
}

// fetchNode stores the MaxBytes of the last fetch.
type fetchNode struct {
	kafka.Node
	most int
}

func (n *fetchNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	n.most = r.MaxBytes
	done(engine.FetchResponse{})
}

// TestAFetchHasTwoLimits checks that a fetch exceeds neither the limit of the partition nor the
// limit of the response. A limit of 0 must not mean "no limit".
func TestAFetchHasTwoLimits(t *testing.T) {
	for _, c := range []struct{ response, partition, want int32 }{{100, 50, 50}, {50, 100, 50}, {0, 100, 1}, {100, 0, 1}} {
		n, r := &fetchNode{}, kmsg.NewPtrFetchRequest()
		r.Version, r.MaxBytes = 12, c.response
		r.Topics = []kmsg.FetchRequestTopic{{Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: c.partition}}}}
		if ask[*kmsg.FetchResponse](t, n, r); n.most != int(c.want) {
			t.Errorf("%+v: the node was asked for %d bytes", c, n.most)
		}
	}
}

// TestTopicsAreFoundByID asks for a topic by its id, without a name or with an empty one. Kafka's Java
// client sends an empty name if a consumer group has assigned it a topic that it does not know yet.
func TestTopicsAreFoundByID(t *testing.T) {
	n := newMetadataNode(t)
	r := kmsg.NewPtrMetadataRequest()
	r.Version, r.Topics = 12, []kmsg.MetadataRequestTopic{{Topic: new("a")}}
	id := ask[*kmsg.MetadataResponse](t, n, r).Topics[0].TopicID
	for _, name := range []*string{nil, new("")} {
		r.Topics = []kmsg.MetadataRequestTopic{{Topic: name, TopicID: id}, {Topic: name, TopicID: [16]byte{1}}}
		got := ask[*kmsg.MetadataResponse](t, n, r).Topics
		if len(got) != 2 || got[0].ErrorCode != 0 || *got[0].Topic != "a" || got[1].ErrorCode != 100 {
			t.Errorf("%+v", got)
		}
	}
}

// TestNodesReportAVersion asks as kafka-ui does. It reads the number before the hyphen, and needs 2.6 for quotas.
func TestNodesReportAVersion(t *testing.T) {
	r := kmsg.NewPtrDescribeConfigsRequest()
	r.Version, r.Resources = 4, []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}
	version := ""
	for _, c := range ask[*kmsg.DescribeConfigsResponse](t, newMetadataNode(t), r).Resources[0].Configs {
		if c.Name == "inter.broker.protocol.version" {
			version = *c.Value
		}
	}
	if version != "4.0-IV3" {
		t.Errorf("the version is %q", version)
	}
}
