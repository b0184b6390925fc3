package adapter

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// Status is the state of a cluster as its nodes report it: the response of /status and the
// output of "adapter status --json".
type Status struct {
	Cluster    uint64            `json:"cluster"`
	Controller uint64            `json:"controller,omitempty"` // the leader of a managed cluster's metadata
	Removed    uint64            `json:"removed,omitempty"`    // id of the answering node if it was removed
	Nodes      []NodeStatus      `json:"nodes"`
	Partitions []PartitionStatus `json:"partitions"`
	// Groups are the consumer groups, ordered by id.
	Groups []GroupStatus `json:"groups,omitempty"`
	// Differences are the settings that should be equal on all nodes but are not.
	Differences []SettingStatus `json:"differences,omitempty"`
	// MaxBatchBytes is the smallest tuning.maxBatchBytes of the nodes that have answered.
	MaxBatchBytes int64 `json:"maxBatchBytes,omitempty"`
	// DifferingReplicas are the partitions whose replicas have different content, ordered by name.
	DifferingReplicas []DifferenceStatus `json:"differingReplicas,omitempty"`
	// Recovery says what to do about partitions that cannot elect a leader, however long one waits.
	Recovery RecoveryStatus `json:"recovery,omitzero"`
}

// SettingStatus is a setting whose values differ between the nodes.
type SettingStatus struct {
	Key    string         `json:"key"`
	Values []SettingValue `json:"values"`
}

// SettingValue is one value of a setting, and the nodes that have it.
type SettingValue struct {
	Value string   `json:"value"`
	Nodes []uint64 `json:"nodes"`
}

// NodeStatus is the state of a node.
type NodeStatus struct {
	ID       uint64 `json:"id"`
	Address  string `json:"address"`
	Rack     string `json:"rack,omitempty"`
	Up       bool   `json:"up"`    // the node answers
	Ready    bool   `json:"ready"` // the node serves
	Full     bool   `json:"full"`  // the disk has no room
	UptimeMs int64  `json:"uptimeMs"`
	// ClockAheadMs is how far the node's wall clock is ahead of those of the other nodes. It is
	// negative if the clock is behind, and absent as long as no other node has sent the time of its
	// clock.
	ClockAheadMs *int64 `json:"clockAheadMs,omitempty"`
	// Kafka is the address (host:port) that Kafka clients get for this node. It is absent if the node
	// does not serve Kafka clients or does not answer.
	Kafka string `json:"kafka,omitempty"`
	// ShortOf says which resource the node's system lacks, such as file descriptors, and what
	// effect this has.
	ShortOf string `json:"shortOf,omitempty"`
	// Instead is set if a different node answers at this node's address. It contains the id and the
	// cluster of that other node.
	Instead string `json:"instead,omitempty"`
	// TLS says why TLS does not work with the node. It is absent if there is no such problem.
	TLS string `json:"tls,omitempty"`
	// CannotServe is the text of Node.CannotServe.
	CannotServe string `json:"cannotServe,omitempty"`
	// Service is the name of the node's readiness.State, such as "serving" or "cut off", and ServiceWhy says what is
	// wrong in this state. Both are absent if the node does not answer, or runs an earlier release.
	Service    string `json:"service,omitempty"`
	ServiceWhy string `json:"serviceWhy,omitempty"`

	// DiskFreeBytes and DiskSizeBytes describe the file system with the data directory. MemoryBytes is
	// what the node's process uses.
	DiskFreeBytes uint64 `json:"diskFreeBytes,omitempty"`
	DiskSizeBytes uint64 `json:"diskSizeBytes,omitempty"`
	MemoryBytes   uint64 `json:"memoryBytes,omitempty"`
	// ProducedBytes and FetchedBytes count the record batches that clients have written and read since
	// the node started.
	ProducedBytes uint64 `json:"producedBytes,omitempty"`
	FetchedBytes  uint64 `json:"fetchedBytes,omitempty"`
}

