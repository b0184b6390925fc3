package adapter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/durable"
	"github.com/lockstep-log/lockstep/internal/input"
)

// Format prepares the configured data directory for the node. The directory must be empty or absent.
// Starting a node never formats a directory.
//
// If `replace` is not set, the node must be new. Format returns an error that matches ErrInput if
// another node reports that this node has served before. A new node of a managed cluster must have
// been announced to the cluster, unless it is one of the first nodes.
//
// If `replace` is set, Format calls Replace, which returns an error if a process of the node still
// answers.
func Format(ctx context.Context, c Config, replace bool) error {
	if replace {
		_, err := Replace(ctx, c, false)
		return err
	}
	ctx, err := c.asNode(ctx)
	if err != nil {
		return err
	}
	mode, check := engine.FormatFirst, checkNew
	if c.managed() {
		check = checkUnknown
	}
	if c.managed() && !c.isFirstNode() {
		mode, check = engine.FormatJoin, checkAnnounced
	}
	if err := c.checkDialable(); err != nil {
		return err
	}
	if err := checkAccess(ctx, c.topology().Nodes); err != nil {
		return err
	}
	if err := c.checkDefinition(ctx); err != nil {
		return inputf("format: %w", err)
	}
	if err := check(ctx, c); err != nil {
		return err
	}
	return format(c, mode)
}

func format(c Config, mode engine.FormatMode) error {
	if err := c.checkRacks(); err != nil {
		return err
	}
	if err := input.NewDirectory(c.Data); err != nil {
		return inputf("data: %w", err)
	}
	if err := durable.MkdirAll(c.Data); err != nil {
		return inputf("format: %w", err)
	}
	err := onDisk(c.Data, func(e env.Env, done func(error)) {
		if err := checkEmpty(c.Data); err != nil {
			done(err)
			return
		}
		if err := durable.MakePrivate(c.Data); err != nil {
			done(err)
			return
		}
		new(env.Tasks).Go("format", func(t *env.Task) { done(formatNode(t, e, c, mode)) })
	})
	if errors.Is(err, ErrInput) {
		return err
	}
	if errors.Is(err, engine.ErrFormatted) || errors.Is(err, journal.ErrFormatted) {
		return inputf("format: %s: %w", c.Data, err)
	}
	if err != nil {
		return fmt.Errorf("format %s: %w", c.Data, err)
	}
	return nil
}

const (
	// askPeers is how long the machines of the other nodes may take to accept a connection. A machine
	// that is up takes a round trip, whether it accepts or refuses.
	askPeers = time.Second
	// slowPeers is how long a node may take to answer once its machine has accepted the connection. It
	// is long because a node on a busy machine must not be taken for one that is lost: its disk would
	// be replaced, or its cluster founded a second time.
	slowPeers = 20 * time.Second
	// confirmTime is how long a node may take to hear from a majority of the cluster.
	confirmTime = time.Second
)

// patiently returns a context for questions on which it depends whether other nodes count as down.
func patiently(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(rpc.WithConnectLimit(ctx, askPeers), slowPeers)
}

// checkNew returns an error if another node reports that a partition of this node already contains
// records. In that case, the node has probably lost its disk, and the new disk must be formatted as
// a replacement. A partition that has a leader but no records is not an error, because a new
// cluster may elect leaders before its last node is formatted.
func checkNew(ctx context.Context, c Config) error {
	topology := c.topology()
	others := slices.DeleteFunc(topology.Nodes, func(n engine.NodeInfo) bool { return n.ID == env.NodeID(c.Node) })
	for id, s := range upStatus(ctx, others) { //lockstep:unordered any of them will do
		if s.Metadata.Cluster != c.Cluster {
			continue
		}
		for _, p := range s.Metadata.Partitions {
			if p.HighWatermark > 0 && slices.Contains(p.Replicas, env.NodeID(c.Node)) {
				return inputf("format: node %d reports that %s/%d already contains records; if node %d has lost its disk, use --replace",
					id, p.Topic, p.Partition, c.Node)
			}
		}
	}
	return nil
}

// clusterOf asks the other nodes for the state of the managed cluster. It returns nil if none answers.
// If `confirmed` is set, a majority of the cluster has to confirm that the state is current.
func clusterOf(ctx context.Context, c *Config, confirmed bool) *metadata.State {
	limited, cancel := patiently(ctx)
	defer cancel()
	for _, s := range fromEach(c.others(), func(n NodeConfig) *metadata.State {
		if r, err := rpc.Cluster(limited, n.Address, confirmed, confirmTime); err == nil && r.State != nil && r.State.Cluster() == c.Cluster && c.beganWith(r.FirstNodes) {
			return r.State
		}
		return nil
	}) {
		if s != nil {
			return s
		}
	}
	return nil
}

// checkUnknown returns an error if the node has already served the cluster. In that case, the new
// disk replaces one that the node has lost, and must be formatted with --replace.
func checkUnknown(ctx context.Context, c Config) error {
	s := clusterOf(ctx, &c, false)
	if s == nil {
		return nil // no other node answers, so the cluster is probably new
	}
	if n, known := s.Node(env.NodeID(c.Node)); known && n.State != metadata.Gone && n.Disk != 0 {
		return inputf("format: node %d has already served the cluster; if it has lost its disk, use --replace", c.Node)
	}
	return checkNotRemoved(&c, s)
}

// checkNotRemoved refuses to format the disk of a node that was removed from the cluster.
func checkNotRemoved(c *Config, s *metadata.State) error {
	if n, known := s.Node(env.NodeID(c.Node)); known && n.State == metadata.Gone {
		if c.StateTopic != "" {
			return inputf("node %d was removed from the cluster, and its number is never used again: add a new address at the end of Config.Nodes, and set Config.Node to its number", c.Node)
		}
		return inputf("format: node %d was removed from the cluster, and its id is never used again; announce a new one with \"adapter node add\"", c.Node)
	}
	return nil
}

// checkAnnounced returns an error if the node has already served the cluster, or if it was not announced
// to the cluster.
func checkAnnounced(ctx context.Context, c Config) error {
	s := clusterOf(ctx, &c, false)
	if s == nil {
		return inputf("format: node %d is to join a cluster, but none of the other nodes in its configuration answers; start them, or add other nodes to the configuration", c.Node)
	}
	if _, known := s.Node(env.NodeID(c.Node)); !known {
		return inputf("format: the cluster does not expect node %d; announce it with \"adapter node add --id %d %s\"", c.Node, c.Node, c.address(c.Node))
	}
	return checkUnknown(ctx, c)
}

// formatNode formats the data directory, and syncs the directory itself so that the names in it are
// durable.
func formatNode(t *env.Task, e env.Env, c Config, mode engine.FormatMode) error {
	if err := engine.Format(t, e, c.Engine(), mode); err != nil {
		return err
	}
	return t.SyncDir(e.Disk, ".")
}

func checkEmpty(dir string) error {
	names, err := os.ReadDir(dir)
	if err != nil {
		return inputf("format: %w", err)
	}
	if len(names) > 0 {
		return inputf("format: %s is not empty (it contains %s): it may be formatted already; choose or make an empty directory", dir, names[0].Name())
	}
	return nil
}
