package differential

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/live"
)

// TestListenersAreThoseOfApacheKafka compares the answers that name nodes, on a listener that all nodes have and on
// one that node 3 lacks (see kafka.sh).
func TestListenersAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	nodes := addressesOfKafka(t)
	kafka, ours := withListeners(t, "Apache Kafka", nodes), withListeners(t, "Lockstep", startWithListeners(t, len(nodes)))
	for _, listener := range []string{"SECOND", "PARTIAL"} {
		var want, got []string
		// The clusters need a moment until all partitions have their first leaders, and all coordinators exist.
		began, same := time.Now(), false
		livetest.Eventually(func() bool {
			want, got = kafka.answers(listener), ours.answers(listener)
			same = slices.Equal(want, got) && !slices.ContainsFunc(want, func(line string) bool { return strings.Contains(line, unsettled) })
			return same || time.Since(began) > patience
		})
		if !same {
			t.Errorf("%s: Apache Kafka answers\n%s\nand Lockstep\n%s", listener, strings.Join(want, "\n"), strings.Join(got, "\n"))
		}
		t.Logf("%s:\n%s", listener, strings.Join(want, "\n"))
	}
}

const unsettled = "not settled"

func startWithListeners(t *testing.T, nodes int) []string {
	t.Helper()
	c, err := live.New(t.TempDir(), "", nodes)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Kill)
	for _, n := range c {
		for _, name := range []string{"second", "partial"} {
			if at := livetest.Address(t); name != "partial" || n.Config.Node != 3 {
				l := adapter.KafkaListenerConfig{Name: name, Listen: at, Advertised: strings.Replace(at, "127.0.0.1", "localhost", 1)}
				n.Config.KafkaListeners = append(n.Config.KafkaListeners, l)
			}
		}
	}
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return c.Kafka()
}

// listening is a cluster with a topic whose partition i is led by node i+1, and has replicas on all nodes.
type listening struct {
	*cluster
	t     *testing.T
	topic string
	first map[string]*cluster // connects to node 1 at each listener
	roles map[string]string   // says whose each advertised address is, such as "SECOND of 2"
}

func withListeners(t *testing.T, name string, addresses []string) *listening {
	t.Helper()
	c := &listening{cluster: newCluster(t, name, addresses), t: t, first: map[string]*cluster{}, roles: map[string]string{}}
	c.topic = c.marker + "-listeners"
	topic := kmsg.CreateTopicsRequestTopic{Topic: c.topic, NumPartitions: -1, ReplicationFactor: -1}
	for i := range addresses {
		one := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i)}
		for k := range addresses {
			one.Replicas = append(one.Replicas, int32((i+k)%len(addresses)+1))
		}
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, one)
		c.learnAddresses(i + 1)
	}
	create := &kmsg.CreateTopicsRequest{Version: 4, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	if !livetest.Eventually(func() bool { // a node may not be active yet
		code := c.must(c.cluster, 1, create).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
		return code == 0 || code == topicAlreadyExists
	}) {
		t.Fatalf("%s does not create the topic", name)
	}
	return c
}

// learnAddresses reads the advertised addresses from the settings of a node.
func (c *listening) learnAddresses(node int) {
	r := &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(node), ConfigNames: []string{"advertised.listeners"},
	}}}
	setting := c.must(c.cluster, node, r).(*kmsg.DescribeConfigsResponse).Resources[0].Configs[0]
	if setting.Source != kmsg.ConfigSourceStaticBrokerConfig || setting.ConfigType != kmsg.ConfigTypeList {
		c.t.Errorf("%s: the setting has the source %v and the type %v", c.name, setting.Source, setting.ConfigType)
	}
	for entry := range strings.SplitSeq(*setting.Value, ",") {
		name, address, _ := strings.Cut(entry, "://")
		c.roles[address] = fmt.Sprintf("%s of %d", name, node)
		if node == 1 {
			through := &cluster{addresses: []string{address}, conns: make([]net.Conn, 1)}
			c.first[name] = through
			c.t.Cleanup(func() { through.disconnect(0) })
		}
	}
}

func (c *listening) must(through *cluster, node int, r kmsg.Request) kmsg.Response {
	answer, err := through.ask(node, r)
	if err != nil {
		c.t.Fatalf("%s: %s: %v", c.name, versioned(r), err)
	}
	return answer
}