// ReplicaStatus is the state of a replica, as its own node reports it.
type ReplicaStatus struct {
	Node    uint64 `json:"node"`
	Replica uint64 `json:"replica"` // id of the replica, 0 if it has none yet
	// State is the state of the replica, such as "serving" or "repairing". The type engine.State
	// describes all states.
	State   string `json:"state"`
	Learner bool   `json:"learner,omitempty"` // the replica has no vote yet
	// HighWatermark is the high watermark that the replica knows.
	HighWatermark int64  `json:"highWatermark"`
	Why           string `json:"why,omitempty"` // reason why the replica does not serve
	// Stack is the call stack of a state machine that has panicked. It has a line for each call, the
	// innermost first.
	Stack   string          `json:"stack,omitempty"`
	Damaged []DamagedStatus `json:"damaged,omitempty"`
	// Snapshot is set while the replica fetches a snapshot, or waits for room to do so.
	Snapshot SnapshotStatus `json:"snapshot,omitzero"`

	takeovers int
}

// SnapshotStatus says how far a replica has come with a snapshot.
type SnapshotStatus struct {
	HereBytes  int64 `json:"hereBytes"` // how much of it is on the replica's disk
	TotalBytes int64 `json:"totalBytes"`
	LacksBytes int64 `json:"lacksBytes,omitempty"` // how much more room that disk needs; 1 if it needs an unknown amount
}

// DamagedStatus is a range of offsets whose records are damaged.
type DamagedStatus struct {
	Base       int64 `json:"base"`
	End        int64 `json:"end"`        // offset after the last damaged record
	Everywhere bool  `json:"everywhere"` // whether the range is damaged on every replica
}

// PartitionStatus is the state of a partition, as one node reports it.
type PartitionStatus struct {
	Topic         string   `json:"topic"`
	Partition     int32    `json:"partition"`
	Group         uint64   `json:"group"`
	Error         string   `json:"error,omitempty"`
	Leader        uint64   `json:"leader"` // id of the leader; 0 if no leader is known
	LeaderEpoch   int32    `json:"leaderEpoch"`
	Replicas      []uint64 `json:"replicas"`
	ISR           []uint64 `json:"isr"`
	MinISR        int      `json:"minISR"`
	HighWatermark int64    `json:"highWatermark"` // -1 if the node has no replica
	LogStart      int64    `json:"logStart"`
	Bytes         int64    `json:"bytes,omitempty"` // size of the largest replica
	Fenced        string   `json:"fenced,omitempty"`
	// MoveWaits says why a move cannot remove the old replicas yet: a copy that stays is damaged or not verified.
	MoveWaits string `json:"moveWaits,omitempty"`
	// Takeovers is how often "adapter recover" or "adapter partition choose" has continued the partition
	// from a single copy. If it is not 0, records may be missing.
	Takeovers int `json:"takeovers,omitempty"`
	// Hanging is nil unless a transaction hangs in the partition.
	Hanging *HangingTransaction `json:"hanging,omitempty"`

	// Held lists the partition's replicas on the nodes that answered.
	Held []ReplicaStatus `json:"held"`

	applied uint64
}

// AskStatus requests the list of nodes from the servers (host:port), and then the status of all
// nodes. If no server answers, the error matches ErrInput.
func AskStatus(ctx context.Context, servers []string) (Status, error) {
	began := time.Now()
	first, elapsed, err := firstStatus(ctx, servers)
	if err != nil {
		return Status{}, err
	}
	nodes, limit := first.Metadata.Nodes, max(statusInAll-time.Since(began), statusInAll/2, slowerNodes*elapsed)
	answers := statusWithin(ctx, nodes, limit, rpc.DetailedStatus)
	if listed := controllersNodes(first.Metadata.Cluster, nodes, answers); listed != nil {
		others := slices.DeleteFunc(slices.Clone(listed), func(n engine.NodeInfo) bool { return slices.Contains(nodes, n) })
		for _, n := range others {
			delete(answers, n.ID) // it may come from a former address of the node, which another one has now
		}
		maps.Copy(answers, statusWithin(ctx, others, limit, rpc.DetailedStatus))
		nodes = listed
	}
	s := combine(first.Metadata.Cluster, nodes, answers)
	if self := first.Metadata.Node; !slices.ContainsFunc(nodes, func(n engine.NodeInfo) bool { return n.ID == self }) {
		s.Removed = uint64(self)
	}
	return s, nil
}

