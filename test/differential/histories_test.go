package differential

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/record"
)

// histories are things that clients do to a cluster, and that random requests do not show. Each function
// returns what a client can see at the end. The parameter `name` is a new name for a topic or a group.
var histories = map[string]func(c *cluster, name string) string{
	"an offset is fetched right after its commit": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		stale := 0
		for i := range int64(100) {
			commit := c.commit(name, name, 0, i, "")
			fetched := c.pipelined(c.coordinator(name), commit, offsetsOf(name, name, 0))[1].(*kmsg.OffsetFetchResponse)
			if fetched.Topics[0].Partitions[0].Offset != i {
				stale++
			}
		}
		return fmt.Sprintf("%d of 100 answers were stale", stale)
	},
	"the end of the log is asked for right after a produce": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		list := kmsg.NewPtrListOffsetsRequest()
		end := kmsg.NewListOffsetsRequestTopicPartition()
		end.Timestamp = -1
		list.Version, list.ReplicaID = 4, -1
		list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{end}}}
		stale := 0
		for i := range int64(100) {
			if c.pipelined(1, produceOf(name, 0, "more"), list)[1].(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset != i+1 {
				stale++
			}
		}
		return fmt.Sprintf("%d of 100 answers were stale", stale)
	},
	"a topic has leaders as soon as it is created": func(c *cluster, name string) string {
		missing := 0
		more := kmsg.NewPtrCreatePartitionsRequest()
		more.TimeoutMillis = timeoutMillis
		for i := range 10 {
			one := fmt.Sprint(name, i)
			c.createOnly(one, 3, nil)
			if i%2 == 1 {
				more.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: one, Count: 5}}
				c.do(more)
			}
			metadata := kmsg.NewPtrMetadataRequest()
			metadata.Version, metadata.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: &one}}
			for _, p := range asked[*kmsg.MetadataResponse](c, 1, metadata).Topics[0].Partitions {
				if p.ErrorCode == 0 && p.Leader < 1 {
					missing++
				}
			}
		}
		return fmt.Sprintf("%d partitions without a leader and without an error", missing)
	},
	"a new leader takes the first records": func(c *cluster, name string) string {
		if len(c.addresses) == 1 {
			return "there is only one node"
		}
		refused := 0
		for i := range 20 {
			one := fmt.Sprint(name, i)
			c.create(one, 1, nil)
			r, p := kmsg.NewPtrAlterPartitionAssignmentsRequest(), kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
			r.TimeoutMillis, p.Replicas = timeoutMillis, []int32{2, 1, 3}
			r.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: one, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{p}}}
			c.do(r)
			elect := kmsg.NewPtrElectLeadersRequest()
			elect.Version, elect.TimeoutMillis, elect.Topics = 1, timeoutMillis, []kmsg.ElectLeadersRequestTopic{{Topic: one, Partitions: []int32{0}}}
			metadata := kmsg.NewPtrMetadataRequest()
			metadata.Version, metadata.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: &one}}
			if !livetest.Eventually(func() bool {
				c.do(elect)
				found := c.do(metadata).(*kmsg.MetadataResponse).Topics[0].Partitions
				return len(found) == 1 && found[0].Leader == 2
			}) {
				panic(c.name + " elects no other leader")
			}
			if asked[*kmsg.ProduceResponse](c, 2, produceOf(one, 0, "first")).Topics[0].Partitions[0].ErrorCode != 0 {
				refused++
			}
		}
		return fmt.Sprint("it refuses more than a quarter: ", refused > 5)
	},
	"a client says how long an offset is kept": func(c *cluster, name string) string {
		c.create(name, 2, nil)
		c.do(c.commit(name, name, 0, 1, ""))
		brief := c.commit(name, name, 1, 1, "")
		brief.Version, brief.RetentionTimeMillis = 2, 0
		c.do(brief)
		var left []string
		livetest.Eventually(func() bool {
			left = nil
			for _, p := range c.do(offsetsOf(name, name, 0, 1)).(*kmsg.OffsetFetchResponse).Topics[0].Partitions {
				left = append(left, fmt.Sprintf("partition %d: %d", p.Partition, p.Offset))
			}
			return strings.Contains(left[1], "-1")
		})
		return strings.Join(left, ", ")
	},
	"the name of a group is not UTF-8": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		c.do(c.commit(name+" caf\xe9", name, 0, 1, ""))
		var found []string
		for _, g := range c.do(kmsg.NewPtrListGroupsRequest()).(*kmsg.ListGroupsResponse).Groups {
			if after, ok := strings.CutPrefix(g.Group, name); ok {
				found = append(found, fmt.Sprintf("%q", after))
			}
		}
		return strings.Join(found, ", ")
	},
	"the text of a commit is long": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		var codes []int16
		for _, text := range []string{strings.Repeat("é", 4096), strings.Repeat("é", 4097), strings.Repeat("𝄞", 2048), strings.Repeat("𝄞", 2049)} {
			codes = append(codes, c.do(c.commit(name, name, 0, 1, text)).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
		}
		return fmt.Sprint("errors ", codes)
	},
	"several partitions together have min_bytes": func(c *cluster, name string) string {
		c.create(name, 2, nil)
		for partition := range int32(2) {
			c.write(name, partition, strings.Repeat("x", 200))
		}
		fetch := kmsg.NewPtrFetchRequest()
		fetch.Version, fetch.MaxWaitMillis, fetch.MinBytes, fetch.MaxBytes = 11, 20_000, 400, 1<<20
		fetch.Topics = []kmsg.FetchRequestTopic{{Topic: name}}
		for partition := range int32(2) {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.PartitionMaxBytes = partition, 1<<20
			fetch.Topics[0].Partitions = append(fetch.Topics[0].Partitions, p)
		}
		began := time.Now()
		c.do(fetch)
		return fmt.Sprint("waited for more: ", time.Since(began) > 15*time.Second)
	},
	"several records of a batch are refused": func(c *cluster, name string) string {
		c.create(name, 1, map[string]string{"cleanup.policy": "compact"})
		now := time.Now().UnixMilli()
		late := now + 100*24*3_600_000
		b := record.NewBuilder(now)
		for i, at := range []int64{now, now, late, now, late, now} {
			if b.Add(at, []byte("key"), nil); i%3 == 1 {
				b.Add(at, nil, nil)
			}
		}
		r := produceOf(name, 0, "")
		r.Topics[0].Partitions[0].Records = b.Build()
		var refused []int32
		p := c.do(r).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		for _, one := range p.ErrorRecords {
			refused = append(refused, one.RelativeOffset)
		}
		return fmt.Sprintf("error %d for the records %v", p.ErrorCode, refused)
	},
	"records are written after the first ones were deleted": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		c.write(name, 0, "a", "b", "c")
		r := kmsg.NewPtrDeleteRecordsRequest()
		r.TimeoutMillis = timeoutMillis
		r.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 2}}}}
		c.do(r)
		return fmt.Sprint("the log begins at ", c.do(produceOf(name, 0, "d")).(*kmsg.ProduceResponse).Topics[0].Partitions[0].LogStartOffset)
	},
	"offsets of unknown partitions are deleted": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		c.do(c.commit(name, name, 0, 1, ""))
		r := kmsg.NewPtrOffsetDeleteRequest()
		r.Group = name
		r.Topics = []kmsg.OffsetDeleteRequestTopic{
			{Topic: name, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}, {Partition: 5}}},
			{Topic: name + "missing", Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}}},
		}
		answer := c.do(r).(*kmsg.OffsetDeleteResponse)
		var codes []string
		for _, t := range answer.Topics {
			for _, p := range t.Partitions {
				codes = append(codes, fmt.Sprintf("%s %d: %d", strings.TrimPrefix(t.Topic, name), p.Partition, p.ErrorCode))
			}
		}
		slices.Sort(codes)
		return fmt.Sprint(answer.ErrorCode, " ", codes)
	},
	"a group has no name": func(c *cluster, name string) string {
		c.create(name, 1, nil)
		node := c.coordinator("")
		var seen []string
		for _, r := range []kmsg.Request{
			&kmsg.JoinGroupRequest{Version: 5, SessionTimeoutMillis: 10_000, RebalanceTimeoutMillis: 10_000, ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range"}}},
			&kmsg.SyncGroupRequest{Version: 3, MemberID: "a member"},
			&kmsg.HeartbeatRequest{Version: 3, MemberID: "a member"},
			&kmsg.LeaveGroupRequest{Version: 2, MemberID: "a member"},
			&kmsg.LeaveGroupRequest{Version: 3, Members: []kmsg.LeaveGroupRequestMember{{MemberID: "a member"}}},
			&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, MemberID: "a member", SubscribedTopicNames: []string{name}, RebalanceTimeoutMillis: 10_000, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}},
			&kmsg.ConsumerGroupDescribeRequest{Groups: []string{""}},
			&kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{""}},
			offsetsOf("", name, 0),
			&kmsg.OffsetDeleteRequest{Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: name, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}},
			&kmsg.DeleteGroupsRequest{Groups: []string{""}},
			c.commit("", name, 0, 7, ""),
			offsetsOf("", name, 0),
			&kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{""}},
			&kmsg.OffsetDeleteRequest{Topics: []kmsg.OffsetDeleteRequestTopic{{Topic: name, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{}}}}},
			&kmsg.DeleteGroupsRequest{Groups: []string{""}},
		} {
			seen = append(seen, fmt.Sprint(kmsg.NameForKey(r.Key()), codes(reflect.ValueOf(asked[kmsg.Response](c, node, r)))))
		}
		return strings.Join(seen, ", ")
	},
	"settings come back as they were given": func(c *cluster, name string) string {
		for i, given := range []map[string]string{
			{"retention.ms": largest, "retention.bytes": largest, "segment.ms": largest, "segment.bytes": "2147483647"},
			{"retention.ms": "0", "retention.bytes": "0", "cleanup.policy": "delete,compact", "flush.ms": "1000"},
			{"max.message.bytes": "1048588", "cleanup.policy": "compact,delete", "message.timestamp.type": "LogAppendTime"},
		} {
			c.create(fmt.Sprint(name, i), 1, given)
		}
		r := kmsg.NewPtrDescribeConfigsRequest()
		r.Version = 4
		for i := range 3 {
			r.Resources = append(r.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: fmt.Sprint(name, i)})
		}
		var found []string
		for i, one := range c.do(r).(*kmsg.DescribeConfigsResponse).Resources {
			for _, s := range one.Configs {
				if s.Source == kmsg.ConfigSourceDynamicTopicConfig {
					found = append(found, fmt.Sprintf("%d %s=%s", i, s.Name, text(reflect.ValueOf(s.Value))))
				}
			}
		}
		slices.Sort(found)
		return strings.Join(found, ", ")
	},
	"the log gives records their time": func(c *cluster, name string) string {
		c.create(name, 1, map[string]string{"message.timestamp.type": "LogAppendTime"})
		before := time.Now().Add(-time.Minute).UnixMilli()
		b := record.NewBuilder(epochMs)
		b.Add(epochMs, []byte("key"), nil)
		r := produceOf(name, 0, "")
		r.Topics[0].Partitions[0].Records = b.Build()
		written := c.do(r).(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		newest := kmsg.NewPtrListOffsetsRequest()
		newest.Version, newest.ReplicaID = 7, -1
		newest.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1, Timestamp: -3}}}}
		found := c.do(newest).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		var read int64
		c.each(name, func(r *record.Record) { read = r.Timestamp })
		return fmt.Sprintf("error %d, the producer learns it: %v, searches find it: %v, consumers read it: %v",
			written.ErrorCode, written.LogAppendTime > before, found.Timestamp == written.LogAppendTime, read == written.LogAppendTime)
	},
	"a key is deleted under steady writes": func(c *cluster, name string) string {
		c.create(name, 1, map[string]string{"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "100"})
		now := time.Now().UnixMilli()
		// The batch is much smaller than the records that remain of it.
		b := record.NewBuilder(now)
		for i := range 300 {
			b.Add(now, []byte("alice"), []byte("the address of alice"))
			b.Add(now, fmt.Append(nil, "customer ", i), []byte("the address of a customer"))
		}
		batch := b.Build()
		gzip, err := kgo.DefaultCompressor(kgo.GzipCompression())
		if err != nil {
			panic(err)
		}
		packed, _ := gzip.Compress(new(bytes.Buffer), batch[headerBytes:])
		r := produceOf(name, 0, "")
		r.Topics[0].Partitions[0].Records = record.WithCompressed(batch, 1, packed)
		c.do(r)
		deleted := record.NewBuilder(now)
		deleted.Add(now, []byte("alice"), nil)
		r.Topics[0].Partitions[0].Records = deleted.Build()
		c.do(r)
		left := 0
		livetest.Eventually(func() bool {
			c.write(name, 0, "carol")
			left = 0
			c.each(name, func(r *record.Record) {
				if string(r.Key) == "alice" && len(r.Value) > 0 {
					left++
				}
			})
			return left == 0
		})
		return fmt.Sprintf("%d old values of the deleted key", left)
	},
}

// TestHistoriesAreThoseOfApacheKafka does the same to both clusters, and compares what a client sees.
func TestHistoriesAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	compareHistories(t, "history", histories, nil)
}

