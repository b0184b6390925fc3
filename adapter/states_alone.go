package adapter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// A node of package lockstep that lists only itself has nobody to ask whether an empty directory means a new cluster.
// Its cluster may have grown, and the node may have lost its disk. But the nodes of that cluster keep calling it, and
// nobody has a reason to call a cluster that has never had a second node. So the node listens for a while before it
// begins a cluster, and ends for good if such a call comes, then or later.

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

// claimedError means that a node of another cluster takes this node, which is alone, for one of its own.
type claimedError struct{ by uint64 }

func (e claimedError) Error() string {
	return fmt.Sprintf("node %d of another cluster has called", e.by)
}

// beganAlone reports whether this is a node of package lockstep, and the only first node of its cluster.
func (c *Config) beganAlone() bool {
	return c.StateTopic != "" && slices.Equal(c.FirstNodes, []uint64{c.Node})
}

// maxBackoff returns the value of rpc.Config.MaxBackoff.
func (c *Config) maxBackoff() time.Duration {
	if c.StateTopic == "" {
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

// screenCall is rpc.Config.Screen. It ends the node if that is alone. It lets the nodes of a cluster pass that this one
// has replaced, because the network refuses them, and they have to end.
func (n *Node) screenCall(ctx context.Context, from env.NodeID, cluster uint64) error {
	if !n.cfg.beganAlone() || cluster < n.cfg.Cluster {
		return nil
	}
	for {
		var alone, known bool
		if !n.loop.Call(func() { alone, known = isAlone(n.engine, env.NodeID(n.cfg.Node)) }) {
			return ErrStopped
		}
		if alone {
			n.fail(claimedError{uint64(from)})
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
// the node recovers.
func isAlone(e *engine.Node, self env.NodeID) (alone, known bool) {
	if e.Founds() {
		return true, true
	}
	if !e.Ready() {
		return false, false
	}
	r := e.Replica(metadataGroup)
	if r == nil || r.Fenced() != nil || e.Cluster() == nil {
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

// noteClaim is called when the node has ended with a claimedError. It keeps the directory from being used again, also
// while the other cluster is down.
func (c *Config) noteClaim(by uint64) error {
	if n := readNote(c.Data); n != nil {
		c.states.token = n.Token
	}
	c.states.claimedBy = by
	return errors.Join(c.errClaimed(by), c.remember(0))
}

// giveWay is called for a directory that noteClaim has marked. If nothing has ever happened in it, and the node has
// others to ask by now, giveWay removes it. Otherwise it returns an error.
func (c *Config) giveWay(ctx context.Context, by uint64) error {
	if r, err := c.remains(ctx); err != nil || r.Copies[0].Term != 0 || len(c.others()) == 0 {
		return c.errClaimed(by)
	}
	if err := os.RemoveAll(c.Data); err != nil {
		return fmt.Errorf("format %s: %w", c.Data, err)
	}
	return nil
}

func (c *Config) errClaimed(by uint64) error {
	return inputf("node %d of another cluster expects its node %d at this address, but data directory %s belongs to a "+
		"cluster of this node alone: list all nodes of the other cluster in Config.Nodes, move the directory away and "+
		"start the node again, so that it joins them; to keep this cluster instead, stop the other one for good, and "+
		"delete claimedBy from %s", by, c.Node, c.Data, c.Data+noteEnding)
}