// controllersNodes returns the controller's list of the nodes in a managed cluster, or nil if no
// controller answered. Other nodes may have an outdated list: for example, a removed node may still
// run and list itself.
func controllersNodes(cluster uint64, nodes []engine.NodeInfo, answers map[env.NodeID]rpc.NodeStatus) []engine.NodeInfo {
	for _, n := range nodes {
		if m := answers[n.ID].Metadata; m.Controller == n.ID && otherNode(cluster, n.ID, &m) == "" {
			return m.Nodes
		}
	}
	return nil
}

// status returns the status of this node. The result `ok` is false if the node has stopped.
func (n *Node) status() (s rpc.NodeStatus, ok bool) {
	ok = n.loop.Call(func() {
		s.Ready, s.Full, s.Metadata = n.engine.Ready(), n.engine.Full(), n.engine.Metadata(nil)
		s.Clock.Ahead, s.Clock.Known = n.engine.ClockOffset()
	})
	s.Uptime, s.Settings, s.ShortOf = time.Since(n.started), n.settings(), n.shortOf()
	s.Kafka = n.cfg.kafkaAddress()
	return s, ok
}

// clusterStatus returns the status of all nodes. The second result is false if this node has
// stopped.
func (n *Node) clusterStatus(ctx context.Context) (Status, bool) {
	own, ok := n.status()
	if !ok {
		return Status{}, false
	}
	nodes := own.Metadata.Nodes
	others := slices.DeleteFunc(slices.Clone(nodes), func(i engine.NodeInfo) bool { return uint64(i.ID) == n.cfg.Node })
	answers := statusWithin(n.tls.context(rpc.WithNodeSecret(ctx, sentSecret(n.secrets))), others, statusInAll, rpc.DetailedStatus)
	own.Details = n.details()
	answers[env.NodeID(n.cfg.Node)] = own
	s := combine(n.cfg.Cluster, nodes, answers)
	n.loop.Call(func() {
		if n.wasRemoved() {
			s.Removed = n.cfg.Node
		}
	})
	return s, true
}

// otherNode checks whether m is the answer of the node `id`. If so, it returns "". Otherwise it
// returns the id and the cluster of the node that has answered instead. If the parameter `cluster`
// is 0, the answer may come from any cluster.
func otherNode(cluster uint64, id env.NodeID, m *engine.MetadataResponse) string {
	if m.Node == id && (m.Cluster == cluster || cluster == 0) {
		return ""
	}
	return fmt.Sprintf("node %d of cluster %d", m.Node, m.Cluster)
}

