package engine

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/hosting"
	"github.com/lockstep-log/lockstep/engine/internal/controller"
	"github.com/lockstep-log/lockstep/engine/internal/periodic"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// metadataGroup is the raft group that replicates the metadata of a managed cluster.
const metadataGroup env.GroupID = 1

func (t *Topology) managed() bool { return len(t.Metadata) > 0 }

// managed is the part of a node that exists only in a managed cluster. It has a replica of the
// metadata (package metadata), and acts on changes of the metadata.
type managed struct {
	n        *Node
	metadata *partition      // this node's replica of the metadata group
	state    *metadata.State // the newest state that this node has acted on; nil if there is none yet
	followed *metadata.State // the state that follow has given to the partitions
	nodes    []NodeInfo      // the nodes in the fields `state` and `guides`, sorted by id

	controller *controller.Controller

	// leaving lists removed nodes to which this node stays connected, but which it does not show to
	// clients. They are the nodes that may still have replicas of some groups, and the nodes that
	// were given up in a takeover (see TakeOver).
	leaving []NodeInfo

	// guides are nodes through which this node finds the rest of the cluster while it has no state,
	// or only an old one. They are the nodes in the topology, and the nodes whose addresses other
	// nodes have sent.
	guides []NodeInfo

	// These fields are for updateReplicas, which creates and removes the replicas of this node.
	changed         bool          // there may be replicas to create or remove, or reports to send
	checkedAt       time.Duration // when actOnState last ran
	updating        bool          // replicas are being created or removed
	unfinished      bool          // the last plan of updateReplicas was not completed
	caughtUp        uint64        // value of metadata.opens when hasBeenCurrent last succeeded
	askingForNewest bool          // hasBeenCurrent has called ClusterBarrier, which has no result yet
	leftoverKnown   bool          // findLeftover has filled the list `leftover`
	leftover        []env.GroupID // groups that have a directory, but are not in the journal
	emptying        []string      // renamed directories whose files are being removed
	nextReview      periodic.Due  // when repeatLost runs next
	membersChanged  bool          // a group may have changed its members, so a move may be complete

	questions []*question // questions to the controller that have no answer yet
	barriers  []barrier
	elections []*election // clients that wait until the preferred leader of a partition leads

	leaderWaits []*leaderWait        // clients that wait for the leaders of partitions
	leaderless  map[env.GroupID]bool // partitions for whose first leader a client has waited in vain

	// These fields are for the reports in which nodes tell each other which partitions they lead.
	// The field leadersElsewhere has what other nodes have reported. The fields after it are for
	// this node's own reports.
	leadersElsewhere map[env.GroupID]lead // leaders of the partitions that have no replica on this node
	leadsUnreported  bool                 // this node has begun to lead a partition; not reported yet
	unreported       []*partition         // partitions that this node leads and may have to report again
	reportedNodes    int                  // number of nodes when the last complete report was sent
	nextReport       periodic.Due         // when changes are reported next
	nextFullReport   periodic.Due         // when the next complete report is sent

	// These fields are for transferToPreferred, which transfers leadership to the preferred
	// leaders.
	misplaced     []*partition // partitions that this node leads although another node is preferred
	nextPreferred periodic.Due

	// groupsRefused is the text with which the controller has last refused to create GroupTopic.
	groupsRefused string
}

func newManaged(n *Node) *managed {
	m := &managed{n: n, changed: true, leadersElsewhere: map[env.GroupID]lead{}, leaderless: map[env.GroupID]bool{}}
	m.nodes = merge(nil, n.cfg.Topology.Nodes...)
	m.guides = m.nodes
	m.controller = newController(m)
	return m
}

// metadataSpec returns a Partition that describes the metadata group, because the node handles this
// group like the group of a partition.
func metadataSpec(t *Topology) *Partition {
	return &Partition{
		Group: metadataGroup, MinISR: 1, Replicas: t.Metadata,
		learners: len(t.Metadata) - hosting.InitialVoters(len(t.Metadata)),
	}
}

// Cluster returns the metadata of a managed cluster as this node knows it. It returns nil in a
// static cluster, and until the node has recovered. A State is immutable.
func (n *Node) Cluster() *metadata.State {
	if n.managed == nil {
		return nil
	}
	return n.managed.current()
}

// current returns the newest state that this node has applied. While the node's replica of the
// metadata group is being repaired or replaced, the result is the last state that the node has
// acted on.
func (m *managed) current() *metadata.State {
	if m.metadata == nil || !m.metadata.serves() {
		return m.state
	}
	s := stateOf(m.metadata.machine)
	if m.state != nil && s.Version() < m.state.Version() {
		return m.state
	}
	return s
}

// place adds a partition to this node for each group in the journal. The topics of the partitions
// are not known before the metadata group is open.
func (m *managed) place(groups []journal.Recovered) error {
	if len(groups) == 0 || groups[0].Group != metadataGroup {
		return fmt.Errorf("%w: it has no replica of the metadata group: the directory is that of a static cluster", ErrTopology)
	}
	all := make([]*partition, len(groups))
	for i, g := range groups {
		spec := &Partition{Group: g.Group, MinISR: 1}
		if g.Replica == hosting.Alone {
			spec.Unreplicated, spec.Replicas = true, []ReplicaInfo{{Node: m.n.cfg.Node, ID: 1}}
		}
		all[i] = newPartition(m.n, spec)
	}
	m.n.host(all...)
	m.metadata = m.n.replicated[0]
	m.metadata.spec = metadataSpec(&m.n.cfg.Topology)
	return nil
}

