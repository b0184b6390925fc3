package memstate_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
)

// digestAfter returns the digest of a new Machine after the entries `before`. The other entries are applied
// while the digest may be under way.
func digestAfter[S memstate.State](t *testing.T, cfg memstate.Config[S], before, meanwhile []machine.Entry) (d machine.Digest) {
	l := fresh(t, 1)
	cfg.Dir = "groups/8"
	m := memstate.New(env.Env{Disk: l.mount, Clock: l}, l.tasks, cfg, l.must)
	l.await(func(done func()) { m.Format(nil, func(err error) { l.must(err); done() }) })
	l.await(func(done func()) { m.Open(func(_ machine.Checkpoint, err error) { l.must(err); done() }) })
	for _, e := range before {
		m.Apply(e)
	}
	l.await(func(done func()) {
		m.Digest(func(got machine.Digest) { d = got; done() })
		for _, e := range meanwhile {
			m.Apply(e)
		}
	})
	return d
}

func checkDigests[S memstate.State](t *testing.T, fresh func() S) {
	t.Helper()
	cfg, h := memstate.Config[S]{New: fresh}, history(60)
	want := digestAfter(t, cfg, h[:30], nil)
	if got := digestAfter(t, cfg, h[:30], h[30:]); got != want || got.Version == 0 {
		t.Errorf("%T: equal states have the digests %x and %x", fresh(), got, want)
	}
	if got := digestAfter(t, cfg, h, nil); got.Version != want.Version || got.Sum == want.Sum {
		t.Errorf("%T: different states have the digests %x and %x", fresh(), got, want)
	}
	if cfg.Version++; digestAfter(t, cfg, h[:30], nil).Version == want.Version {
		t.Errorf("%T: another Config.Version is compared", fresh())
	}
}

// unsimulated has no real fingerprint.
type unsimulated struct{ *tally }

func (unsimulated) Fingerprint() uint64 { return 0 }

func TestDigests(t *testing.T) {
	checkDigests(t, newTally)
	checkDigests(t, func() *gradual { return &gradual{tally: newTally()} })
	checkDigests(t, func() unsimulated { return unsimulated{newTally()} })
	state := &gradual{tally: newTally()}
	l := fresh(t, 1)
	var traced panicCounter
	m := memstate.New(env.Env{Disk: l.mount, Clock: l, Tracer: &traced}, l.tasks, memstate.Config[*gradual]{Dir: "groups/8", New: func() *gradual { return state }}, l.must)
	l.await(func(done func()) { m.Format(nil, func(error) { done() }) })
	l.await(func(done func()) { m.Open(func(machine.Checkpoint, error) { done() }) })
	state.broken = true
	l.await(func(done func()) {
		m.Digest(func(d machine.Digest) {
			if done(); d.Version != 0 {
				t.Errorf("a state that panics has the digest %x", d)
			}
		})
	})
	m.Apply(history(1)[0])
	l.await(func(done func()) { m.Export(func(machine.Result) { done() }) })
	if traced != 2 {
		t.Errorf("%d panics were reported, want those of the digest and the export", traced)
	}
}

type panicCounter int

func (n *panicCounter) Trace(e env.Event) {
	if e.Kind == env.EventPanicked && e.Cause != nil {
		*n++
	}
}
