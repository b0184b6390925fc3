package kafka_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// instantNode accepts all records without storing them, and answers every fetch with the response
// in the field `fetched`.
type instantNode struct {
	*metadataNode
	fetched []byte
}

func (n *instantNode) Produce(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
	done(engine.ProduceResponse{})
}

func (n *instantNode) Fetch(_ engine.FetchRequest, done func(engine.FetchResponse)) {
	done(engine.FetchResponse{Batches: n.fetched, Release: func() {}})
}

// stillClock shows the time that the test has set.
type stillClock struct {
	env.Clock
	now time.Duration
}

func (c *stillClock) Monotonic() time.Duration { return c.now }

// quotaOps returns the elements of a request that set these quotas. A value of 0 removes the quota.
func quotaOps(values map[string]float64) (all []kmsg.AlterClientQuotasRequestEntryOp) {
	for key, value := range values {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Value, op.Remove = key, value, value == 0
		all = append(all, op)
	}
	return all
}

// alterQuota changes the quotas of a client id, or of a user. It returns the error of the server.
func alterQuota(s *kafka.Server, kind string, name *string, values map[string]float64) (code int16, message string) {
	request := kmsg.NewPtrAlterClientQuotasRequest()
	request.Version = 1
	entry, entity := kmsg.NewAlterClientQuotasRequestEntry(), kmsg.NewAlterClientQuotasRequestEntryEntity()
	entity.Type, entity.Name = kind, name
	entry.Entity, entry.Ops = append(entry.Entity, entity), quotaOps(values)
	request.Entries = append(request.Entries, entry)
	s.Handle(&kafka.Request{Key: 49, Version: 1, Body: request}, func(r *kafka.Response) {
		out := r.Body.(*kmsg.AlterClientQuotasResponse).Entries[0]
		if code = out.ErrorCode; out.ErrorMessage != nil {
			message = *out.ErrorMessage
		}
	})
	return code, message
}

func describeQuotas(s *kafka.Server, strict bool, filter ...kmsg.DescribeClientQuotasRequestComponent) []kmsg.DescribeClientQuotasResponseEntry {
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.Version, request.Strict, request.Components = 1, strict, filter
	var out *kmsg.DescribeClientQuotasResponse
	s.Handle(&kafka.Request{Key: 48, Version: 1, Body: request}, func(r *kafka.Response) { out = r.Body.(*kmsg.DescribeClientQuotasResponse) })
	return out.Entries
}

func component(kind string, match kmsg.QuotasMatchType, name *string) kmsg.DescribeClientQuotasRequestComponent {
	c := kmsg.NewDescribeClientQuotasRequestComponent()
	c.EntityType, c.MatchType, c.Match = kind, match, name
	return c
}

func TestQuotasAreChangedAndDescribed(t *testing.T) {
	s := kafka.NewServer(newMetadataNode(t), kafkatest.SteadyGuide{})
	slow := new("slow")
	for _, step := range []struct {
		kind   string
		name   *string
		values map[string]float64
		code   int16
	}{
		{"client-id", slow, map[string]float64{"producer_byte_rate": 1000, "request_percentage": 12.5}, 0},
		{"user", nil, map[string]float64{"consumer_byte_rate": 2000}, 0},
		{"user", new("gone"), map[string]float64{"consumer_byte_rate": 2000}, 0},
		{"user", new("gone"), map[string]float64{"consumer_byte_rate": 0}, 0},
		{"user", new(""), map[string]float64{"consumer_byte_rate": 1}, metadata.InvalidRequest},
		{"user", slow, map[string]float64{"consumer_byte_rate": -1}, metadata.InvalidRequest},
		{"user", slow, map[string]float64{"consumer_byte_rate": 1.5}, metadata.InvalidRequest},
		{"user", slow, map[string]float64{"controller_mutation_rate": 1}, metadata.InvalidRequest},
		{"ip", new("1.2.3.4"), map[string]float64{"connection_creation_rate": 1}, metadata.InvalidRequest},
	} {
		if code, message := alterQuota(s, step.kind, step.name, step.values); code != step.code || code != 0 && message == "" {
			t.Errorf("%+v: %d %q", step, code, message)
		}
	}
	for _, q := range []struct {
		strict bool
		filter []kmsg.DescribeClientQuotasRequestComponent
		want   int
	}{
		{false, nil, 2},
		{true, []kmsg.DescribeClientQuotasRequestComponent{component("client-id", kmsg.QuotasMatchTypeAny, nil)}, 1},
		{true, []kmsg.DescribeClientQuotasRequestComponent{component("client-id", kmsg.QuotasMatchTypeExact, new("fast"))}, 0},
		{true, []kmsg.DescribeClientQuotasRequestComponent{component("user", kmsg.QuotasMatchTypeDefault, nil)}, 1},
		{true, []kmsg.DescribeClientQuotasRequestComponent{component("user", kmsg.QuotasMatchTypeAny, nil), component("client-id", kmsg.QuotasMatchTypeAny, nil)}, 0},
		{false, []kmsg.DescribeClientQuotasRequestComponent{component("ip", kmsg.QuotasMatchTypeAny, nil)}, 0},
	} {
		if got := describeQuotas(s, q.strict, q.filter...); len(got) != q.want || got == nil {
			t.Errorf("filter %+v finds %+v, want %d", q.filter, got, q.want)
		}
	}
	got := describeQuotas(s, true, component("client-id", kmsg.QuotasMatchTypeExact, slow))
	if len(got) != 1 || len(got[0].Values) != 2 || got[0].Values[0].Value != 1000 || got[0].Values[1].Value != 12.5 || *got[0].Entity[0].Name != "slow" {
		t.Errorf("the quotas came back as %+v", got)
	}
}

