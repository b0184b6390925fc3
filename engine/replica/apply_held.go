package replica

import (
	"go.etcd.io/raft/v3/raftpb"
)

// Holding reports whether committed entries wait, because other goroutines use the state (machine.Sharer).
func (r *Replica) Holding() bool { return len(r.held) > 0 }

// mustHold reports whether an entry has to wait for the state machine, or for earlier entries that do.
func (r *Replica) mustHold(e *raftpb.Entry) bool {
	if r.sharer == nil {
		return false
	}
	data := e.GetData()
	command := e.GetType() == raftpb.EntryNormal && len(data) > 0 && data[0] == commandMachine
	return r.Holding() || command && !r.sharer.Free(r.resume)
}

// hold keeps the entries of a MsgStorageApply from the given one on for later. It returns the responses for
// the entries before that one. Raft must learn that these are applied, because a checkpoint may remove them
// from the log. Raft limits the bytes that it hands out without a response, and so the size of r.held.
func (r *Replica) hold(m *raftpb.Message, from int) (responses []*raftpb.Message) {
	rest := &raftpb.Message{Entries: m.Entries[from:]}
	for _, whole := range m.Responses {
		part := func(entries []*raftpb.Entry) *raftpb.Message {
			return &raftpb.Message{Type: whole.Type, To: whole.To, From: whole.From, Term: whole.Term, Entries: entries}
		}
		rest.Responses = append(rest.Responses, part(rest.Entries))
		responses = append(responses, part(m.Entries[:from]))
	}
	r.held = append(r.held, rest)
	return responses
}

// applyHeld applies the entries that have waited. Some may have to wait again.
func (r *Replica) applyHeld() {
	held := r.held
	r.held = nil
	for _, m := range held {
		r.guard(func() {
			r.apply(m)
			r.requestFlush()
		})
	}
}
