package accessmodel

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/access"
)

// These are Kafka's error codes for a refusal.
const (
	topicDenied   = 29
	groupDenied   = 30
	clusterDenied = 31
)

// denial has the error code with which nodes refuse something of each type.
var denial = map[access.ResourceType]int16{access.Topic: topicDenied, access.Group: groupDenied, access.Cluster: clusterDenied}

// need says which operations the sender of a request must be allowed to carry out: on the cluster, on each group
// that the request names, and on each topic. 0 means that no permission is needed.
type need struct{ cluster, group, topic access.Operation }

// needs has Kafka's permissions ("Authorization and ACLs" in its manual).
var needs = map[kmsg.Key]need{
	kmsg.Produce:                      {topic: access.Write},
	kmsg.Fetch:                        {topic: access.Read},
	kmsg.ListOffsets:                  {topic: access.Describe},
	kmsg.Metadata:                     {topic: access.Describe},
	kmsg.OffsetForLeaderEpoch:         {topic: access.Describe},
	kmsg.DescribeProducers:            {topic: access.Read},
	kmsg.DeleteRecords:                {topic: access.Delete},
	kmsg.DeleteTopics:                 {topic: access.Delete},
	kmsg.CreateTopics:                 {topic: access.Create}, // or the same on the cluster, see mayUse
	kmsg.CreatePartitions:             {topic: access.Alter},
	kmsg.DescribeConfigs:              {access.DescribeConfigs, access.DescribeConfigs, access.DescribeConfigs},
	kmsg.AlterConfigs:                 {access.AlterConfigs, access.AlterConfigs, access.AlterConfigs},
	kmsg.IncrementalAlterConfigs:      {access.AlterConfigs, access.AlterConfigs, access.AlterConfigs},
	kmsg.JoinGroup:                    {group: access.Read},
	kmsg.SyncGroup:                    {group: access.Read},
	kmsg.Heartbeat:                    {group: access.Read},
	kmsg.LeaveGroup:                   {group: access.Read},
	kmsg.OffsetCommit:                 {group: access.Read, topic: access.Read},
	kmsg.OffsetFetch:                  {group: access.Describe, topic: access.Describe},
	kmsg.OffsetDelete:                 {group: access.Delete, topic: access.Read},
	kmsg.ConsumerGroupHeartbeat:       {group: access.Read, topic: access.Describe},
	kmsg.ConsumerGroupDescribe:        {group: access.Describe, topic: access.Describe},
	kmsg.DescribeGroups:               {group: access.Describe},
	kmsg.ListGroups:                   {group: access.Describe}, // or the same on the cluster, see mayUse
	kmsg.DeleteGroups:                 {group: access.Delete},
	kmsg.FindCoordinator:              {group: access.Describe},
	kmsg.DescribeLogDirs:              {cluster: access.Describe},
	kmsg.ListPartitionReassignments:   {cluster: access.Describe},
	kmsg.DescribeACLs:                 {cluster: access.Describe},
	kmsg.DescribeUserSCRAMCredentials: {cluster: access.Describe},
	kmsg.DescribeClientQuotas:         {cluster: access.DescribeConfigs},
	kmsg.AlterClientQuotas:            {cluster: access.AlterConfigs},
	kmsg.AlterReplicaLogDirs:          {cluster: access.Alter},
	kmsg.ElectLeaders:                 {cluster: access.Alter},
	kmsg.AlterPartitionAssignments:    {cluster: access.Alter},
	kmsg.CreateACLs:                   {cluster: access.Alter},
	kmsg.DeleteACLs:                   {cluster: access.Alter},
	kmsg.AlterUserSCRAMCredentials:    {cluster: access.Alter},
}

// of returns the operation that is needed on each resource of a type.
func (n need) of(kind access.ResourceType) access.Operation {
	return map[access.ResourceType]access.Operation{access.Cluster: n.cluster, access.Group: n.group, access.Topic: n.topic}[kind]
}

// mustNot returns the error code with which a request is refused as a whole, or 0.
func (u *User) mustNot(q kmsg.Request) int16 {
	n, group := needs[kmsg.Key(q.Key())], ""
	switch q := q.(type) {
	case *kmsg.InitProducerIDRequest:
		if !u.mayOnCluster(access.IdempotentWrite) && !u.mayWriteAny() {
			return clusterDenied
		}
		return 0
	case *kmsg.DescribeConfigsRequest, *kmsg.AlterConfigsRequest, *kmsg.IncrementalAlterConfigsRequest:
		return 0 // only the settings of nodes need a permission on the cluster
	case *kmsg.JoinGroupRequest:
		group = q.Group
	case *kmsg.SyncGroupRequest:
		group = q.Group
	case *kmsg.HeartbeatRequest:
		group = q.Group
	case *kmsg.LeaveGroupRequest:
		group = q.Group
	case *kmsg.OffsetCommitRequest:
		group = q.Group
	case *kmsg.OffsetDeleteRequest:
		group = q.Group
	case *kmsg.OffsetFetchRequest:
		group = q.Group // empty in later versions, which name several groups
	case *kmsg.FindCoordinatorRequest:
		group = q.CoordinatorKey // likewise
	case *kmsg.ConsumerGroupHeartbeatRequest:
		hidden := func(name string) bool { return !u.may(access.Describe, access.Topic, name) }
		if group = q.Group; u.may(n.group, access.Group, group) && slices.ContainsFunc(q.SubscribedTopicNames, hidden) {
			return topicDenied
		}
	}
	switch {
	case group != "" && !u.may(n.group, access.Group, group):
		return groupDenied
	case n.cluster != 0 && !u.mayOnCluster(n.cluster):
		return clusterDenied
	}
	return 0
}

// mayUse reports whether the user has the permission that a request needs for one of its parts.
func (u *User) mayUse(key kmsg.Key, p *part) bool {
	op := needs[key].of(p.kind)
	switch {
	case op == 0, u.may(op, p.kind, p.name):
		return true
	case key == kmsg.CreateTopics, key == kmsg.ListGroups:
		return u.mayOnCluster(op)
	}
	return false
}
