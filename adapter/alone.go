package adapter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/internal/durable"
)

// A node that lists only itself has nobody to ask whether an empty directory means a new cluster.
// Its cluster may have grown, and the node may have lost its disk. The other nodes of that cluster then keep calling
// it as a member, which cannot happen in a cluster that has only ever had one node. So the node listens for a while
// before it begins a cluster, and ends for good if such a call comes, then or later.

const (
	// redialWithin is the longest pause between two calls of a node that is down, before the jitter.
	redialWithin = 250 * time.Millisecond
	// listensFor is how long the only first node waits for a call before it begins a cluster.
	listensFor = 4 * redialWithin
	// aloneEvery is how often a call asks whether the node knows by now if it is alone.
	aloneEvery = 10 * time.Millisecond
)

// metadataGroup is the raft group of a managed cluster's metadata.
const metadataGroup env.GroupID = 1

// beganAlone reports whether this node is the only first node of its cluster.
func (c *Config) beganAlone() bool {
	return slices.Equal(c.FirstNodes, []uint64{c.Node})
}

// maxBackoff returns the value of rpc.Config.MaxBackoff.
func (c *Config) maxBackoff() time.Duration {
	if c.StateTopic == "" && len(c.FirstNodes) != 1 {
		return 0
	}
	return redialWithin
}

// listenForCluster gives the nodes of an existing cluster the time to call a node that would begin one alone.
func (n *Node) listenForCluster(ctx context.Context) error {
	if !n.cfg.beganAlone() {
		return nil
	}
	select {
	case <-time.After(listensFor):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// mayBelongTo reports whether this node may have lost its disk in the cluster with the given id. A node of package
// lockstep has lost that id with its disk, and knows only that lower ids are those of clusters that it has replaced.
func (c *Config) mayBelongTo(cluster uint64) bool {
	return cluster == c.Cluster || (c.StateTopic != "" && cluster > c.Cluster)
}

// knowsAsMember is rpc.Config.Member. It reports whether the cluster in which this node has taken part has the peer.
func (n *Node) knowsAsMember(peer env.NodeID) (known bool) {
	n.loop.Call(func() {
		if s := n.engine.Cluster(); s != nil && !n.engine.Founds() {
			_, known = s.Node(peer)
		}
	})
	return known
}

// screenCall is rpc.Config.Screen. It ends the node if that is alone. It lets the nodes of a cluster pass to which this
// one cannot belong, because the network refuses them.
func (n *Node) screenCall(ctx context.Context, from env.NodeID, cluster uint64) error {
	if !n.cfg.beganAlone() || !n.cfg.mayBelongTo(cluster) {
		return nil
	}
	for {
		var alone, known bool
		if !n.loop.Call(func() { alone, known = isAlone(n.engine, env.NodeID(n.cfg.Node)) }) {
			return ErrStopped
		}
		if alone {
			n.noteClaim(from)
			return errors.New("the node has no data of this cluster, and ends; its error says what to do")
		}
		if known {
			return nil
		}
		select {
		case <-time.After(aloneEvery):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// isAlone reports whether the only first node of a cluster has never had another node in it. That is not known while
// the node starts. A node that was restored or recovered is not alone in this sense: an operator has chosen its
// directory, which may be older than the other nodes.
func isAlone(e *engine.Node, self env.NodeID) (alone, known bool) {
	if e.Founds() {
		return true, true
	}
	if !e.Ready() {
		return false, false
	}
	r := e.Replica(metadataGroup)
	if r == nil || r.Fenced() != nil || e.Cluster() == nil || replica.Takeovers(r.AppliedIndex()) > 0 {
		return false, true
	}
	if members := r.Membership().Members; len(members) != 1 || members[0].ID != r.Self() {
		return false, true
	}
	for other := range e.Cluster().Nodes() {
		if other.ID != self {
			return false, true
		}
	}
	return e.KnowsCluster(), e.KnowsCluster()
}

// noteClaim ends the node, and keeps its directory from being used again, also while the other cluster is down.
func (n *Node) noteClaim(by env.NodeID) {
	n.claimed.Do(func() {
		const text = "Node %d of another cluster has called this node. No node starts in a directory with this file.\n"
		err := durable.WriteFile(n.cfg.claimFile(), fmt.Appendf(nil, text, by), 0o600)
		n.fail(errors.Join(n.cfg.errClaimed(), err))
	})
}

func (c *Config) claimFile() string { return filepath.Join(c.Data, "claimed") }

// isClaimed reports whether noteClaim has marked the data directory.
func (c *Config) isClaimed() bool {
	_, err := os.Stat(c.claimFile())
	return err == nil
}

// giveWay removes a directory that noteClaim has marked, if nothing has ever happened in it, and the node has others to
// ask by now. It returns an error if such a directory stays.
func (c Config) giveWay(ctx context.Context) error {
	if !c.isClaimed() {
		return nil
	}
	id, found := identify(c.Data)
	if !found || len(c.others()) == 0 {
		return c.errClaimed()
	}
	c.Cluster = id.Cluster
	c.FirstNodes = []uint64{c.Node}
	if r, err := c.remains(ctx); err != nil || r.Copies[0].Term != 0 {
		return c.errClaimed()
	}
	if err := os.RemoveAll(c.Data); err != nil {
		return fmt.Errorf("format %s: %w", c.Data, err)
	}
	return nil
}

func (c *Config) errClaimed() error {
	list := "Config.Nodes"
	start := "start the node again"
	if c.StateTopic == "" {
		list = `"nodes"`
		start = `start the node with --auto-format or after "adapter format --replace"`
	}
	return inputf("another cluster expects its node %d at this address, but data directory %s belongs to a cluster of "+
		"this node alone: list all nodes of the other cluster in %s, move the directory away and %s, so that it joins "+
		"them; to keep this cluster instead, stop the other one for good, and delete %s",
		c.Node, c.Data, list, start, c.claimFile())
}
