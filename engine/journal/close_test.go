package journal_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/journal"
)

// TestCloseAtAnyTime calls Close while the journal writes, begins the next file, runs callbacks,
// waits on a full disk, or handles a failure. Each call must run its callback exactly once. The
// journal panics if it changes its phase in a way that phase.valid forbids, so the test also shows
// that phase.valid allows all changes that happen.
func TestCloseAtAnyTime(t *testing.T) {
	for seed := range uint64(envtest.Cases(400, 6000)) {
		rng := rand.New(rand.NewPCG(seed, 9))
		cfg := smallConfig()
		cfg.Spares = 1 + rng.IntN(2)
		n := newNode(t, seed, cfg, 3)
		full, broken, ops := rng.IntN(3) == 0, rng.IntN(4) == 0, rng.IntN(200)
		n.fault = func(op, _ string) error {
			ops--
			switch {
			case full && ops < 0 && ops > -40 && (op == "write" || op == "open"):
				return env.ErrNoSpace
			case broken && ops == 0:
				return env.ErrIO
			}
			return nil
		}
		if _, err := n.tryOpen(); err != nil {
			continue
		}
		called, answered := 0, 0
		closeNow := func() { called++; n.j.Close(func(error) { answered++ }) }
		maybeClose := func() {
			if rng.IntN(20) == 0 {
				closeNow()
			}
		}
		for range rng.IntN(60) {
			n.work(rng, env.GroupID(1+rng.IntN(3)), maybeClose)
			for range rng.IntN(8) {
				n.step()
			}
		}
		closeNow()
		n.settle()
		if answered != called {
			t.Fatalf("seed %d: Close was called %d times and answered %d times; failed: %v", seed, called, answered, n.failed)
		}
	}
}

// work calls a random method of the journal for group g.
func (n *node) work(rng *rand.Rand, g env.GroupID, done func()) {
	v := n.j.View(g)
	last, _ := v.LastIndex()
	term := n.j.Group(g).HardState.Term + 1
	switch rng.IntN(10) {
	case 0:
		n.takes(1 << 20)
	case 1:
		if rng.IntN(6) == 0 {
			n.j.Fence(g, errors.New("fenced by the test"))
		}
	case 2:
		_ = n.j.Regroup(nil, nil, done)
	case 3:
		n.j.Drained(g, func() {
			if now, _ := v.LastIndex(); now == last && last > 0 {
				at, _ := v.Term(last)
				v.SetApplied(last)
				n.j.Checkpointed(g, last, last, at)
			}
		})
	case 4:
		n.tasks.Go("scrub", func(t *env.Task) { _ = n.j.Scrub(t, nil, func(journal.Damage) {}) })
	default:
		entries := span(last+1, last+uint64(1+rng.IntN(4)), term, string(make([]byte, rng.IntN(3000))))
		n.j.Append(g, journal.HardState{Term: term, Commit: last}, entries, done)
	}
}
