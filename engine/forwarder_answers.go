package engine

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// An answer may be larger than a message between nodes, for example if it is a whole state. The leader then keeps
// it, and the other node asks for one piece after the other.
const (
	maxPieceBytes = 1 << 20
	// pieceTime is how long a leader keeps an answer after it has sent a piece, and how long the other
	// node waits for the next piece.
	pieceTime = 10 * time.Second
	// maxUnsentBytes limits the answers that a leader keeps. A single one may be larger.
	maxUnsentBytes = 64 << 20
)

// unsentAnswer is a large answer that another node has not fetched completely.
type unsentAnswer struct {
	to       env.NodeID
	whole    *wire.Answer
	deadline time.Duration
}

// receiveRequest serves a request that another node has forwarded. It is not forwarded again.
func (f *forwarder) receiveRequest(from env.NodeID, g env.GroupID, r *wire.Request) {
	id := r.ID
	switch {
	case r.Kind == wire.NextPiece:
		f.sendPiece(from, g, id, r.Position)
	case r.Kind == wire.Command && len(r.Data) > 0 && !f.peers.FirstArrival(from, id):
		// The network has duplicated the command. The first message is answered.
	case r.Kind == wire.WholeState && f.unsentBytes >= maxUnsentBytes:
		f.answer(from, g, id, ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: f.self})
	default:
		f.serve(from, g, *r, func(response ProposeResponse) { f.answer(from, g, id, response) })
	}
}

// answer sends a response, or its first piece.
func (f *forwarder) answer(to env.NodeID, g env.GroupID, id uint64, r ProposeResponse) {
	a := answerOf(id, r)
	if len(a.Data) <= f.pieceBytes() {
		f.send(to, wire.Message{Group: g, Control: a})
		return
	}
	f.keep(to, a)
	f.sendPiece(to, g, id, 0)
}

func (f *forwarder) pieceBytes() int { return min(f.maxDataBytes, maxPieceBytes) }

// keep stores a large answer. If there are too many, the oldest ones are dropped, and the nodes that were
// fetching them ask again or give up.
func (f *forwarder) keep(to env.NodeID, a *wire.Answer) {
	for len(f.unsent) > 0 && f.unsentBytes+len(a.Data) > maxUnsentBytes {
		f.dropped.Add(drops.MessageQueueFull, uint64(f.unsent[0].to))
		f.forget(0)
	}
	f.unsent = append(f.unsent, unsentAnswer{to, a, f.clock.Monotonic() + pieceTime})
	f.unsentBytes += len(a.Data)
}

func (f *forwarder) forget(i int) {
	f.unsentBytes -= len(f.unsent[i].whole.Data)
	f.unsent = slices.Delete(f.unsent, i, i+1)
}

func (f *forwarder) expireUnsent(now time.Duration) {
	for i, a := range slices.Backward(f.unsent) {
		if now >= a.deadline {
			f.dropped.Add(drops.MessageLate, uint64(a.to))
			f.forget(i)
		}
	}
}

// sendPiece sends the piece of an answer that begins at the given position. After the last piece, it
// forgets the answer.
func (f *forwarder) sendPiece(to env.NodeID, g env.GroupID, id uint64, at int64) {
	i := slices.IndexFunc(f.unsent, func(a unsentAnswer) bool { return a.to == to && a.whole.ID == id })
	if i < 0 || at >= int64(len(f.unsent[i].whole.Data)) {
		f.answer(to, g, id, ProposeResponse{Err: RequestTimedOut, Unknown: true})
		return
	}
	one := &f.unsent[i]
	one.deadline = f.clock.Monotonic() + pieceTime
	piece := one.whole.Piece(at, f.pieceBytes())
	if at+int64(len(piece.Data)) == piece.TotalBytes {
		f.forget(i)
	}
	f.send(to, wire.Message{Group: g, Control: piece})
}

// answerOf returns the message that carries a response.
func answerOf(id uint64, r ProposeResponse) *wire.Answer {
	a := &wire.Answer{ID: id, Index: r.Index, Leader: r.Leader}
	switch {
	case r.Err != None:
		a.Code = wire.Failed
		a.ErrorCode = int32(r.Err)
		a.Unknown = r.Unknown
	case r.Result.Err != nil:
		a.Code = wire.Failed
		a.ResultBytes = int64(len(r.Result.Data))
		a.Data = append(slices.Clip(r.Result.Data), r.Result.Err.Error()...)
	default:
		a.Data = r.Result.Data
	}
	return a
}

// responseOf undoes answerOf. data is that of all pieces of the answer.
func responseOf(a *wire.Answer, data []byte) ProposeResponse {
	r := ProposeResponse{Index: a.Index, Leader: a.Leader}
	r.Result.Offset = -1
	switch {
	case a.Code == wire.OK:
		r.Result.Data = data
	case a.ErrorCode == 0:
		result := data[:min(a.ResultBytes, int64(len(data)))]
		r.Result.Data = slices.Clip(result)
		r.Result.Err = errors.New(string(data[len(result):]))
	default:
		r.Err = Code(a.ErrorCode)
		r.Unknown = a.Unknown
	}
	return r
}
