package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// AdminResponse has the result of a command that changes the metadata, or the reason why the
// command failed.
type AdminResponse struct {
	Err  Code   // None if the command has taken effect
	Text string // what is wrong with the command and how to correct it, if it was refused
	// Unknown is true if Err is an error and the command may have taken effect, or may still take
	// effect.
	Unknown bool
	Answer  metadata.Answer
	// Leaderless is the number of new partitions that have no leader yet, although the request has
	// waited for it. The command has taken effect nevertheless.
	Leaderless int
	Leader     env.NodeID // the controller, as far as this node knows; 0 if none is known

	index uint64 // the index of the command in the metadata group's log; 0 if it is not known
}

// Administer changes the metadata of the cluster. It calls `done` after the change is committed and
// applied on this node. A node that is not the controller answers NOT_CONTROLLER and names the
// controller. Every call gets exactly one answer, unless the node is killed. If the command creates
// partitions, the answer waits until they have leaders (see AdminResponse.Leaderless).
func (n *Node) Administer(c metadata.Command, timeout time.Duration, done func(AdminResponse)) {
	n.administer(c, timeout, n.withLeaders(timeout, done))
}

func (n *Node) administer(c metadata.Command, timeout time.Duration, done func(AdminResponse)) {
	m := n.managed
	if m == nil || !n.Ready() {
		done(n.notAdministered())
		return
	}
	c = m.placed(c)
	data := metadata.AppendCommand(replica.AppendCommand(nil), c)
	bad := m.refuse(c, len(data))
	if bad == nil {
		bad = m.refuseMoves(c)
	}
	if bad == nil && m.mayGoWrong(c) && !metadata.IsRevised(c) {
		bad = errNotUpToDate()
	}
	if create, ok := c.(metadata.CreateTopic); ok && bad != nil && create.Token != 0 {
		bad = m.unlessCreated(create, bad)
	}
	if bad != nil {
		done(AdminResponse{Err: Code(bad.Code), Text: bad.Text, Leader: m.home.leader()})
		return
	}
	if remove, ok := c.(metadata.RemoveNode); ok && !remove.Force && m.home.replica.Leading() && m.votes(remove.Node) {
		// If the node is draining, it will soon have no vote, and can then be removed. The client tries
		// again after the error ThrottlingQuotaExceeded.
		r := AdminResponse{Err: ThrottlingQuotaExceeded, Leader: m.home.leader()}
		if n, _ := m.current().Node(remove.Node); n.State != metadata.Draining {
			r.Err, r.Text = Code(metadata.InvalidRequest), fmt.Sprintf("node %d has a vote in the metadata group: drain it first, or force the removal if it is lost", remove.Node)
		}
		done(r)
		return
	}
	m.noteCreation(c)
	propose := m.home.replica.ProposeSmall
	if m.grows(c) {
		propose = m.home.replica.Propose
	}
	propose(data, orDefault(timeout, n.cfg.ProduceTimeout), func(o replica.Outcome) { done(m.answer(o)) })
}

// notAdministered returns the answer to a command if this node cannot change the metadata, because
// the cluster is static or because the node does not serve requests at present.
func (n *Node) notAdministered() AdminResponse {
	if n.managed == nil {
		return AdminResponse{Err: Code(metadata.InvalidRequest), Text: "this cluster is static: its nodes and topics can only be changed in its configuration"}
	}
	return AdminResponse{Err: NotController}
}

// grows reports whether a command makes the nodes use more space. A node with a full disk accepts
// all other commands, because they may free space: the deletion of a topic, a shorter retention, or
// a move. Producer ids come from the reserve, because a producer needs one to end the transaction of its
// predecessor, or to learn that the disks are full.
func (m *managed) grows(c metadata.Command) bool {
	switch c.(type) {
	case metadata.CreateTopic, metadata.AddPartitions:
		return true
	case metadata.AllocateProducers:
		return m.n.journal.Reserve() == 0
	default:
		return false
	}
}

// votes reports whether a node has a vote in the metadata group. Such a node must be drained before
// it is removed. An operator may stop a node as soon as its removal is acknowledged, and the group
// must still have a quorum after that.
func (m *managed) votes(node env.NodeID) bool {
	members := m.home.replica.Membership()
	return slices.ContainsFunc(slices.Concat(members.Members, members.Outgoing), func(one membership.Member) bool {
		return one.Node == node && !one.Learner
	})
}

