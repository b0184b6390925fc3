package engine

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/varints"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// Clients can ask any node for the leader of a partition. A node without a replica of the partition
// takes no part in its elections, so it does not learn who leads. Therefore the leader reports
// itself to these nodes: a new leadership at once, and changes of its in-sync set at intervals of
// leadsEvery. At intervals of allLeadsEvery, each node repeats the reports of all partitions that
// it leads, because earlier ones may have been lost.

// lead describes the leadership of a partition: the node that leads it, the epoch of this leader,
// and the in-sync set.
type lead struct {
	node  env.NodeID
	epoch uint64
	isr   []env.NodeID

	placed bool // when the report arrived, this node's metadata allowed the leader a replica
}

const (
	leadsEvery    = time.Second
	allLeadsEvery = 10 * time.Second
	leadsBytes    = 64 << 10 // a report that reaches this size is sent, and a new one begins
)

// leadReport is the last report of this node about a partition that it leads.
type leadReport struct {
	sent   lead
	queued bool // the partition is in the list managed.unreported
}

// leadChanged is called for a partition that this node leads, if its leader epoch or its in-sync set
// may have changed. It notes the partition for the next call of reportLeaders.
func (m *managed) leadChanged(p *partition) {
	if m.allNodesHost(p) {
		return
	}
	// A script may ask any node for the in-sync set as soon as a node that leaves it has stopped.
	sent := &p.leadReport.sent
	left := len(m.n.peers.Leaving()) > 0 && len(p.replica.ReplicatedInSync().Members) < len(sent.isr)
	m.leadsUnreported = m.leadsUnreported || sent.epoch != p.replica.Term() || left
	if !p.leadReport.queued {
		p.leadReport.queued = true
		m.unreported = append(m.unreported, p)
	}
}

// allNodesHost reports whether every node has a replica of a partition, so that none needs a report. Counting is not
// enough, because the partition may still be placed on nodes that were removed.
func (m *managed) allNodesHost(p *partition) bool {
	return !slices.ContainsFunc(m.nodes, func(n NodeInfo) bool { return !slices.Contains(p.placed.Targets, n.ID) })
}

// reportLeaders reports the partitions that this node leads. Each partition is reported to the
// nodes that have no replica of it.
func (m *managed) reportLeaders(now time.Duration) {
	all := m.nextFullReport.Passed(now, allLeadsEvery) || len(m.nodes) != m.reportedNodes
	if !m.nextReport.Passed(now, leadsEvery) && !all && !m.leadsUnreported {
		return
	}
	m.leadsUnreported = false
	reported := m.unreported
	if all {
		m.forgetLeaders()
		reported, m.reportedNodes = m.n.replicated, len(m.nodes)
	}
	messages := make([][]byte, len(m.nodes))
	var isr []env.NodeID
	for _, p := range m.unreported {
		p.leadReport.queued = false
	}
	m.unreported = nil
	for _, p := range reported {
		if p.placed == nil || m.allNodesHost(p) || !p.leads() {
			continue
		}
		isr = p.replica.Agreeing(isr[:0])
		if !all && p.leadReport.sent.epoch == p.replica.Term() && slices.Equal(p.leadReport.sent.isr, isr) {
			continue
		}
		p.leadReport.sent.epoch, p.leadReport.sent.isr = p.replica.Term(), append(p.leadReport.sent.isr[:0], isr...)
		for i, node := range m.nodes {
			if node.ID == m.n.cfg.Node || slices.Contains(p.placed.Targets, node.ID) {
				continue
			}
			messages[i] = appendLead(messages[i], p.spec.Group, &p.leadReport.sent)
			if len(messages[i]) >= leadsBytes {
				m.sendLeads(node.ID, messages[i])
				messages[i] = nil
			}
		}
	}
	for i, data := range messages {
		if len(data) > 0 {
			m.sendLeads(m.nodes[i].ID, data)
		}
	}
}

func (m *managed) sendLeads(to env.NodeID, data []byte) {
	m.n.Send(to, wire.Message{Control: &wire.Leads{Groups: data}})
}

// appendLead encodes one partition as uvarints: its group, the epoch, the number of in-sync
// replicas, and their nodes.
func appendLead(dst []byte, g env.GroupID, l *lead) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(g)), l.epoch)
	dst = binary.AppendUvarint(dst, uint64(len(l.isr)))
	for _, n := range l.isr {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// receiveLeaders handles a report in which another node names the partitions that it leads. It
// ignores a partition if a newer epoch was already reported for it.
func (m *managed) receiveLeaders(from env.NodeID, data []byte) {
	for r := (varints.Reader{B: data}); len(r.B) > 0 && m.state != nil; {
		g := env.GroupID(r.Uvarint())
		l := lead{node: from, epoch: r.Uvarint()}
		for range r.Count(math.MaxInt) {
			l.isr = append(l.isr, env.NodeID(r.Uvarint()))
		}
		if r.Bad {
			m.n.drop(drops.MessageMalformed, from)
			break
		}
		p := m.current().Partition(g)
		l.placed = p != nil && (slices.Contains(p.Targets, from) || p.Moving())
		if was := m.leadersElsewhere[g]; l.epoch >= was.epoch && !m.wasDeleted(g) {
			m.leadersElsewhere[g] = l
		}
	}
	m.reviewLeaderWaits()
}

// wasDeleted reports whether a partition does not exist any more. A partition that this node does not
// know yet may be a new one.
func (m *managed) wasDeleted(g env.GroupID) bool {
	s := m.current()
	return s.Partition(g) == nil && g < s.NextGroup()
}

// forgetLeaders removes reports of partitions that were deleted.
func (m *managed) forgetLeaders() {
	for g := range m.leadersElsewhere { //lockstep:unordered entries are only deleted
		if m.wasDeleted(g) {
			delete(m.leadersElsewhere, g)
		}
	}
	for g := range m.leaderless { //lockstep:unordered entries are only deleted
		if m.wasDeleted(g) {
			delete(m.leaderless, g)
		}
	}
}

// leadOf returns the leader and the in-sync set of a partition that this node does not host. It
// returns false if they are not known. An unreplicated partition is always led by the node that it
// was placed on.
func (m *managed) leadOf(g env.GroupID) (lead, bool) {
	s := m.current()
	if p := s.Partition(g); p != nil && p.Unreplicated {
		on, _ := s.Node(p.Targets[0])
		return lead{node: on.ID, isr: p.Targets}, on.State != metadata.Gone && on.ID != m.n.cfg.Node
	}
	l, known := m.leadersElsewhere[g]
	on, _ := s.Node(l.node)
	return l, known && on.State != metadata.Gone
}

// leaderHint returns the leader and the epoch of a partition that this node does not host, or 0 and
// -1 if they are not known.
func (n *Node) leaderHint(topic string, number int32) (env.NodeID, int32) {
	if n.managed == nil {
		return 0, -1
	}
	if spec := n.lookUp(topic, number); spec != nil && n.partitionOf(spec.Group) == nil {
		if l, known := n.managed.leadOf(spec.Group); known {
			return l.node, int32(l.epoch)
		}
	}
	return 0, -1
}
