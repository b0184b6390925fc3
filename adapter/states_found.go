package adapter

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/backup"
	"github.com/lockstep-log/lockstep/internal/durable"
)

// Restore is for lockstep.Restore. It makes the empty data directory that of a new cluster, which has the states of
// a backup and only this node.
func Restore(ctx context.Context, c Config, b *backup.Backup) error {
	if occupied(c.Data) || occupied(c.Data+recoveringEnding) {
		return inputf("%s has the data of a node: move the directory away, or choose another one", filepath.Dir(c.Data))
	}
	ctx, err := c.asNode(ctx)
	if err != nil {
		return err
	}
	if p, err := c.runningPeer(ctx, nil); err != nil {
		return err
	} else if p != nil {
		return inputf("node %d runs at %s: stop all nodes of the old cluster first, or list other addresses in Config.Nodes", p.ID, p.Address)
	}
	return c.found(ctx, restoringEnding, b)
}

// checkRestored returns an error if a restore was interrupted. With empty directories, the nodes would begin an empty cluster.
func (c *Config) checkRestored() error {
	if _, err := os.Stat(c.Data + restoringEnding); err == nil && !occupied(c.Data) {
		return inputf("a restore was interrupted: repeat it, or remove %s to start without the backup", c.Data+restoringEnding)
	}
	return nil
}

// occupied reports whether a directory exists and is not empty.
func occupied(dir string) bool {
	names, _ := os.ReadDir(dir) // whoever uses the directory next gets the same error
	return len(names) > 0
}

// runningPeer returns a listed node, or one of `more`, that answers and has data. It returns nil if there is none.
func (c *Config) runningPeer(ctx context.Context, more []engine.NodeInfo) (*peer, error) {
	nodes := c.others()
	for _, n := range more {
		nodes = append(nodes, NodeConfig{ID: uint64(n.ID), Address: n.Address})
	}
	if err := checkAccess(ctx, (&Config{Nodes: nodes}).topology().Nodes); err != nil {
		return nil, err
	}
	limited, cancel := patiently(ctx)
	defer cancel()
	for _, p := range c.askPeers(limited, nodes) {
		if p.status.Begun || p.status.FirstStart == rpc.NotWaiting {
			return &p, nil
		}
	}
	return nil, context.Cause(ctx) // after the end of ctx, no node could answer
}

// found creates the data directory of a new cluster, completely or not at all. A partition without a state in the backup
// gets the first state. The ending is that of the temporary directory.
func (c Config) found(ctx context.Context, ending string, b *backup.Backup) error {
	c.Cluster, c.FirstNodes = newClusterID(b.Cluster), []uint64{c.Node}
	return c.createWhole(ending, func(alone Config) error {
		alone.Nodes = []NodeConfig{{ID: c.Node, Address: c.address(c.Node)}}
		if err := format(alone, engine.FormatFirst); err != nil {
			return err
		}
		err := onDiskUntil(ctx, alone.Data, func(e env.Env, done func(error)) (stop func()) {
			return createStates(e, alone.Engine(), len(b.States), done)
		})
		if err != nil {
			return err
		}
		return onDiskUntil(ctx, alone.Data, func(e env.Env, done func(error)) (stop func()) {
			return engine.Rebase(e, alone.opaque(b.States), b.Term, done)
		})
	})
}

// newClusterID returns an id above that of the cluster to replace. It begins with the time, so that the later of two
// restores of one backup gets the higher id. It fits into the numbers of JavaScript.
func newClusterID(replaced uint64) uint64 {
	const randomBits = 10
	return max(uint64(max(time.Now().UnixMilli(), 0)), replaced>>randomBits+1)<<randomBits | osenv.Entropy{}.Uint64()%(1<<randomBits)
}

// createStates runs the only node of a new cluster until it has the partitions of the states.
func createStates(e env.Env, cfg engine.Config, partitions int, done func(error)) (stop func()) {
	n := engine.Start(e, cfg, engine.Events{Failed: done})
	tasks := new(env.Tasks)
	tasks.Go("create the states", func(t *env.Task) {
		await := func(reached func() bool) {
			for !reached() {
				t.Sleep(e.Clock, 10*time.Millisecond)
			}
		}
		await(func() bool { return n.Ready() && n.Cluster() != nil && len(n.Cluster().Capacity(nil).Active) > 0 })
		var r engine.AdminResponse
		t.Await(func(answered func()) {
			create := metadata.CreateTopic{Name: cfg.StateTopic, Partitions: int32(partitions), Factor: 1}
			n.AskController(create, time.Hour, func(a engine.AdminResponse) { r = a; answered() })
		})
		if r.Err != engine.None {
			n.Kill()
			done(refused(r))
			return
		}
		await(func() bool {
			return !slices.ContainsFunc(n.Metadata([]string{cfg.StateTopic}).Partitions, func(p engine.PartitionStatus) bool { return !n.Leads(p.Group) })
		})
		n.Stop(done)
	})
	return func() { tasks.Stop(); n.Kill() }
}