// refuse returns an error for commands that the metadata would accept but the nodes cannot carry
// out.
func (m *managed) refuse(c metadata.Command, bytes int) *metadata.Error {
	if bad := m.tooLarge(bytes); bad != nil {
		return bad
	}
	if bad := m.refuseUnverified(c); bad != nil {
		return bad
	}
	if bad := m.refuseForStates(c); bad != nil {
		return bad
	}
	if create, ok := c.(metadata.CreateTopic); ok && create.Name == GroupTopic && !create.Groups && m.current().Topic(GroupTopic) == nil {
		return &metadata.Error{Code: metadata.InvalidTopic, Text: fmt.Sprintf("topic %s stores consumer groups: the cluster creates it by itself when a client uses the first group", GroupTopic)}
	}
	if m.home.replica.Leading() {
		if bad := m.refuseUnknown(c); bad != nil {
			return bad
		}
		switch short := m.current().Shortage(c, m.firstNodes()); {
		// Too few nodes are registered for this command. But this node has not applied all entries
		// yet, and the remaining entries may register more nodes. So the client gets an error after
		// which it tries again.
		case short != nil && !m.home.replica.UpToDate():
			return &metadata.Error{Code: int16(ThrottlingQuotaExceeded), Text: short.Refusal().Text}
		case short != nil:
			return short.Refusal()
		}
	}
	var settings []metadata.Setting
	switch c := c.(type) {
	case metadata.CreateTopic:
		settings = c.Configs
	case metadata.AlterTopic:
		settings = c.Set
	case metadata.DrainNode:
		return m.refuseNeeded(c.Node, false)
	case metadata.RemoveNode:
		return m.refuseNeeded(c.Node, c.Force)
	}
	for _, s := range settings {
		if least := m.leastLagMs(); s.Key == metadata.LagMs && s.Value < least {
			return &metadata.Error{Code: metadata.InvalidConfig, Text: fmt.Sprintf("%s is %d, but followers report their progress only every %v: below %d, healthy ones would leave the in-sync set", s.Key, s.Value, m.n.cfg.Tick, least)}
		}
		if limit, node := m.n.batchLimit(nil); s.Key == metadata.MaxMessageBytes && s.Value > int64(limit) {
			return &metadata.Error{Code: metadata.InvalidConfig, Text: fmt.Sprintf("%s is %d, but node %d accepts batches of at most %d bytes (tuning.maxBatchBytes): lower it, or raise the limit of every node first", s.Key, s.Value, node, limit)}
		}
	}
	return nil
}

// unlessCreated returns the refusal of a creation only if no earlier attempt with its token can succeed. The cluster
// may have changed since that attempt, but a repetition must get the same answer. Only the controller can tell. It has
// applied the entries of earlier terms, and knows what it has proposed itself. A controller that has been replaced
// and does not know it yet can still refuse wrongly.
func (m *managed) unlessCreated(c metadata.CreateTopic, refusal *metadata.Error) *metadata.Error {
	switch {
	case Code(refusal.Code).Transient():
		return refusal
	case !m.home.replica.Leading():
		return &metadata.Error{Code: int16(NotController)}
	case m.current() == nil:
		return errNotUpToDate()
	}
	if made := m.current().Topic(c.Name); made != nil && made.Token == c.Token {
		return nil
	}
	if slices.Contains(m.creations, c.Token) && !m.home.replica.UpToDate() {
		return errNotUpToDate()
	}
	return refusal
}

// noteCreation keeps the token of a creation that is about to be proposed.
func (m *managed) noteCreation(c metadata.Command) {
	if m.home.replica.UpToDate() {
		m.creations = nil
	}
	create, ok := c.(metadata.CreateTopic)
	if ok && create.Token != 0 && m.home.replica.Leading() && !slices.Contains(m.creations, create.Token) {
		m.creations = append(m.creations, create.Token)
	}
}

