package kafka

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// usual is the number of partitions or replicas that a client sends if it wants the default.
const usual = -1

func (s *Server) createTopics(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.CreateTopicsRequest)
	out := request.ResponseKind().(*kmsg.CreateTopicsResponse)
	topics, twice := distinct(request.Topics, func(t *kmsg.CreateTopicsRequestTopic) string { return t.Topic })
	timeout := milliseconds(request.TimeoutMillis)
	s.newest(timeout, func(state *metadata.State, bad *metadata.Error) {
		out.Topics = make([]kmsg.CreateTopicsResponseTopic, len(topics))
		one := countdown(len(topics), func() { done(out) })
		for i, in := range topics {
			topic := &out.Topics[i]
			*topic = kmsg.NewCreateTopicsResponseTopic()
			topic.Topic, topic.NumPartitions, topic.ReplicationFactor = in.Topic, -1, -1
			command, refusal := newTopic(in)
			switch {
			case bad != nil:
				refusal = bad
			case twice[in.Topic]:
				refusal = namedTwice(in.Topic)
			case refusal != nil && state.Topic(in.Topic) != nil:
				// The topic exists already, and the request for it is also invalid. The client gets
				// the first of these two errors, because some programs create their topics at each
				// start, and accept no other error.
				refusal = &metadata.Error{Code: metadata.TopicAlreadyExists, Text: "topic " + in.Topic + " exists"}
			}
			if refusal != nil {
				topic.ErrorCode, topic.ErrorMessage = refusal.Code, text(refusal.Text)
				one()
				continue
			}
			s.administer(command, request.ValidateOnly, timeout, func(state *metadata.State, a engine.AdminResponse) {
				topic.ErrorCode, topic.ErrorMessage = int16(a.Err), text(a.Text)
				if state != nil && state.Topic(in.Topic) != nil {
					created(topic, in, state, request.ValidateOnly)
				}
				one()
			})
		}
	})
}

// distinct returns the first element with each key, and the keys that appear more than once.
func distinct[T any, K comparable](all []T, keyOf func(*T) K) (first []*T, twice map[K]bool) {
	twice = map[K]bool{}
	for i := range all {
		key := keyOf(&all[i])
		_, seen := twice[key]
		twice[key] = seen
		if !seen {
			first = append(first, &all[i])
		}
	}
	return first, twice
}

func namedTwice(name string) *metadata.Error {
	return &metadata.Error{Code: metadata.InvalidRequest, Text: "the request names " + name + " twice"}
}

// newTopic returns the command that creates a topic.
func newTopic(in *kmsg.CreateTopicsRequestTopic) (c metadata.CreateTopic, bad *metadata.Error) {
	c = metadata.CreateTopic{Name: in.Topic, Partitions: in.NumPartitions, Factor: int32(in.ReplicationFactor)}
	if errors.As(metadata.ValidateTopicName(c.Name), &bad) {
		return c, bad
	}
	switch {
	case len(in.ReplicaAssignment) > 0:
		if c.Partitions != usual || c.Factor != usual {
			return c, &metadata.Error{Code: metadata.InvalidRequest, Text: "the request names the nodes of each partition, so it must leave out the numbers of partitions and replicas"}
		}
		c.Partitions, c.Factor = 0, 0
		if c.Placement, bad = placement(in.ReplicaAssignment); bad != nil {
			return c, bad
		}
	case c.Factor == 0:
		return c, &metadata.Error{Code: metadata.InvalidReplicationFactor, Text: "the replication factor is 0: give 1 or more, or -1 for the default"}
	default:
		if c.Partitions == usual {
			c.Partitions = usualPartitions
		}
		if c.Factor == usual {
			c.Factor = 0 // the controller chooses the number of replicas
		}
	}
	var all []metadata.Chosen
	for _, config := range in.Configs {
		one, bad := choose(config.Name, config.Value)
		if bad != nil {
			return c, bad
		}
		all = append(all, one)
	}
	c.Configs, c.Given = metadata.Split(all)
	c.Configs = withKafkasRetention(c.Configs)
	return c, nil
}

