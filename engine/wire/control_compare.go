package wire

import "github.com/lockstep-log/lockstep/engine/env"

// These are the steps of a comparison of replicas, as they stand in the slot count.
const (
	compareRequest = iota + 1
	compareAnswer
	compareDiverged
)

// DigestRequest asks a member for the digest of its state machine at an index.
type DigestRequest struct {
	From, To    env.ReplicaID
	Term, Index uint64
	Differing   []byte // the nodes whose replicas are known to differ, as uvarints
}

func (o *DigestRequest) layout() layout {
	return layout{
		kind: kindCompare, count: compareRequest, from: o.From, to: o.To, term: o.Term, index: o.Index,
		data: o.Differing,
	}
}

// DigestAnswer answers the DigestRequest for the same Index.
type DigestAnswer struct {
	From, To    env.ReplicaID
	Term, Index uint64
	Code        Code   // Gone if the member had passed the index
	Digest      []byte // its version and its sum, as uvarints
}

func (o *DigestAnswer) layout() layout {
	return layout{
		kind: kindCompare, count: compareAnswer, from: o.From, to: o.To, term: o.Term, index: o.Index,
		code: o.Code, data: o.Digest,
	}
}

// Diverged says that the sender has stopped because the replicas of its group differ.
type Diverged struct {
	From   env.ReplicaID
	Term   uint64
	Reason []byte // a text for people
}

func (o *Diverged) layout() layout {
	return layout{kind: kindCompare, count: compareDiverged, from: o.From, term: o.Term, data: o.Reason}
}

// UnknownComparison stands for a step of a comparison that this program does not know. Replicas ignore it.
type UnknownComparison struct{}

func (*UnknownComparison) layout() layout { return layout{kind: kindCompare} }

func (l *layout) comparison() Control {
	switch l.count {
	case compareRequest:
		return &DigestRequest{From: l.from, To: l.to, Term: l.term, Index: l.index, Differing: l.data}
	case compareAnswer:
		return &DigestAnswer{From: l.from, To: l.to, Term: l.term, Index: l.index, Code: l.code, Digest: l.data}
	case compareDiverged:
		return &Diverged{From: l.from, Term: l.term, Reason: l.data}
	default:
		return &UnknownComparison{}
	}
}