// TestAClientThatExceedsItsQuotaPauses checks a client that may produce and fetch 1,000 bytes a
// second. If it exceeds this limit on average, the response must tell it how long to pause. A
// client without a quota must never pause.
func TestAClientThatExceedsItsQuotaPauses(t *testing.T) {
	clock := &stillClock{now: time.Hour}
	node := &instantNode{newMetadataNode(t), make([]byte, 6000)}
	s := kafka.NewServer(node, kafkatest.SteadyGuide{})
	s.Clock = clock
	alterQuota(s, "client-id", new("slow"), map[string]float64{"producer_byte_rate": 1000, "consumer_byte_rate": 1000})
	handle := func(client string, acks int16, body kmsg.Request) (out *kafka.Response) {
		if p, ok := body.(*kmsg.ProduceRequest); ok {
			p.Version, p.Acks = 9, acks
		}
		s.Handle(&kafka.Request{Key: body.Key(), Version: 9, Client: client, Size: 6000, Body: body}, func(r *kafka.Response) { out = r })
		return out
	}
	produce := func() kmsg.Request { return kmsg.NewPtrProduceRequest() }
	if r := handle("slow", 1, produce()); r.Pause != 0 {
		t.Errorf("6,000 bytes in ten seconds lead to a pause of %v", r.Pause)
	}
	if r := handle("slow", 1, produce()); r.Pause != 2*time.Second || r.Body.(*kmsg.ProduceResponse).ThrottleMillis != 2000 {
		t.Errorf("12,000 bytes in ten seconds lead to a pause of %v, want 2 s: %+v", r.Pause, r.Body)
	}
	if r := handle("slow", 0, produce()); r == nil || r.Body != nil || r.Pause != 8*time.Second {
		t.Errorf("a producer that wants no response is answered with %+v, want a pause only", r)
	}
	if r := handle("other", 0, produce()); r != nil {
		t.Errorf("a client without quota is answered with %+v", r)
	}
	fetch := func() kmsg.Request {
		f := kmsg.NewPtrFetchRequest()
		f.Version, f.MaxBytes = 9, 1<<20
		topic, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
		topic.Topic, p.PartitionMaxBytes, topic.Partitions = "a", 1<<20, append(topic.Partitions, p)
		f.Topics = append(f.Topics, topic)
		return f
	}
	if r := handle("slow", 1, fetch()); r.Pause != 0 || r.RecordBytes() != 6000 {
		t.Errorf("the first fetch returns %d bytes and a pause of %v", r.RecordBytes(), r.Pause)
	}
	if r := handle("slow", 1, fetch()); r.Pause != 2*time.Second || r.RecordBytes() != 0 {
		t.Errorf("the second fetch returns %d bytes and a pause of %v, want a pause without records", r.RecordBytes(), r.Pause)
	}
	clock.now += 11 * time.Second
	if r := handle("slow", 1, fetch()); r.Pause != 0 || r.RecordBytes() != 6000 {
		t.Errorf("after the pause, a fetch returns %d bytes and a pause of %v", r.RecordBytes(), r.Pause)
	}
	clock.now += time.Minute
	node.fetched = make([]byte, 11_000)
	if r := handle("slow", 1, fetch()); r.Pause != time.Second || r.RecordBytes() != 11_000 {
		t.Errorf("a batch above the quota of ten seconds: %d bytes and a pause of %v, want both", r.RecordBytes(), r.Pause)
	}
}
