package adapter

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// problem is something that an operator should do something about.
type problem struct {
	Severe bool   `json:"severe,omitempty"` // clients notice it, or may soon
	What   string `json:"what"`
	Effect string `json:"effect,omitempty"`
	Do     string `json:"do,omitempty"`
	Link   string `json:"link,omitempty"`  // page and section in docs/
	Stack  string `json:"stack,omitempty"` // call stack of a state machine that has panicked
}

// Sections in the documentation that say more about several problems.
const (
	aboutFigures = "kafka/monitoring.md#five-figures-to-watch"
	aboutLost    = "kafka/recovery.md#a-disk-or-a-node-is-lost"
	aboutNodes   = "kafka/administration.md#nodes"
)

// problems returns all problems of the cluster, the severe ones first. The tables of "adapter status" show
// some of them by themselves; Sections describes the others in the same words.
func (s *Status) problems() []problem {
	outages := append(s.outages(), s.strandedProblems()...)
	all := slices.Concat(s.differenceProblems(), s.servingProblems(), outages, s.diskProblems(), s.roomProblems(), s.silentNodes(len(outages) == 0), s.replicaProblems(), s.hangingProblems(), s.serviceProblems(), s.nodeProblems(), s.panics())
	for _, d := range s.Differences {
		if d.Key == stateRules {
			continue
		}
		p := problem{What: "the nodes have different values of " + d.Key, Do: "write the same value into the configuration of each node, and restart the nodes one after the other", Link: "kafka/administration.md#settings-that-should-be-equal"}
		for _, v := range d.Values {
			p.Effect += fmt.Sprintf("%s on %s. ", v.Value, nodeNames(v.Nodes))
		}
		all = append(all, p)
	}
	all = append(all, s.historyProblems()...)
	slices.SortStableFunc(all, func(a, b problem) int {
		switch {
		case a.Severe == b.Severe:
			return 0
		case a.Severe:
			return -1
		}
		return 1
	})
	return all
}

// outages returns the partitions that clients cannot use.
func (s *Status) outages() (all []problem) {
	var leaderless, refusing []string
	var majority, inSync []uint64 // silent nodes without which these partitions do not continue
	for i := range s.Partitions {
		p := &s.Partitions[i]
		name := fmt.Sprintf("%s/%d", p.Topic, p.Partition)
		silent := slices.DeleteFunc(slices.Clone(p.Replicas), s.up)
		switch {
		case s.differs(p), s.stranded(p):
		case !s.up(p.Leader):
			leaderless = append(leaderless, name)
			if 2*len(silent) >= len(p.Replicas) { // otherwise the others elect a leader
				majority = append(majority, silent...)
			}
		case len(p.ISR) < p.MinISR:
			refusing = append(refusing, name)
			inSync = append(inSync, silent...)
		}
	}
	if len(leaderless) > 0 {
		p := problem{
			Severe: true, What: count(len(leaderless), "partition has", "partitions have") + " no leader",
			Effect: "Clients can neither write nor read " + metadata.Enumerate(leaderless) + ".", Link: aboutNodes,
			Do: "wait a moment, because an election takes a second or two. If this lasts, look at the logs of the nodes",
		}
		if len(majority) > 0 {
			p.Do = fmt.Sprintf("start %s. If a disk is permanently lost, replace it", nodeNames(majority))
			p.Link = aboutLost
		}
		all = append(all, p)
	}
	if len(refusing) > 0 {
		p := problem{
			Severe: true, What: count(len(refusing), "partition accepts", "partitions accept") + " no records",
			Effect: "Fewer copies are in sync than min.insync.replicas demands: " + metadata.Enumerate(refusing) + ".", Link: "kafka/monitoring.md#alerts",
			Do: "wait until the copies have caught up. If this lasts, look for a node whose disk or network is slow",
		}
		if len(inSync) > 0 {
			p.Do = "start " + nodeNames(inSync)
		}
		all = append(all, p)
	}
	return all
}

// up reports whether a node answers.
func (s *Status) up(id uint64) bool {
	return slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.ID == id && n.Up })
}

// fewFree is the part of a disk, in percent, below which too little of it is free.
const fewFree = 15

// diskProblems returns one problem for all full disks, and one for all disks that are almost full. Several nodes
// may share a disk.
func (s *Status) diskProblems() (all []problem) {
	var full, low []uint64
	percent, size := uint64(100), uint64(0)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		switch {
		case n.Full:
			full = append(full, n.ID)
		case n.DiskSizeBytes > 0 && n.DiskFreeBytes < n.DiskSizeBytes/100*fewFree:
			low = append(low, n.ID)
			percent = min(percent, n.DiskFreeBytes*100/n.DiskSizeBytes)
		default:
			continue
		}
		size = max(size, n.DiskSizeBytes)
	}
	add := func(nodes []uint64, p problem) {
		if len(nodes) == 0 {
			return
		}
		disk, is := "the disk of ", " is "
		if len(nodes) > 1 {
			disk, is = "the disks of ", " are "
		}
		p.What = disk + nodeNames(nodes) + is + p.What
		p.Do, p.Link = "make room. "+s.howToFree(size)+p.Do, aboutFigures
		all = append(all, p)
	}
	add(full, problem{Severe: true, What: "full", Effect: "A node with a full disk accepts no records, and hands its partitions over to other nodes.", Do: " The node then continues by itself"})
	add(low, problem{What: "almost full", Effect: fmt.Sprintf("%d %% are free. A node with a full disk accepts no records.", percent)})
	return all
}

