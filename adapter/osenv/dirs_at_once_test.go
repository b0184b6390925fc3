package osenv_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/env"
)

// TestOperationsOnDirectoriesActAsIfInOrder requests random operations all at once, and compares their results and
// the names of the open files with those of one operation after the other.
func TestOperationsOnDirectoriesActAsIfInOrder(t *testing.T) {
	const operations = 200
	names := []string{"a", "b", "a/x", "a/y", "b/x", "b/y", "a/x/z", "b/x/z"}
	run := func(seed uint64, atOnce int) (results []string) {
		random := rand.New(rand.NewPCG(seed, 0))
		osenv.OnDisk(t, t.TempDir(), func(task *env.Task, d *osenv.Disk) {
			var open []env.File
			_ = task.Each(operations, atOnce, func(task *env.Task, i int) (err error) {
				name, other := names[random.IntN(len(names))], names[random.IntN(len(names))]
				var listed []string
				switch random.IntN(8) {
				case 0:
					err = task.Mkdir(d, name)
				case 1, 2:
					var f env.File
					if f, err = task.Open(d, name, env.OpenCreate); err == nil {
						open = append(open, f)
					}
				case 3, 4:
					err = task.Remove(d, name)
				case 5, 6:
					err = task.Rename(d, name, other)
				default:
					listed, err = task.List(d, name)
				}
				results = append(results, fmt.Sprint(i, listed, err == nil))
				return nil
			})
			for _, f := range open {
				results = append(results, f.Name())
			}
		})
		return results
	}
	for seed := range uint64(10) {
		if got, want := run(seed, operations), run(seed, 1); !slices.Equal(got, want) {
			t.Errorf("seed %d:\n got %q\nwant %q", seed, got, want)
		}
	}
}
