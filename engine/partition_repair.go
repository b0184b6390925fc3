package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// repair is what this node knows about the damage to a log.
type repair struct {
	log   Keeper        // the log that a task repairs now; nil if there is none
	fetch wal.BadFile   // the file that this task fetches now from another replica
	files []damagedFile // damaged files that are not repaired yet, sorted by offset
	// noCheckpoint is true if the log did not open because it has no good checkpoint.
	noCheckpoint bool
	wake         func() // ends the pause before the next attempt; nil if there is none
	signs        signs  // noted only while the log does not open
}

func (r *repair) wakeUp() {
	if r.wake != nil {
		r.wake()
	}
}

// damagedFile is a segment of a log whose file is damaged.
type damagedFile struct {
	base, end int64
	lost      bool // no other replica had an undamaged copy when this node last asked
	traced    bool // EventUnrepairable was traced for this file, and is not traced again
	gone      int  // how many times in a row the other replicas lacked the file, and one may have deleted it
}

// foundDamage is called when a log has found a damaged file, or could not write the file of a compacted
// segment (BadFile.Missing). Reads of the offsets in a damaged file fail until it is repaired, so
// another replica should lead. If a file is missing, reads do not fail, because the log still has the
// old segments.
func (p *partition) foundDamage(b wal.BadFile) {
	if b.Missing {
		p.startRepair()
		return
	}
	p.traceDamage(b)
	// The other replicas may have been asked for this file before, because of earlier damage. This
	// node forgets their answers, so that it asks them again soon.
	p.forget(b.Base)
	p.repair.wakeUp()
	p.startRepair()
	p.transferAway(p.node.isFull)
}

func (p *partition) traceDamage(b wal.BadFile) {
	p.trace(env.Event{Kind: env.EventDamaged, File: b.File, Offset: max(b.Pos, 0), Length: b.Bytes, Text: fmt.Sprint(b.Why)})
}

// traceRepaired traces the repair of a file. If one of the two copies of a checkpoint is damaged,
// the log repairs it at once, without reporting the damage first. So in this case, traceRepaired
// traces an event for the damage, too. It traces nothing for a copy that this node may have removed itself.
func (p *partition) traceRepaired(r wal.Repaired) {
	if r.Absent && p.mayBeRemoved() {
		return // the last process may have ended between the removals of the two copies
	}
	if r.Kind == "checkpoint" {
		p.trace(env.Event{Kind: env.EventDamaged, File: r.File, Length: r.Bytes, Text: "one record of the checkpoint is missing or damaged, the other is intact"})
	}
	p.trace(env.Event{Kind: env.EventRepaired, File: r.File, Length: r.Bytes, Text: r.Kind})
}

// lostCheckpoint is called when a log does not open because both copies of its checkpoint are
// damaged or missing. The log can open again if one of the copies becomes readable, or after the
// log was formatted again for a replica with a fresh id.
func (p *partition) lostCheckpoint(err error) {
	if p.repair.noCheckpoint || !errors.Is(err, wal.ErrDamaged) && !errors.Is(err, wal.ErrUnread) && !errors.Is(err, wal.ErrNotFormatted) {
		return
	}
	if lacksCheckpoint(err) && p.mayBeRemoved() {
		return // the files may have been removed on purpose
	}
	p.repair.noCheckpoint = true
	p.trace(env.Event{Kind: env.EventDamaged, File: p.checkpointFile(), Text: err.Error()})
}

// lacksCheckpoint reports whether a state machine does not open because no file of a checkpoint exists. A removal of
// the replica leaves it so, whether it is complete or was interrupted.
func lacksCheckpoint(err error) bool {
	return errors.Is(err, wal.ErrNotFormatted) || errors.Is(err, wal.ErrNoCheckpoint)
}

