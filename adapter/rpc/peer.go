package rpc

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/lockstep-log/lockstep/engine/env"
)

// peer is another node. Its fields must only be used on the event loop, unless noted otherwise.
type peer struct {
	id      env.NodeID
	address string                 // address of the peer in the cluster's state
	known   atomic.Pointer[string] // copy of address for the goroutine that connects to the peer
	reached string                 // address at which the peer accepted the last session
	lanes   [env.Lanes]*laneQueue  // shared with the goroutines that write the streams
	hangUp  context.CancelFunc     // ends the goroutine that connects to the peer; nil if there is none
	over    chan struct{}          // closed when the goroutine that connects to the peer has ended
	limit   frameLimit
	old     oldProcess

	out outSession  // our session that the peer has accepted; zero if there is none
	ins []inSession // sessions of the peer with open streams to this node, the newest last
	up  connection  // connection for which PeerUp was called last; zero if the peer is down
}

// outSession is a session that this node has opened, and that a process of the peer has accepted.
type outSession struct {
	number, process uint64
	end             context.CancelCauseFunc
}

// inSession is a session that a process of the peer opened.
type inSession struct {
	number, process uint64
	lanes           uint8 // bit set of the lanes that have an open stream
}

// allLanes is the value of inSession.lanes if all streams are open.
const allLanes = 1<<env.Lanes - 1

// connection is a pair of sessions, one in each direction, between the same two processes.
type connection struct{ out, in uint64 }

// errRestarted is the reason why a session ends after the peer was restarted. The node notices the
// restart when a new process of the peer opens or accepts a stream.
var errRestarted = errors.New("the peer was restarted")

// opened registers a stream that the peer has opened. The parameter `process` identifies the peer's
// process. If this node still has a session with another process of the peer, the peer was
// restarted, and `opened` ends that session. The new stream may be the only sign of the restart:
// after a power loss, the end of the old session may never be reported.
func (p *peer) opened(lane env.Lane, number, process uint64) {
	i := slices.IndexFunc(p.ins, func(s inSession) bool { return s.number == number })
	if i < 0 {
		i = len(p.ins)
		p.ins = append(p.ins, inSession{number: number, process: process})
	}
	p.ins[i].lanes |= 1 << lane
	if p.out.number != 0 && p.out.process != process {
		p.out.end(errRestarted)
		p.out = outSession{}
	}
}

// closed registers the end of a stream that the peer had opened.
func (p *peer) closed(lane env.Lane, number uint64) {
	p.ins = slices.DeleteFunc(p.ins, func(s inSession) bool { return s.number == number && s.lanes == 1<<lane })
	for i := range p.ins {
		if p.ins[i].number == number {
			p.ins[i].lanes &^= 1 << lane
		}
	}
}

// connection returns the current connection to the peer, or the zero value if there is none. If
// several are possible, it prefers the one that was reported with PeerUp.
func (p *peer) connection() (c connection) {
	for _, s := range p.ins {
		if p.out.number == 0 || s.process != p.out.process || s.lanes != allLanes {
			continue
		}
		c = connection{p.out.number, s.number}
		if c == p.up {
			break
		}
	}
	return c
}
