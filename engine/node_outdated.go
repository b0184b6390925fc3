package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// A data directory that was restored from an old copy is not damaged, but it lacks votes and
// entries of its replicas. The node itself cannot detect that. The other nodes can, because they
// know a later incarnation of its disk (a number that grows with each start). When they receive a
// frame of an earlier incarnation, they answer with the latest one that they know. The frame may also
// be a late one that was sent before the sender's last restart. The answer then does no harm, because
// the sender already has the latest incarnation.
//
// A node that knows the later incarnation only from the metadata cannot tell an old copy from a new
// disk, so it cannot reject the frames for good. Instead it puts the incarnation at the beginning of
// each frame that asks for a vote or an acknowledgement. An old copy then ends before it can answer.
//
// Incarnations do not reveal a copy that was made while the node ran, or one that was started often
// enough. The positions of the journal do (node_marks.go).

// ErrOutdated is the error with which a node ends if its data directory is an old copy. The journal
// stores the text of this error as the reason why a replica was fenced. TakeOver looks for that
// text, so the text must not change.
var ErrOutdated = errors.New("engine: the data directory is an old copy of itself")

// suspectFor is how long this node ignores the frames of a sender whose incarnation is lower than
// the one in the metadata. A node's incarnation grows with each start. If the sender runs on an old
// copy of its data directory, its process soon stops itself, because this node answers with the
// incarnation in the metadata. If the sender has a new disk, its incarnations begin again at low
// numbers. The sender then keeps running, and this node accepts its frames after the time
// suspectFor.
const suspectFor = time.Second

// suspects reports whether the sender of a frame may run on an old copy of its data directory. It
// always returns true if the sender was given up in a takeover (see TakeOver).
func (n *Node) suspects(f *wire.Frame, now time.Duration) bool {
	if n.managed == nil || n.managed.state == nil {
		return false
	}
	registered, _ := n.managed.state.Node(f.From)
	if p, _ := n.peers.Process(f.From); now-p.Began >= suspectFor && registered.Incarnation != never {
		return false
	}
	if !peers.Superseded(f.Incarnation, registered.Incarnation) {
		return false
	}
	n.remind(f.From, registered.Disk, registered.Incarnation)
	return true
}

// withReminder returns the messages for one frame to another node. It puts that node's registered
// incarnation before messages of raft, unless this node has heard from that incarnation or a later one.
func (n *Node) withReminder(to env.NodeID, messages []wire.Message) []wire.Message {
	if n.managed == nil || n.managed.state == nil {
		return messages
	}
	registered, _ := n.managed.state.Node(to)
	heard, _ := n.peers.Process(to)
	if !peers.Superseded(heard.Incarnation, registered.Incarnation) ||
		!slices.ContainsFunc(messages, func(m wire.Message) bool { return m.Raft != nil }) {
		return messages
	}
	reminder := &wire.IncarnationReminder{Disk: registered.Disk, Incarnation: registered.Incarnation}
	return append([]wire.Message{{Control: reminder}}, messages...)
}

// remind sends another node the latest incarnation of that node's disk, as far as this node knows.
// The parameter `disk` identifies the disk. If the incarnation comes from a frame, `disk` is the
// result of the other node's Journal.Disk. If the incarnation comes from the metadata, `disk` is
// the result of the other node's Journal.Life.
func (n *Node) remind(node env.NodeID, disk, incarnation uint64) {
	n.Send(node, wire.Message{Control: &wire.IncarnationReminder{Disk: disk, Incarnation: incarnation}})
}

// reminded handles the message that the method `remind` of another node has sent. The parameter
// `incarnation` is the latest incarnation of this node's disk that the other node knows. In two
// cases, this value shows that this node runs on an old copy of its data directory:
//
//   - `incarnation` is later than the incarnation of this process.
//   - `incarnation` belongs to another process that started from the same state of the directory.
//
// In both cases, the node ends.
func (n *Node) reminded(disk, incarnation uint64) {
	j := n.journal
	if (disk == j.Disk() || disk == j.Life()) && peers.Superseded(j.Incarnation(), incarnation) {
		n.endAsOldCopy(fmt.Sprintf("its newest incarnation is %x, but other nodes know incarnation %x", j.Incarnation(), incarnation), incarnation != never)
	}
}

// endAsOldCopy fences all replicas and ends the node. The journal stores the fences. So the replicas
// never use their old ids again, even if the other nodes forget what they knew. When the node is
// started on this directory again, it asks for fresh ids, unless the cluster has given it up.
func (n *Node) endAsOldCopy(proof string, mayReturn bool) {
	if n.outdated {
		return
	}
	n.outdated = true
	err := fmt.Errorf("%w: %s, so the promises that it made in between are lost; move the directory away, and format the node again to replace its disk", ErrOutdated, proof)
	n.tasks.Go("outdated", func(t *env.Task) {
		for fenced := -1; fenced != len(n.replicated); { // an update that is under way may add replicas
			fenced = len(n.replicated)
			n.fenceAll(t, err)
		}
		// The copy lacks the replicas that were created after it was made. In the same life of the disk, the node
		// would create them again under ids that have already voted. The fences must be durable first, because
		// reminders from the metadata do not apply to the new life.
		if n.managed != nil && mayReturn {
			t.Await(n.journal.Renew)
		}
		if mayReturn {
			t.Await(n.journal.Disown)
		}
		n.fail(err)
	})
}

// fenceAll fences all replicas at once, and waits until that is durable.
func (n *Node) fenceAll(t *env.Task, why error) {
	for _, p := range n.replicated {
		p.replica.Fence(why)
		n.journal.Fence(p.spec.Group, why)
	}
	if len(n.replicated) > 0 { // Drained waits for the other groups, too
		t.Await(func(done func()) { n.journal.Drained(n.replicated[0].spec.Group, done) })
	}
}
