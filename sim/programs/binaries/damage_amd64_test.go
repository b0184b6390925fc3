//go:build linux

package binaries

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestDamageToAProgramIsNoFailure has a script that puts itself on the disk, as the entry points of images do with chown.
func TestDamageToAProgramIsNoFailure(t *testing.T) {
	for change, damages := range map[string]uint64{"chown 5 $0": 0, "echo >> $0": 1} {
		script := filepath.Join(t.TempDir(), "entry")
		if err := os.WriteFile(script, []byte("#!/bin/sh\n"+change+"; sync; exec sleep 9999\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		c := cluster(Program{Traced: true, Args: []string{"/entry"}})
		c.Servers[0].Mounts = []Mount{{At: "/entry", From: script}}
		r := simulate(t, c, 1, 3*time.Second, schedule.Fault{Kind: schedule.LostEnd, AtNs: 1e9, ForNs: 1e8, Nodes: []uint64{1}})
		if !r.Passed || r.Counters["damages"] != damages || (r.Counters["selfStops"] > 0) != (damages > 0) {
			t.Errorf("%s: %v, %v", change, r.Violations, r.Counters)
		}
	}
}

func TestServersThatRunOnceMakeNoMinorityLarger(t *testing.T) {
	c := Cluster{Servers: []Machine{{Once: true}, {Once: true}, {}, {}, {}}, Damage: DamageMinority}
	if most := c.mostDamaged(); most != 1 {
		t.Errorf("%d of the three servers may be damaged", most)
	}
}
