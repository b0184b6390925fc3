package kafka_test

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/kafka/kafkatest"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// metadataNode is a node with the metadata of a cluster, but without records.
type metadataNode struct {
	kafka.Node
	state *metadata.State
}

func newMetadataNode(t rapid.TB) *metadataNode {
	state, err := metadata.New(metadata.Genesis{Cluster: 7})
	if err != nil {
		t.Fatal(err)
	}
	n := &metadataNode{state: state}
	for id := range env.NodeID(3) {
		n.do(t, metadata.RegisterNode{Node: id + 1, Address: "node:1", Disk: uint64(id) + 1, Incarnation: 1})
	}
	n.do(t, metadata.CreateTopic{Name: "a", Partitions: 3, Factor: 2})
	n.do(t, metadata.CreateTopic{Name: "b", Partitions: 1, Factor: 1})
	return n
}

func (n *metadataNode) do(t rapid.TB, c metadata.Command) {
	n.AskController(c, 0, func(a engine.AdminResponse) {
		if a.Err != engine.None {
			t.Fatal(a.Text)
		}
	})
}

func (n *metadataNode) Cluster() *metadata.State { return n.state }

func (n *metadataNode) ClusterBarrier(_ time.Duration, done func(engine.Code)) { done(engine.None) }

func (n *metadataNode) ClientAddress(env.NodeID) string { return "node:9092" }

func (n *metadataNode) FindCoordinator(_ string, _ time.Duration, done func(env.NodeID)) { done(1) }

func (n *metadataNode) WhyNoCoordinator(string, bool) string { return "" }

func (n *metadataNode) Coordinator(string) *groups.Coordinator { return nil }

func (n *metadataNode) GroupBarrier(_ string, _ time.Duration, done func(groups.Code)) {
	done(groups.NotCoordinator)
}

func (n *metadataNode) Coordinators() []*groups.Coordinator { return nil }

func (n *metadataNode) LogSizes() []engine.LogSize { return []engine.LogSize{{Topic: "a", Bytes: 5}} }

func (n *metadataNode) DryRun(c metadata.Command) (*metadata.State, engine.AdminResponse) {
	c, err := metadata.DecodeCommand(metadata.AppendCommand(nil, c))
	if err != nil {
		return nil, engine.AdminResponse{Err: engine.Code(metadata.InvalidRequest), Text: err.Error()}
	}
	next, answer, err := n.state.Do(n.state.Version()+1, c)
	if refused, ok := errors.AsType[*metadata.Error](err); ok {
		return nil, engine.AdminResponse{Err: engine.Code(refused.Code), Text: refused.Text}
	}
	return next, engine.AdminResponse{Answer: answer}
}

func (n *metadataNode) AskController(c metadata.Command, _ time.Duration, done func(engine.AdminResponse)) {
	next, a := n.DryRun(c)
	if next != nil {
		n.state = next
	}
	done(a)
}

func (n *metadataNode) ElectPreferred(_ string, _ int32, _ time.Duration, done func(engine.Code)) {
	done(engine.None)
}

func (n *metadataNode) DeleteRecords(_ engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	done(engine.DeleteRecordsResponse{})
}

func (n *metadataNode) Metadata(topics []string) engine.MetadataResponse {
	m := engine.MetadataResponse{Cluster: 7, Node: 1, Nodes: []engine.NodeInfo{{ID: 1}}}
	for _, name := range topics {
		t := n.state.Topic(name)
		if t == nil {
			m.Partitions = append(m.Partitions, engine.PartitionStatus{Topic: name, Partition: -1, Err: engine.UnknownTopicOrPartition})
			continue
		}
		for p := range n.state.Partitions(t) {
			m.Partitions = append(m.Partitions, engine.PartitionStatus{
				Topic: name, Partition: p.Number, Leader: p.Targets[len(p.Targets)-1], Replicas: p.Targets,
				ISR: p.Targets,
			})
		}
	}
	return m
}

