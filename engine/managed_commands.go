package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// nameFreeing is the maximum time that AskController waits for the name of a deleted topic to become
// free.
const nameFreeing = 30 * time.Second

// AskController does the same as Administer, but works on every node: a node that is not the
// controller passes the command on. If the answer of the controller is lost, the node sends the
// command again. So the command must be one that may be repeated (package metadata lists them).
// AskController adds a token to CreateTopic, by which the controller recognizes the repetition. If
// the name of a new topic still belongs to a topic that is being deleted, AskController waits until
// the name is free. Like Administer, it waits for the leaders of new partitions, until this node knows
// them. done is called once, unless the node ends.
func (n *Node) AskController(c metadata.Command, timeout time.Duration, done func(AdminResponse)) {
	m := n.managed
	if m == nil || !n.Ready() || m.current() == nil {
		done(n.notAdministered())
		return
	}
	done = n.withLeaders(timeout, done)
	if _, adds := c.(metadata.AddPartitions); adds && m.current().NeedsRevised(c) {
		c = metadata.WithVersion(c, true) // a controller with an older program refuses it, and does not get it wrong
	}
	create, ok := c.(metadata.CreateTopic)
	if !ok {
		m.passOn(c, timeout, done)
		return
	}
	create.Token = n.env.Entropy.Uint64() | 1
	create = m.controller.WithFactor(create)
	n.tasks.Go("create a topic", func(t *env.Task) {
		for end := n.env.Clock.Monotonic() + nameFreeing; ; t.Sleep(n.env.Clock, n.cfg.Tick) {
			var r AdminResponse
			t.Await(func(answered func()) {
				m.passOn(create, timeout, func(a AdminResponse) { r = a; answered() })
			})
			taken := r.Err == Code(metadata.TopicAlreadyExists) && m.current().Topic(create.Name) == nil
			if !taken || !n.Ready() || n.env.Clock.Monotonic() >= end {
				done(r)
				return
			}
		}
	})
}

// passOn sends a command to the controller, which may be this node, and waits for its answer.
func (m *managed) passOn(c metadata.Command, timeout time.Duration, done func(AdminResponse)) {
	if bad := m.controller.CheckSize(len(metadata.AppendCommand(nil, c))); bad != nil {
		done(m.refused(bad))
		return
	}
	m.ask(c, timeout, func(o *wire.Answer) {
		r := AdminResponse{Leader: m.metadata.leader()}
		switch {
		case o == nil:
			r.Err, r.Text, r.Unknown = RequestTimedOut, "the controller did not answer in time; the change may or may not take effect", true
			if full := m.n.FullDisks(); full != "" {
				r.Text += "; " + full
			}
		case o.Code != wire.OK:
			r.Err = Code(o.ErrorCode)
			r.Text = string(o.Data)
		default:
			var err error
			if r.Answer, err = metadata.DecodeAnswer(o.Data); err != nil {
				r.Err, r.Text = UnknownServerError, err.Error()
			}
		}
		done(r)
	})
}

// DryRun returns what Administer would answer to a command, and the metadata that the cluster
// would have then. It changes nothing. It works on every node, and uses the metadata that this node
// knows; call ClusterBarrier first to have the newest. The metadata is nil if the command would be
// refused.
func (n *Node) DryRun(c metadata.Command) (*metadata.State, AdminResponse) {
	m := n.managed
	if m == nil || !n.Ready() || m.current() == nil {
		return nil, n.notAdministered()
	}
	next, answer, err := m.controller.DryRun(c)
	if err != nil {
		return nil, m.refused(err)
	}
	return next, AdminResponse{Answer: answer, Leader: m.metadata.leader()}
}
