package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const nodes = 3 // with the ids 1 to 3

// cluster knows which node has which role before the fault.
type cluster struct {
	addresses []string
	client    *kgo.Client

	leader      int32 // of the measured partition; it gets the fault
	controller  int32
	coordinator int32 // of all groups
	follower    int32 // neither the leader nor the controller
	third       int32 // neither the leader nor that follower

	groups  map[string]string // by client
	topicID [16]byte

	feedsLarge atomic.Bool // the feeder's records do not fit into one packet
}

func connect(addresses []string) *cluster {
	c := &cluster{addresses: addresses, groups: map[string]string{}}
	c.client = c.newClient()
	return c
}

func (c *cluster) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.addresses...), kgo.MetadataMinAge(pause))...)
	must(err)
	return client
}

// place creates the topic, and chooses names of groups that have the wanted coordinator.
func (c *cluster) place(leaderControls, leaderCoordinates bool) {
	eventually("the cluster has a controller", func() (err error) {
		c.controller, err = c.findController()
		return err
	})
	c.leader = c.controller
	if !leaderControls {
		c.leader = (c.controller+rand.Int32N(nodes-1))%nodes + 1
	}
	for id := int32(1); id <= nodes; id++ {
		if id != c.leader && id != c.controller {
			c.follower = id
		}
	}
	c.third = 1 + 2 + 3 - c.leader - c.follower
	c.coordinator = c.leader
	if !leaderCoordinates {
		c.coordinator = c.follower
	}
	eventually("the topic exists", func() error { return c.createTopic(topic, 1) })
	eventually("the chosen node leads", c.leads)
	for _, client := range clients {
		eventually("a group has the chosen coordinator", func() error { return c.chooseGroup(client) })
	}
}

func (c *cluster) chooseGroup(client string) (err error) {
	for range 10 {
		c.groups[client] = fmt.Sprint(client, "-", rand.Uint32())
		if err = c.coordinates(c.groups[client]); err == nil {
			break
		}
	}
	return err
}

// createTopic creates a topic whose partitions all prefer c.leader. The order of the followers is random.
func (c *cluster) createTopic(name string, partitions int32) error {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = name
	t.NumPartitions = -1
	t.ReplicationFactor = -1
	for partition := range partitions {
		replicas := []int32{c.leader, c.follower, c.third}
		if rand.N(2) == 0 {
			replicas = []int32{c.leader, c.third, c.follower}
		}
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: partition, Replicas: replicas})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, t)
	response, err := request.RequestWith(context.Background(), c.client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); !errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	return nil
}

// findController waits for all nodes. Apache Kafka's metadata names a random node as the controller, so its quorum is asked.
func (c *cluster) findController() (int32, error) {
	ctx := context.Background()
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.client)
	if err != nil {
		return 0, err
	}
	if len(metadata.Brokers) < nodes {
		return 0, fmt.Errorf("only %d nodes are up", len(metadata.Brokers))
	}
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, c.client)
	if err != nil {
		return 0, err
	}
	for _, key := range versions.ApiKeys {
		if key.ApiKey == kmsg.DescribeQuorum.Int16() {
			return c.quorumLeader(ctx)
		}
	}
	return metadata.ControllerID, nil
}

func (c *cluster) quorumLeader(ctx context.Context) (int32, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return 0, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return 0, err
	}
	quorum := response.Topics[0].Partitions[0]
	return quorum.LeaderID, kerr.ErrorForCode(quorum.ErrorCode)
}

// describe returns the metadata of the measured topic as one node has it.
func (c *cluster) describe(node int32) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(topic)}}
	response, err := request.RequestWith(ctx, c.client.SeedBrokers()[node-1])
	if err != nil {
		return nil, err
	}
	return response, kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

// leads returns an error unless the chosen node leads the partition, and all replicas are in sync.
func (c *cluster) leads() error {
	response, err := c.describe(c.leader)
	if err != nil {
		return err
	}
	if c.topicID == [16]byte{} {
		c.topicID = response.Topics[0].TopicID
	}
	if p := response.Topics[0].Partitions[0]; p.Leader != c.leader || len(p.ISR) != nodes {
		return fmt.Errorf("node %d should lead, but %d does, with %v in sync", c.leader, p.Leader, p.ISR)
	}
	return nil
}

func (c *cluster) coordinates(group string) error {
	found := kadm.NewClient(c.client).FindGroupCoordinators(context.Background(), group)[group]
	if found.Err == nil && found.NodeID != c.coordinator {
		return fmt.Errorf("node %d should coordinate %s, but %d does", c.coordinator, group, found.NodeID)
	}
	return found.Err
}

// verify returns an error if a role has moved since place.
func (c *cluster) verify() error {
	controller, err := c.findController()
	if err == nil && controller != c.controller {
		err = fmt.Errorf("the controller has moved from node %d to %d", c.controller, controller)
	}
	for _, client := range clients {
		err = errors.Join(err, c.coordinates(c.groups[client]))
	}
	return errors.Join(err, c.leads())
}

// watch logs each change of what a node tells clients about the partition, which explains most gaps.
func (c *cluster) watch() {
	for node := int32(1); node <= nodes; node++ {
		go func() {
			var before string
			for range time.Tick(time.Second) {
				if now := c.view(node); now != before {
					log.Printf("node %d says: %s", node, now)
					before = now
				}
			}
		}()
	}
}

func (c *cluster) view(node int32) string {
	response, err := c.describe(node)
	if err != nil {
		return "no answer"
	}
	var listed []int32
	for _, b := range response.Brokers {
		listed = append(listed, b.NodeID)
	}
	p := response.Topics[0].Partitions[0]
	slices.Sort(listed)
	return fmt.Sprintf("leader %d in epoch %d, in sync %v, nodes %v", p.Leader, p.LeaderEpoch, p.ISR, listed)
}