// withSettings adds Config.NewTopics to the settings of a new topic.
func (m *managed) withSettings(c metadata.CreateTopic) metadata.CreateTopic {
	for _, s := range m.n.cfg.NewTopics {
		if slices.ContainsFunc(c.Configs, func(own metadata.Setting) bool { return own.Key == s.Key }) {
			continue
		}
		switch s.Key {
		case metadata.LagMs:
			s.Value = max(s.Value, m.leastLagMs())
		case metadata.MaxMessageBytes:
			limit, _ := m.n.batchLimit(nil)
			s.Value = min(s.Value, int64(limit), m.current().MaxMessageBytes())
			if s.Value <= m.current().Default(s.Key).Value { // a node that is not raised yet must not lower it for good
				continue
			}
		default:
		}
		c.Configs = append(slices.Clip(c.Configs), s)
	}
	return c
}

func (m *managed) leastLagMs() int64 { return (leastLagTicks * m.n.cfg.Tick).Milliseconds() }

// tooLarge returns an error if a command with this number of bytes cannot be replicated.
func (m *managed) tooLarge(bytes int) *metadata.Error {
	if most := m.n.cfg.MaxBatchBytes; bytes > most {
		return &metadata.Error{Code: metadata.PolicyViolation, Text: fmt.Sprintf("the command has %d bytes, but the limit is %d: do it in several steps", bytes, most)}
	}
	return nil
}

// leastLagTicks is the smallest lag limit that a topic may have, in ticks. The lag limit is how
// long a follower may lag behind before it leaves the in-sync set.
const leastLagTicks = 4

// refuseMoves returns an error if a command would make it impossible to drain a node. Such a
// command gives a partition more replicas than there are active nodes, and places one of these
// replicas on a draining node. No active node would be left for this replica, so the replica could
// never leave the draining node.
func (m *managed) refuseMoves(c metadata.Command) *metadata.Error {
	s := m.current()
	switch {
	case s == nil || !m.home.replica.Leading() || !s.Grows(c):
		return nil
	case !m.home.replica.UpToDate():
		return errNotUpToDate() // an earlier command may be about to drain a node
	default:
		return s.RoomForMoves(c)
	}
}

// errNotUpToDate is the answer to a command that the controller cannot judge yet. The client tries again
// after this error.
func errNotUpToDate() *metadata.Error {
	return &metadata.Error{Code: int16(ThrottlingQuotaExceeded), Text: "the controller has not applied all changes of the cluster yet"}
}

// refuseNeeded returns an error if an operator wants to drain or remove a node that the cluster
// needs. The cluster needs a node in two cases. In the first case, no other node is active. In the
// second case, replicas have to leave other nodes, and without this node there would be too few
// nodes to take them. The second case does not apply to a lost node, because a lost node cannot
// take replicas.
func (m *managed) refuseNeeded(node env.NodeID, lost bool) *metadata.Error {
	s := m.current()
	if s == nil || !m.home.replica.Leading() {
		// This node is not the controller, and might not know yet that another node takes part in
		// the cluster. So only the controller makes this check.
		return nil
	}
	if one, known := s.Node(node); !known || one.State != metadata.Active && one.State != metadata.Draining {
		// The node does not take part in the cluster, so this check does not apply to it.
		return nil
	}
	if !m.home.replica.UpToDate() {
		// An earlier command may be about to drain or remove another node. After that, the cluster
		// may no longer be able to do without the given node.
		return errNotUpToDate()
	}
	if !othersActive(s, node) {
		return &metadata.Error{Code: metadata.InvalidRequest, Text: fmt.Sprintf(
			"node %d is the only one that takes part in the cluster: undrain another, or add one first", node)}
	}
	if lost {
		return m.refuseLastHeard(s, node)
	}
	return s.NeededForMoves(node)
}

// refuseLastHeard returns an error if the controller is to remove itself by force while all other active nodes are
// silent. They may be lost, and a removed node serves no client and cannot be recovered.
func (m *managed) refuseLastHeard(s *metadata.State, node env.NodeID) *metadata.Error {
	if node != m.n.cfg.Node {
		return nil
	}
	now := m.n.env.Clock.Monotonic()
	for other := range s.Nodes() {
		if other.ID != node && other.State == metadata.Active && m.n.peers.FramesGoBothWays(other.ID, now) {
			return nil
		}
	}
	return &metadata.Error{Code: metadata.InvalidRequest, Text: fmt.Sprintf(
		"no other active node answers, so the cluster would stop without node %d: start or add one first", node)}
}

// othersActive reports whether the cluster has an active node besides the given one.
func othersActive(s *metadata.State, node env.NodeID) bool {
	for n := range s.Nodes() {
		if n.ID != node && n.State == metadata.Active {
			return true
		}
	}
	return false
}

