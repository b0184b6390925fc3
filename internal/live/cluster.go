// Package live starts clusters on this machine: for tests, for benchmarks, and for programs that disturb nodes. The
// nodes of a cluster run either in this process or each in its own.
//
//	c, err := live.New(dir, program, 3) // now c[i].Config may be changed
//	defer c.Kill()
//	err = c.Start(ctx)
package live

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/freeport"
)

// Cluster is a cluster whose nodes run on this machine.
type Cluster []*Node

// New returns a managed cluster with the given number of nodes. Their data will be in dir, an absolute path, and they
// listen on free loopback ports. Program is the command adapter, which runs each node in its own process. If it is
// empty, the nodes run in this process.
func New(dir, program string, nodes int) (c Cluster, err error) {
	free, err := freeport.Addresses(2 * nodes)
	if err != nil {
		return nil, err
	}
	var members []adapter.NodeConfig
	var ids []uint64
	for i := range nodes {
		ids = append(ids, uint64(i)+1)
		members = append(members, adapter.NodeConfig{ID: ids[i], Address: free[i]})
	}
	for i, id := range ids {
		c = append(c, &Node{Dir: dir, Program: program, Config: adapter.Config{
			Cluster: 7, Node: id, Data: filepath.Join(dir, fmt.Sprintf("node-%d", id)), Listen: free[i], Kafka: free[nodes+i],
			Log: "warn", Nodes: members, FirstNodes: ids,
		}})
	}
	return c, nil
}

// Static makes c a static cluster with these topics. It must be called before Start.
func (c Cluster) Static(topics ...adapter.TopicConfig) {
	for _, n := range c {
		n.Config.FirstNodes, n.Config.Topics = nil, slices.Clone(topics)
	}
}

// Start starts all nodes. It first formats those that have no configuration file yet.
func (c Cluster) Start(ctx context.Context) error {
	for _, n := range c {
		if _, err := os.Stat(n.File()); err == nil {
			continue
		}
		if err := n.Format(ctx); err != nil {
			return err
		}
	}
	started := make(chan error)
	for _, n := range c { // at the same time, because a node with Kafka clients waits for the others
		go func() { started <- n.Start(ctx) }()
	}
	var failed error
	for range c {
		failed = errors.Join(failed, <-started)
	}
	return failed
}

// Kill kills all nodes that run.
func (c Cluster) Kill() {
	for _, n := range c {
		n.Kill()
	}
}

// Servers returns the addresses at which this project's own clients reach the nodes.
func (c Cluster) Servers() (all []string) {
	for _, n := range c {
		all = append(all, n.Config.Listen)
	}
	return all
}

// Kafka returns the addresses for Kafka clients.
func (c Cluster) Kafka() (all []string) {
	for _, n := range c {
		all = append(all, n.Config.Kafka)
	}
	return all
}

// patience is how long a cluster may take to reach a state. On a busy machine, a step that normally takes milliseconds
// may take minutes.
const patience = 5 * time.Minute

// await repeats a request until it reports that the cluster has reached a state.
func (c Cluster) await(ctx context.Context, what string, reached func(context.Context) (bool, error)) error {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		done, err := reached(limited)
		if done {
			return nil
		}
		select {
		case <-time.After(25 * time.Millisecond):
		case <-limited.Done():
			return fmt.Errorf("waiting until %s: %w\n%s", what, errors.Join(context.Cause(limited), err), c.Output())
		}
	}
}

// AwaitWhole waits until the cluster is Whole.
func (c Cluster) AwaitWhole(ctx context.Context) error {
	return c.await(ctx, "all replicas are in sync", func(ctx context.Context) (bool, error) {
		s, err := adapter.AskStatus(ctx, c.Servers())
		return err == nil && Whole(&s), err
	})
}

// Whole reports whether all nodes are ready, and all partitions have a leader and only intact replicas that are in
// sync. A cluster without partitions is not whole.
func Whole(s *adapter.Status) bool {
	return len(s.Partitions) > 0 &&
		!slices.ContainsFunc(s.Nodes, func(n adapter.NodeStatus) bool { return !n.Ready || n.Full }) &&
		!slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool {
			return p.Leader == 0 || len(p.ISR) != len(p.Replicas) || len(p.Held) != len(p.Replicas) ||
				slices.ContainsFunc(p.Held, func(r adapter.ReplicaStatus) bool { return !r.Whole() })
		})
}

// Admin waits until all nodes of a managed cluster are active, so that topics can use them. It returns a client that
// administers the cluster.
func (c Cluster) Admin(ctx context.Context) (*adapter.Admin, error) {
	var admin *adapter.Admin
	err := c.await(ctx, "a node answers", func(ctx context.Context) (answers bool, err error) {
		admin, err = adapter.NewAdmin(ctx, c.Servers()) // a node in its own process may not listen yet
		return err == nil, err
	})
	if err != nil {
		return nil, err
	}
	return admin, c.await(ctx, "all nodes are active", func(ctx context.Context) (bool, error) {
		s, err := admin.Cluster(ctx)
		if err != nil {
			return false, err
		}
		active := 0
		for n := range s.Nodes() {
			if n.State == metadata.Active {
				active++
			}
		}
		return active == len(c), nil
	})
}

// Output returns the end of what the process of each node has printed.
func (c Cluster) Output() string {
	var all strings.Builder
	for _, n := range c {
		if text, err := os.ReadFile(n.log()); err == nil {
			fmt.Fprintf(&all, "node %d: %s\n", n.Config.Node, strings.TrimSpace(string(text[max(len(text)-4<<10, 0):])))
		}
	}
	return all.String()
}