// roomProblems returns a problem for each node on which copies wait for room.
func (s *Status) roomProblems() (all []problem) {
	for i := range s.Nodes {
		node := s.Nodes[i].ID
		var names []string
		var lacksBytes int64
		for k := range s.Partitions {
			p := &s.Partitions[k]
			if at := slices.IndexFunc(p.Held, func(r ReplicaStatus) bool { return r.Node == node && r.Snapshot.LacksBytes > 0 }); at >= 0 {
				names = append(names, fmt.Sprintf("%s/%d", p.Topic, p.Partition))
				lacksBytes = max(lacksBytes, p.Held[at].Snapshot.LacksBytes)
			}
		}
		if len(names) > 0 {
			all = append(all, problem{
				What:   fmt.Sprintf("node %d needs %s on its disk for a copy of %s", node, roomText(lacksBytes), metadata.Enumerate(names)),
				Effect: "The copy continues by itself once it fits.", Link: aboutNodes,
				Do: `make room there, or cancel the move with "adapter partition reassign TOPIC --cancel"`,
			})
		}
	}
	return all
}

// roomText describes a value of SnapshotStatus.LacksBytes.
func roomText(lacksBytes int64) string {
	if lacksBytes == 1 {
		return "more room"
	}
	return fmt.Sprintf("%d MiB more room", (lacksBytes+1<<20-1)>>20)
}

// howToFree says how to delete records of the topic that takes the most space on a disk.
func (s *Status) howToFree(diskSize uint64) string {
	sizes, largest := map[string]int64{}, ""
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if isInternal(p.Topic) {
			continue
		}
		if sizes[p.Topic] += p.Bytes; sizes[p.Topic] > sizes[largest] {
			largest = p.Topic
		}
	}
	switch {
	case largest == "" || uint64(sizes[largest]) < diskSize/100: // then something else has filled the disk
		return "Remove files that are not Lockstep's."
	case s.Controller == 0: // in a static cluster, topics cannot be changed
		return fmt.Sprintf("The largest topic is %s: delete old records with \"adapter delete-records\", or remove other files.", largest)
	}
	return fmt.Sprintf("The largest topic is %s: keep its records for a shorter time with \"adapter topic alter %s --set retention.ms=1d\", or remove other files.", largest, largest)
}

// isInternal reports whether the cluster itself uses a topic.
func isInternal(topic string) bool { return strings.HasPrefix(topic, "__") }

// silentNodes returns one problem for all nodes that do not answer, and another one for those without any copy, such
// as a node that was added and has not started yet. The parameter `usable` says whether clients can use all
// partitions nevertheless.
func (s *Status) silentNodes(usable bool) (all []problem) {
	var silent, empty []*NodeStatus
	for i := range s.Nodes {
		n := &s.Nodes[i]
		switch {
		case n.Up || n.Instead != "" || n.TLS != "":
		case s.copiesOn(n) > 0:
			silent = append(silent, n)
		default:
			empty = append(empty, n)
		}
	}
	if len(silent) > 0 {
		p := silentProblem(silent, ". If it runs, look at its log and at the network. If its disk is lost, replace it", ". If they run, look at their logs and at the network")
		p.Severe = true
		if usable {
			p.Effect = count(s.copiesOn(silent...), "partition has", "partitions have") + " fewer copies now. If another node fails, clients may be unable to use them."
		}
		all = append(all, p)
	}
	if len(empty) > 0 {
		p := silentProblem(empty, ". If it is new, format it first", ". If they are new, format them first")
		p.Effect, p.Link = "Clients do not notice this, because no partition has a copy there.", "kafka/administration.md#add-and-remove-nodes"
		all = append(all, p)
	}
	return all
}

// copiesOn returns how many partitions have copies on these nodes.
func (s *Status) copiesOn(nodes ...*NodeStatus) (partitions int) {
	for i := range s.Partitions {
		if slices.ContainsFunc(nodes, func(n *NodeStatus) bool { return slices.Contains(s.Partitions[i].Replicas, n.ID) }) {
			partitions++
		}
	}
	return partitions
}

// silentProblem says that nodes do not answer. The text `one` or `many` follows the advice to start them.
func silentProblem(nodes []*NodeStatus, one, many string) problem {
	var ids []uint64
	var addresses []string
	for _, n := range nodes {
		ids, addresses = append(ids, n.ID), append(addresses, n.Address)
	}
	if len(nodes) == 1 {
		return problem{What: nodeNames(ids) + " does not answer", Do: "start the node at " + addresses[0] + one, Link: aboutLost}
	}
	return problem{What: nodeNames(ids) + " do not answer", Do: "start the nodes at " + metadata.Enumerate(addresses) + many, Link: aboutLost}
}

