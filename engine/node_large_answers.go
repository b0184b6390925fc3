package engine

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// The answer to a request that was passed on may be larger than a message between nodes, for example if it
// is a whole state. The leader then keeps the answer, and the other node asks for one piece after the other.

const (
	maxAnswerPiece = 1 << 20
	// pieceTime is how long a leader keeps an answer after it has sent a piece, and how long the other
	// node waits for the next piece.
	pieceTime = 10 * time.Second
	// unsentBytes limits the answers that a leader keeps. A single one may be larger.
	unsentBytes = 64 << 20
)

// unsent has the large answers that other nodes have not fetched completely.
type unsent struct {
	answers []unsentAnswer
	bytes   int
}

type unsentAnswer struct {
	to       env.NodeID
	whole    *wire.Answer
	deadline time.Duration
}

// full reports whether no further answer may be kept.
func (u *unsent) full() bool { return u.bytes >= unsentBytes }

// answerPiece returns the size of a piece. It is smaller in simulated clusters with small batches.
func (n *Node) answerPiece() int { return min(n.cfg.MaxBatchBytes, maxAnswerPiece) }

// hold keeps a large answer. If there are too many, the oldest ones are dropped, and the nodes that were
// fetching them ask again or give up.
func (n *Node) hold(to env.NodeID, answer *wire.Answer) {
	u := &n.unsent
	for len(u.answers) > 0 && u.bytes+len(answer.Data) > unsentBytes {
		n.drop(drops.MessageQueueFull, u.answers[0].to)
		u.drop(0)
	}
	u.answers = append(u.answers, unsentAnswer{to, answer, n.env.Clock.Monotonic() + pieceTime})
	u.bytes += len(answer.Data)
}

func (u *unsent) drop(i int) {
	u.bytes -= len(u.answers[i].whole.Data)
	u.answers = slices.Delete(u.answers, i, i+1)
}

// expire drops the answers that nobody fetches any more.
func (u *unsent) expire(now time.Duration, dropped *drops.Counts) {
	for i, a := range slices.Backward(u.answers) {
		if now >= a.deadline {
			dropped.Add(drops.MessageLate, uint64(a.to))
			u.drop(i)
		}
	}
}

// sendPiece sends the piece of an answer that begins at the given position. After the last piece, it
// forgets the answer.
func (n *Node) sendPiece(to env.NodeID, g env.GroupID, id uint64, at int64) {
	u := &n.unsent
	i := slices.IndexFunc(u.answers, func(a unsentAnswer) bool { return a.to == to && a.whole.ID == id })
	if i < 0 || at >= int64(len(u.answers[i].whole.Data)) {
		n.Send(to, wire.Message{Group: g, Control: &wire.Answer{
			ID: id, Code: wire.Failed, ErrorCode: int32(RequestTimedOut), Unknown: true,
		}})
		return
	}
	one := &u.answers[i]
	one.deadline = n.env.Clock.Monotonic() + pieceTime
	piece := one.whole.Piece(at, n.answerPiece())
	if at+int64(len(piece.Data)) == int64(len(one.whole.Data)) {
		u.drop(i)
	}
	n.Send(to, wire.Message{Group: g, Control: piece})
}

// receivePiece adds a piece to those that have arrived, and asks for the next one. It returns the whole
// data once it is complete.
func (n *Node) receivePiece(g env.GroupID, p *passed, o *wire.Answer) (data []byte, whole bool) {
	if o.Position != int64(len(p.begun)) {
		return nil, false // a repeated message
	}
	if p.begun = append(p.begun, o.Data...); int64(len(p.begun)) >= o.TotalBytes {
		return p.begun, true
	}
	p.deadline = n.env.Clock.Monotonic() + pieceTime
	next := &wire.Request{ID: p.id, Kind: wire.NextPiece, Position: int64(len(p.begun))}
	n.Send(p.to, wire.Message{Group: g, Control: next})
	return nil, false
}
