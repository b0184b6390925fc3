package rpc

import (
	"context"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// as returns a Node for the sender of a request. This Node only does what the access rules allow
// the sender to do.
func (s *ClientService) as(ctx context.Context) Node {
	if c := callerOf(ctx); c != nil && !c.Super {
		return guarded(s.node, c.Who)
	}
	return s.node
}

// guardedNode refuses requests that the access rules do not allow. GuardedTopics checks most
// requests. The Node is embedded one level deeper, in `unguarded`. So if GuardedTopics and the Node
// have methods with the same name, that of GuardedTopics is called.
type guardedNode struct {
	kafka.GuardedTopics
	unguarded
}

type unguarded struct{ Node }

// guarded returns a Node that refuses what the access rules do not allow this client.
func guarded(n Node, who access.Who) guardedNode {
	return guardedNode{kafka.GuardedTopics{Topics: n, Caller: func() *access.Caller {
		c := &access.Caller{Who: who}
		if s := n.Cluster(); s != nil {
			c.Rules = s.Rules()
		}
		return c
	}}, unguarded{n}}
}

// Metadata implements Node.
func (n guardedNode) Metadata(topics []string) engine.MetadataResponse {
	c := n.Caller()
	m := n.Node.Metadata(kafka.Describable(c, topics))
	kafka.HideTopics(c, topics, &m)
	return m
}

// Administer implements Node.
func (n guardedNode) Administer(command metadata.Command, timeout time.Duration, done func(engine.AdminResponse)) {
	if bad := mayAdminister(n.Caller(), command); bad != nil {
		done(*bad)
		return
	}
	n.Node.Administer(command, timeout, done)
}

// RemoveLost implements Node.
func (n guardedNode) RemoveLost(node env.NodeID, timeout time.Duration, done func(engine.AdminResponse)) {
	command := metadata.RemoveNode{Node: node, Force: true}
	if bad := mayAdminister(n.Caller(), command); bad != nil {
		done(*bad)
		return
	}
	n.Node.RemoveLost(node, timeout, done)
}

// mayAdminister returns an error if the access rules do not allow this client to execute the command.
func mayAdminister(c *access.Caller, command metadata.Command) *engine.AdminResponse {
	topic := func(op access.Operation, name string) *engine.AdminResponse {
		if c.May(op, access.Topic, name) {
			return nil
		}
		return &engine.AdminResponse{Err: engine.TopicAuthorizationFailed, Text: "no access rule allows you to change topic " + name + " in this way"}
	}
	switch command := command.(type) {
	case metadata.CreateTopic:
		if c.MayOnCluster(access.Create) {
			return nil
		}
		return topic(access.Create, command.Name)
	case metadata.DeleteTopic:
		return topic(access.Delete, command.Name)
	case metadata.AddPartitions:
		return topic(access.Alter, command.Name)
	case metadata.AlterTopic:
		return topic(access.AlterConfigs, command.Name)
	}
	if c.MayOnCluster(access.Alter) {
		return nil
	}
	return &engine.AdminResponse{Err: engine.ClusterAuthorizationFailed, Text: "no access rule allows you to alter the cluster"}
}

// mayDescribe reports whether the sender of a request may read the whole state of the cluster. It
// must be called on the event loop.
func mayDescribe(ctx context.Context, n Node) bool {
	c := callerOf(ctx)
	return c == nil || c.Super || guarded(n, c.Who).Caller().MayOnCluster(access.Describe)
}

// hideDetails removes what the access rules do not allow this client to describe.
func hideDetails(c *access.Caller, d *clientpb.Details) {
	mayDescribe := func(kind access.ResourceType, name string) bool { return c.May(access.Describe, kind, name) }
	all := c.MayOnCluster(access.Describe)
	if !all {
		d.DiskFreeBytes, d.DiskSizeBytes, d.MemoryBytes, d.ProducedBytes, d.FetchedBytes = 0, 0, 0, 0, 0
	}
	d.Logs = slices.DeleteFunc(d.Logs, func(l *clientpb.LogSize) bool { return !mayDescribe(access.Topic, l.GetTopic()) })
	d.Differences = slices.DeleteFunc(d.Differences, func(o *clientpb.Difference) bool { return !all && !mayDescribe(access.Topic, o.GetTopic()) })
	d.Groups = slices.DeleteFunc(d.Groups, func(g *clientpb.ConsumerGroup) bool { return !all && !mayDescribe(access.Group, g.GetId()) })
	for _, g := range d.Groups {
		g.Offsets = slices.DeleteFunc(g.Offsets, func(o *clientpb.CommittedOffset) bool { return !mayDescribe(access.Topic, o.GetTopic()) })
	}
}

// TransferLeader implements Node.
func (n guardedNode) TransferLeader(topic string, partition int32, to env.NodeID, done func(engine.Code)) {
	if !n.Caller().MayOnCluster(access.Alter) {
		done(engine.ClusterAuthorizationFailed)
		return
	}
	n.Node.TransferLeader(topic, partition, to, done)
}

// NewProducerID implements Node.
func (n guardedNode) NewProducerID(timeout time.Duration, done func(id int64, code engine.Code)) {
	if !n.Caller().MayProduce() {
		done(-1, engine.ClusterAuthorizationFailed)
		return
	}
	n.Node.NewProducerID(timeout, done)
}
