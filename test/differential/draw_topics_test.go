package differential

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// operator draws the requests of somebody who administers topics. A request has at most one deliberate fault, so both
// clusters have to refuse it with the same error.
type operator struct {
	*draw
	// topics has the number of replicas of each partition, if all requests without a fault have succeeded. It only
	// helps to draw valid requests, and no answer is judged by it.
	topics map[string][]int
	valid  bool // the present request has no fault, and is not only checked
}

// operatorsTopics are the names that an operator uses. The last two collide with each other.
var operatorsTopics = []string{"a", "b", "c.d", "c_d"}

// administrationSequence returns random changes of topics. Requests that describe the topics follow each change.
func (d *draw) administrationSequence() (steps []step) {
	o := &operator{draw: d, topics: map[string][]int{}}
	for range 8 + d.IntN(10) {
		change := pick(d, o.create, o.delete, o.grow, o.grow, o.grow, o.move, o.move, o.move, o.alter, o.alter,
			o.replace)
		if len(o.topics) == 0 {
			change = o.create
		}
		o.valid = true
		for _, r := range []kmsg.Request{change(), o.describeReplicas(), o.describeSettings()} {
			steps = append(steps, step{request: r, oneFault: true, astray: d.one(2)})
		}
	}
	moves := o.request(kmsg.ListPartitionReassignments).(*kmsg.ListPartitionReassignmentsRequest)
	moves.TimeoutMillis = timeoutMillis
	return append(steps, step{request: moves})
}

// spoil applies one of the faults to one request in three.
func (o *operator) spoil(faults ...func()) {
	if o.one(3) {
		pick(o.draw, faults...)()
		o.valid = false
	}
}

// onlyChecks decides whether a request is only checked.
func (o *operator) onlyChecks() bool {
	only := o.one(8)
	o.valid = o.valid && !only
	return only
}

func (o *operator) existing() string { return pick(o.draw, sortedKeys(o.topics)...) }

// someNodes returns count different nodes in any order.
func (o *operator) someNodes(count int) (nodes []int32) {
	for _, i := range o.Perm(o.nodes)[:count] {
		nodes = append(nodes, int32(i+1))
	}
	return nodes
}

// wrongNodes returns a list of nodes that is empty, or has a node twice, or an unknown one.
func (o *operator) wrongNodes(nodes []int32) []int32 {
	rest := slices.Clip(nodes[1:])
	return pick(o.draw, []int32{}, append(rest, 9), append(rest, -1), append(slices.Clip(nodes), nodes[0]))
}

func (o *operator) create() kmsg.Request {
	r := o.request(kmsg.CreateTopics).(*kmsg.CreateTopicsRequest)
	r.TimeoutMillis = timeoutMillis
	r.ValidateOnly = o.onlyChecks()
	r.Topics = append(r.Topics, kmsg.NewCreateTopicsRequestTopic())
	t := &r.Topics[0]
	partitions := 1 + o.IntN(2)
	factor := 1 + o.IntN(o.nodes)
	t.Topic = pick(o.draw, operatorsTopics...)
	t.NumPartitions = int32(partitions)
	t.ReplicationFactor = int16(factor)
	if o.one(3) {
		name, value := o.validSetting(factor)
		t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: value}}
	}
	faults := []func(){
		func() { t.Topic = pick(o.draw, "x/y", "", "..") },
		func() { r.Topics = append(r.Topics, *t) },
		func() {
			name, value := o.wrongSetting()
			t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: value}}
		},
	}
	if o.one(2) {
		faults = append(faults, o.assignReplicas(t)...)
	} else {
		faults = append(faults,
			func() { t.NumPartitions = pick[int32](o.draw, 0, -2) },
			func() { t.ReplicationFactor = pick(o.draw, 0, -2, int16(o.nodes)+1) })
	}
	if twin := strings.NewReplacer(".", "_", "_", ".").Replace(t.Topic); twin != t.Topic && o.topics[twin] != nil {
		return r // the collision is its fault
	}
	o.spoil(faults...)
	if o.valid && o.topics[t.Topic] == nil {
		o.topics[t.Topic] = slices.Repeat([]int{factor}, partitions)
	}
	return r
}