// otherwise is what the clusters show after a history in which they differ on purpose.
type otherwise struct{ kafka, ours, reason string }

// compareHistories expects the same from both clusters, unless `intended` has the title of a history. The
// parameter `kind` becomes a part of all names.
func compareHistories(t *testing.T, kind string, all map[string]func(*cluster, string) string, intended map[string]otherwise) {
	nodes := addressesOfKafka(t)
	both := []*cluster{newCluster(t, "Apache Kafka", nodes), newCluster(t, "Lockstep", startOurs(t, len(nodes)))}
	stamp := time.Now().Unix()
	for i, title := range sortedKeys(all) {
		seen, wait := make([]string, len(both)), sync.WaitGroup{}
		for k, c := range both {
			wait.Go(func() { seen[k] = all[title](c, fmt.Sprintf("%d-%s-%d", stamp, kind, i)) })
		}
		wait.Wait()
		want, differs := intended[title]
		switch {
		case differs && seen[0] == want.kafka && seen[1] == want.ours:
			t.Logf("%s: %s instead of %s: %s", title, seen[1], seen[0], want.reason)
		case differs || seen[0] != seen[1]:
			t.Errorf("%s:\n  Apache Kafka: %s\n  Lockstep: %s", title, seen[0], seen[1])
		default:
			t.Logf("%s: %s", title, seen[0])
		}
	}
}

