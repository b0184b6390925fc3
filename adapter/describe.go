package adapter

import (
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// This file contains the JSON output of "adapter topic", "adapter node" and "adapter partition"
// for a managed cluster.

// TopicInfo describes a topic.
type TopicInfo struct {
	Name       string `json:"name"`
	ID         uint64 `json:"id"`
	Partitions int    `json:"partitions"`
	Replicas   int    `json:"replicas"` // target replicas of each partition; the smallest number if they differ
	// MostReplicas is the largest number of target replicas if the partitions differ, and 0 otherwise.
	MostReplicas int  `json:"mostReplicas,omitempty"`
	Deleting     bool `json:"deleting,omitempty"`
	// Unreplicated is true if each partition has a single copy and no raft group. Such a partition
	// cannot be moved to another node.
	Unreplicated bool `json:"unreplicated,omitempty"`
	// Settings maps the Kafka name of each setting to its value, if that is a whole number. Sizes are
	// in bytes and times in milliseconds; -1 means no limit. Values has all settings in the form that
	// Kafka uses. Set lists the names of the settings that were set for the topic itself. Settings
	// without an effect are only there if they were set.
	Settings map[string]int64  `json:"settings"`
	Values   map[string]string `json:"values"`
	Set      []string          `json:"set"`
}

// DescribeTopic returns the description of a topic.
func DescribeTopic(s *metadata.State, t *metadata.Topic) TopicInfo {
	info := TopicInfo{
		Name: t.Name, ID: uint64(t.ID), Partitions: t.Partitions(), Deleting: t.Deleting, Unreplicated: t.Unreplicated,
		Settings: map[string]int64{}, Values: map[string]string{}, Set: []string{},
	}
	fewest := metadata.MaxFactor
	most := 0
	for p := range s.Partitions(t) {
		fewest = min(fewest, len(p.Targets))
		most = max(most, len(p.Targets))
	}
	if info.Replicas = fewest; most > fewest {
		info.MostReplicas = most
	}
	for _, d := range s.Describe(t) {
		if !d.Own && !d.HasEffect() {
			continue
		}
		if d.Own {
			info.Set = append(info.Set, d.Name)
		}
		info.Values[d.Name] = d.Value
		if n, err := strconv.ParseInt(d.Value, 10, 64); err == nil {
			info.Settings[d.Name] = n
		}
	}
	return info
}

// MemberInfo describes a node of the cluster.
type MemberInfo struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"`
	Rack    string `json:"rack,omitempty"`
	// State is joining, active or draining.
	State    string `json:"state"`
	Up       bool   `json:"up"`       // whether the node answers
	Replicas int    `json:"replicas"` // replicas on the node, including those to be created or deleted
	Leads    int    `json:"leads"`    // number of partitions that the node leads
	// Controller is true for the leader of the cluster's metadata.
	Controller bool `json:"controller,omitempty"`
}

// DescribeNodes returns the nodes of the cluster, except those that were removed.
func DescribeNodes(s *metadata.State, live *Status) []MemberInfo {
	all := []MemberInfo{}
	for n, load := range s.Nodes() {
		if n.State == metadata.Gone {
			continue
		}
		m := MemberInfo{
			ID: uint64(n.ID), Address: n.Address, Rack: n.Rack, State: n.State.String(), Replicas: load.Held,
			Controller: live.Controller == uint64(n.ID),
		}
		for _, one := range live.Nodes {
			m.Up = m.Up || one.ID == m.ID && one.Up
		}
		for i := range live.Partitions {
			if live.Partitions[i].Leader == m.ID {
				m.Leads++
			}
		}
		all = append(all, m)
	}
	return all
}

// PlacementInfo describes the current and the target replicas of a partition.
type PlacementInfo struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Leader    uint64   `json:"leader"`   // id of the leader; 0 if no leader is known
	Replicas  []uint64 `json:"replicas"` // the target replicas, the preferred leader first
	ISR       []uint64 `json:"isr"`
	// Moving is true while the replicas are being changed. The field From then has the old
	// replicas.
	Moving bool     `json:"moving"`
	From   []uint64 `json:"from,omitempty"`
	// Caught shows how far the new replicas have caught up. It maps the id of each node with a new
	// replica to a percentage: how many of the partition's records are already on this node.
	Caught map[uint64]int `json:"caught,omitempty"`
	// LacksRoom lists the nodes whose new replicas wait for room on the disk.
	LacksRoom []uint64 `json:"lacksRoom,omitempty"`
	// Waits is PartitionStatus.MoveWaits.
	Waits string `json:"waits,omitempty"`
}

// DescribePartitions returns the partitions of a topic.
func DescribePartitions(s *metadata.State, t *metadata.Topic, live *Status) []PlacementInfo {
	all := []PlacementInfo{}
	for p := range s.Partitions(t) {
		info := PlacementInfo{
			Topic: t.Name, Partition: p.Number, Replicas: numbers(p.Targets), ISR: []uint64{},
			Moving: p.Moving(), From: numbers(p.Before),
		}
		i := slices.IndexFunc(live.Partitions, func(one PartitionStatus) bool { return one.Group == uint64(p.Group) })
		if i >= 0 {
			one := &live.Partitions[i]
			info.Leader, info.ISR = one.Leader, one.ISR
			if info.Moving {
				info.Caught = caught(p, one)
				info.Waits = one.MoveWaits
				for k := range one.Held {
					if r := &one.Held[k]; r.Snapshot.LacksBytes > 0 {
						info.LacksRoom = append(info.LacksRoom, r.Node)
					}
				}
			}
		}
		all = append(all, info)
	}
	return all
}

// caught returns how far the new replicas of a partition have caught up. It maps the id of each
// node with a new replica to a percentage: how many of the records below the high watermark are
// already on this node, or how much of its snapshot. The result is empty if the high watermark is not known.
func caught(p *metadata.Partition, live *PartitionStatus) map[uint64]int {
	out := map[uint64]int{}
	if live.HighWatermark < 0 {
		return out
	}
	for _, id := range p.Targets {
		if slices.Contains(p.Before, id) {
			continue
		}
		out[uint64(id)] = 0
		for _, r := range live.Held {
			all := live.HighWatermark - live.LogStart
			switch {
			case r.Node != uint64(id):
			case r.Snapshot.TotalBytes > 0:
				out[uint64(id)] = int(min(r.Snapshot.HereBytes*100/r.Snapshot.TotalBytes, 99))
			case slices.Contains(live.ISR, r.Node), all <= 0:
				out[uint64(id)] = 100
			default:
				out[uint64(id)] = int(min(max(r.HighWatermark-live.LogStart, 0)*100/all, 100))
			}
		}
	}
	return out
}

func numbers(ids []env.NodeID) []uint64 {
	out := []uint64{}
	for _, id := range ids {
		out = append(out, uint64(id))
	}
	return out
}