// replicaProblems returns the replicas that do not serve or are out of sync, although their node answers.
func (s *Status) replicaProblems() (all []problem) {
	var broken, behind []string
	var starting []uint64
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.state() == "recovering" {
			starting = append(starting, n.ID)
		}
	}
	if len(starting) > 0 {
		all = append(all, problem{What: nodeNames(starting) + " has started and recovers from its data directory", Do: "wait. If it takes more than a few minutes, look at its log", Link: aboutNodes})
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for _, r := range slices.Concat(p.Held, s.missing(p)) {
			name := fmt.Sprintf("%s/%d on node %d", p.Topic, p.Partition, r.Node)
			switch {
			case slices.Contains(starting, r.Node), s.differs(p), s.stranded(p), r.Snapshot.LacksBytes > 0:
			case !r.Whole():
				broken = append(broken, name+" ("+r.state()+")")
			case slices.Contains(p.Replicas, r.Node) && !slices.Contains(p.ISR, r.Node):
				behind = append(behind, name)
			}
		}
	}
	if len(broken) > 0 {
		all = append(all, problem{
			What: count(len(broken), "copy is", "copies are") + " damaged or not complete", Effect: metadata.Enumerate(broken) + ".", Link: aboutNodes,
			Do: "wait: nodes repair their copies by themselves, as long as a majority works. If this lasts, adapter status shows the reason",
		})
	}
	if len(behind) > 0 {
		all = append(all, problem{
			What: count(len(behind), "copy is", "copies are") + " out of sync", Effect: metadata.Enumerate(behind) + ".", Link: aboutFigures,
			Do: "do not stop another node until this has ended. If it lasts, look for a node whose disk or network is slow",
		})
	}
	return all
}

// wrongClockMs is how far a node's wall clock may be from those of the other nodes before the status
// tells the user to correct the time. At the same limit, the engine transfers the leadership of the
// node's partitions to other nodes.
const wrongClockMs = 60_000

// nodeProblems returns problems with the configuration, the system or the clock of a node.
func (s *Status) nodeProblems() (all []problem) {
	add := func(link, do, format string, args ...any) {
		all = append(all, problem{What: fmt.Sprintf(format, args...), Do: do, Link: link})
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if n.Instead != "" {
			add(aboutNodes, "correct the address or the cluster id in the configuration that is wrong", "node %d: %s answers at %s", n.ID, n.Instead, n.Address)
		}
		if n.TLS != "" {
			add("kafka/security.md#when-a-connection-fails", "", "node %d answers at %s, but TLS does not work with it: %s", n.ID, n.Address, n.TLS)
		}
		if n.ShortOf != "" {
			add("reference/bounds.md#what-clients-see", "", "node %d lacks a resource: %s", n.ID, n.ShortOf)
		}
		if others := sharingKafka(s.Nodes, n); len(others) > 0 {
			add("kafka/kafka.md#connect", "set kafkaAdvertised to an address that leads only to this node", "node %d gives Kafka clients the same address as node %s, so clients cannot reach each of them", n.ID, joinIDs(others))
		}
		if ms := n.ClockAheadMs; ms != nil && (*ms > wrongClockMs || *ms < -wrongClockMs) {
			add("kafka/administration.md#clocks-and-paused-machines", "correct the time of that machine", "node %d: the wall clock is %s, compared with the other nodes", n.ID, describeClock(ms))
		}
	}
	if s.Removed != 0 {
		add("kafka/administration.md#add-and-remove-nodes", "", "node %d, which answered this request, has been removed from the cluster: stop its process", s.Removed)
	}
	return all
}

// panics returns the state machines that have panicked.
func (s *Status) panics() (all []problem) {
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for k := range p.Held {
			if r := &p.Held[k]; r.Stack != "" {
				all = append(all, problem{What: fmt.Sprintf("the state machine of %s/%d on node %d panicked", p.Topic, p.Partition, r.Node), Stack: r.Stack, Link: "replicate/state-machines.md"})
			}
		}
	}
	return all
}

// historyProblems returns what remains of an upgrade or a recovery.
func (s *Status) historyProblems() (all []problem) {
	if known := s.rulesByNode(); known != "" {
		all = append(all, problem{What: "the nodes know different versions of the state's rules: " + known, Do: "the old rules apply until all nodes run the new program", Link: "replicate/state-machines.md"})
	}
	if taken := s.recoveredPartitions(); taken != "" {
		all = append(all, problem{What: "recovered from a single remaining copy, so records may be missing: " + taken, Link: "kafka/recovery.md#a-majority-is-lost-for-good"})
	}
	return all
}

// count returns a number with the form of the text that fits it.
func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// nodeNames returns "node 1", "nodes 1 and 2", or "nodes 1, 2, 3". The ids may be in any order, and repeated.
func nodeNames(ids []uint64) string {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	switch len(ids) {
	case 1:
		return fmt.Sprintf("node %d", ids[0])
	case 2:
		return fmt.Sprintf("nodes %d and %d", ids[0], ids[1])
	}
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, fmt.Sprint(id))
	}
	return "nodes " + metadata.Enumerate(names)
}