// mayBeRemoved reports whether this node may have removed the files of the replica on purpose. On a full disk it does so before
// the journal records anything, so after a power loss it may not know any more that the command is committed. And if
// the replica was fenced, the metadata may have returned the partition to this node since then. A new replica of the
// metadata may know less than the old one did, until it has applied the entry that makes it a member.
//
// If the result is true, a checkpoint that the disk has really lost is not reported as damage either. The replica is
// repaired or replaced all the same.
func (p *partition) mayBeRemoved() bool {
	m := p.node.managed
	if m == nil || p == m.metadata {
		return false
	}
	recovered := p.node.journal.Group(m.metadata.spec.Group)
	_, member := m.metadata.replica.Membership().Member(m.metadata.replica.Self())
	knewMore := recovered.HardState.Commit < recovered.Last || !member
	return !p.wanted() || knewMore || p.node.journal.Group(p.spec.Group).Fenced != nil
}

// foundCheckpoint is called when a log has opened, which shows that it has a good checkpoint.
func (p *partition) foundCheckpoint() {
	if p.repair.noCheckpoint {
		p.repair.noCheckpoint = false
		p.trace(env.Event{Kind: env.EventRepaired, File: p.checkpointFile(), Text: "checkpoint"})
	}
}

// checkpointFile returns the name of the checkpoint in events about damage. The name is the same
// for both copies of the checkpoint.
func (p *partition) checkpointFile() string { return machineDir(p.spec.Group) + "/checkpoint" }

// startRepair starts to repair the damaged files of the log. It does nothing if there are none, or
// if a repair is under way.
func (p *partition) startRepair() {
	k := p.keeper
	if k == nil || !p.node.Ready() || p.repair.log == k || len(k.Bad()) == 0 {
		return
	}
	p.repair.log = k
	p.task("mend", func(t *env.Task) {
		err := p.repairAll(t, k)
		if p.repair.log == k {
			p.repair.log = nil
			// The log may have deleted a file while that file was being repaired. The part that was
			// received may then be left on the disk.
			p.staging.clean = false
		}
		if err == nil && p.keeper == k && p.phase == phaseRepairing {
			err = p.reopen(t)
		}
		if err != nil {
			p.node.fail(err)
		}
	})
}

// repairAll repairs the damaged files of the log k. It returns when no file is damaged any more, or
// when the partition no longer uses k. It returns an error only if this node's own disk failed.
//
// For each damaged file, the other replicas are asked one after the other until one sends an
// undamaged copy. The copy is received in a temporary file, renamed into place, and read again.
// After a crash the file is either repaired, or still damaged and found again.
//
// If all copies are damaged, the file is put together from their good batches. If no copy has some batch
// whole, the file stays damaged, and the other replicas are asked again later. Until then,
// PartitionStatus.Damaged lists the offsets of the file, whose intact batches can be read.
func (p *partition) repairAll(t *env.Task, k Keeper) error {
	for p.keeper == k && !p.ended {
		wait := time.Duration(0)
		for _, b := range k.Bad() {
			err := p.repairFile(t, k, b)
			if p.keeper != k {
				return nil
			}
			switch {
			case errors.Is(err, ship.ErrDisk):
				return err
			case err == nil, errors.Is(err, env.ErrNotExist):
				p.forget(b.Base)
				continue
			}
			if again := p.repairFailed(b, err); wait == 0 || again < wait {
				wait = again
			}
			if p.keeper != k || p.phase == phaseFenced {
				return nil
			}
		}
		if len(k.Bad()) == 0 {
			p.repair.files = nil
			return nil
		}
		p.pause(t, k, wait)
	}
	return nil
}

