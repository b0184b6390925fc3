package replica

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/ship"
)

// unobtainable makes a replica pause between its attempts to fetch a snapshot of which no node has an intact copy. A
// node fetches only a few snapshots at a time. Attempts without a pause would keep those of all other groups waiting.
type unobtainable struct {
	term     uint64 // of the leader that offers the snapshot
	failures int    // in a row
	until    time.Duration
}

// attemptsInARow is how often a replica tries without a pause. A source may also fail for a moment.
const attemptsInARow = 3

// note records the result of an attempt. If a file is only gone, a newer snapshot will do without it. But other new
// replicas also say that of a file that is damaged at the leader.
func (u *unobtainable) note(err error, term uint64, now time.Duration) {
	if err == nil || term != u.term {
		*u = unobtainable{term: term}
	}
	if errors.Is(err, ship.ErrDamaged) || (errors.Is(err, ship.ErrSources) && !errors.Is(err, ship.ErrGone)) {
		u.failures++
		u.until = now + statusEvery
	}
}

// pauses reports whether the replica ignores an offer of the leader of that term.
func (u *unobtainable) pauses(term uint64, now time.Duration) bool {
	return term == u.term && u.failures >= attemptsInARow && now < u.until
}