// assignReplicas replaces the numbers of partitions and replicas by lists of nodes. It returns the faults that these
// can have.
func (o *operator) assignReplicas(t *kmsg.CreateTopicsRequestTopic) (faults []func()) {
	factor := int(t.ReplicationFactor)
	add := func(partition int32, replicas int) {
		one := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: partition, Replicas: o.someNodes(replicas)}
		t.ReplicaAssignment = append(t.ReplicaAssignment, one)
	}
	next := t.NumPartitions
	for i := range next {
		add(i, factor)
	}
	t.NumPartitions = -1
	t.ReplicationFactor = -1
	return []func(){
		func() { t.ReplicaAssignment[0].Replicas = o.wrongNodes(t.ReplicaAssignment[0].Replicas) },
		func() { add(pick(o.draw, 0, next+1, -1), factor) },
		func() { add(next, (factor+1)%(o.nodes+1)) },
		func() { t.NumPartitions = next },
		func() { t.ReplicationFactor = int16(factor) },
	}
}

func (o *operator) delete() kmsg.Request {
	r := o.request(kmsg.DeleteTopics).(*kmsg.DeleteTopicsRequest)
	r.TimeoutMillis = timeoutMillis
	r.TopicNames = []string{o.existing()}
	o.spoil(
		func() { r.TopicNames[0] = "missing" },
		func() { r.TopicNames = append(r.TopicNames, r.TopicNames[0]) })
	if o.valid {
		delete(o.topics, r.TopicNames[0])
	}
	if r.Version >= 6 {
		for _, name := range r.TopicNames {
			r.Topics = append(r.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
		}
		r.TopicNames = nil
	}
	return r
}

// grow adds partitions.
func (o *operator) grow() kmsg.Request {
	r := o.request(kmsg.CreatePartitions).(*kmsg.CreatePartitionsRequest)
	r.TimeoutMillis = timeoutMillis
	r.ValidateOnly = o.onlyChecks()
	name := o.existing()
	more := pick(o.draw, 1, 1, 2)
	has := o.topics[name]
	r.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: int32(len(has) + more)}}
	t := &r.Topics[0]
	faults := []func(){
		func() { t.Topic = "missing" },
		func() { t.Count = pick(o.draw, int32(len(has)), int32(len(has)-1), -1) },
		func() { r.Topics = append(r.Topics, *t) },
	}
	if o.one(2) {
		for range more {
			one := kmsg.CreatePartitionsRequestTopicAssignment{Replicas: o.someNodes(has[0])}
			t.Assignment = append(t.Assignment, one)
		}
		first := &t.Assignment[0]
		faults = append(faults,
			func() { t.Count++ },
			func() { t.Assignment = t.Assignment[:0] },
			func() { first.Replicas = o.wrongNodes(first.Replicas) },
			func() { first.Replicas = o.someNodes((has[0] + 1) % (o.nodes + 1)) })
	}
	o.spoil(faults...)
	if o.valid {
		o.topics[name] = append(has, slices.Repeat(has[:1], more)...)
	}
	return r
}

// move reassigns one partition of a topic or all of them, or cancels a move.
func (o *operator) move() kmsg.Request {
	r := o.request(kmsg.AlterPartitionAssignments).(*kmsg.AlterPartitionAssignmentsRequest)
	r.TimeoutMillis = timeoutMillis
	r.AllowReplicationFactorChange = r.Version == 0 || !o.one(4)
	name := o.existing()
	factor := 1 + o.IntN(o.nodes)
	has := o.topics[name]
	r.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: name}}
	t := &r.Topics[0]
	for _, i := range o.Perm(len(has))[:pick(o.draw, 1, len(has))] {
		one := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(i), Replicas: o.someNodes(factor)}
		t.Partitions = append(t.Partitions, one)
	}
	first := &t.Partitions[0]
	o.spoil(
		func() { t.Topic = "missing" },
		func() { first.Partition = pick(o.draw, int32(len(has)), -1) },
		func() {
			first.Replicas = o.wrongNodes(first.Replicas)
			r.AllowReplicationFactorChange = true // another number of replicas would be a second fault
		},
		func() { first.Replicas = nil })
	for i, p := range t.Partitions { // a fault in the first partition does not stop the others
		if t.Topic == name && r.AllowReplicationFactorChange && (o.valid || i > 0) {
			has[p.Partition] = factor
		}
	}
	return r
}