func (m *managed) answer(o replica.Outcome) AdminResponse {
	r := AdminResponse{Err: controllerCode(codeOf(o.Err)), Unknown: o.Unknown, Leader: m.home.replica.Leader(), index: o.Index}
	if r.Err == KafkaStorageError {
		r.Text = m.n.FullDisks()
	}
	if o.Err != nil {
		return r
	}
	if o.Result.Err != nil {
		r.Err, r.Text = refusalOf(o.Result.Err)
		return r
	}
	var err error
	if r.Answer, err = metadata.DecodeAnswer(o.Result.Data); err != nil {
		panic("engine: the answer of the metadata group: " + err.Error())
	}
	return r
}

// refusalOf returns the code and the text of the error with which the metadata has rejected a
// command.
func refusalOf(err error) (Code, string) {
	if rejected, ok := errors.AsType[*metadata.Error](err); ok {
		return Code(rejected.Code), rejected.Text
	}
	return UnknownServerError, err.Error()
}

// controllerCode returns NOT_CONTROLLER if the code c means that this node does not lead. Kafka
// does the same. All other codes are returned unchanged.
func controllerCode(c Code) Code {
	if c == NotLeaderOrFollower || c == OffsetNotAvailable {
		return NotController
	}
	return c
}

// submit sends a command of this node to the controller. The command may get lost, so the caller
// must check whether it has taken effect, and submit it again if not.
func (m *managed) submit(c metadata.Command) {
	if m.home.replica.Leading() {
		m.accept(c)
		return
	}
	if leader := m.home.replica.Leader(); leader != 0 && leader != m.n.cfg.Node {
		request := &wire.Request{Data: metadata.AppendCommand(nil, c)}
		m.n.Send(leader, wire.Message{Group: metadataGroup, Control: request})
	}
}

// accept handles a command that a node has submitted. It proposes the command, unless the command
// would change nothing.
func (m *managed) accept(c metadata.Command) {
	s := m.current()
	next, _, err := s.Do(s.Version()+1, c)
	if refused, ok := errors.AsType[*metadata.Error](err); ok && refused.Code == metadata.StaleBrokerEpoch {
		if r, ok := c.(metadata.RegisterNode); ok {
			known, _ := s.Node(r.Node)
			m.n.remind(r.Node, known.Disk, known.Incarnation)
		}
	}
	if err != nil || next == s {
		return
	}
	m.n.administer(c, 0, func(AdminResponse) {})
}

// register sends this node's address and incarnation to the controller until the metadata contains
// them. The first nodes of a cluster enter the metadata in this way. An operator adds every other
// node to the metadata before the node joins. So if this node is not one of the first, but is
// missing in its copy of the metadata, the copy is out of date. In this case, register waits for a
// newer copy.
func (m *managed) register() {
	n := m.n
	me := metadata.RegisterNode{Node: n.cfg.Node, Disk: n.journal.Life(), Incarnation: n.journal.Incarnation()}
	for _, one := range n.cfg.Topology.Nodes {
		if one.ID == n.cfg.Node {
			me.Address, me.Rack = one.Address, one.Rack
		}
	}
	known, announced := m.state.Node(n.cfg.Node)
	first := homeSpec(&n.cfg.Topology).on(n.cfg.Node) != 0
	now := metadata.RegisterNode{Node: known.ID, Address: known.Address, Rack: known.Rack, Disk: known.Disk, Incarnation: known.Incarnation}
	n.reminded(known.Disk, known.Incarnation)
	if !announced && !first || now == me || known.State == metadata.Gone || !m.home.serves() {
		return
	}
	if m.home.replica.Leader() == 0 && announced && known.Address != me.Address {
		m.announceMove(me)
		return
	}
	m.submit(me)
}

// announceMove sends this node's new address to all other nodes. Only the controller uses the
// message. But this node may not know which node is the controller, because the other nodes still
// send their messages to this node's old address.
func (m *managed) announceMove(me metadata.RegisterNode) {
	for _, one := range m.nodes {
		if one.ID != me.Node {
			request := &wire.Request{Data: metadata.AppendCommand(nil, me)}
			m.n.Send(one.ID, wire.Message{Group: metadataGroup, Control: request})
		}
	}
}
