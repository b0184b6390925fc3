package engine

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/direct"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// survey finds out what is left of a log that has lost records, so that an operator can decide about its recovery.
func (u *unreplicated) survey(t *env.Task) {
	n := u.p.node
	for !u.p.ended {
		remains, err := u.newLog().Survey(t)
		if !errors.Is(err, wal.ErrUnread) && !errors.Is(err, env.ErrIO) {
			u.remains = remains
			return
		}
		t.Sleep(n.env.Clock, n.diskRetry())
	}
}

// fencedCopy describes what a recovery would keep. The result is false unless the partition waits for one.
func (u *unreplicated) fencedCopy() (Copy, bool) {
	r := u.remains
	if r == nil || u.p.ended {
		return Copy{}, false
	}
	c := Copy{Group: u.p.spec.Group, Node: u.p.node.cfg.Node, Start: r.Start, End: r.End}
	c.Last = uint64(r.End - r.Start) // the log has no entries, so its offsets count
	return c, true
}

// rescue is RecoverPartition for an unreplicated partition.
func (u *unreplicated) rescue(planned *Copy, done func(error)) {
	p := u.p
	c, ok := u.fencedCopy()
	if !ok || !p.node.Ready() || c.Node != planned.Node || c.Start != planned.Start || c.End != planned.End {
		done(ErrPlanOutdated)
		return
	}
	accepted := u.remains
	p.build(0)
	p.task("recover", func(t *env.Task) {
		err := u.log.Mend(t, accepted)
		switch {
		case p.ended, errors.Is(err, wal.ErrStopped):
			done(ErrPlanOutdated)
			return
		case errors.Is(err, direct.ErrChanged):
			err = fmt.Errorf("%w: %w", ErrPlanOutdated, err)
		case err != nil && !direct.ConcernsOnlyLog(err) && !errors.Is(err, env.ErrNoSpace):
			done(err)
			p.node.fail(fmt.Errorf("engine: recover unreplicated group %d: %w", p.spec.Group, err))
			return
		}
		p.build(0)
		failed := p.start(t)
		done(cmp.Or(err, failed, p.why))
		if failed != nil {
			p.node.fail(failed)
		}
	})
}