// broker describes a node in an answer, without the port, which differs between the clusters.
func (c *listening) broker(id int32, host string, port int32) string {
	return fmt.Sprintf("node %d at %q (%s)", id, host, c.roles[fmt.Sprintf("%s:%d", host, port)])
}

// answers returns a line for each answer that a client of node 1's listener gets.
func (c *listening) answers(listener string) (lines []string) {
	add := func(r kmsg.Request, parts []string) {
		slices.Sort(parts)
		lines = append(lines, versioned(r)+": "+strings.Join(slices.Compact(parts), "; "))
	}
	through := c.first[listener]
	// In version 0, Kafka leaves offline replicas out and adds an error. Lockstep answers it like version 1.
	for version := int16(1); version <= 12; version++ {
		r := &kmsg.MetadataRequest{Version: version, Topics: []kmsg.MetadataRequestTopic{{Topic: &c.topic}}}
		add(r, c.metadata(c.must(through, 1, r).(*kmsg.MetadataResponse)))
	}
	describe := &kmsg.DescribeClusterRequest{Version: 1, EndpointType: 1}
	var parts []string
	for _, b := range c.must(through, 1, describe).(*kmsg.DescribeClusterResponse).Brokers {
		parts = append(parts, c.broker(b.NodeID, b.Host, b.Port))
	}
	add(describe, parts)
	for kind := range int8(2) { // of groups and of transactions
		r := &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorType: kind}
		add(r, c.coordinators(through, r))
	}
	for partition := 1; partition < len(c.addresses); partition++ {
		r := &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 10_000}
		add(r, c.misdirected(through, r, int32(partition)))
	}
	return lines
}

func (c *listening) metadata(m *kmsg.MetadataResponse) (parts []string) {
	for _, b := range m.Brokers {
		parts = append(parts, c.broker(b.NodeID, b.Host, b.Port))
	}
	for _, p := range m.Topics[0].Partitions {
		parts = append(parts, fmt.Sprintf("partition %d: error %d, leader %d, replicas %v, in sync %v, offline %v",
			p.Partition, p.ErrorCode, p.Leader, p.Replicas, slices.Sorted(slices.Values(p.ISR)), p.OfflineReplicas))
	}
	if len(m.Topics[0].Partitions) == 0 {
		parts = append(parts, unsettled)
	}
	return parts
}

// coordinators describes the answers for many keys by the node that coordinates each key, which the usual listener
// tells. Which key has which node differs between the clusters.
func (c *listening) coordinators(through *cluster, r *kmsg.FindCoordinatorRequest) (parts []string) {
	for i := range 200 {
		r.CoordinatorKeys = append(r.CoordinatorKeys, fmt.Sprint("key-", i))
	}
	usual := c.must(c.cluster, 1, r).(*kmsg.FindCoordinatorResponse).Coordinators
	for i, one := range c.must(through, 1, r).(*kmsg.FindCoordinatorResponse).Coordinators {
		if usual[i].ErrorCode != 0 {
			return []string{unsettled}
		}
		parts = append(parts, fmt.Sprintf("for node %d: error %d, %s", usual[i].NodeID, one.ErrorCode, c.broker(one.NodeID, one.Host, one.Port)))
	}
	return parts
}

// misdirected describes the answer to records for a partition that another node leads.
func (c *listening) misdirected(through *cluster, r *kmsg.ProduceRequest, partition int32) []string {
	b := record.NewBuilder(epochMs)
	b.Add(epochMs, nil, []byte("x"))
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: c.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b.Build()}}}}
	answer := c.must(through, 1, r).(*kmsg.ProduceResponse)
	p := answer.Topics[0].Partitions[0]
	if c.name == "Apache Kafka" && len(answer.Brokers) == 0 {
		p.CurrentLeader.LeaderID = -1 // Lockstep names no leader without its address, because kafka-python would end
	}
	parts := []string{fmt.Sprintf("partition %d: error %d, leader %d", partition, p.ErrorCode, p.CurrentLeader.LeaderID)}
	for _, b := range answer.Brokers {
		parts = append(parts, c.broker(b.NodeID, b.Host, b.Port))
	}
	return parts
}
