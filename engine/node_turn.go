package engine

import (
	"github.com/lockstep-log/lockstep/engine/replica"
)

// turn has the replicas that the node must flush at the end of the current turn of the event loop.
type turn struct {
	woken  []*replica.Replica // replicas to flush at the end of the turn
	spare  []*replica.Replica // empty list whose memory the next turn uses
	posted bool               // endTurn is posted to the event loop and has not run yet
	end    func()             // Node.endTurn as a function value, allocated once
}

// Wake implements replica.Host. The replica is flushed at the end of the turn.
func (n *Node) Wake(r *replica.Replica) {
	n.turn.woken = append(n.turn.woken, r)
	n.postTurn()
}

func (n *Node) postTurn() {
	if !n.turn.posted {
		n.turn.posted = true
		n.env.Clock.Post(n.turn.end)
	}
}

// endTurn flushes each woken replica, and then sends the messages in the outbox. A replica that is
// woken during endTurn is flushed in the next turn.
func (n *Node) endTurn() {
	n.turn.posted = false
	if n.stopped {
		return
	}
	woken := n.turn.woken
	n.turn.woken = n.turn.spare[:0]
	for _, r := range woken {
		r.Flush()
	}
	clear(woken)
	n.turn.spare = woken
	if !n.stopped { // a callback may have ended the node
		n.outbox.flush(n)
	}
	n.sums.Forget()
}