// recoverStates is Recover for a node of package lockstep. Only the user's program can apply the commands in the
// journal. So this only renames the data directory, and leaves the rest to finishRecovery.
func (c *Config) recoverStates(ctx context.Context, confirm func(engine.Remains) error) error {
	id, found := identify(c.Data)
	switch {
	case !occupied(c.Data) && occupied(c.Data+recoveringEnding):
		return nil
	case !found:
		return inputf("%s has no data of a node: recover on a node that has, or restore a backup", filepath.Dir(c.Data))
	}
	c.Cluster = id.Cluster
	r, err := c.remains(ctx)
	if err != nil {
		return err
	}
	if r.Cluster.Topic(c.StateTopic) == nil {
		return inputf("%s has no states: recover on another node, or restore a backup", filepath.Dir(c.Data))
	}
	if p, err := c.runningPeer(ctx, r.Others); err != nil {
		return err
	} else if p != nil {
		return errAnswers(p.ID)
	}
	if err := confirm(r); err != nil {
		return err
	}
	if err := c.retireRecovering(); err != nil {
		return err
	}
	return rename(c.Data, c.Data+recoveringEnding)
}

// finishRecovery founds a new cluster with the states of the directory that recoverStates has chosen, if there is one.
func (c *Config) finishRecovery(ctx context.Context, log *slog.Logger) error {
	old := *c
	old.Data += recoveringEnding
	id, found := identify(old.Data)
	if made, _ := identify(c.Data); found && occupied(c.Data) && made.Cluster <= id.Cluster {
		// The release 741a8ce1 knows no recovery, and formats the directory. Its empty states must not take the place of the real ones.
		return inputf("recover: the states are in %s, and %s was not made by the recovery, but perhaps by an older program: "+
			"move the second directory away to recover, or the first one to give the recovery up", old.Data, c.Data)
	}
	if found && !occupied(c.Data) {
		old.Cluster = id.Cluster
		b, lost, err := old.salvage(ctx)
		if err != nil {
			return fmt.Errorf("recover: %w", (&Node{cfg: old}).explain(err))
		}
		if err := old.renamed(c.Data).found(ctx, newEnding, b); err != nil {
			return fmt.Errorf("recover: %w", err)
		}
		log.Warn("the node continues alone, as a new cluster; other nodes join it with empty directories",
			"node", c.Node, "oldData", c.Data+recoveredEnding, "lostStates", metadata.Enumerate(lost))
	} else if !occupied(c.Data) && occupied(old.Data) {
		return inputf("recover: the journal in %s cannot be read: recover on another node, or restore a backup", old.Data)
	}
	return c.retireRecovering()
}

func (c Config) renamed(data string) Config {
	c.Data = data
	return c
}

// salvage returns the states in the data directory, and the names of those without a usable copy. It notes the nodes
// that are given up.
func (c *Config) salvage(ctx context.Context) (b *backup.Backup, lost []string, err error) {
	var r engine.Remains
	var states map[env.GroupID][]byte
	err = onDiskUntil(ctx, c.Data, func(e env.Env, done func(error)) (stop func()) {
		return engine.Salvage(e, c.Engine(), func(found engine.Remains, saved map[env.GroupID][]byte, err error) {
			r, states = found, saved
			done(err)
		})
	})
	if err != nil {
		return nil, nil, err
	}
	// What the user has accepted is what a program without the user's type has seen.
	accepted, err := c.remains(ctx)
	if err != nil {
		return nil, nil, err
	}
	b = &backup.Backup{Cluster: c.Cluster}
	for i, one := range r.Copies {
		if was := accepted.Copies[i]; was.Usable != one.Usable || was.Index != one.Index {
			return nil, nil, inputf("this program cannot read %s: %s; start a version of the program that can", one.Name(), one.Problem)
		}
		b.Term = max(b.Term, one.Term)
	}
	for p := range r.Cluster.Partitions(r.Cluster.Topic(c.StateTopic)) {
		b.States = append(b.States, states[p.Group])
	}
	for _, n := range r.Others {
		c.states.givenUp = append(c.states.givenUp, n.Address)
	}
	return b, r.Missing, nil
}

// retireRecovering renames the directory of a recovery that is over, so that the recovery is never repeated.
func (c *Config) retireRecovering() error {
	if _, err := os.Stat(c.Data + recoveringEnding); errors.Is(err, fs.ErrNotExist) || !occupied(c.Data) {
		return nil
	}
	if err := os.RemoveAll(c.Data + recoveredEnding); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return rename(c.Data+recoveringEnding, c.Data+recoveredEnding)
}

// rename renames a directory durably.
func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return inputf("%w; if a disk is mounted there, choose a directory below it", err)
	}
	return durable.SyncDir(filepath.Dir(to))
}
