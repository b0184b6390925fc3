package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
)

// muteFor is a network that drops what a node sends for some time after the faults have ended.
type muteFor struct {
	env.Network
	c     *Cluster
	lasts time.Duration
}

func (m muteFor) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if !m.c.Healed() || time.Duration(m.c.Now()-m.c.HealedNs()) > m.lasts {
		m.Network.Send(to, lane, pieces...)
	}
}

func TestTheOvertimeTellsLateFromStuck(t *testing.T) {
	wanted := map[time.Duration]string{20 * time.Second: "timely-recovery", 40 * time.Second: checker.Convergence}
	for lasts, want := range wanted {
		s := Defaults(1)
		s.DurationNs = int64(time.Second)
		s.HealNs = int64(3 * time.Second)
		c := newCluster(s, Options{})
		c.options.network = func(_ env.NodeID, n env.Network) env.Network { return muteFor{n, c, lasts} }
		restore := c.world.Enter()
		c.world.Run()
		r := c.result()
		restore()
		stuck := slices.ContainsFunc(r.Violations, func(v checker.Violation) bool {
			return v.Oracle == checker.Convergence
		})
		late := slices.ContainsFunc(r.Violations, func(v checker.Violation) bool {
			return v.Oracle == "timely-recovery"
		})
		if stuck == late || stuck != (want == checker.Convergence) {
			t.Errorf("mute for %v: want %s, got %v", lasts, want, r.Violations)
		}
		if judged := r.HistoryChecked[checker.LostWrite] > 0; judged != late {
			t.Errorf("mute for %v: the clients' history was judged: %v", lasts, judged)
		}
	}
}
