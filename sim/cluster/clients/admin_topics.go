package clients

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/sim"
)

// AdminTopics is the beginning of the names of all topics that an administrator creates.
const AdminTopics = "admin-"

// mostAdminTopics is how many topics an administrator has at a time.
const mostAdminTopics = 3

// adminTimeoutMs is the timeout in those requests that have one.
const adminTimeoutMs = 3000

func topicName(topic string) string { return "the number of partitions of " + topic }

// anyTopic returns a topic that the administrator has asked for, or false if there is none.
func (a *Administrator) anyTopic() (string, bool) {
	if len(a.topics) == 0 {
		return "", false
	}
	return a.topics[a.draw.Pick(len(a.topics))], true
}

// Loses is called when somebody else deletes a topic. It returns false if the topic is not that of an
// administrator, or of the operator of a consumer group.
func (a *Administrator) Loses(topic string) bool {
	if a != nil {
		a.forgetTopic(topic)
	}
	return strings.HasPrefix(topic, AdminTopics)
}

func (a *Administrator) forgetTopic(topic string) {
	a.topics = slices.DeleteFunc(a.topics, func(t string) bool { return t == topic })
}

func (a *Administrator) has(topic string) bool { return slices.Contains(a.topics, topic) }

// perm returns the numbers from 0 to n-1 in any order.
func perm(draw *sim.Rand, n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	draw.Shuffle(n, func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

// createTopics creates topics under names that nobody has used. Sometimes it only asks whether that is possible, or
// asks for a topic that exists.
func (a *Administrator) createTopics(next func()) {
	request, all := kmsg.NewPtrCreateTopicsRequest(), parts[kmsg.CreateTopicsResponseTopic]{}
	request.TimeoutMillis, request.ValidateOnly = adminTimeoutMs, a.settled == 0 && a.draw.Chance(1, 6)
	for range 1 + a.draw.Pick(2) {
		topic, again := a.anyTopic()
		if again = again && a.draw.Chance(1, 5); !again {
			if len(a.topics) >= mostAdminTopics {
				continue
			}
			a.serial++
			topic = AdminTopics + strconv.Itoa(a.serial)
			if !request.ValidateOnly {
				a.topics = append(a.topics, topic)
			}
		}
		if !all.has(topic) {
			one := a.topicToCreate(topic, request.ValidateOnly)
			request.Topics = append(request.Topics, one)
			all.add(topic, func(answer *kmsg.CreateTopicsResponseTopic) { a.created(request, &one, again, answer) })
		}
	}
	if len(all) == 0 {
		a.deleteTopics(next)
		return
	}
	if a.wrong() {
		a.addWrongTopic(request, &all)
	}
	a.send(request, 4, func(r kmsg.Response) { // earlier versions have no default number of replicas (KIP-464)
		answer, ok := r.(*kmsg.CreateTopicsResponse)
		if !ok {
			answer = &kmsg.CreateTopicsResponse{}
		}
		all.judge(a, request, ok, answer.Topics, func(t *kmsg.CreateTopicsResponseTopic) string { return t.Topic })
		next()
	})
}

// topicToCreate returns a topic with some settings. The administrator chooses the nodes of some topics itself.
func (a *Administrator) topicToCreate(topic string, onlyCheck bool) kmsg.CreateTopicsRequestTopic {
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = topic, int32(1+a.draw.Pick(3)), -1
	factor, choose := 1+a.draw.Pick(3), a.draw.Chance(1, 4)
	for i := range one.NumPartitions {
		p := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		if p.Partition = i; choose {
			p.Replicas = a.someNodes(factor)
			one.ReplicaAssignment = append(one.ReplicaAssignment, p)
		}
		if !onlyCheck {
			a.chooses(topic, i, p.Replicas)
		}
	}
	if choose {
		slices.Reverse(one.ReplicaAssignment) // the partitions may have any order
		one.NumPartitions = -1
	}
	names, values := a.chooseSettings(2)
	for i := range names {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		c.Name, c.Value = names[i], &values[i]
		one.Configs = append(one.Configs, c)
	}
	return one
}

// chooses notes on which nodes a request wants a new partition. The list is nil if the cluster chooses them.
func (a *Administrator) chooses(topic string, partition int32, nodes []int32) {
	at := fmt.Sprintf("%s/%d", topic, partition)
	a.chosen[at] = append(a.chosen[at], nodes)
}

// Placed is called when the cluster has a new partition. It checks that the partition is on the nodes that the
// administrator has chosen, and returns false if it has chosen none.
func (a *Administrator) Placed(p *engine.Partition) bool {
	if a == nil {
		return false
	}
	var nodes []int32
	for _, r := range p.Replicas {
		nodes = append(nodes, int32(r.Node))
	}
	chosen := a.chosen[fmt.Sprintf("%s/%d", p.Topic, p.Partition)]
	if len(chosen) == 0 || slices.ContainsFunc(chosen, func(c []int32) bool { return c == nil }) {
		return false
	}
	a.c.Findings().Count(clientside.OracleAdministration, 1)
	if !slices.ContainsFunc(chosen, func(c []int32) bool { return slices.Equal(c, nodes) }) {
		a.object("%s/%d was created on nodes %v, not %v", p.Topic, p.Partition, nodes, chosen)
	}
	return true
}

// someNodes returns different nodes in any order.
func (a *Administrator) someNodes(count int) (ids []int32) {
	nodes := a.c.Nodes()
	for _, at := range perm(a.draw, len(nodes))[:min(count, len(nodes))] {
		ids = append(ids, int32(nodes[at]))
	}
	return ids
}

// addWrongTopic adds a topic that cannot be created.
func (a *Administrator) addWrongTopic(request *kmsg.CreateTopicsRequest, all *parts[kmsg.CreateTopicsResponseTopic]) {
	one, code := kmsg.NewCreateTopicsRequestTopic(), int16(invalidRequest)
	one.Topic, one.NumPartitions, one.ReplicationFactor = AdminTopics+"wrong", 1, -1
	switch a.draw.Pick(5) {
	case 0:
		one.Topic, code = AdminTopics+"wrong/", invalidTopic
	case 1:
		one.ReplicationFactor, code = 0, invalidFactor
	case 2:
		one.Configs, code = []kmsg.CreateTopicsRequestTopicConfig{{Name: "retention.ms", Value: new("long")}}, invalidConfig
	case 3:
		one.NumPartitions, one.ReplicaAssignment, code = -1, []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 1, Replicas: []int32{1}}}, invalidPlacement
	default:
		request.Topics = append(request.Topics, one) // it is there twice
	}
	at := a.draw.Pick(len(request.Topics) + 1)
	request.Topics = slices.Insert(request.Topics, at, one)
	all.add(one.Topic, func(answer *kmsg.CreateTopicsResponseTopic) {
		if answer != nil {
			a.mustFail("the creation of a wrong topic", answer.ErrorCode, code)
		}
	})
}

