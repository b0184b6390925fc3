package adapter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// Section is a part of the cluster description that "adapter status" prints. It is either a table or a message.
type Section struct {
	Header []string // names of the table's columns; nil if the section is a message
	Rows   [][]string
	// Message says what is wrong. If it has several lines, all lines after the first are a call
	// stack.
	Message string
	// Problem is true if the section exists only because something needs attention.
	Problem bool
}

// Sections returns the description of the cluster: its nodes, its partitions, and any problems with
// them.
func (s *Status) Sections() []Section {
	all := append([]Section{s.nodeTable()}, messages(append(s.serviceProblems(), s.nodeProblems()...))...)
	all = append(all, s.partitionTable())
	if len(s.Groups) > 0 {
		all = append(all, s.groupTable())
	}
	if t := s.replicaTable(); len(t.Rows) > 0 {
		all = append(all, t)
	}
	all = append(all, messages(s.roomProblems())...)
	all = append(all, messages(s.strandedProblems())...)
	all = append(all, messages(s.hangingProblems())...)
	all = append(all, messages(s.differenceProblems())...)
	all = append(all, messages(s.servingProblems())...)
	all = append(all, messages(s.panics())...)
	if t := s.settingTable(); len(t.Rows) > 0 {
		all = append(all, t)
	}
	return append(all, messages(s.historyProblems())...)
}

// messages returns a section for each problem.
func messages(problems []problem) (all []Section) {
	for _, p := range problems {
		text := p.What
		if p.Do != "" {
			text += "; " + p.Do
		}
		if p.Stack != "" {
			text += " here:\n" + p.Stack
		}
		all = append(all, Section{Message: text, Problem: true})
	}
	return all
}

func (s *Status) nodeTable() Section {
	table := Section{Header: []string{"NODE", "ADDRESS", "STATE", "UPTIME", "CLOCK", "KAFKA"}}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		uptime := "-"
		if n.Up {
			uptime = (time.Duration(n.UptimeMs) * time.Millisecond).Round(time.Second).String()
		}
		table.Rows = append(table.Rows, []string{strconv.FormatUint(n.ID, 10), n.Address, n.state(), uptime, describeClock(n.ClockAheadMs), cmp.Or(n.Kafka, "-")})
	}
	return table
}

// groupTable returns a table of the consumer groups.
func (s *Status) groupTable() Section {
	table := Section{Header: []string{"GROUP", "STATE", "MEMBERS", "LAG"}}
	for i := range s.Groups {
		g := &s.Groups[i]
		table.Rows = append(table.Rows, []string{g.ID, g.State, strconv.Itoa(len(g.Members)), strconv.FormatInt(g.Lag, 10)})
	}
	return table
}

// sharingKafka returns the other nodes that give Kafka clients the address of n.
func sharingKafka(nodes []NodeStatus, n *NodeStatus) (others []uint64) {
	for i := range nodes {
		if o := &nodes[i]; o.ID != n.ID && o.Kafka != "" && strings.EqualFold(o.Kafka, n.Kafka) {
			others = append(others, o.ID)
		}
	}
	return others
}

func (n *NodeStatus) state() string {
	switch {
	case n.CannotServe != "":
		return "cannot serve"
	case n.Service == readiness.CutOff.String():
		return n.Service
	case n.Full:
		return "disk full"
	case n.Ready:
		return "serves"
	case n.Up:
		return "recovering"
	}
	return "no answer"
}

// describeClock describes how far a node's wall clock is ahead of or behind those of the other nodes.
func describeClock(aheadMs *int64) string {
	if aheadMs == nil {
		return "-"
	}
	ahead := time.Duration(*aheadMs) * time.Millisecond
	if ahead.Abs() >= time.Minute {
		ahead = ahead.Round(time.Second)
	}
	if ahead < 0 {
		return (-ahead).String() + " behind"
	}
	return ahead.String() + " ahead"
}

func (s *Status) partitionTable() Section {
	table := Section{Header: []string{"TOPIC", "PARTITION", "LEADER", "TERM", "REPLICAS", "IN SYNC", "MIN ISR", "HIGH WATERMARK", "NOTE"}}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		leader := strconv.FormatUint(p.Leader, 10)
		if p.Leader == 0 {
			leader = "none"
		}
		note := cmp.Or(p.Fenced, p.Error)
		if note == "" && p.MoveWaits != "" {
			note = "the move waits: " + p.MoveWaits
		}
		table.Rows = append(table.Rows, []string{
			p.Topic, strconv.Itoa(int(p.Partition)), leader, strconv.Itoa(int(p.LeaderEpoch)), joinIDs(p.Replicas), joinIDs(p.ISR),
			strconv.Itoa(p.MinISR), strconv.FormatInt(p.HighWatermark, 10), note,
		})
	}
	return table
}

