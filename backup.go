package lockstep

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/backup"
	"github.com/lockstep-log/lockstep/internal/replicated"
	"github.com/lockstep-log/lockstep/internal/shell"
)

// Backup writes the states of all partitions to w, for [Restore]. They are the states of one moment during the
// call, with the ids that ProposeOnce remembers and the version of their rules. It works on every node, as long as
// the cluster has a majority.
//
// Commands wait while the leaders save their states, but not for w. The node keeps all encoded states in memory until
// they are written. If Backup returns an error, Restore refuses what it has written.
//
// If w is an [os.File], Backup first takes all access to it from other users, and syncs it in the end. Create a
// file that is behind another writer with the mode 0600, and sync it yourself.
func (n *Node[S, C, R]) Backup(ctx context.Context, w io.Writer) error {
	return n.inner.Backup(ctx, w)
}

// Restore prepares a new cluster with the states that [Node.Backup] has written. Call it for node 1, and then start
// all nodes with [Start]. The others need empty directories, and get their copies from node 1. Until then, node 1
// has the only copy. The nodes may have other addresses than before, and there may be more or fewer of them.
//
// Restore changes nothing if the backup is damaged, if the type S cannot read it, if Config.Dir has the data of a node,
// or if one of the other nodes runs with data. Nodes of the old cluster never take part in the new one.
func Restore[S State[C, R], C, R any](ctx context.Context, cfg Config, from io.Reader, newState func() S) error {
	if err := restore(ctx, &cfg, from, newState); err != nil {
		return fmt.Errorf("lockstep: restore: %w", err)
	}
	return nil
}

func restore[S State[C, R], C, R any](ctx context.Context, cfg *Config, from io.Reader, newState func() S) error {
	kind, err := replicated.NewKind(newState, cfg.Version)
	if err != nil {
		return err
	}
	c, err := cfg.checked()
	if err != nil {
		return err
	}
	if cfg.Node != 1 {
		return fmt.Errorf("Config.Node is %d; call Restore only for node 1, and start the others with empty directories", cfg.Node)
	}
	b, err := backup.Read(from)
	if err != nil {
		return err
	}
	if partitions := max(cfg.Partitions, 1); partitions != len(b.States) {
		return fmt.Errorf("Config.Partitions is %d, and the backup has %d; this number cannot be changed", partitions, len(b.States))
	}
	for i, saved := range b.States {
		if _, err := kind.Load(saved); err != nil {
			return fmt.Errorf("this program cannot read state %d: %w", i, err)
		}
	}
	c.NewMachine = kind.NewMachine
	return adapter.Restore(ctx, c, b)
}

// Recover is the last resort after a majority of the nodes was lost for good. It lets the stopped node of cfg continue
// alone at its next [Start], and gives up all others. Commands that only they had are lost, although they were
// acknowledged. The result is a new cluster, as after [Restore]: the other nodes join it with empty directories, and
// never with their old ones.
//
// Recover changes nothing if another node runs with data, if this one works without the others, or if it lacks a
// whole copy of a state. The command "adapter recover" does the same. It also shows what a node has, and can accept
// incomplete copies.
func Recover(ctx context.Context, cfg Config) error {
	c, err := cfg.checked()
	if err == nil {
		err = adapter.Recover(ctx, c, func(r engine.Remains) error {
			if lacks := r.Lacks(); len(lacks) > 0 {
				return fmt.Errorf("this node has no whole copy of %s; look for a better node with \"adapter recover --dir %s\", which can also accept the loss",
					metadata.Enumerate(lacks), shell.Quote(cfg.Dir))
			}
			if r.Stands() {
				return errors.New("this node works without the others, so it needs no recovery; start it")
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("lockstep: %w", err)
	}
	return nil
}