// pause waits before the next attempt to repair the remaining files. It ends early in four cases:
//
//   - Another node of the group has returned.
//   - The partition leaves this node.
//   - There is a damaged file for which no other replica was asked yet.
//   - No file needs a repair any more. For example, a compaction could not write its files because
//     the disk was full, and has written them now.
func (p *partition) pause(t *env.Task, k Keeper, wait time.Duration) {
	// The task sleeps in short steps, so that it soon notices if the partition leaves this node.
	// The node cannot remove the partition before the task has ended.
	defer func() { p.repair.wake = nil }()
	for ; wait >= 0 && !p.ended; wait -= p.node.cfg.LostEvery {
		woken := false
		t.Await(func(done func()) {
			timer := p.node.env.Clock.AfterFunc(min(max(wait, p.node.cfg.Tick), p.node.cfg.LostEvery), done)
			p.repair.wake = func() {
				if timer.Stop() {
					woken = true
					p.node.env.Clock.Post(done)
				}
			}
		})
		if bad := k.Bad(); woken || len(bad) == 0 || slices.ContainsFunc(bad, p.unasked) {
			return
		}
	}
}

// unasked returns true if no replica was asked for the damaged file yet.
func (p *partition) unasked(b wal.BadFile) bool {
	return !slices.ContainsFunc(p.repair.files, func(r damagedFile) bool { return r.base == b.Base })
}

// maxGone is the number of attempts after which this node stops trying to repair a file that all
// other replicas have deleted. The limit applies only if the log cannot be opened without the file, and if
// the others can replace this replica. After the last attempt, the replica is fenced, comes back under a fresh id, and
// receives the log as the other replicas have it.
const maxGone = 3

// repairFailed records why a file is still damaged, and returns how long to wait before the next
// attempt.
func (p *partition) repairFailed(b wal.BadFile, err error) time.Duration {
	r := p.fileOf(b)
	r.lost = errors.Is(err, ship.ErrSources)
	if !r.lost {
		return p.node.cfg.Tick
	}
	if log, ok := p.keeper.(*wal.Log); ok {
		log.ReadAround(b.Base)
	}
	if !r.traced {
		r.traced = true
		p.trace(env.Event{Kind: env.EventUnrepairable, Offset: b.Base, Length: b.End - b.Base})
	}
	if r.gone++; !errors.Is(err, ship.ErrGone) || p.needsSilentReplica() || !p.othersCanReplace() {
		r.gone = 0
	}
	if p.phase != phaseRepairing {
		return p.node.cfg.RepairEvery
	}
	if r.gone >= maxGone {
		p.replica.Fence(fmt.Errorf("%w: %w", wal.ErrDamaged, err))
	}
	// Try again soon, because the replica cannot serve clients until the file is repaired.
	return p.node.cfg.LostEvery
}

// needsSilentReplica reports whether the other replicas have no quorum without one that this node cannot ask. Nobody
// could replace this replica then, and the silent one may have a file that the others lack because they are behind.
// During a move, the voters may be the old replicas or the new ones. A replica whose log is closed cannot learn which.
func (p *partition) needsSilentReplica() bool {
	n := p.node
	answers := func(node env.NodeID) bool { return n.peers.FramesGoBothWays(node, n.env.Clock.Monotonic()) }
	able := func(node env.NodeID) bool { return node != n.cfg.Node && answers(node) }
	silent := func(node env.NodeID) bool { return !answers(node) && !n.isGone(node) }
	needs := func(voters []env.NodeID) bool { return needsSilentVoter(voters, able, silent) }
	if p.placed == nil {
		return needs(append(p.others(), n.cfg.Node))
	}
	return needs(p.placed.Targets) || needs(p.placed.Before)
}

// needsSilentVoter reports whether some voters are silent, and those that are able are no majority.
func needsSilentVoter(voters []env.NodeID, able, silent func(env.NodeID) bool) bool {
	count := 0
	for _, node := range voters {
		if able(node) {
			count++
		}
	}
	return 2*count <= len(voters) && slices.ContainsFunc(voters, silent)
}

