package judge

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// smallFrame is the size up to which frames with appends are decoded. Larger ones have entries, and seldom anything else.
const smallFrame = 160

// Watch returns a network that shows the oracles what a process sends and receives.
func (c *Messages) Watch(p *view.Process, n env.Network) env.Network {
	return &watchedNetwork{Network: n, judge: c, process: p}
}

type watchedNetwork struct {
	env.Network
	env.Receiver
	judge   *Messages
	process *view.Process
}

func (w *watchedNetwork) Attach(r env.Receiver) {
	w.Receiver = r
	w.Network.Attach(w)
}

func (w *watchedNetwork) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	small := len(pieces) == 1 && len(pieces[0]) <= smallFrame // only large entries get pieces of their own
	if lane == env.Urgent || (lane == env.Append && small) {
		for _, m := range w.judge.messagesOf(env.Join(pieces)) {
			_, heard := m.Control.(*wire.Heard)
			w.judge.probes.ReachIf(heard, probes.HeartbeatsShared)
			if m.Group == 0 || int(m.Group) > len(w.process.Members) || w.process.Members[m.Group-1] == nil {
				continue
			}
			if from := w.process.Members[m.Group-1]; m.Raft != nil {
				w.judge.sends(from, m.Raft)
				w.judge.Promises.sends(from, m.Raft)
			} else {
				w.judge.Promises.sendsControl(from, m.Control)
			}
		}
	}
	w.Network.Send(to, lane, pieces...)
}

func (w *watchedNetwork) Receive(from env.NodeID, lane env.Lane, frame []byte) {
	if lane == env.Urgent && len(*w.judge.reads.of(w.process)) > 0 {
		for _, m := range w.judge.messagesOf(frame) {
			if m.Raft.GetType() == raftpb.MsgHeartbeatResp {
				w.judge.getsHeartbeatAnswer(w.process, m.Group, m.Raft)
			}
		}
	}
	if lane == env.Append {
		w.judge.Answers.appendsArrive(w.process, frame)
	}
	w.Receiver.Receive(from, lane, frame)
}

// messagesOf returns the messages of a frame, or nothing if it is damaged. They are valid until the next call.
func (c *Judge) messagesOf(frame []byte) []wire.Message {
	f, err := c.frames.Decode(frame)
	if err != nil {
		return nil
	}
	return f.Messages
}

// tracedAnswers has the newest vote and the highest acknowledgement that a replica has reported. The oracle durability has
// compared these with the disk.
type tracedAnswers struct {
	replica                     env.ReplicaID
	voteTerm, ackTerm, ackIndex uint64
}

func (c *Messages) noteAnswer(m *view.Member, e *env.Event) {
	t := c.traced.of(m)
	if t.replica != e.Replica {
		*t = tracedAnswers{replica: e.Replica}
	}
	switch {
	case e.Kind == env.EventVoteSent:
		t.voteTerm = max(t.voteTerm, e.Term)
	case e.Term > t.ackTerm || e.Term == t.ackTerm && e.Index > t.ackIndex:
		t.ackTerm, t.ackIndex = e.Term, e.Index
	}
}

// sends is called for a message that leaves a node. Votes and acknowledgements that bypass the wait for the disk are
// not reported as events either, so only their messages show them.
func (c *Messages) sends(from *view.Member, m *raftpb.Message) {
	kind := m.GetType()
	if kind == raftpb.MsgHeartbeat {
		c.sendsHeartbeat(from, m)
	}
	if kind != raftpb.MsgVoteResp && kind != raftpb.MsgAppResp || m.GetReject() || env.ReplicaID(m.GetFrom()) != from.ID {
		return
	}
	t, term, problem := c.traced.of(from), m.GetTerm(), ""
	switch {
	case kind == raftpb.MsgVoteResp && term > t.voteTerm:
		problem = fmt.Sprintf("group %d: replica %d sends a vote in term %d that has not waited for the disk", from.Group.ID, from.ID, term)
	case kind == raftpb.MsgAppResp && (term > t.ackTerm || term == t.ackTerm && m.GetIndex() > t.ackIndex):
		problem = fmt.Sprintf("group %d: replica %d sends an acknowledgement of entry %d in term %d that has not waited for the disk",
			from.Group.ID, from.ID, m.GetIndex(), term)
	}
	c.found.Rule(checker.Durability, problem)
}