// combine merges the answers of the nodes. For each partition, it uses the answer with the highest
// leader epoch. If several answers have that epoch, the leader's own answer takes precedence.
func combine(cluster uint64, nodes []engine.NodeInfo, answers map[env.NodeID]rpc.NodeStatus) Status {
	s := Status{Cluster: cluster, Nodes: []NodeStatus{}, Partitions: []PartitionStatus{}}
	best := map[uint64]PartitionStatus{}
	from, held := map[uint64]uint64{}, map[uint64][]ReplicaStatus{}
	answers = maps.Clone(answers)
	for _, n := range nodes {
		answer, up := answers[n.ID]
		up = up && answer.TLSProblem == ""
		instead := ""
		if up {
			instead = otherNode(cluster, n.ID, &answer.Metadata)
		}
		if instead != "" {
			answer, up = rpc.NodeStatus{}, false
			delete(answers, n.ID)
		}
		s.Nodes = append(s.Nodes, NodeStatus{
			ID: uint64(n.ID), Address: n.Address, Rack: n.Rack, Up: up, Ready: answer.Ready, Full: answer.Full, UptimeMs: answer.Uptime.Milliseconds(), ShortOf: answer.ShortOf, Instead: instead, Kafka: answer.Kafka, TLS: answer.TLSProblem,
		})
		last := &s.Nodes[len(s.Nodes)-1]
		last.DiskFreeBytes, last.DiskSizeBytes, last.MemoryBytes = answer.Details.GetDiskFreeBytes(), answer.Details.GetDiskSizeBytes(), answer.Details.GetMemoryBytes()
		last.ProducedBytes, last.FetchedBytes = answer.Details.GetProducedBytes(), answer.Details.GetFetchedBytes()
		if answer.Clock.Known {
			last.ClockAheadMs = new(answer.Clock.Ahead.Milliseconds())
		}
		if c := answer.Metadata.Controller; c == n.ID || s.Controller == 0 { // the controller's own answer takes precedence
			s.Controller = uint64(c)
		}
		for i := range answer.Metadata.Partitions {
			p := partitionStatus(&answer.Metadata.Partitions[i])
			if r := &answer.Metadata.Partitions[i]; r.State != "" {
				held[p.Group] = append(held[p.Group], replicaStatus(uint64(n.ID), r))
			}
			old, known := best[p.Group]
			if !known || better(&p, uint64(n.ID), &old, from[p.Group]) {
				best[p.Group], from[p.Group] = p, uint64(n.ID)
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(best)) {
		p := best[group]
		p.Held = held[group]
		s.forgetLost(&p)
		s.Partitions = append(s.Partitions, p)
	}
	s.addDetails(answers)
	s.addDifferingReplicas(answers)
	s.addRecovery(answers)
	s.Differences = differences(nodes, answers)
	s.MaxBatchBytes = leastBatchLimit(answers)
	return s
}

func leastBatchLimit(answers map[env.NodeID]rpc.NodeStatus) (least int64) {
	for node := range answers {
		for _, s := range answers[node].Settings {
			bytes, err := strconv.ParseInt(s.Value, 10, 64)
			if s.Key == "tuning.maxBatchBytes" && err == nil && (least == 0 || bytes < least) {
				least = bytes
			}
		}
	}
	return least
}

// differences returns the settings for which the nodes report more than one value.
func differences(nodes []engine.NodeInfo, answers map[env.NodeID]rpc.NodeStatus) (out []SettingStatus) {
	var keys []string
	values := map[string][]SettingValue{}
	for _, n := range nodes {
		for _, s := range answers[n.ID].Settings {
			if values[s.Key] == nil {
				keys = append(keys, s.Key)
			}
			at := slices.IndexFunc(values[s.Key], func(v SettingValue) bool { return v.Value == s.Value })
			if at < 0 {
				at = len(values[s.Key])
				values[s.Key] = append(values[s.Key], SettingValue{Value: s.Value})
			}
			v := &values[s.Key][at]
			v.Nodes = append(v.Nodes, uint64(n.ID))
		}
	}
	for _, key := range keys {
		if len(values[key]) > 1 {
			out = append(out, SettingStatus{key, values[key]})
		}
	}
	return out
}

func replicaStatus(node uint64, p *engine.PartitionStatus) ReplicaStatus {
	r := ReplicaStatus{Node: node, Replica: uint64(p.Replica), State: string(p.State), Learner: p.Learner, Why: p.Fenced, Stack: p.Stack, HighWatermark: p.HighWatermark}
	r.Snapshot = SnapshotStatus(p.Snapshot)
	r.takeovers = replica.Takeovers(p.Applied)
	for _, d := range p.Damaged {
		r.Damaged = append(r.Damaged, DamagedStatus(d))
	}
	return r
}

// Whole reports whether the replica serves, has a vote, needs no snapshot, and has no damaged records.
func (r *ReplicaStatus) Whole() bool {
	return r.State == string(engine.StateServing) && !r.Learner && len(r.Damaged) == 0 && r.Snapshot == SnapshotStatus{}
}

func better(p *PartitionStatus, node uint64, old *PartitionStatus, oldNode uint64) bool {
	leads := func(p *PartitionStatus, node uint64) int {
		if p.Leader == node {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(p.LeaderEpoch, old.LeaderEpoch), cmp.Compare(leads(p, node), leads(old, oldNode)),
		cmp.Compare(p.HighWatermark, old.HighWatermark)) > 0
}

func partitionStatus(p *engine.PartitionStatus) PartitionStatus {
	out := PartitionStatus{
		Topic: p.Topic, Partition: p.Partition, Group: uint64(p.Group), Leader: uint64(p.Leader),
		LeaderEpoch: p.LeaderEpoch, Replicas: []uint64{}, ISR: []uint64{}, MinISR: p.MinISR,
		HighWatermark: p.HighWatermark, LogStart: p.LogStart, Fenced: p.Fenced, applied: p.Applied,
		Takeovers: replica.Takeovers(p.Applied), MoveWaits: p.MoveWaits,
	}
	if p.Err != engine.None {
		out.Error = p.Err.String()
	}
	for _, id := range p.Replicas {
		out.Replicas = append(out.Replicas, uint64(id))
	}
	for _, id := range p.ISR {
		out.ISR = append(out.ISR, uint64(id))
	}
	return out
}
