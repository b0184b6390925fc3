package adapter

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/processes"
)

// GroupStatus is the state of a consumer group, as the node that coordinates it reports it.
type GroupStatus struct {
	ID          string         `json:"id"`
	State       string         `json:"state"`       // Kafka's name of the state, such as Stable or Empty
	Coordinator uint64         `json:"coordinator"` // id of the node
	Members     []MemberStatus `json:"members"`
	// Lag is the number of records that the group has not committed yet, in all partitions for which it
	// has committed an offset.
	Lag     int64          `json:"lag"`
	Offsets []OffsetStatus `json:"offsets"`
}

// MemberStatus is a member of a consumer group.
type MemberStatus struct {
	Client string `json:"client"` // the client id that the member has sent
	Host   string `json:"host"`
}

// OffsetStatus is what a consumer group has committed for a partition.
type OffsetStatus struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	Offset      int64  `json:"offset"`
	Lag         int64  `json:"lag"`
	CommittedMs int64  `json:"committedMs"` // time of the commit, in ms since the Unix epoch
}

// details returns what people watch of this node. It must not be called on the event loop.
func (n *Node) details() *clientpb.Details {
	d := &clientpb.Details{Differences: n.differingReplicas()}
	room := n.room.Load()
	d.DiskFreeBytes = room.freeBytes
	d.DiskSizeBytes = room.sizeBytes
	_, memory := processes.Of(os.Getpid())
	d.MemoryBytes = uint64(memory)
	served := n.served()
	d.ProducedBytes, d.FetchedBytes = served.ProducedBytes, served.FetchedBytes
	var sizes []engine.LogSize
	n.loop.Call(func() {
		sizes = n.engine.LogSizes()
		if n.engine.Ready() {
			d.Copies = rpc.EncodeCopies(n.engine.Copies())
		}
		state := n.engine.Readiness().State()
		why := n.engine.Readiness().Why()
		d.Service = state.String()
		d.ServiceWhy = why
		if err := n.cannotServe(); err != nil {
			d.CannotServe = strings.ToValidUTF8(err.Error(), "?") // the text of a panic may have any bytes
		}
	})
	for _, s := range sizes {
		d.Logs = append(d.Logs, &clientpb.LogSize{Topic: s.Topic, Partition: s.Partition, Bytes: s.Bytes})
	}
	d.Hanging = n.hangingTransactions()
	for name, g := range n.eachGroup {
		one := &clientpb.ConsumerGroup{Id: name, State: g.Phase}
		for i := range g.Members {
			one.Members = append(one.Members, &clientpb.GroupMember{ClientId: g.Members[i].ClientID, Host: g.Members[i].Host})
		}
		for i := range g.Offsets {
			o := &g.Offsets[i]
			one.Offsets = append(one.Offsets, &clientpb.CommittedOffset{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset, CommittedMs: o.CommittedMs})
		}
		d.Groups = append(d.Groups, one)
	}
	return d
}

// served returns the requests of all clients, including Kafka clients.
func (n *Node) served() rpc.Served {
	s := n.service.Served()
	if n.kafka != nil {
		k := n.kafka.connections.Stats()
		for a, count := range k.Partitions {
			s.Requests[rpc.Answered{Request: a.Operation, Code: a.Code}] += count
		}
		s.ProducedBytes += k.ProducedBytes
		s.FetchedBytes += k.FetchedBytes
	}
	return s
}

// partitionKey identifies a partition by name.
type partitionKey struct {
	topic     string
	partition int32
}

// addDetails adds the sizes of the partitions, their hanging transactions and the consumer groups to the status.
func (s *Status) addDetails(answers map[env.NodeID]rpc.NodeStatus) {
	at := map[partitionKey]*PartitionStatus{}
	for i := range s.Partitions {
		at[partitionKey{s.Partitions[i].Topic, s.Partitions[i].Partition}] = &s.Partitions[i]
	}
	known := map[string]bool{}
	for i := range s.Nodes {
		d := answers[env.NodeID(s.Nodes[i].ID)].Details
		s.Nodes[i].CannotServe = d.GetCannotServe()
		s.Nodes[i].Service = d.GetService()
		s.Nodes[i].ServiceWhy = d.GetServiceWhy()
		for _, l := range d.GetLogs() {
			if p := at[partitionKey{l.GetTopic(), l.GetPartition()}]; p != nil {
				p.Bytes = max(p.Bytes, l.GetBytes())
			}
		}
		for _, t := range d.GetHanging() {
			// A leader that is cut off from the others may not know that the transaction has ended.
			if p := at[partitionKey{t.GetTopic(), t.GetPartition()}]; p != nil && p.Leader == s.Nodes[i].ID {
				p.Hanging = &HangingTransaction{ProducerID: t.GetProducerId(), FirstOffset: t.GetFirstOffset(), OpenMs: t.GetOpenMs()}
			}
		}
		for _, g := range d.GetGroups() {
			if !known[g.GetId()] { // during an election, two nodes may report a group
				known[g.GetId()] = true
				s.Groups = append(s.Groups, groupStatus(s.Nodes[i].ID, g, at))
			}
		}
	}
	slices.SortFunc(s.Groups, func(a, b GroupStatus) int { return cmp.Compare(a.ID, b.ID) })
}

func groupStatus(node uint64, g *clientpb.ConsumerGroup, at map[partitionKey]*PartitionStatus) GroupStatus {
	out := GroupStatus{ID: g.GetId(), State: g.GetState(), Coordinator: node, Members: []MemberStatus{}, Offsets: []OffsetStatus{}}
	for _, m := range g.GetMembers() {
		out.Members = append(out.Members, MemberStatus{m.GetClientId(), strings.TrimPrefix(m.GetHost(), "/")}) // Kafka's form of a host begins with a slash
	}
	for _, o := range g.GetOffsets() {
		one := OffsetStatus{Topic: o.GetTopic(), Partition: o.GetPartition(), Offset: o.GetOffset(), CommittedMs: o.GetCommittedMs()}
		if p := at[partitionKey{one.Topic, one.Partition}]; p != nil {
			one.Lag = max(p.HighWatermark-max(one.Offset, p.LogStart), 0) // records that were deleted do not wait
		}
		out.Lag += one.Lag
		out.Offsets = append(out.Offsets, one)
	}
	return out
}
