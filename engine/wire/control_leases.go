package wire

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// LeaseRound asks a member to support the leader's lease. The answer is a LeaseSupport.
type LeaseRound struct {
	From, To env.ReplicaID
	Term     uint64
	ID       uint64 // the round's number
	// Promise is how long the member must not help to elect another leader. It is sent as 32 bits of nanoseconds,
	// so the maximum is about 4 seconds.
	Promise time.Duration
}

func (o *LeaseRound) layout() layout {
	return layout{kind: kindRound, from: o.From, to: o.To, term: o.Term, id: o.ID, count: uint32(o.Promise)}
}

// LeaseSupport gives the promise that the LeaseRound with the same Term and ID has asked for.
type LeaseSupport struct {
	From, To env.ReplicaID
	Term, ID uint64
}

func (o *LeaseSupport) layout() layout {
	return layout{kind: kindSupport, from: o.From, to: o.To, term: o.Term, id: o.ID}
}
