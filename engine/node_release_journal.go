package engine

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// journalRelease has the groups that must make a checkpoint before the node can reuse old files of
// its journal.
type journalRelease struct {
	groups   []env.GroupID // groups that have to make a checkpoint, in this order
	relistAt time.Duration // time from which `groups` is outdated, and a new list is made
	running  int           // number of checkpoints that releaseNext has started and that still run
	allowed  int           // the limit under which they were started
	next     func()        // Node.onReleased as a function value, allocated once
}

// releaseJournal starts checkpoints of the groups that keep old journal files in use. A partition
// with little traffic applies too few bytes to start a checkpoint by itself. Only a few checkpoints
// run at a time, because their syncs slow down those of the journal.
func (n *Node) releaseJournal() {
	n.journal.ContinuePurge()
	n.journal.ReleaseSurplus()
	if now := n.env.Clock.Monotonic(); len(n.release.groups) == 0 || now >= n.release.relistAt {
		n.release.groups, n.release.relistAt = n.journal.Laggards(n.cfg.CheckpointFiles), now+laggardsFor
	}
	n.releaseNext()
}

// laggardsFor is how long the list journalRelease.groups is used before a new one is made. With
// very many groups it takes long to make the list.
const laggardsFor = 250 * time.Millisecond

const (
	// laggardsForEach is the number of waiting groups for which Config.CheckpointsAtOnce is meant.
	laggardsForEach = 16
	// maxCheckpointFactor is the largest multiple of Config.CheckpointsAtOnce.
	maxCheckpointFactor = 32
)

// checkpointsAtOnce returns how many checkpoints may run. If many groups wait, their checkpoints are small, and
// mostly wait for one disk operation after the other. More of them then run together, but only as the journal
// fills from three eighths to three quarters: the later a group makes its checkpoint, the fewer it needs.
func (n *Node) checkpointsAtOnce() int {
	begin := n.cfg.Journal.MaxBytes / 8 * 3
	factor := int((n.journal.Needed() - begin) * maxCheckpointFactor / begin)
	return n.cfg.CheckpointsAtOnce * max(1, min(factor, len(n.release.groups)/laggardsForEach, maxCheckpointFactor))
}

func (n *Node) releaseNext() {
	atOnce := n.checkpointsAtOnce()
	if n.release.running <= atOnce {
		n.release.allowed = atOnce
	}
	for len(n.release.groups) > 0 && n.release.running < atOnce {
		g := n.release.groups[0]
		n.release.groups = n.release.groups[1:]
		// While a group is being created or removed, it has no partition.
		switch p := n.byGroup[g]; {
		case p == nil:
		case p.lostForGood():
			// The replica is replaced only when the node knows that the partition stays. That may need room in the journal.
			n.journal.Fence(g, p.why)
		case p.serves():
			n.release.running++
			// If the replica is already making a checkpoint, this call fails at once, and the loop
			// continues with the next group.
			p.replica.Checkpoint(func(err error) {
				n.release.running--
				if err == nil && n.Ready() {
					n.env.Clock.Post(n.release.next)
				}
			})
		}
	}
}

// onReleased is called after a checkpoint that releaseNext has started.
func (n *Node) onReleased() {
	if n.Ready() {
		n.releaseNext()
	}
}

// purgeJournal is called when the log has deleted records, of which the journal may still have copies.
func (p *partition) purgeJournal() {
	if !p.spec.Unreplicated {
		p.node.journal.PlanPurge()
	}
}
