package lockstep_test

import (
	"fmt"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// TestPartitions checks that each key keeps its state when the node starts again, and that the keys are
// spread over all states.
func TestPartitions(t *testing.T) {
	ctx := limited(t)
	cfg := local(t, 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Partitions = "", []string{livetest.Address(t)}, 4
	const keys = 40
	for start := range 2 {
		n, err := lockstep.Start(ctx, cfg, newNotes)
		if err != nil {
			t.Fatal(err)
		}
		states := map[string]int{}
		for i := range keys {
			key := fmt.Sprint("key ", i)
			if start == 0 {
				if _, err := n.Propose(ctx, key, note{Key: key}); err != nil {
					t.Fatal(err)
				}
			}
			if err := n.Read(ctx, key, func(s *notes) error {
				if _, found := s.texts[key]; !found {
					return fmt.Errorf("%s is not in its state", key)
				}
				if start == 1 {
					states[fmt.Sprint(s.texts)] = len(s.texts)
				}
				return nil
			}); err != nil {
				t.Error(err)
			}
		}
		total := 0
		for _, size := range states {
			total += size
		}
		if start == 1 && (len(states) != cfg.Partitions || total != keys) {
			t.Errorf("%d keys in %d states", total, len(states))
		}
		if err := n.Stop(ctx); err != nil {
			t.Error(err)
		}
	}
}