// usualPartitions is the number of partitions of a topic if the client wants the default. It is the
// same as Kafka's default for num.partitions.
const usualPartitions = 1

// placement returns the nodes of each partition, ordered by partition.
func placement(in []kmsg.CreateTopicsRequestTopicReplicaAssignment) ([][]env.NodeID, *metadata.Error) {
	in = slices.Clone(in)
	slices.SortFunc(in, func(a, b kmsg.CreateTopicsRequestTopicReplicaAssignment) int {
		return cmp.Compare(a.Partition, b.Partition)
	})
	out := make([][]env.NodeID, len(in))
	for i := range in {
		if int(in[i].Partition) != i {
			return nil, &metadata.Error{Code: metadata.InvalidReplicaAssignment, Text: "the partitions must be numbered from 0 on, without a gap"}
		}
		if len(in[i].Replicas) == 0 {
			return nil, &metadata.Error{Code: metadata.InvalidReplicaAssignment, Text: "a partition has no nodes"}
		}
		out[i] = nodes(in[i].Replicas)
	}
	return out, nil
}

// created describes a new topic in the response. If onlyChecked is true, the topic was not really
// created. As in Kafka, the response has the values of the request, letter by letter, and only
// DescribeConfigs returns "0.50" as "0.5".
func created(out *kmsg.CreateTopicsResponseTopic, in *kmsg.CreateTopicsRequestTopic, state *metadata.State, onlyChecked bool) {
	t := state.Topic(out.Topic)
	if !onlyChecked {
		out.TopicID = idOf(state.Cluster(), t.ID)
	}
	out.NumPartitions, out.ReplicationFactor = int32(t.Partitions()), int16(t.Factor)
	for _, c := range topicConfigs(state, t) {
		one := kmsg.NewCreateTopicsResponseTopicConfig()
		one.Name, one.Value, one.ReadOnly, one.Source = c.Name, c.Value, c.ReadOnly, int8(c.Source)
		if i := slices.IndexFunc(in.Configs, func(g kmsg.CreateTopicsRequestTopicConfig) bool { return g.Name == c.Name }); i >= 0 {
			one.Value = in.Configs[i].Value
		}
		out.Configs = append(out.Configs, one)
	}
}

func (s *Server) deleteTopics(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DeleteTopicsRequest)
	out := request.ResponseKind().(*kmsg.DeleteTopicsResponse)
	for _, name := range request.TopicNames {
		request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	topics, twice := distinct(request.Topics, deletedTopicOf)
	timeout := milliseconds(request.TimeoutMillis)
	s.newest(timeout, func(state *metadata.State, bad *metadata.Error) {
		out.Topics = make([]kmsg.DeleteTopicsResponseTopic, len(topics))
		one := countdown(len(topics), func() { done(out) })
		for i, in := range topics {
			topic := &out.Topics[i]
			*topic = kmsg.NewDeleteTopicsResponseTopic()
			topic.Topic, topic.TopicID = in.Topic, in.TopicID
			command, refusal := metadata.DeleteTopic{}, bad
			switch {
			case bad != nil:
			case twice[deletedTopicOf(in)]:
				refusal = namedTwice(cmp.Or(value(in.Topic), "the id of a topic"))
			default:
				command, refusal = s.named(state, in)
			}
			if refusal != nil {
				topic.ErrorCode, topic.ErrorMessage = refusal.Code, text(refusal.Text)
				one()
				continue
			}
			topic.Topic, topic.TopicID = &command.Name, idOf(state.Cluster(), command.ID)
			s.administer(command, false, timeout, func(_ *metadata.State, a engine.AdminResponse) {
				topic.ErrorCode, topic.ErrorMessage = int16(a.Err), text(a.Text)
				one()
			})
		}
	})
}

// deletedTopic is how a request names a topic that is to be deleted.
type deletedTopic struct {
	name string
	id   [16]byte
}

func deletedTopicOf(t *kmsg.DeleteTopicsRequestTopic) deletedTopic {
	return deletedTopic{value(t.Topic), t.TopicID}
}

