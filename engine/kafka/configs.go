package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

type config = kmsg.DescribeConfigsResponseResourceConfig

func (s *Server) describeConfigs(r *Request, done func(kmsg.Response)) {
	request := r.Body.(*kmsg.DescribeConfigsRequest)
	s.newest(metadataWait, func(state *metadata.State, bad *metadata.Error) {
		if bad != nil && s.node.Cluster() != nil {
			state, bad = s.node.Cluster(), nil // no controller answers, so use this node's metadata
		}
		out := request.ResponseKind().(*kmsg.DescribeConfigsResponse)
		named := map[string]bool{}
		for i := range request.Resources {
			in := &request.Resources[i]
			one := kmsg.NewDescribeConfigsResponseResource()
			one.ResourceType, one.ResourceName = in.ResourceType, in.ResourceName
			key := in.ResourceType.String() + " " + in.ResourceName
			configs, refusal := []config(nil), namedTwice(key) // repeated names could make the response huge
			if !named[key] {
				configs, refusal = s.configsOf(state, bad, in)
			}
			named[key] = true
			if refusal != nil {
				one.ErrorCode, one.ErrorMessage = refusal.Code, text(refusal.Text)
			}
			for _, c := range configs {
				if len(in.ConfigNames) > 0 && !slices.Contains(in.ConfigNames, c.Name) {
					continue
				}
				if !request.IncludeSynonyms {
					c.ConfigSynonyms = nil
				}
				one.Configs = append(one.Configs, c)
			}
			out.Resources = append(out.Resources, one)
		}
		done(out)
	})
}

// configsOf returns the settings of a topic or of this node. If the parameter `state` is nil, the
// parameter `bad` is the error that says why there is no metadata.
func (s *Server) configsOf(state *metadata.State, bad *metadata.Error, in *kmsg.DescribeConfigsRequestResource) ([]config, *metadata.Error) {
	switch in.ResourceType {
	case kmsg.ConfigResourceTypeTopic:
		if state == nil {
			return s.staticConfigs(in.ResourceName, bad)
		}
		t := state.Topic(in.ResourceName)
		if t == nil {
			return nil, noTopic(in.ResourceName)
		}
		return topicConfigs(state, t), nil
	case kmsg.ConfigResourceTypeBroker:
		me := strconv.FormatUint(uint64(s.node.Metadata([]string{}).Node), 10)
		if in.ResourceName != "" && in.ResourceName != me {
			return nil, &metadata.Error{Code: metadata.InvalidRequest, Text: fmt.Sprintf("this is node %s, not %q: ask that node", me, in.ResourceName)}
		}
		if in.ResourceName == "" {
			return nil, nil // the request is for settings that apply to all nodes, and there are none
		}
		return s.brokerConfigs(state, me), nil
	default:
		return nil, noSuchResource(in.ResourceType)
	}
}

// staticConfigs is called if this node has no metadata. The parameter `bad` says why. In a static
// cluster, which never has metadata, staticConfigs returns the known settings of the topic. In any
// other cluster, it returns `bad`.
func (s *Server) staticConfigs(topic string, bad *metadata.Error) (out []config, _ *metadata.Error) {
	if bad.Code != metadata.InvalidRequest {
		return nil, bad // the cluster is not static, but this node has no metadata yet
	}
	p := s.node.Metadata([]string{topic}).Partitions[0]
	if p.Partition < 0 {
		return nil, noTopic(topic)
	}
	for i := range metadata.Infos() {
		info := &metadata.Infos()[i]
		value := info.Default
		switch info.Key {
		case metadata.MinISR:
			value = strconv.Itoa(p.MinISR)
		case metadata.CleanupPolicy, metadata.MinDirtyRatio, metadata.DeleteRetentionMs, metadata.MinCompactionLagMs, metadata.SegmentMs:
			value = info.Key.Default().Text()
		case 0:
		default:
			continue // the value is in the configuration of each node
		}
		out = append(out, byDefault(info.Name, value, typeOf(info.Type)))
	}
	return out, nil
}

func noSuchResource(kind kmsg.ConfigResourceType) *metadata.Error {
	return &metadata.Error{Code: metadata.InvalidRequest, Text: fmt.Sprintf("only topics and nodes have settings here, not %s", kind)}
}

// topicConfigs returns all settings of a topic, ordered by name.
func topicConfigs(state *metadata.State, t *metadata.Topic) (out []config) {
	for _, d := range state.Describe(t) {
		c := byDefault(d.Name, d.Standard, typeOf(d.Type))
		c.ReadOnly = false
		if d.NodeName == "" {
			c.ConfigSynonyms = nil
		} else {
			c.ConfigSynonyms[0].Name = d.NodeName
		}
		if d.Own {
			c.Value, c.IsDefault, c.Source = &d.Value, false, kmsg.ConfigSourceDynamicTopicConfig
			c.ConfigSynonyms = slices.Insert(c.ConfigSynonyms, 0, kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				Name: c.Name, Value: c.Value, Source: c.Source,
			})
		}
		out = append(out, c)
	}
	return out
}

// byDefault returns a setting that has its default and cannot be changed.
func byDefault(name, value string, kind kmsg.ConfigType) config {
	c := kmsg.NewDescribeConfigsResponseResourceConfig()
	c.Name, c.Value, c.ConfigType = name, &value, kind
	c.ReadOnly, c.IsDefault, c.Source = true, true, kmsg.ConfigSourceDefaultConfig
	c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: name, Value: &value, Source: c.Source}}
	return c
}

// kafkaVersion is the release of Apache Kafka whose features tools may expect: the first one with both the
// consumer protocol of KIP-848 and transaction.version 2. The tool kafka-ui shows it, and enables functions by it.
const kafkaVersion = "4.0-IV3"

// brokerConfigs returns settings of this node that Kafka's tools look at. The parameter `state` is
// nil in a static cluster.
func (s *Server) brokerConfigs(state *metadata.State, node string) (out []config) {
	out = []config{
		byDefault("auto.create.topics.enable", strconv.FormatBool(s.AutoCreateTopics), kmsg.ConfigTypeBoolean),
		byDefault("compression.type", "producer", kmsg.ConfigTypeString),
		byDefault("delete.topic.enable", strconv.FormatBool(state != nil), kmsg.ConfigTypeBoolean),
		byDefault("inter.broker.protocol.version", kafkaVersion, kmsg.ConfigTypeString),
		byDefault("node.id", node, kmsg.ConfigTypeInt),
		byDefault("num.partitions", strconv.Itoa(usualPartitions), kmsg.ConfigTypeInt),
		byDefault("unclean.leader.election.enable", "false", kmsg.ConfigTypeBoolean),
	}
	if state != nil {
		out = append(out, byDefault("default.replication.factor", strconv.Itoa(state.Capacity(nil).Factor()), kmsg.ConfigTypeInt))
		for i := range metadata.Infos() {
			info := &metadata.Infos()[i]
			if info.Key == 0 {
				continue
			}
			value := state.Default(info.Key).Text()
			if info.Key == metadata.RetentionMs {
				value = strconv.FormatInt(metadata.KafkasRetentionMs, 10) // applies to topics of Kafka clients
			}
			out = append(out, byDefault(info.NodeName, value, typeOf(info.Type)))
		}
	}
	out = append(out, s.listenerConfigs()...)
	slices.SortFunc(out, func(a, b config) int { return cmp.Compare(a.Name, b.Name) })
	return out
}
