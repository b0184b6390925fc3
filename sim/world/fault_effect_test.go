package world

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// TestAFaultWithoutEffectIsNotCounted has a single server without files, which only hears from a client.
func TestAFaultWithoutEffectIsNotCounted(t *testing.T) {
	felt := []string{schedule.Partition, schedule.Flap, schedule.OneWay, schedule.Clog, schedule.Degrade}
	for _, kind := range slices.Sorted(maps.Keys(gauges)) {
		for _, clients := range []bool{false, true} {
			f := schedule.Fault{Kind: kind, AtNs: 1e9, ForNs: 1e9, Nodes: []uint64{1}, Clients: clients}
			if draw := schedule.KindOf(kind).Draw; draw != nil {
				draw(&f, sim.NewRand(1, "test", 0))
			}
			f.Direction = schedule.DirectionIn
			s := schedule.Draw(1, 1, 1, 3*time.Second, nil)
			s.Faults = []schedule.Fault{f}
			r, err := Func(func(w *World) Guest {
				w.Scheduler.After(1001*time.Millisecond, func() { w.Net.Transfer(ClientAddr(0), 1, 10, func() {}) })
				return idle{}
			})(s, runs.Options{})
			if err != nil {
				t.Fatal(err)
			}
			want := kind == schedule.ClientCut || (clients && slices.Contains(felt, kind))
			if (r.Faults[kind] == 1) != want || strings.Contains(strings.Join(r.Missed, ""), "had no effect") == want {
				t.Errorf("%s, clients %v: counted %v, missed %q", kind, clients, r.Faults, r.Missed)
			}
		}
	}
}