// codes returns all error codes in an answer.
func codes(v reflect.Value) (out []int64) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if !v.IsNil() {
			return codes(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			out = append(out, codes(v.Index(i))...)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "ErrorCode" {
				out = append(out, v.Field(i).Int())
			} else {
				out = append(out, codes(v.Field(i))...)
			}
		}
	default:
	}
	return out
}

// asked returns the answer to a request.
func asked[R kmsg.Response](c *cluster, node int, r kmsg.Request) R {
	answer, err := c.ask(node, r)
	if err != nil {
		panic(fmt.Sprintf("%s, %s: %v", c.name, show(r), err))
	}
	return answer.(R)
}

// do sends a request to the node that serves it: its coordinator, or node 1.
func (c *cluster) do(r kmsg.Request) kmsg.Response {
	if _, ok := r.(*kmsg.ListGroupsRequest); ok {
		all := &kmsg.ListGroupsResponse{}
		for i := range c.addresses {
			all.Groups = append(all.Groups, asked[*kmsg.ListGroupsResponse](c, i+1, r).Groups...)
		}
		return all
	}
	return asked[kmsg.Response](c, c.coordinatorFor(r, func(name string) string { return name }), r)
}

// coordinatorFor returns the coordinator that serves a request, or node 1 if it needs none. The function `name`
// turns the request's group or transactional id into the one that the cluster knows.
func (c *cluster) coordinatorFor(r kmsg.Request, name func(string) string) int {
	switch r := r.(type) {
	case *kmsg.OffsetCommitRequest, *kmsg.OffsetDeleteRequest, *kmsg.TxnOffsetCommitRequest, *kmsg.OffsetFetchRequest:
		return c.coordinator(name(reflect.ValueOf(r).Elem().FieldByName("Group").String()))
	case *kmsg.InitProducerIDRequest, *kmsg.AddPartitionsToTxnRequest, *kmsg.AddOffsetsToTxnRequest, *kmsg.EndTxnRequest:
		if id := sender(r); id != "" {
			return c.transactionCoordinator(name(id))
		}
	case *kmsg.DescribeTransactionsRequest:
		if id := r.TransactionalIDs[0]; id != "" {
			return c.transactionCoordinator(name(id))
		}
	}
	return 1
}

