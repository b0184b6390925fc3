package scenarios_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// In this schedule, node 3 is elected while its replica of the metadata waits five seconds for a repair.
func TestALeaderWithoutMetadataHandsOver(t *testing.T) {
	var elected int64
	for _, m := range runSaved(t, "testdata/leader-without-metadata.json").Timeline {
		switch {
		case m.Kind != cluster.MarkLeader || m.Group != 2:
		case elected > 0:
			if led := time.Duration(m.AtNs - elected); led > time.Second {
				t.Errorf("node 3 has led for %v", led)
			}
			return
		case m.Node == 3:
			elected = m.AtNs
		}
	}
	t.Error("node 3 was not elected, or has never handed over")
}