// replicaTable returns a table with a row for each replica that is damaged, incomplete or missing.
func (s *Status) replicaTable() Section {
	table := Section{Header: []string{"TOPIC", "PARTITION", "NODE", "REPLICA", "STATE", "NOTE"}, Problem: true}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		held := slices.Concat(p.Held, s.missing(p))
		for k := range held {
			if r := &held[k]; !r.Whole() {
				table.Rows = append(table.Rows, []string{
					p.Topic, strconv.Itoa(int(p.Partition)), strconv.FormatUint(r.Node, 10),
					strconv.FormatUint(r.Replica, 10), r.state(), r.note() + p.remedy(r),
				})
			}
		}
	}
	return table
}

// missing returns an entry for each node that answers but lacks a replica that it should have.
// Either its disk is new, or the replica is still being created. The leader may still count such a
// node as in sync for a while.
func (s *Status) missing(p *PartitionStatus) (out []ReplicaStatus) {
	for i := range s.Nodes {
		n := &s.Nodes[i]
		has := slices.ContainsFunc(p.Held, func(r ReplicaStatus) bool { return r.Node == n.ID })
		if n.Up && !has && slices.Contains(p.Replicas, n.ID) {
			out = append(out, ReplicaStatus{Node: n.ID, State: "missing", Why: "the node does not have it yet"})
		}
	}
	return out
}

func (r *ReplicaStatus) state() string {
	switch {
	case r.State != "serving":
	case r.Learner:
		return "learner"
	case r.Snapshot != SnapshotStatus{}:
		return "catching up"
	}
	return r.State
}

// note describes what is wrong with a replica. Damaged offsets come first.
func (r *ReplicaStatus) note() string {
	var notes []string
	for _, d := range r.Damaged {
		text := fmt.Sprintf("offsets %d to %d are damaged", d.Base, d.End-1)
		if d.Everywhere {
			text += " on every replica"
		}
		notes = append(notes, text)
	}
	switch s := r.Snapshot; {
	case s.LacksBytes > 0:
		notes = append(notes, "it waits for "+roomText(s.LacksBytes)+" on the disk")
	case s.TotalBytes > 0:
		notes = append(notes, fmt.Sprintf("it has %d%% of a snapshot", s.HereBytes*100/s.TotalBytes))
	}
	if r.Why != "" {
		notes = append(notes, r.Why)
	}
	return strings.Join(notes, "; ")
}

// remedy continues the note of a replica whose damage keeps the partition from getting new replicas.
func (p *PartitionStatus) remedy(r *ReplicaStatus) string {
	end := int64(0)
	for _, d := range r.Damaged {
		if d.Everywhere {
			end = max(end, d.End)
		}
	}
	if end == 0 || r.Node != p.Leader {
		return ""
	}
	first := ""
	if len(p.ISR) < p.MinISR {
		first = ", which is refused until you lower min.insync.replicas"
	}
	return fmt.Sprintf(`; no new replica can copy them: unless a node that is down has them, save what can be read, `+
		`and give up all records before offset %d with "adapter delete-records %s %d %d"%s`,
		end, p.Topic, p.Partition, end, first)
}

func (s *Status) settingTable() Section {
	table := Section{Header: []string{"SETTING THAT SHOULD BE EQUAL", "VALUE", "ON NODES"}, Problem: true}
	for _, d := range s.Differences {
		if d.Key == stateRules {
			continue
		}
		for _, v := range d.Values {
			table.Rows = append(table.Rows, []string{d.Key, v.Value, joinIDs(v.Nodes)})
		}
	}
	return table
}

// rulesByNode says which version of a state machine's rules each node knows, if they differ.
func (s *Status) rulesByNode() string {
	var known []string
	for _, d := range s.Differences {
		for _, v := range d.Values {
			if d.Key == stateRules {
				known = append(known, fmt.Sprintf("version %s on node %s", v.Value, joinIDs(v.Nodes)))
			}
		}
	}
	return strings.Join(known, ", ")
}

// recoveredPartitions names the partitions that "adapter recover" has continued from a single
// remaining copy.
func (s *Status) recoveredPartitions() string {
	var names []string
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Takeovers > 0 {
			names = append(names, fmt.Sprintf("%s/%d", p.Topic, p.Partition))
		}
	}
	return metadata.Enumerate(names)
}

// joinIDs formats ids as 1,2,3.
func joinIDs(ids []uint64) string {
	words := make([]string, 0, len(ids))
	for _, id := range ids {
		words = append(words, strconv.FormatUint(id, 10))
	}
	return strings.Join(words, ",")
}