// created judges the answer for a topic. The parameter again says whether it may have existed before.
func (a *Administrator) created(request *kmsg.CreateTopicsRequest, one *kmsg.CreateTopicsRequestTopic, again bool, answer *kmsg.CreateTopicsResponseTopic) {
	topic := one.Topic
	count := max(one.NumPartitions, int32(len(one.ReplicaAssignment)))
	o := clientside.Uncertain
	if answer != nil {
		// A deleted topic keeps its name until all its nodes have removed it. The oracle deadlines judges how long.
		deleting := again && strings.Contains(*cmp.Or(answer.ErrorMessage, new("")), "is being deleted")
		if answer.ErrorCode == topicExists && (deleting || a.facts.Of(topicName(topic)).Exists()) {
			return
		}
		o = a.outcomeOf("the creation of "+topic, answer.ErrorCode, invalidFactor, invalidPlacement)
		// The number is -1 if the node could not read the new state any more.
		if n := answer.NumPartitions; o == clientside.CarriedOut && request.Version >= 5 && n != -1 && n != count {
			a.object("%s was created with %d partitions, not %d", topic, n, count)
		}
		if o == clientside.CarriedOut && !a.mayLack(topicName(topic)) {
			a.object("%s was created, but it existed", topic)
		}
	}
	if request.ValidateOnly || !a.has(topic) {
		return
	}
	names, values := make([]string, len(one.Configs)), make([]string, len(one.Configs))
	for i := range one.Configs {
		names[i], values[i] = one.Configs[i].Name, *one.Configs[i].Value
	}
	a.change(topicName(topic), strconv.Itoa(int(count)), o)
	a.changeAll(topic, names, values, o)
	if o == clientside.Refused && !again {
		a.forgetTopic(topic)
	}
}

// absentTopic is a name that no topic has.
const absentTopic = AdminTopics + "absent"

