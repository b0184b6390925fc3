package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/controller"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// This file proposes the commands that the controller admits (package controller), and answers their callers.

func newController(m *managed) *controller.Controller {
	n := m.n
	cfg := controller.Config{
		Self: n.cfg.Node, GroupTopic: GroupTopic, MaxCommandBytes: n.cfg.MaxBatchBytes,
		Tick: n.cfg.Tick, ElectionTicks: n.cfg.ElectionTicks, VoterSilence: n.cfg.VoterSilence,
		NewTopics: n.cfg.NewTopics, StateTopic: n.cfg.StateTopic,
		MovesAtOnce: n.cfg.MovesAtOnce, Rebalance: n.cfg.Rebalance,
	}
	for _, r := range n.cfg.Topology.Metadata {
		cfg.FirstNodes = append(cfg.FirstNodes, r.Node)
	}
	return controller.New(cfg, controller.Env{
		Clock: n.env.Clock,
		Peers: n.peers,
		Features: controller.Features{
			AllKnow: n.EveryNodeKnows, Without: n.without, MaySoonKnow: n.maySoonKnow, Has: n.hasFeature,
		},
		State:   m.current,
		Replica: func() controller.Replica { return m.metadata.replica },
		Propose: func(c metadata.Command, done func(ok bool)) {
			n.administer(c, 0, func(r AdminResponse) { done(r.Err == None) })
		},
		BatchLimit: func() (int, env.NodeID) { return n.batchLimit(nil) },
		InSync:     func(s *metadata.State, p *metadata.Partition) []env.NodeID { return n.status(specOf(s, p)).ISR },
	})
}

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
	c = m.controller.Complete(c)
	data := metadata.AppendCommand(replica.AppendCommand(nil), c)
	if bad := m.controller.Admit(c, len(data)); bad != nil {
		done(m.refused(bad))
		return
	}
	propose := m.metadata.replica.ProposeSmall
	if m.grows(c) {
		propose = m.metadata.replica.Propose
	}
	propose(data, orDefault(timeout, n.cfg.ProduceTimeout), func(o replica.Outcome) { done(m.answer(o)) })
}

// RemoveLost removes a node by force, like Administer with the command metadata.RemoveNode, but
// first makes sure that the node is lost. For two election timeouts, the controller waits for a
// message from the node. If one arrives, the controller refuses the removal. To remove a node that
// works, use Administer.
func (n *Node) RemoveLost(node env.NodeID, timeout time.Duration, done func(AdminResponse)) {
	remove := metadata.RemoveNode{Node: node, Force: true}
	m := n.managed
	if m == nil || !n.Ready() || !m.controller.MustCheckLost(node) {
		n.Administer(remove, timeout, done)
		return
	}
	n.tasks.Go("remove a lost node", func(t *env.Task) {
		if bad := m.controller.CheckLost(t, node, orDefault(timeout, n.cfg.ProduceTimeout)/2); bad != nil {
			done(AdminResponse{Err: Code(bad.Code), Text: bad.Text, Leader: n.cfg.Node})
			return
		}
		n.Administer(remove, timeout, done)
	})
}

// notAdministered returns the answer to a command if this node cannot change the metadata, because
// the cluster is static or because the node does not serve requests at present.
func (n *Node) notAdministered() AdminResponse {
	if n.managed == nil {
		return AdminResponse{
			Err:  Code(metadata.InvalidRequest),
			Text: "this cluster is static: its nodes and topics can only be changed in its configuration",
		}
	}
	return AdminResponse{Err: NotController}
}

// refused returns the answer to a command that was not proposed.
func (m *managed) refused(why error) AdminResponse {
	code, text := refusalOf(why)
	return AdminResponse{Err: code, Text: text, Leader: m.metadata.leader()}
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

func (m *managed) answer(o replica.Outcome) AdminResponse {
	r := AdminResponse{
		Err: controllerCode(codeOf(o.Err)), Unknown: o.Unknown, Leader: m.metadata.replica.Leader(), index: o.Index,
	}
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