// pipelined sends requests at once, without waiting for the answers to the earlier ones.
func (c *cluster) pipelined(node int, all ...kmsg.Request) (answers []kmsg.Response) {
	conn, err := net.Dial("tcp", c.addresses[node-1])
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	var b []byte
	for i, r := range all {
		b = kmsg.NewRequestFormatter(kmsg.FormatterClientID("differential")).AppendRequest(b, r, int32(i))
	}
	_ = conn.SetDeadline(time.Now().Add(patience)) // a failure shows in the next call
	if _, err := conn.Write(b); err != nil {
		panic(err)
	}
	for i, r := range all {
		answer, err := receive(conn, r, uint32(i))
		if err != nil {
			panic(fmt.Sprintf("%s, %s: %v", c.name, show(r), err))
		}
		answers = append(answers, answer)
	}
	return answers
}

// create makes a topic whose partitions are led by node 1, and waits until the node leads them.
func (c *cluster) create(name string, partitions int32, configs map[string]string) {
	c.createOnly(name, partitions, configs)
	r, t := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopic()
	r.Version, r.ReplicaID, t.Topic = 4, -1, name
	for i := range partitions {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = i, -1
		t.Partitions = append(t.Partitions, p)
	}
	r.Topics = append(r.Topics, t)
	if !livetest.Eventually(func() bool {
		return !slices.ContainsFunc(c.do(r).(*kmsg.ListOffsetsResponse).Topics[0].Partitions, func(p kmsg.ListOffsetsResponseTopicPartition) bool { return p.ErrorCode != 0 })
	}) {
		panic(c.name + " does not lead a new topic")
	}
}

