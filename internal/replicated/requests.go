package replicated

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Answer is the answer to a request. If Code is not engine.None and Unknown is false, the request was not
// carried out, and may be repeated.
type Answer struct {
	Code    engine.Code
	Unknown bool // the command may have been executed, or may still be
	Differs bool // this node's replica has stopped, because the replicas differ
	NoRoom  bool // the id is new, and has to wait until the state may forget others
	Early   bool // the first id of a state waits for the announcement of a node
	Unheard bool // the node that cannot read the command does not answer, and may have been updated
	Result  []byte
	Group   env.GroupID
	Index   uint64 // of the entry in the log, or up to which a read has seen the log
	Term    uint64 // in which the node leads; 0 if it does not lead
	Err     error  // why the leader cannot send its state, or why a command was not proposed

	Held  bool // this node's replica holds commands back, because a read or a save uses its state
	Stale bool // the read may have missed commands that were acknowledged before it

	// State is the user's state after a read, or nil if the node has no replica that could be read. If there is
	// one, its commands wait until Release is called. Whoever gets the answer must do that once, on any goroutine.
	State   any
	Release func()
}

// Command returns the entry for a command. The id is empty if the command has none.
func (k *Kind[S, C, R]) Command(id string, c C) ([]byte, error) {
	entry := []byte{plainCommand}
	if id != "" {
		entry = appendText([]byte{commandWithID}, id)
	}
	return k.commands.WithZones().Append(entry, &c)
}

// ErrForgotten is lockstep.ErrForgotten.
var ErrForgotten = errors.New("the state has forgotten the command")

// Result decodes the result of a command. The error is that of Apply, ErrForgotten or ErrIDReused, or says why
// the result cannot be read.
func (k *Kind[S, C, R]) Result(b []byte) (r R, err error) {
	if len(b) == 0 {
		return r, errSaved
	}
	switch b[0] {
	case refused:
		return r, readRefusal(b[1:])
	case idReused:
		return r, fmt.Errorf("%w, so this one was not applied; give each command an id of its own, "+
			"and repeat a command unchanged, without a newer time in it", ErrIDReused)
	case resultDropped:
		return r, fmt.Errorf("%w: Apply was called for it once, but newer large results have replaced its result; read the state to find out what it did", ErrForgotten)
	case idForgotten:
		return r, fmt.Errorf("%w, or has never got it: its ids do not reach back to the first attempt; read the state to find out, and use a new id if the command is missing", ErrForgotten)
	}
	return r, k.results.DecodeKnown(b[1:], &r) // the leader may run a program with more fields
}

// ResultText describes a result for people. It returns false if Apply has refused the command.
func (k *Kind[S, C, R]) ResultText(b []byte) (text string, accepted bool) {
	r, err := k.Result(b)
	if err != nil {
		return err.Error(), false
	}
	return fmt.Sprintf("%+v", r), true
}

// Propose replicates the entry of a command without an id. It must be called on the node's event loop.
func (k *Kind[S, C, R]) Propose(n *engine.Node, g env.GroupID, entry []byte, timeout time.Duration, done func(Answer)) {
	k.switchToExact(n, g)
	execute(n, g, entry, timeout, done)
}

func execute(n *engine.Node, g env.GroupID, entry []byte, timeout time.Duration, done func(Answer)) {
	n.Execute(g, entry, timeout, func(r engine.ProposeResponse) {
		done(Answer{Code: r.Err, Unknown: r.Unknown, Differs: differs(n, g), Result: r.Result.Data, Group: g, Index: r.Index})
	})
}

func differs(n *engine.Node, g env.GroupID) bool {
	r := n.Replica(g)
	return r != nil && r.Stopped()
}

// Fetch gets the whole state from the leader, for Load. It must be called on the node's event loop.
func (k *Kind[S, C, R]) Fetch(n *engine.Node, g env.GroupID, timeout time.Duration, done func(Answer)) {
	n.FetchState(g, timeout, func(r engine.ProposeResponse) {
		done(Answer{
			Code: r.Err, Differs: differs(n, g), Group: g, Index: r.Index, Result: r.Result.Data, Err: r.Result.Err,
		})
	})
}

// Load decodes a state that was fetched from the leader.
func (k *Kind[S, C, R]) Load(b []byte) (S, error) {
	s := k.empty()
	s.once.unused = true
	err := s.Load(b)
	return s.user, err
}

// Leads finds out in which term this node leads a group. If this is not the known term, it first waits until
// the state has every command that was acknowledged before. It must be called on the node's event loop.
func Leads(n *engine.Node, g env.GroupID, known uint64, timeout time.Duration, done func(Answer)) {
	term := func() uint64 {
		if !n.Leads(g) {
			return 0
		}
		return n.Replica(g).Term()
	}
	before := term()
	if before == 0 || before == known {
		done(Answer{Term: before}) // this says nothing about the state
		return
	}
	n.ReadBarrier(g, timeout, func(c engine.Code) {
		if c != engine.None || term() != before {
			done(Answer{})
			return
		}
		done(Answer{Group: g, Index: n.Replica(g).AppliedIndex(), Term: before})
	})
}

// Tend lets new rules begin, and the ids age. A live node calls it once a second, on its event loop.
func (k *Kind[S, C, R]) Tend(n *engine.Node, g env.GroupID) {
	k.Upgrade(n, g)
	k.keepTime(n, g)
}

// Upgrade proposes the newest version of the rules that all nodes know, if this node leads the group and an
// older version applies, and likewise the exact encoding. It must be called on the node's event loop.
func (k *Kind[S, C, R]) Upgrade(n *engine.Node, g env.GroupID) {
	m, ok := n.Machine(g).(*Machine[S, C, R])
	if !ok || !n.Leads(g) {
		return
	}
	k.switchToExact(n, g)
	if known := n.StateVersion(); int(known) > m.Rules() {
		n.Propose(g, binary.AppendUvarint([]byte{newRules}, known), 0, func(engine.ProposeResponse) {})
	}
}
