package replica

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/engine/ship"
)

func TestAReplicaPausesUnlessANewerSnapshotWouldHelp(t *testing.T) {
	for name, c := range map[string]struct {
		err    error
		pauses bool
	}{
		"no node answers":                  {ship.ErrSources, true},
		"the file was deleted":             {errors.Join(ship.ErrSources, ship.ErrGone), false},
		"the only copy is damaged":         {errors.Join(ship.ErrSources, ship.ErrDamaged), true},
		"and another new replica has none": {errors.Join(ship.ErrSources, ship.ErrDamaged, ship.ErrGone), true},
	} {
		var u unobtainable
		for range attemptsInARow {
			u.note(c.err, 1, 0)
		}
		if got := u.pauses(1, 0); got != c.pauses {
			t.Errorf("%s: the replica pauses: %t", name, got)
		}
	}
}
