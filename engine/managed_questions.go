package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// question is a request of this node to the controller. The field `command` is a command whose answer
// this node needs. If it is nil, the node asks for an index of the metadata group's log. Once
// the node has applied the log up to this index, it knows every change that was acknowledged before
// the question. A question is sent again until it is answered, so a command may take effect more
// than once. Controller.Remember limits the harm of that.
type question struct {
	id             uint64
	command        metadata.Command
	asked          env.NodeID // node that was last asked; 0 if it has answered that it does not lead
	deadline, next time.Duration
	done           func(*wire.Answer) // called with the answer, or with nil if there was none in time
}

// ask sends a question to the controller. If this node is the controller, it answers the question
// itself.
func (m *managed) ask(c metadata.Command, timeout time.Duration, done func(*wire.Answer)) {
	n := m.n
	if len(m.questions)+len(m.barriers) >= n.cfg.MaxWaiters {
		done(failedAnswer(ThrottlingQuotaExceeded, ""))
		return
	}
	now := n.env.Clock.Monotonic()
	q := &question{
		id: n.env.Entropy.Uint64() | 1, command: c, done: done,
		deadline: now + min(orDefault(timeout, n.cfg.ProduceTimeout), maxWait),
	}
	m.questions = append(m.questions, q)
	m.sendQuestion(q, now)
}

// askAgain is how long a node waits for an answer before it repeats the question.
const askAgain = 500 * time.Millisecond

func (m *managed) repeatQuestions(now time.Duration) {
	for _, q := range slices.Clone(m.questions) {
		m.sendQuestion(q, now)
	}
}

// sendQuestion sends a question if it is time to send or repeat it, and gives it up after its
// deadline.
func (m *managed) sendQuestion(q *question, now time.Duration) {
	leader := m.metadata.leader()
	switch {
	case now >= q.deadline:
		m.settleQuestion(q.id, nil)
	case leader == 0 || leader == q.asked && now < q.next:
	default:
		q.asked, q.next = leader, now+askAgain
		if leader == m.n.cfg.Node {
			m.reply(q.encoded(), func(o *wire.Answer) { m.settleQuestion(q.id, o) })
			return
		}
		request := &wire.Request{ID: q.id, Data: q.encoded()}
		m.n.Send(leader, wire.Message{Group: metadataGroup, Control: request})
	}
}

// encoded returns the encoding of the question's command, which is empty if there is none.
func (q *question) encoded() []byte {
	if q.command == nil {
		return nil
	}
	return metadata.AppendCommand(nil, q.command)
}

// settleQuestion handles the answer to a question. If the node that was asked does not lead, or
// cannot answer now, the question is sent again at the next tick, to the node that leads then.
func (m *managed) settleQuestion(id uint64, o *wire.Answer) {
	i := slices.IndexFunc(m.questions, func(q *question) bool { return q.id == id })
	if i < 0 {
		return
	}
	q := m.questions[i]
	if o != nil && o.Code == wire.NotHere {
		q.asked = 0
		return
	}
	m.questions = slices.Delete(m.questions, i, i+1)
	q.done(o)
}

// failQuestions is called when this node stops. It answers all callers that still wait for the
// controller. They get the same answer as after a timeout, because a command that was sent may
// still take effect.
func (m *managed) failQuestions() {
	for _, q := range slices.Clone(m.questions) {
		m.settleQuestion(q.id, nil)
	}
	barriers := m.barriers
	m.barriers = nil
	for _, b := range barriers {
		b.done(RequestTimedOut)
	}
}

// reply answers a question that a node has sent to the controller. The answer is wire.NotHere if
// this node is not the controller, or cannot answer now.
func (m *managed) reply(data []byte, done func(*wire.Answer)) {
	if len(data) == 0 {
		m.n.ReadBarrier(metadataGroup, askAgain, func(c Code) {
			o := &wire.Answer{Index: m.metadata.replica.AppliedIndex()}
			if c != None {
				o = &wire.Answer{Code: wire.NotHere}
			}
			done(o)
		})
		return
	}
	c, err := metadata.DecodeCommand(data)
	if err != nil {
		done(failedAnswer(Code(metadata.InvalidRequest), err.Error()))
		return
	}
	m.n.administer(c, askAgain, func(r AdminResponse) {
		o := &wire.Answer{Index: r.index}
		switch {
		case r.Err == None:
			o.Data = metadata.AppendAnswer(nil, r.Answer)
		case r.Text == "" || r.Err.Transient():
			// There is no definite result yet, and the command may still take effect. This answer
			// causes the question to be sent again.
			o = &wire.Answer{Code: wire.NotHere}
		default:
			o = failedAnswer(r.Err, r.Text)
			o.Index = r.index
		}
		done(o)
	})
}

// failedAnswer returns the answer that refuses a question. The text is for people.
func failedAnswer(code Code, text string) *wire.Answer {
	return &wire.Answer{Code: wire.Failed, ErrorCode: int32(code), Data: []byte(text)}
}

// receiveQuestion handles a request that another node has sent to the controller.
func (m *managed) receiveQuestion(from env.NodeID, o *wire.Request) {
	switch {
	case m.controller.Answered(o.ID) != nil:
		m.n.Send(from, wire.Message{Group: metadataGroup, Control: m.controller.Answered(o.ID)})
	case o.ID != 0:
		command := len(o.Data) > 0
		m.reply(o.Data, func(answer *wire.Answer) {
			answer.ID = o.ID
			if command && answer.Code != wire.NotHere {
				m.controller.Remember(answer)
			}
			m.n.Send(from, wire.Message{Group: metadataGroup, Control: answer})
		})
	case m.metadata.replica.Leading():
		if c, err := metadata.DecodeCommand(o.Data); err == nil {
			m.accept(c)
		} else {
			m.n.drop(drops.MessageMalformed, from)
		}
	}
}

// ClusterBarrier waits until this node knows every change of the metadata that any node
// acknowledged before the call. Then it calls done with None. From then on, the result of the method
// Cluster includes these changes. ClusterBarrier works on every node.
func (n *Node) ClusterBarrier(timeout time.Duration, done func(Code)) {
	m := n.managed
	switch {
	case m == nil:
		done(None)
		return
	case !n.Ready():
		done(NotController)
		return
	}
	deadline := n.env.Clock.Monotonic() + min(orDefault(timeout, n.cfg.ProduceTimeout), maxWait)
	m.ask(nil, timeout, func(o *wire.Answer) {
		switch {
		case o == nil:
			done(RequestTimedOut)
		case o.Code != wire.OK:
			done(Code(o.ErrorCode))
		default:
			n.readiness.ControllerAnswered(o.Index)
			m.barriers = append(m.barriers, barrier{o.Index, deadline, done})
			m.checkBarriers()
		}
	})
}

// barrier is a caller that waits until this node has applied the metadata group's log up to an
// index.
type barrier struct {
	index    uint64
	deadline time.Duration
	done     func(Code)
}

func (m *managed) checkBarriers() {
	pending, now := m.barriers, m.n.env.Clock.Monotonic()
	m.barriers = nil
	for _, b := range pending {
		switch {
		case m.metadata.serves() && m.metadata.replica.AppliedIndex() >= b.index:
			b.done(None)
		case now >= b.deadline:
			b.done(RequestTimedOut)
		default:
			m.barriers = append(m.barriers, b)
		}
	}
}