// cancelRepair ends the transfer of a file that the log does not need any more. The log may have
// deleted or replaced the damaged segment. Or the file was missing because a compaction could not
// write it, and the log has written it since then. Without cancelRepair, the transfer would go on
// waiting for other nodes, perhaps for nodes that are down.
func (p *partition) cancelRepair() {
	if k := p.repair.log; k != nil && k == p.keeper && !needsRepair(k, p.repair.fetch) {
		p.node.ship.CancelFetch(p.spec.Group, p.repair.fetch.Info())
	}
}

// needsRepair reports whether the file b of the log k is still damaged.
func needsRepair(k Keeper, b wal.BadFile) bool {
	return slices.ContainsFunc(k.Bad(), func(o wal.BadFile) bool { return o.Info() == b.Info() })
}

// repairFile fetches a file from another replica. The log then replaces its damaged copy. The error is
// env.ErrNotExist if the log does not need the file any more.
func (p *partition) repairFile(t *env.Task, k Keeper, b wal.BadFile) error {
	p.fileOf(b)
	p.repair.fetch = b
	staged, err := env.AwaitResult(t, func(done func(*ship.Staged, error)) {
		parts, _ := k.(ship.Assembler)
		p.node.ship.Repair(p.spec.Group, machineDir(p.spec.Group), b.Info(), parts, done)
	})
	if errors.Is(err, ship.ErrCanceled) && p.keeper == k && !needsRepair(k, b) {
		return fmt.Errorf("%w: %w", env.ErrNotExist, err)
	}
	if err != nil {
		return err
	}
	defer staged.Discard(nil)
	if p.keeper != k {
		return ship.ErrCanceled
	}
	return k.Repair(t, b.Base, machine.Giver(staged))
}

// fileOf returns the entry of a damaged file in p.repair.files. It adds the entry if there is none, and
// updates its end offset.
func (p *partition) fileOf(b wal.BadFile) *damagedFile {
	i, found := slices.BinarySearchFunc(p.repair.files, b.Base, func(r damagedFile, base int64) int { return int(max(-1, min(1, r.base-base))) })
	if !found {
		p.repair.files = slices.Insert(p.repair.files, i, damagedFile{base: b.Base})
	}
	p.repair.files[i].end = b.End
	return &p.repair.files[i]
}

func (p *partition) forget(base int64) {
	p.repair.files = slices.DeleteFunc(p.repair.files, func(r damagedFile) bool { return r.base == base })
}

// Reopen implements replica.Host.
func (n *Node) Reopen(r *replica.Replica) {
	p := n.byGroup[r.Group()]
	if p == nil || p.replica != r {
		return
	}
	p.enter(phaseOpening, errReopened)
	p.task("reopen", func(t *env.Task) {
		if p.replica != r || r.Fenced() != nil {
			return
		}
		if err := p.reopen(t); err != nil {
			n.fail(err)
		}
	})
}

var errReopened = errors.New("engine: it is opened again")

// reopen waits until everything that the replica has appended is durable, and then rebuilds the
// replica from the disk. This has the same effect as a crash and a restart, but only for this
// group.
func (p *partition) reopen(t *env.Task) error {
	n, g := p.node, p.spec.Group
	if p.ended {
		return nil
	}
	t.Await(func(done func()) { n.journal.GroupDrained(g, done) })
	p.close(t)
	return p.open(t, n.journal.View(g).Reopen())
}

// close ends the replica and closes its state machine, so that new ones can take their place. It
// first waits until the disk has written everything of the old state machine, because the new one
// writes to the same files.
func (p *partition) close(t *env.Task) {
	p.replica.Kill()
	for p.replica.Busy() || p.keeper != nil && p.keeper.Backlog() > 0 && !p.keeper.NoSpace() {
		t.Sleep(p.node.env.Clock, p.node.cfg.Tick)
	}
	// Give up a snapshot that the old replica has received but not installed. The replica that this
	// node opens next does not know of the snapshot, and would never install it.
	p.node.ship.Abandon(p.spec.Group)
	p.machine.Close()
	p.keeper, p.repair.files = nil, nil
}
