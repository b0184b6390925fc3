package ship

import (
	"fmt"
	"io"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Staged is a snapshot, or the file of a repair, that is complete on this disk: its files are
// verified and durable, and so are their names. It implements machine.Giver. Files that the state
// machine already had are not part of it.
//
// The Staged becomes void when a later call of Stage, Fetch, Leave or Discard uses the same files.
// A snapshot also becomes void when Abandon is called. After that, ReadAt and Give fail with
// ErrSuperseded.
type Staged struct {
	Manifest machine.Manifest
	Bytes    int64 // length of all staged files; files that the state machine already had are not staged
	// Resumed is how many bytes of the files did not have to be fetched. They were staged already by an
	// earlier process or for an older snapshot, or they were copied from shorter versions of
	// files that the state machine had.
	Resumed int64

	s     *Ship
	group env.GroupID
	at    place
	keep  machine.StateMachine
	kept  []bool // for each file of the manifest: whether the state machine had it
	total int64  // length of all files of the manifest
	void  bool
}

// Complete reports whether all files of the snapshot are still there. Files that the state machine
// already had were not fetched. If the state machine has deleted one of them since, or has found it
// damaged, Complete returns false. The caller must then call Stage again to fetch the file.
func (g *Staged) Complete() bool {
	keeper, keeps := g.keep.(machine.Keeper)
	if !keeps || !slices.Contains(g.kept, true) {
		return true
	}
	for i, claims := range keeper.Keeps(g.Manifest) {
		if g.kept[i] && !claims {
			return false
		}
	}
	return true
}

var _ machine.Giver = (*Staged)(nil)

// ReadAt implements machine.Source.
func (g *Staged) ReadAt(file string, off int64, n int, done func([]byte, error)) {
	g.s.tasks.Go("ship read", func(t *env.Task) {
		b, err := g.read(t, file, off, n)
		if !g.s.closed {
			done(b, err)
		}
	})
}

func (g *Staged) read(t *env.Task, file string, off int64, n int) ([]byte, error) {
	if g.void {
		return nil, ErrSuperseded
	}
	f, err := t.Open(g.s.env.Disk, g.at.whole(file), env.OpenExisting)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b := make([]byte, n)
	got, err := t.ReadAt(f, b, off)
	if got == n {
		return b, nil
	}
	if err == nil {
		err = io.ErrUnexpectedEOF
	}
	return nil, fmt.Errorf("ship: %s at %d: %w", file, off, err)
}

// Verified reports whether the file that Give would move was found to have the length and checksum of f.
func (g *Staged) Verified(f machine.FileInfo) bool {
	return !g.void && g.s.registry.has(g.at.whole(f.Name), f)
}

// Give implements machine.Giver.
func (g *Staged) Give(file, to string, done func(error)) {
	if g.void {
		g.s.env.Clock.Post(func() { done(ErrSuperseded) })
		return
	}
	g.s.registry.give(g.at.whole(file), to, done)
}

// Discard removes all staged files that Give has not moved, including any that earlier transfers have
// left in the same place. The function `done` may be nil. The removal need not be durable, because a
// later transfer verifies or removes the files that it finds.
func (g *Staged) Discard(done func(error)) {
	if done == nil {
		done = func(error) {}
	}
	if g.void {
		g.s.env.Clock.Post(func() { done(nil) })
		return
	}
	g.s.startClearing(&transfer{s: g.s, at: g.at, clearOnly: true}, done)
}
