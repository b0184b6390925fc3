package adapter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine/env"
)

// definition returns the settings that must be equal on all nodes, such as the list of nodes and
// the topics of a static cluster. They are fixed when a node is formatted.
func (c *Config) definition() []rpc.Setting {
	first := []rpc.Setting{{Key: "firstNodes", Value: idList(c.FirstNodes)}}
	if c.managed() {
		return first
	}
	ids := make([]uint64, len(c.Nodes))
	for i, n := range c.Nodes {
		ids[i] = n.ID
	}
	all := append(first, rpc.Setting{Key: "the list of nodes", Value: idList(ids)})
	for i := range c.Topics {
		t := &c.Topics[i]
		all = append(all, topicSetting(i, t), rpc.Setting{
			Key:   fmt.Sprintf("the retention of topic %s", t.Name),
			Value: fmt.Sprintf("%d bytes, %v (0 means forever)", t.RetentionBytes, time.Duration(t.Retention)),
		}, rpc.Setting{
			// The previous release reports this value under a key of its own. If it were a part of
			// topicSetting, the setting of such a node would always differ from ours.
			Key:   fmt.Sprintf("the setting unreplicated of topic %s", t.Name),
			Value: strconv.FormatBool(t.Unreplicated),
		})
	}
	return append(all, topicCount(len(c.Topics)),
		rpc.Setting{Key: "tuning.segmentBytes", Value: strconv.FormatInt(c.Engine().Log.SegmentBytes, 10)})
}

// limits returns the settings that should be equal on all nodes, but may differ while they are
// being changed.
func (c *Config) limits() []rpc.Setting {
	e := c.Engine()
	all := []rpc.Setting{
		{Key: "tuning.maxBatchBytes", Value: strconv.Itoa(e.MaxBatchBytes)},
		{Key: "tuning.isrLag", Value: e.ISRLag.String()},
		{Key: "tuning.tick", Value: e.Tick.String()},
		{Key: "tuning.consumerSession", Value: e.ConsumerSession.String()},
		{Key: "tuning.maxTransactionTimeout", Value: e.MaxTransactionTimeout.String()},
		{Key: "tuning.transactionalIdExpiry", Value: e.TransactionalIDExpiry.String()},
	}
	if c.NewMachine != nil {
		all = append(all, rpc.Setting{Key: stateRules, Value: strconv.FormatUint(c.StateVersion, 10)})
	} else {
		all = append(all, rpc.Setting{Key: "autoCreateTopics", Value: strconv.FormatBool(c.AutoCreateTopics)})
	}
	if len(c.states.givenUp) > 0 {
		all = append(all, rpc.Setting{Key: givenUpKey, Value: strings.Join(c.states.givenUp, " ")})
	}
	return all
}

// stateRules is the key of the newest version of a state machine's rules that a node knows.
const stateRules = "the version of the state's rules"

// topicSetting returns the setting for a topic of a static cluster. Its key contains the position of
// the topic in the list, because the ids of partitions depend on the order of the topics.
func topicSetting(i int, t *TopicConfig) rpc.Setting {
	return rpc.Setting{
		Key:   fmt.Sprintf("entry %d of topics", i+1),
		Value: fmt.Sprintf("%s (partitions %d, replicas %d, minISR %d)", t.Name, t.Partitions, t.Replicas, t.MinISR),
	}
}

func topicCount(n int) rpc.Setting {
	return rpc.Setting{Key: "the number of topics", Value: strconv.Itoa(n)}
}

// idList formats ids in ascending order.
func idList(ids []uint64) string {
	if len(ids) == 0 {
		return "empty"
	}
	words := make([]string, len(ids))
	for i, id := range slices.Sorted(slices.Values(ids)) {
		words[i] = strconv.FormatUint(id, 10)
	}
	return "[" + strings.Join(words, ", ") + "]"
}

// inferred derives settings from the status of a node whose version does not report its settings.
// Settings that cannot be derived from the status are missing in the result. The parameter `first`
// contains the ids of the nodes that the cluster started with.
func inferred(s *rpc.NodeStatus, first []uint64) []rpc.Setting {
	all := []rpc.Setting{{Key: "firstNodes", Value: idList(first)}}
	if len(first) > 0 {
		return all
	}
	var ids []uint64
	for _, n := range s.Metadata.Nodes {
		ids = append(ids, uint64(n.ID))
	}
	all = append(all, rpc.Setting{Key: "the list of nodes", Value: idList(ids)})
	var topics []TopicConfig
	// The status lists the partitions of each topic together, beginning with partition 0. So
	// partition 0 marks the beginning of the next topic.
	for i := range s.Metadata.Partitions {
		p := &s.Metadata.Partitions[i]
		if p.Partition == 0 {
			topics = append(topics, TopicConfig{Name: p.Topic, Replicas: len(p.Replicas), MinISR: p.MinISR})
		}
		topics[len(topics)-1].Partitions++
	}
	for i := range topics {
		all = append(all, topicSetting(i, &topics[i]))
	}
	return append(all, topicCount(len(topics)))
}

// checkDefinition compares the configuration with those of the other nodes. It ignores nodes that are
// down. If two configurations conflict, the error matches ErrInput and contains the setting and both
// values.
func (c *Config) checkDefinition(ctx context.Context) error {
	ctx, cancel := patiently(ctx)
	defer cancel()
	type answer struct {
		definition
		err error
	}
	nodes := slices.DeleteFunc(slices.Clone(c.Nodes), func(n NodeConfig) bool { return n.ID == c.Node })
	var others []definition
	for _, a := range fromEach(nodes, func(n NodeConfig) answer {
		d, err := c.ask(ctx, n)
		return answer{d, err}
	}) {
		if errors.Is(a.err, ErrInput) {
			return a.err
		} else if a.err == nil {
			others = append(others, a.definition)
		}
	}
	slices.SortFunc(others, func(a, b definition) int { return int(a.node) - int(b.node) })
	// The lists of package lockstep differ while a cluster grows. awaitFirstNodes compares them.
	if d := conflict(c.definition(), others); d != nil && c.StateTopic == "" {
		return inputf("%v: it must be equal on all nodes of a cluster; correct the configuration that is wrong", d)
	}
	return nil
}

var errOtherCluster = errors.New("the node belongs to another cluster")

// ask asks node n for the settings that define its cluster. If a different node of the same cluster
// answers at the address, the error matches ErrInput.
func (c *Config) ask(ctx context.Context, n NodeConfig) (definition, error) {
	s, err := rpc.Status(ctx, n.Address)
	switch {
	case err != nil:
		return definition{}, err
	case s.Metadata.Cluster != c.Cluster:
		// This error does not match ErrInput, because the user need not change anything: a node of this
		// cluster may be started at the address later.
		return definition{}, errOtherCluster
	case s.Metadata.Node != env.NodeID(n.ID):
		return definition{}, inputf("nodes: node %d is at %s in this configuration, but node %d of the cluster answers there: correct the addresses", n.ID, n.Address, s.Metadata.Node)
	}
	d := definition{n.ID, n.Address, s.Begun, s.Settings}
	if len(s.Settings) > 0 {
		return d, nil
	}
	r, err := rpc.Cluster(ctx, n.Address, false, confirmTime)
	if err != nil && !errors.Is(err, rpc.ErrStatic) {
		return d, err
	}
	d.joined, d.settings = s.Ready, inferred(&s, r.FirstNodes)
	return d, nil
}