// operatorsValues has values that both clusters accept for any topic.
var operatorsValues = map[string][]string{
	"retention.ms":           {"-1", "604800000", "86400000"},
	"retention.bytes":        {"-1", "100000000"},
	"segment.ms":             {"604800000", "3600000"},
	"segment.bytes":          {"1048576", "1073741824"},
	"max.message.bytes":      {"3000", "1048588"},
	"cleanup.policy":         {"delete", "compact", "compact,delete"},
	"message.timestamp.type": {"CreateTime", "LogAppendTime"},
}

// validSetting returns a setting that Apache Kafka accepts, for partitions with these numbers of replicas.
func (o *operator) validSetting(replicas ...int) (name string, value *string) {
	if o.one(3) {
		fewest := slices.Min(replicas)
		return "min.insync.replicas", new(strconv.Itoa(pick(o.draw, 1, fewest, fewest, fewest, fewest, fewest+1)))
	}
	name = pick(o.draw, sortedKeys(operatorsValues)...)
	return name, new(pick(o.draw, operatorsValues[name]...))
}

func (o *operator) wrongSetting() (name string, value *string) {
	if o.one(6) {
		return "retention.ms", nil
	}
	name, text, _ := strings.Cut(pick(o.draw, "no.such.setting=1", "retention.ms=x", "retention.ms=-2",
		"min.insync.replicas=0", "cleanup.policy=none", "segment.ms=0"), "=")
	return name, &text
}

// alter changes single settings.
func (o *operator) alter() kmsg.Request {
	r := o.request(kmsg.IncrementalAlterConfigs).(*kmsg.IncrementalAlterConfigsRequest)
	r.ValidateOnly = o.onlyChecks()
	r.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: o.existing(),
		Configs: make([]kmsg.IncrementalAlterConfigsRequestResourceConfig, 1),
	}}
	t := &r.Resources[0]
	c := &t.Configs[0]
	c.Name, c.Value = o.validSetting(o.topics[t.ResourceName]...)
	switch {
	case c.Name == "cleanup.policy":
		c.Op = kmsg.IncrementalAlterConfigOp(o.IntN(4))
	case o.one(4):
		c.Op = kmsg.IncrementalAlterConfigOpDelete
		c.Value = nil
	}
	o.spoil(
		func() { t.ResourceName = "missing" },
		func() { c.Name, c.Value = o.wrongSetting() },
		func() {
			c.Name = "retention.ms" // it is no list
			c.Op = kmsg.IncrementalAlterConfigOpAppend
			c.Value = new("1")
		},
		func() { t.Configs = append(t.Configs, *c) },
		func() { r.Resources = append(r.Resources, *t) })
	return r
}

// replace replaces all settings of a topic by one, or by none.
func (o *operator) replace() kmsg.Request {
	r := o.request(kmsg.AlterConfigs).(*kmsg.AlterConfigsRequest)
	r.ValidateOnly = o.onlyChecks()
	r.Resources = []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: o.existing(),
		Configs: make([]kmsg.AlterConfigsRequestResourceConfig, 1),
	}}
	t := &r.Resources[0]
	c := &t.Configs[0]
	c.Name, c.Value = o.validSetting(o.topics[t.ResourceName]...)
	o.spoil(
		func() { t.ResourceName = "missing" },
		func() { c.Name, c.Value = o.wrongSetting() },
		func() { t.Configs = append(t.Configs, *c) }) // if the topic is named twice, Apache Kafka never answers
	if o.valid && o.one(4) {
		t.Configs = nil
	}
	return r
}

func (o *operator) describeReplicas() kmsg.Request {
	r := o.request(kmsg.Metadata).(*kmsg.MetadataRequest)
	for _, name := range operatorsTopics {
		r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return r
}

func (o *operator) describeSettings() kmsg.Request {
	r := o.request(kmsg.DescribeConfigs).(*kmsg.DescribeConfigsRequest)
	for _, name := range operatorsTopics {
		one := kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}
		r.Resources = append(r.Resources, one)
	}
	return r
}
