package engine

import (
	"errors"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// survival is the state of a replica that goes on without the other one of two voters. The file survivor.go in package
// replica says why that is safe.
type survival struct {
	running    bool
	verifiedIn uint64 // the term in which all files were read last
	// refusedIn is the term in which the log had a change of members that was not applied. Only a leader can apply it.
	refusedIn uint64
}

var errSurvives = errors.New("engine: it goes on without the other replica, which is lost")

// outliveReported is called with another node's report that it has lost its replica.
func (p *partition) outliveReported(report replica.Lost) {
	if other, ok := p.replica.Survives(); ok && report.About(other) {
		p.outlive(&report)
	}
}

// outliveRemoved is called regularly, and finds out whether the node of the other voter was removed from the cluster.
func (p *partition) outliveRemoved() {
	if other, ok := p.replica.Survives(); ok && p.node.isGone(other.Node) {
		p.outlive(nil)
	}
}

// outlive starts the task that lets the replica go on alone. The report is nil if the other voter's node was removed.
// The metadata group is left out, because it has two voters only for moments, and no other group could confirm its
// node.
func (p *partition) outlive(report *replica.Lost) {
	n := p.node
	r := p.replica
	if p.survival.running || p.survival.refusedIn == r.Term() || !p.serves() || p.damaged() || !n.rollback.Confirmed() {
		return
	}
	if n.managed != nil {
		if p.placed == nil || p.topic.Deleting {
			return
		}
		report = nil // the leader adds a replica if the node is still a target
	}
	p.survival.running = true
	other, _ := r.Survives()
	// This is not p.task, because the removal of a replica must not wait for a long read.
	n.tasks.Go("survive", func(t *env.Task) {
		if p.survival.verifiedIn != r.Term() && p.verifyFiles(t) {
			p.survival.verifiedIn = r.Term()
		}
		allowed := p.survival.verifiedIn == r.Term() && n.isStillMember(t)
		if now, ok := r.Survives(); !allowed || !ok || now != other || p.damaged() || p.ended || !n.Ready() {
			p.survival.running = false
			return
		}
		p.task("go on alone", func(t *env.Task) {
			err := p.goOnAlone(t, report)
			p.survival.running = false
			if err != nil {
				n.fail(err)
			}
		})
	})
}

// goOnAlone makes the replica the only voter. If it returns an error, the node must stop.
func (p *partition) goOnAlone(t *env.Task, successor *replica.Lost) error {
	r := p.replica
	p.enter(phaseOpening, errSurvives)
	if err := r.Outlive(t, successor); err != nil {
		p.survival.refusedIn = r.Term()
	}
	if p.replica != r || r.Fenced() != nil {
		return nil
	}
	return p.reopen(t)
}

// verifyFiles reads everything from which a replica without a leader would be opened again, and reports whether it got
// to the end. Keeper.Bad then lists the damaged files. Clients wait for this, so the reads are not paced.
func (p *partition) verifyFiles(t *env.Task) bool {
	n := p.node
	r := p.replica
	same := func() bool { return p.replica == r && p.serves() && !p.ended && n.Ready() }
	n.verifying.leaderless.Acquire(t)
	defer n.verifying.leaderless.Release()
	for same() && r.Busy() {
		t.Sleep(n.env.Clock, n.cfg.Tick)
	}
	if !same() {
		return false
	}
	var err error
	if t.AwaitError(r.Checkpoint) != nil { // on a full disk, the newest entries will come from the journal
		if err = n.verifyJournal(t); n.journal.HasDamage() {
			return false
		}
	}
	if err == nil && same() && p.keeper != nil {
		err = p.readFiles(t, func(*env.Task, int64) {})
	}
	if err != nil && !interruptsVerification(err) {
		n.fail(err)
	}
	return err == nil && same()
}

// isStillMember reports whether the controller confirms that this node has not been removed itself. In a static
// cluster, it is always true.
func (n *Node) isStillMember(t *env.Task) bool {
	if n.managed == nil {
		return true
	}
	code := None
	t.Await(func(done func()) {
		n.ClusterBarrier(n.transferTimeout(), func(c Code) {
			code = c
			done()
		})
	})
	return code == None && !n.isGone(n.cfg.Node)
}

// damaged reports whether files of the replica are known to be damaged.
func (p *partition) damaged() bool { return p.keeper != nil && len(p.keeper.Bad()) > 0 }