// named returns the command that deletes one topic of a request. The request contains either the
// name or the id of this topic.
func (s *Server) named(state *metadata.State, in *kmsg.DeleteTopicsRequestTopic) (metadata.DeleteTopic, *metadata.Error) {
	name := s.topicByID(in.TopicID)
	switch {
	case in.Topic != nil && in.TopicID != [16]byte{}:
		return metadata.DeleteTopic{}, &metadata.Error{Code: metadata.InvalidRequest, Text: "name the topic or give its id, but not both"}
	case in.Topic != nil:
		name = *in.Topic
	case name == "":
		return metadata.DeleteTopic{}, &metadata.Error{Code: unknownTopicID, Text: "no topic has this id"}
	}
	t := state.Topic(name)
	if t == nil {
		return metadata.DeleteTopic{}, noTopic(name)
	}
	return metadata.DeleteTopic{Name: name, ID: t.ID}, nil
}

func noTopic(name string) *metadata.Error {
	return &metadata.Error{Code: metadata.UnknownTopicOrPartition, Text: "there is no topic " + name}
}

func (s *Server) createPartitions(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.CreatePartitionsRequest)
	out := request.ResponseKind().(*kmsg.CreatePartitionsResponse)
	topics, twice := distinct(request.Topics, func(t *kmsg.CreatePartitionsRequestTopic) string { return t.Topic })
	timeout := milliseconds(request.TimeoutMillis)
	s.newest(timeout, func(state *metadata.State, bad *metadata.Error) {
		out.Topics = make([]kmsg.CreatePartitionsResponseTopic, len(topics))
		one := countdown(len(topics), func() { done(out) })
		for i, in := range topics {
			topic := &out.Topics[i]
			*topic = kmsg.NewCreatePartitionsResponseTopic()
			topic.Topic = in.Topic
			refusal := bad
			switch {
			case bad != nil:
			case twice[in.Topic]:
				refusal = namedTwice(in.Topic)
			case state.Topic(in.Topic) == nil:
				refusal = noTopic(in.Topic)
			}
			if refusal != nil {
				topic.ErrorCode, topic.ErrorMessage = refusal.Code, text(refusal.Text)
				one()
				continue
			}
			s.addPartitions(state.Topic(in.Topic), in, request, func(a engine.AdminResponse) {
				topic.ErrorCode, topic.ErrorMessage = int16(a.Err), text(a.Text)
				one()
			})
		}
	})
}

func (s *Server) addPartitions(t *metadata.Topic, in *kmsg.CreatePartitionsRequestTopic, r *kmsg.CreatePartitionsRequest, done func(engine.AdminResponse)) {
	if in.Assignment != nil && len(in.Assignment) == 0 && int(in.Count) > t.Partitions() {
		const why = "the assignment is empty: give one list of nodes for each new partition, or no assignment"
		done(engine.AdminResponse{Err: engine.Code(metadata.InvalidReplicaAssignment), Text: why})
		return
	}
	command := metadata.AddPartitions{Name: t.Name, ID: t.ID, Total: in.Count}
	for i := range in.Assignment {
		command.Placement = append(command.Placement, nodes(in.Assignment[i].Replicas))
	}
	timeout := milliseconds(r.TimeoutMillis)
	s.administer(command, r.ValidateOnly, timeout, func(_ *metadata.State, a engine.AdminResponse) {
		if a.Err != engine.Code(metadata.InvalidPartitions) || int(in.Count) <= t.Partitions() {
			done(a)
			return
		}
		// The topic has grown since the request arrived. This node has probably sent the command
		// twice because the first answer was lost. So the request succeeds if the topic has the
		// requested size now.
		s.newest(timeout, func(state *metadata.State, bad *metadata.Error) {
			if bad != nil {
				a = engine.AdminResponse{Err: engine.Code(bad.Code), Text: bad.Text + "; the topic may have grown"}
			} else if state.TopicByID(t.ID) != nil && state.TopicByID(t.ID).Partitions() == int(in.Count) {
				a = engine.AdminResponse{}
			}
			done(a)
		})
	})
}