// known replaces some of the random texts and numbers in a request by names and numbers that exist,
// such as those of topics, settings and nodes.
func known(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Version" && name != "UnknownTags" {
				known(t, v.Field(i))
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			known(t, v.Index(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			known(t, v.Elem())
		}
	case reflect.String:
		v.SetString(rapid.SampledFrom([]string{"a", "b", "c", "", "1", "1000", "delete", "retention.ms", "min.insync.replicas", "cleanup.policy", "flush.ms", v.String()}).Draw(t, "name"))
	case reflect.Int8, reflect.Int16, reflect.Int32:
		v.SetInt(rapid.SampledFrom([]int64{-1, 0, 1, 2, 3, v.Int()}).Draw(t, "known number"))
	default:
	}
}

// TestEveryAdministrativeRequestIsAnswered checks that a request gets exactly one response, in the
// version of the request. The requests have random content.
func TestEveryAdministrativeRequestIsAnswered(t *testing.T) {
	var all []kmsg.ApiVersionsResponseApiKey
	for _, one := range apis(t) {
		if key := one.ApiKey; key >= 19 && key <= 21 || key >= 24 && key != 36 {
			all = append(all, one)
		}
	}
	changed := 0
	rapid.Check(t, func(t *rapid.T) {
		n := newTransactingNode(t)
		server := kafka.NewServer(n, kafkatest.SteadyGuide{})
		before := n.state
		for range rapid.IntRange(1, 4).Draw(t, "requests") {
			one := rapid.SampledFrom(all).Draw(t, "request")
			body := kmsg.RequestForKey(one.ApiKey)
			body.SetVersion(rapid.Int16Range(one.MinVersion, one.MaxVersion).Draw(t, "version"))
			fill(t, reflect.ValueOf(body).Elem())
			known(t, reflect.ValueOf(body).Elem())
			r, err := kafka.ReadRequest(kmsg.NewRequestFormatter().AppendRequest(nil, body, 5)[4:])
			if err != nil {
				t.Fatal(err)
			}
			answers := 0
			server.Handle(r, func(out *kafka.Response) {
				answers++
				if out.Body.GetVersion() != body.GetVersion() || out.Correlation != 5 {
					t.Fatalf("%+v is answered with %+v", body, out)
				}
				out.AppendTo(nil)
			})
			if answers != 1 {
				t.Fatalf("%d answers to %+v", answers, body)
			}
		}
		if n.state != before {
			changed++
		}
	})
	if changed == 0 && !testing.Short() { // with -short, rapid tries too few requests
		t.Error("no request has changed anything")
	}
}

// repeatingNode sends each command twice, as if the first answer were lost. Its later barriers end with a given code.
type repeatingNode struct {
	*metadataNode
	barrier, later engine.Code
}

func (n *repeatingNode) AskController(c metadata.Command, timeout time.Duration, done func(engine.AdminResponse)) {
	n.barrier = n.later
	n.metadataNode.AskController(c, timeout, func(engine.AdminResponse) {})
	n.metadataNode.AskController(c, timeout, done)
}

func (n *repeatingNode) ClusterBarrier(_ time.Duration, done func(engine.Code)) { done(n.barrier) }

func TestNewPartitionsAreNotReportedAsRefusedAfterALostAnswer(t *testing.T) {
	for _, later := range []engine.Code{engine.None, engine.RequestTimedOut} {
		server := kafka.NewServer(&repeatingNode{metadataNode: newMetadataNode(t), later: later},
			kafkatest.SteadyGuide{})
		r := &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "b", Count: 2}}}
		got := engine.UnknownServerError
		server.Handle(&kafka.Request{Key: r.Key(), Body: r}, func(a *kafka.Response) {
			got = engine.Code(a.Body.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode)
		})
		if got != later {
			t.Errorf("if reading the metadata ends with %v, the client gets %v", later, got)
		}
	}
}
