package requests

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	engineclient "github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// requestBytes is the simulated size of a request. An answer has the same size plus that of its
// data.
const requestBytes = 100

// retryPause is the time between two attempts while the leader is not known.
const retryPause = 50 * time.Millisecond

// call is one request of a client. It may take several attempts, each of which sends the request
// to one node.
type call[S comparable, Q any] struct {
	client        *client[S, Q]
	request       Q
	partition     int
	read          bool // the request changes no state
	untilAnswered bool // the request is repeated even after its deadline

	began, ended int64 // logical timestamps (load.stamp); ended is 0 until the call has ended
	beganNs      sim.Time
	endedNs      sim.Time
	deadline     sim.Time
	attempt      int        // number of the current attempt; answers to earlier ones are ignored
	node         env.NodeID // the node that the current attempt was sent to
	outcome      checker.Outcome
	answer       machine.Result
	index        uint64 // log index of the request's command; 0 if it is not known
	done         func()
}

// ask sends a request, and calls then() when the outcome is recorded. If `must` is true, the
// request is repeated even after its deadline. A write that may have been executed is never
// repeated.
func (c *client[S, Q]) ask(q Q, must bool, then func()) {
	l := c.load
	l.stamp++
	l.pending++
	one := &call[S, Q]{
		client: c, request: q, partition: l.service.Partition(q, len(l.parts)), read: l.service.ReadOnly(q), untilAnswered: must,
		began: l.stamp, beganNs: l.w.Scheduler().Now(), deadline: l.w.Scheduler().Now() + l.spec.DeadlineNs, done: then,
	}
	l.calls = append(l.calls, one)
	one.attemptNext()
}

// attemptNext sends the request to the node that the client believes to be the leader. If the
// client knows of no leader, it tries in turn the nodes that may have a replica of the partition.
func (o *call[S, Q]) attemptNext() {
	c, l := o.client, o.client.load
	o.attempt++
	attempt := o.attempt
	o.node = c.leaders[o.partition]
	if o.node == 0 {
		nodes := l.nodesOf(o.partition)
		o.node = nodes[c.nextNode%len(nodes)]
		c.nextNode++
	}
	var sent *runs.Attempt
	heard := func(r engine.ProposeResponse) {
		if o.attempt == attempt {
			o.attempt++ // from now on, other answers to this attempt are ignored
			o.handleAnswer(r)
		}
	}
	silence := engine.ProposeResponse{Err: engine.RequestTimedOut, Unknown: true}
	l.w.Scheduler().After(time.Duration(l.spec.AttemptTimeoutNs), func() { heard(silence) })
	sent = l.w.CallFor(fmt.Sprint(o.request), c.id, o.node, requestBytes, func(n *engine.Node, reply func(int, func())) {
		l.service.Serve(n, l.parts[o.partition].Group, o.request, func(r engine.ProposeResponse) {
			r.Result.Data = bytes.Clone(r.Result.Data) // simulated machines must not share memory
			reply(requestBytes+len(r.Result.Data), func() {
				sent.Answers(l.w, resultText(r), !o.read && r.Err == engine.None && r.Result.Err == nil)
				heard(r)
			})
		})
	}, func(err error) {
		heard(engine.ProposeResponse{Err: engine.RequestTimedOut, Unknown: !errors.Is(err, engineclient.ErrNotSent)})
	})
}

func resultText(r engine.ProposeResponse) string {
	switch {
	case r.Err != engine.None:
		return r.Err.String()
	case r.Result.Err != nil:
		return fmt.Sprintf("%q, %v", r.Result.Data, r.Result.Err)
	}
	return fmt.Sprintf("%q", r.Result.Data)
}

// nodesOf returns the nodes that may have a replica of a partition. In a managed cluster, replicas
// can move to any node, so these are all nodes that belong to the cluster at the moment.
func (l *load[S, Q]) nodesOf(partition int) (nodes []env.NodeID) {
	if len(l.w.Topology().Metadata) > 0 {
		return l.w.Nodes()
	}
	for _, r := range l.parts[partition].Replicas {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

// handleAnswer handles an answer, a timeout or a failed connection.
func (o *call[S, Q]) handleAnswer(r engine.ProposeResponse) {
	c, l := o.client, o.client.load
	if r.Err == engine.None {
		c.leaders[o.partition] = o.node
		if !o.read {
			l.w.Acknowledged(l.parts[o.partition].Partition, o.node)
		}
		o.answer, o.index = r.Result, r.Index
		o.end(checker.OK)
		return
	}
	pause := retryPause
	if r.Leader != 0 && r.Leader != o.node {
		pause = 0
	}
	c.leaders[o.partition] = r.Leader
	if r.Leader == o.node {
		c.leaders[o.partition] = 0
	}
	switch {
	case r.Unknown && !o.read:
		o.end(checker.Unknown)
	case l.w.Scheduler().Now() > o.deadline && !o.untilAnswered:
		o.end(checker.Failed)
	default:
		l.w.Scheduler().After(pause, o.attemptNext)
	}
}

// end records the outcome of the call.
func (o *call[S, Q]) end(outcome checker.Outcome) {
	l := o.client.load
	l.stamp++
	l.pending--
	o.outcome = outcome
	o.ended = l.stamp
	o.endedNs = l.w.Scheduler().Now()
	l.w.Scheduler().Record(sim.KindClient, uint64(o.client.id), uint64(o.began), uint64(outcome), o.answer.Data)
	o.done()
}