func (c *cluster) createOnly(name string, partitions int32, configs map[string]string) {
	r, t := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewCreateTopicsRequestTopic()
	r.Version, r.TimeoutMillis, t.Topic, t.NumPartitions, t.ReplicationFactor = 5, timeoutMillis, name, -1, -1
	var replicas []int32
	for i := range c.addresses {
		replicas = append(replicas, int32(i+1))
	}
	for i := range partitions {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: replicas})
	}
	for _, key := range sortedKeys(configs) {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: new(configs[key])})
	}
	r.Topics = append(r.Topics, t)
	if code := c.do(r).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode; code != 0 {
		panic(fmt.Sprintf("%s does not create a topic: error %d", c.name, code))
	}
}

func produceOf(topic string, partition int32, values ...string) *kmsg.ProduceRequest {
	now := time.Now().UnixMilli()
	b := record.NewBuilder(now)
	for _, value := range values {
		b.Add(now, []byte("key"), []byte(value))
	}
	r, t, p := kmsg.NewPtrProduceRequest(), kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	r.Version, r.Acks, r.TimeoutMillis = 9, -1, timeoutMillis
	t.Topic, p.Partition, p.Records = topic, partition, b.Build()
	t.Partitions = append(t.Partitions, p)
	r.Topics = append(r.Topics, t)
	return r
}

// write adds records to a partition of a topic.
func (c *cluster) write(topic string, partition int32, values ...string) {
	if code := c.do(produceOf(topic, partition, values...)).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		panic(fmt.Sprintf("%s does not accept records: error %d", c.name, code))
	}
}

// each calls f for each record in partition 0 of a topic.
func (c *cluster) each(topic string, f func(*record.Record)) {
	c.eachBatch(1, place{topic, 0}, func(batch []byte) {
		for one, err := range record.Records(batch) {
			if err != nil {
				panic(err)
			}
			f(&one)
		}
	})
}

// eachBatch calls f for each batch in a partition that the given node leads.
func (c *cluster) eachBatch(node int, at place, f func([]byte)) {
	for offset := int64(0); ; {
		r, t, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
		r.Version, r.MaxBytes, t.Topic, p.Partition, p.FetchOffset, p.PartitionMaxBytes = 11, 1<<20, at.topic, at.partition, offset, 1<<20
		t.Partitions = append(t.Partitions, p)
		r.Topics = append(r.Topics, t)
		batches, before := asked[*kmsg.FetchResponse](c, node, r).Topics[0].Partitions[0].RecordBatches, offset
		for len(batches) >= headerBytes && len(batches) >= int(binary.BigEndian.Uint32(batches[8:]))+12 {
			size := int(binary.BigEndian.Uint32(batches[8:])) + 12
			f(batches[:size])
			offset = int64(binary.BigEndian.Uint64(batches)) + int64(binary.BigEndian.Uint32(batches[lastDeltaAt:])) + 1
			batches = batches[size:]
		}
		if offset == before {
			return
		}
	}
}

// coordinator returns the node that coordinates a group. It waits until there is one.
func (c *cluster) coordinator(group string) (node int) {
	r := kmsg.NewPtrFindCoordinatorRequest()
	r.CoordinatorKey = group
	offsets := kmsg.NewPtrOffsetFetchRequest()
	offsets.Version, offsets.Group = 5, group
	if !livetest.Eventually(func() bool {
		found := asked[*kmsg.FindCoordinatorResponse](c, 1, r)
		node = int(found.NodeID)
		return found.ErrorCode == 0 && asked[*kmsg.OffsetFetchResponse](c, node, offsets).ErrorCode == 0
	}) {
		panic(c.name + " has no coordinator")
	}
	return node
}

func (c *cluster) commit(group, topic string, partition int32, offset int64, text string) *kmsg.OffsetCommitRequest {
	r, p := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	r.Version, r.Group, r.Generation = 7, group, -1
	p.Partition, p.Offset, p.Metadata = partition, offset, &text
	r.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	return r
}

func offsetsOf(group, topic string, partitions ...int32) *kmsg.OffsetFetchRequest {
	r := kmsg.NewPtrOffsetFetchRequest()
	r.Version, r.Group = 5, group
	r.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: partitions}}
	return r
}