// deleteTopics deletes a topic, and sometimes one that does not exist.
func (a *Administrator) deleteTopics(next func()) {
	topic, ok := a.anyTopic()
	if !ok {
		next()
		return
	}
	request, all := kmsg.NewPtrDeleteTopicsRequest(), parts[kmsg.DeleteTopicsResponseTopic]{}
	all.add(topic, func(answer *kmsg.DeleteTopicsResponseTopic) { a.deleted(topic, answer) })
	names := []string{topic}
	if a.wrong() {
		names = slices.Insert(names, a.draw.Pick(2), absentTopic)
		all.add(absentTopic, func(answer *kmsg.DeleteTopicsResponseTopic) {
			if answer != nil {
				a.mustFail("the deletion of an absent topic", answer.ErrorCode, unknownTopic)
			}
		})
	}
	for i := range names {
		one := kmsg.NewDeleteTopicsRequestTopic()
		one.Topic = &names[i]
		request.Topics = append(request.Topics, one)
	}
	// Versions up to 5 have a list of names, and later ones a list of names or ids.
	request.TopicNames, request.TimeoutMillis = names, adminTimeoutMs
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.DeleteTopicsResponse)
		if !ok {
			answer = &kmsg.DeleteTopicsResponse{}
		}
		all.judge(a, request, ok, answer.Topics, func(t *kmsg.DeleteTopicsResponseTopic) string { return *cmp.Or(t.Topic, new("")) })
		next()
	})
}

func (a *Administrator) deleted(topic string, answer *kmsg.DeleteTopicsResponseTopic) {
	if answer == nil {
		a.change(topicName(topic), "", clientside.Uncertain)
		return
	}
	if answer.ErrorCode == unknownTopic && a.mayLack(topicName(topic)) {
		return // its creation may still take effect
	}
	o := a.outcomeOf("the deletion of "+topic, answer.ErrorCode)
	if o == clientside.CarriedOut && !a.facts.Of(topicName(topic)).Exists() {
		a.object("%s was deleted, but it did not exist", topic)
	}
	a.change(topicName(topic), "", o)
	if o == clientside.CarriedOut && !a.facts.Of(topicName(topic)).Pending() {
		a.forgetTopic(topic)
	}
}

// growTopics adds a partition to a topic, sometimes on nodes that the administrator chooses. Other topics in the
// request do not exist.
func (a *Administrator) growTopics(next func()) {
	topic, ok := a.anyTopic()
	now, known := a.facts.Of(topicName(topic)).Known()
	if !ok || !known || now == "" || now == "6" {
		next()
		return
	}
	count, _ := strconv.Atoi(now) // the value is a number
	count += a.draw.Pick(2)       // a request for the present number is refused
	request, all := kmsg.NewPtrCreatePartitionsRequest(), parts[kmsg.CreatePartitionsResponseTopic]{}
	request.TimeoutMillis, request.ValidateOnly = adminTimeoutMs, a.draw.Chance(1, 6)
	add := func(topic string, judge func(*kmsg.CreatePartitionsResponseTopic)) {
		one := kmsg.NewCreatePartitionsRequestTopic()
		if one.Topic, one.Count = topic, int32(count); a.draw.Chance(1, 3) {
			one.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: a.someNodes(1 + a.draw.Pick(3))}}
		}
		if !request.ValidateOnly && one.Assignment != nil {
			a.chooses(topic, one.Count-1, one.Assignment[0].Replicas)
		} else if !request.ValidateOnly {
			a.chooses(topic, one.Count-1, nil)
		}
		request.Topics = append(request.Topics, one)
		all.add(topic, judge)
	}
	if a.wrong() {
		add(absentTopic, func(answer *kmsg.CreatePartitionsResponseTopic) {
			if answer != nil {
				a.mustFail("a new partition of an absent topic", answer.ErrorCode, unknownTopic)
			}
		})
	}
	add(topic, func(answer *kmsg.CreatePartitionsResponseTopic) {
		o := clientside.Uncertain
		if answer != nil && a.has(topic) {
			if same := strconv.Itoa(count) == now; same && answer.ErrorCode == 0 {
				a.object("%s has %s partitions, and a request for as many succeeded", topic, now)
			} else if same && answer.ErrorCode == invalidPartitions {
				return
			}
			o = a.outcomeOfGrowth(topic, answer.ErrorCode)
		}
		if !request.ValidateOnly {
			a.change(topicName(topic), strconv.Itoa(count), o)
		}
	})
	a.send(request, 0, func(r kmsg.Response) {
		answer, ok := r.(*kmsg.CreatePartitionsResponse)
		if !ok {
			answer = &kmsg.CreatePartitionsResponse{}
		}
		all.judge(a, request, ok, answer.Topics, func(t *kmsg.CreatePartitionsResponseTopic) string { return t.Topic })
		next()
	})
}

// outcomeOfGrowth is like outcomeOf, for a request for new partitions, which may need a command that 0.8.0 lacks.
func (a *Administrator) outcomeOfGrowth(topic string, code int16) clientside.Outcome {
	if a.excuses(clientside.VersionUnreported, a.settled == 0 && code == policyViolation) {
		return clientside.Refused
	}
	return a.outcomeOf("new partitions of "+topic, code, invalidFactor, invalidPlacement)
}