// checkState stores the newest applied state in m.state, if it has changed.
func (m *managed) checkState() {
	s := m.current()
	if s == nil || s == m.state {
		return
	}
	was := m.state
	m.controller.StateChanged(was, s)
	m.state, m.changed = s, true
	m.updateNodes()
	if was != nil && m.n.Ready() {
		m.followSettings(was)
	}
}

// followSettings gives the partitions of the topics that were altered since the state `was` their new settings. That
// cannot wait for actOnState, because the next request may come from a client that knows of the change.
func (m *managed) followSettings(was *metadata.State) {
	for t := range m.state.AlteredSince(was) {
		for placed := range m.state.Partitions(t) {
			if p := m.n.partitionOf(placed.Group); p != nil {
				p.follow(m.state)
				p.applySettings()
			}
		}
	}
}

func (m *managed) tick(now time.Duration) {
	m.checkState()
	if m.state == nil && m.metadata != nil && !m.metadata.serves() {
		// Until its metadata is repaired, the node does not know the names of its partitions, and serves no client.
		m.n.giveUpLeading(now)
	}
	if m.nextReview.Passed(now, m.n.cfg.LostEvery) {
		m.repeatLost(now)
	}
	m.actOnState()
	if m.membersChanged && m.state != nil {
		m.reportMoves()
	}
	m.controller.Tick(now)
	m.transferToPreferred(now)
	m.reportLeaders(now)
	if len(m.questions) > 0 {
		m.repeatQuestions(now)
	}
	if len(m.barriers) > 0 {
		m.checkBarriers()
	}
	if len(m.elections) > 0 {
		m.repeatElections(now)
	}
	m.reviewLeaderWaits()
}

// applied is called when a replica has applied entries or has a new leader. After a change of the
// metadata, the node checks all its partitions. This check takes long, so it runs at most once a
// tick.
func (m *managed) applied(p *partition) {
	if p != m.metadata {
		m.reviewLeaderWaits()
		if m.followed != m.state { // a move may have raised the min ISR in force, which must not wait for a tick
			p.follow(m.state)
		}
		p.applySettings()
		m.membersChanged = m.membersChanged || p.placed != nil && p.placed.Moving()
		if p.placed != nil && p.leads() {
			m.noteMisplaced(p)
			m.leadChanged(p)
		}
		return
	}
	if len(m.barriers) > 0 {
		m.checkBarriers()
	}
	m.checkState()
	if m.changed && m.n.env.Clock.Monotonic()-m.checkedAt >= m.n.cfg.Tick {
		m.n.env.Clock.Post(m.actOnState)
	}
}

// repeatLost is called regularly, at the interval Config.LostEvery. It repeats requests and steps
// that may have failed, or whose messages may have been lost.
func (m *managed) repeatLost(now time.Duration) {
	m.stopLeadingIfRemoved(now)
	if m.state == nil {
		return
	}
	if len(m.leaving) > 0 {
		m.updateNodes()
	}
	m.changed = m.changed || m.unfinished
	m.membersChanged = true
	m.metadata.replica.Reconsider()
	m.register()
	m.guideSilent()
	m.n.askWhetherRemoved(now)
}

// actOnState adapts this node to the newest metadata: it updates the partitions of this node, and
// creates and removes replicas. If the metadata lacks the present address or incarnation of this
// node, actOnState sends them to the controller. It returns at once if there is nothing to do (see
// the field `changed`).
func (m *managed) actOnState() {
	if !m.changed || m.state == nil || !m.n.Ready() {
		return
	}
	if m.updating { // that may take long, and a higher min ISR must not wait for it
		if m.followed != m.state {
			m.checkedAt = m.n.env.Clock.Monotonic()
			m.follow()
		}
		return
	}
	m.changed, m.checkedAt = false, m.n.env.Clock.Monotonic()
	m.follow()
	m.register()
	if m.unfinished = true; m.hasBeenCurrent() {
		m.updateReplicas()
	}
}

// hasBeenCurrent reports whether this node's replica of the metadata group has had the newest state
// at least once since it was opened. Until then, updateReplicas is not called, because the replica
// still applies old entries. Such an entry may assign a group to this node although the group was
// deleted or moved later. Creating a replica of this group would be harmless, but useless.
func (m *managed) hasBeenCurrent() bool {
	if m.caughtUp == m.metadata.opens {
		return true
	}
	if !m.askingForNewest {
		m.askingForNewest = true
		opens := m.metadata.opens
		m.n.ClusterBarrier(m.n.transferTimeout(), func(c Code) {
			m.askingForNewest = false
			if c == None {
				m.caughtUp, m.changed = opens, true
				m.n.env.Clock.Post(m.n.readiness.Review)
			}
		})
	}
	return false
}

// follow gives each partition on this node its current placement and settings, after the metadata
// has changed.
func (m *managed) follow() {
	m.followed = m.state
	for p := range m.n.hosted() {
		p.follow(m.state)
		p.applySettings()
	}
}
