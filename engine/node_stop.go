package engine

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/readiness"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// Kill ends the node as a crash does: nothing is flushed, and no callback is called any more. That
// includes the callbacks of a Stop that is under way.
func (n *Node) Kill() {
	n.stops = nil
	n.kill()
}

func (n *Node) kill() {
	n.stopped = true
	n.readiness.Enter(readiness.Ended)
	n.killPartitions()
	if n.ship != nil {
		n.ship.Close()
	}
	if n.tick != nil {
		n.tick.Stop()
	}
	n.tasks.Stop()
}

func (n *Node) killPartitions() {
	n.reads.Stop()
	for p := range n.hosted() {
		p.kill()
		p.fetches.waiting, p.fetches.reading, p.early = nil, nil, nil
	}
}

// Stop ends the node cleanly. It first finishes its proposals and transfers leadership to other nodes,
// each for at most 3 election timeouts, and leaves the in-sync sets, for at most 3 s. Then it answers all
// waiting requests, makes a checkpoint of each state machine, and closes the journal. The function `done`
// is called with the first error, or with nil. After an error, the data is as safe as after a crash. If
// the node does not serve yet, Stop ends it as Kill does.
func (n *Node) Stop(done func(error)) {
	n.stops = append(n.stops, done)
	if len(n.stops) > 1 {
		return
	}
	if !n.Ready() {
		n.kill()
		n.env.Clock.Post(func() { n.end(nil) })
		return
	}
	n.readiness.Enter(readiness.Stopping)
	n.publishState()
	n.tasks.Go("hand over", func(t *env.Task) {
		handedOver := n.handOver(t)
		if n.leavesAtStop() {
			n.readiness.Enter(readiness.Leaving)
			n.publishState()
			n.leaveInSyncSets(t, handedOver)
		}
		n.retire()
	})
}

// retire refuses all further requests and closes everything. The other nodes learn at once that this
// one serves no Kafka clients any more.
func (n *Node) retire() {
	n.readiness.Enter(readiness.Ended)
	n.announcing.told = n.ownService()
	n.announceToAll()
	n.tick.Stop()
	for p := range n.hosted() {
		p.retire()
		p.failFetches(NotLeaderOrFollower)
		p.admission.RefuseWaiting(replica.ErrNotLeader)
		if p.coordinator != nil {
			p.coordinator.Close()
		}
	}
	n.failTransfers()
	n.guide.reviewWaits()
	n.forwarder.stop()
	if n.managed != nil {
		n.managed.failQuestions()
		n.managed.failElections()
		n.managed.reviewLeaderWaits() // answers all of them, because the node is not ready any more
	}
	n.tellPort()
	n.tasks.Go("stop", func(t *env.Task) {
		if err := n.rollback.Close(t); err != nil {
			n.fail(err) // as after any failed write or sync, the node writes nothing more
			return
		}
		n.end(n.close(t))
	})
}

// close makes everything durable, and closes the partitions and the journal. It continues after an
// error, and returns the first one.
func (n *Node) close(t *env.Task) error {
	var first error
	// This node may be creating or removing replicas, and the current step should end first. The
	// wait is limited, because on a full disk the step may wait for ever.
	for end := n.env.Clock.Monotonic() + n.transferTimeout(); n.managed != nil && n.managed.updating && n.env.Clock.Monotonic() < end; {
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
	for p := range n.hosted() {
		if err := p.shutDown(t); err != nil && first == nil {
			first = err
		}
	}
	if err := t.AwaitError(n.journal.Close); err != nil && first == nil {
		first = fmt.Errorf("journal: %w", err)
	}
	return first
}

// checkpoint makes a checkpoint of a replica. If the replica is making one already, checkpoint
// waits and then makes another one, which includes everything that was applied meanwhile.
func (n *Node) checkpoint(t *env.Task, p *partition) error {
	for {
		err := t.AwaitError(p.replica.Checkpoint)
		if !errors.Is(err, replica.ErrOverloaded) {
			return err
		}
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
}

// end ends the node after a clean stop, or after a stop that failed. It also answers the callers of
// Stop.
func (n *Node) end(err error) {
	n.stopped = true
	n.killPartitions()
	if n.ship != nil {
		n.ship.Close()
	}
	n.tasks.Stop()
	for len(n.stops) > 0 { // one of the callbacks may call Kill, which empties the list
		done := n.stops[0]
		n.stops = n.stops[1:]
		done(err)
	}
}

// fail stops the node after an error that makes it unsafe to continue, such as a failed sync: the
// data that the sync covered may be lost, although it can still be read. If a clean stop is under
// way, the callers of Stop get the error.
func (n *Node) fail(err error) {
	if n.stopped {
		return
	}
	n.env.Tracer.Trace(env.Event{Kind: env.EventStopped, Text: err.Error(), Cause: err})
	n.kill()
	if len(n.stops) > 0 {
		n.env.Clock.Post(func() { n.end(err) })
		return
	}
	if n.events.Failed != nil {
		n.events.Failed(err)
	}
}
