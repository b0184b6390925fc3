package embedded

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/backup"
	"github.com/lockstep-log/lockstep/internal/durable"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// Backup writes the states that all partitions had at one moment during the call.
func (n *Node[S, C, R]) Backup(ctx context.Context, w io.Writer) error {
	if f, isFile := w.(*os.File); isFile {
		if err := durable.MakeFilePrivate(f); err != nil {
			return fmt.Errorf("lockstep: write the backup: %w", err)
		}
	}
	keys, err := n.PartitionKeys(ctx)
	if err != nil {
		return err
	}
	for hold := firstHold; ; hold = min(2*hold, lastHold) {
		began := time.Now()
		b, err := n.collect(ctx, keys, hold)
		if err != nil {
			return err
		}
		if b != nil {
			if err := writeDurably(b, w); err != nil {
				return fmt.Errorf("lockstep: write the backup: %w", err)
			}
			return nil
		}
		// Commands get at least half of the time, also if no attempt ever succeeds.
		if pause(ctx, time.Since(began)+2*retryPause) != nil {
			return endedWhile(ctx, "the states have changed during each attempt to read them at one moment")
		}
	}
}

// writeDurably writes a backup, and syncs it if w is a regular file.
func writeDurably(b *backup.Backup, w io.Writer) error {
	f, isFile := w.(*os.File)
	if err := b.Write(w); err != nil || !isFile {
		return err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return err
	}
	return f.Sync()
}

// These limit how long commands wait for a backup, in its first attempt and in later ones. They only wait that long if
// saving the states takes that long, or if the node that makes the backup fails.
const (
	firstHold = 2 * time.Second
	lastHold  = time.Minute
)

// settleRounds limits how often an attempt renews its holds while it waits for the states to come to rest.
const settleRounds = 16

// collect returns the states of one moment, or nil if one of them has changed too early.
//
// If each partition has the same index in two reads, and all first reads have ended before any second one begins, all
// had these indexes in between. Holding commands back only makes that likely.
func (n *Node[S, C, R]) collect(ctx context.Context, keys []string, hold time.Duration) (*backup.Backup, error) {
	sameIndex := func(a, b replicated.Answer) bool { return a.Index == b.Index }
	var held []replicated.Answer
	settled := len(keys) == 1
	for round := 0; !settled && round < settleRounds; round++ { // commands that were under way end first
		again, err := n.askAll(ctx, keys, "a hold for a backup", func(e *engine.Node, g env.GroupID, done func(replicated.Answer)) {
			e.Hold(g, hold, func(r engine.ProposeResponse) { done(replicated.Answer{Code: r.Err, Group: g, Index: r.Index}) })
		})
		if err != nil {
			return nil, err
		}
		settled = slices.EqualFunc(held, again, sameIndex)
		held = again
	}
	b := &backup.Backup{Time: time.Now()}
	var cluster atomic.Uint64
	states, err := n.askAll(ctx, keys, "a read of the whole state", func(e *engine.Node, g env.GroupID, done func(replicated.Answer)) {
		term := e.Status(g).LeaderEpoch
		if term <= 0 {
			done(replicated.Answer{Code: engine.LeaderNotAvailable})
			return
		}
		if s := e.Cluster(); s != nil {
			cluster.Store(s.Cluster())
		}
		n.kind.Fetch(e, g, fetchTime, func(a replicated.Answer) {
			a.Term = uint64(term)
			done(a)
		})
	})
	if err != nil || (held != nil && !slices.EqualFunc(held, states, sameIndex)) {
		return nil, err
	}
	b.Cluster = cluster.Load()
	for _, a := range states {
		b.Term = max(b.Term, a.Term)
		b.States = append(b.States, a.Result)
	}
	return b, nil
}

// fetchTime limits one attempt to get a state, which may be large. An attempt also ends if the leader changes.
const fetchTime = 10 * time.Minute

// askAll sends a request that changes nothing to the states of all keys at the same time.
func (n *Node[S, C, R]) askAll(ctx context.Context, keys []string, text string, serve func(*engine.Node, env.GroupID, func(replicated.Answer))) ([]replicated.Answer, error) {
	r := reading(text, func(e *engine.Node, g env.GroupID, _ time.Duration, done func(replicated.Answer)) { serve(e, g, done) })
	answers := make([]replicated.Answer, len(keys))
	errs := make([]error, len(keys))
	var all sync.WaitGroup
	for i, key := range keys {
		all.Go(func() {
			answers[i], errs[i] = n.ask(ctx, key, r)
			errs[i] = cmp.Or(errs[i], answers[i].Err)
		})
	}
	all.Wait()
	return answers, cmp.Or(errs...)
}
