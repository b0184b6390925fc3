package scenarios

import (
	"testing"

	"github.com/lockstep-log/lockstep/sim/cluster"
)

// BenchmarkMixed runs the first 30 seeds of mixed, as a worker of a sweep does. It is for profiles.
func BenchmarkMixed(b *testing.B) {
	sc := mixed()
	for b.Loop() {
		for seed := range uint64(30) {
			if _, err := Run(sc, sc.Schedule(seed+1), cluster.Options{}); err != nil {
				b.Fatal(err)
			}
		}
	}
}
