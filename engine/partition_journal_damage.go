package engine

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// journalDamaged is called when the journal cannot read entries of the replica. Usually the replica is then replaced.
// But a group of one or two voters cannot elect a leader without it. If it only needed the entries for a follower, it
// has applied them, and goes on. The journal gives up the damaged file after a checkpoint, and the follower gets a
// snapshot.
func (p *partition) journalDamaged(err error) {
	n := p.node
	r := p.replica
	g := p.spec.Group
	voters := slices.DeleteFunc(slices.Clone(r.Membership().Members), func(m membership.Member) bool {
		return m.Learner
	})
	if !p.serves() || len(voters) > fewVoters || n.journal.View(g).Damage() != err { //nolint:errorlint // the same one
		r.Fence(err)
		return
	}
	first := n.journal.Group(g).First
	n.tasks.Go("give up damaged entries", func(t *env.Task) {
		same := func() bool { return p.replica == r && p.serves() && !p.ended && n.Ready() }
		failed := n.verifyJournal(t)
		for failed == nil && same() && n.journal.HasDamage() {
			t.Sleep(n.env.Clock, n.cfg.Tick)
		}
		switch {
		case failed != nil && !interruptsVerification(failed):
			n.fail(failed)
		case failed != nil || !same():
		case n.journal.Group(g).First > first:
			n.journal.View(g).ForgetDamage()
		default: // the scrub has found nothing, so the entries stay
			r.Fence(err)
		}
	})
}
