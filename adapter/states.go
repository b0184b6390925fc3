package adapter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// The files whose names begin with "states" are for the nodes of package lockstep (Config.StateTopic). Their users
// write only a list of addresses, which may get longer. So such a node has to find out the id and the first nodes of
// its cluster: from its directory (states_directory.go), or from the other nodes if the directory is empty (this file).
//
// A cluster that begins empty has the id 1, and a token (states_token.go). One that is restored or recovered begins
// with one node and a higher id (states_found.go), so its nodes refuse those of the cluster that it replaces.

// statesNode is what a node of package lockstep knows beyond its configuration.
type statesNode struct {
	listed  bool     // the node is in the user's list, so it may announce itself
	joins   bool     // other nodes have told it its cluster, so it must never begin that cluster anew
	givenUp []string // addresses of the nodes that this node has left behind in a recovery
	token   clusterToken
}

// givenUpKey is the key of the setting by which a node reports statesNode.givenUp.
const givenUpKey = "the nodes that were given up"

// errOtherBeginning means that a node was formatted for a cluster that never began, because another one exists.
var errOtherBeginning = errors.New("the other nodes have begun a cluster without this one")

// openStates completes the configuration with what the directory says, after it has finished a recovery.
func (c *Config) openStates(ctx context.Context, log *slog.Logger) error {
	c.states.listed = c.isFirstNode()
	if err := c.finishRecovery(ctx, log); err != nil {
		return err
	}
	if err := c.checkRestored(); err != nil {
		return err
	}
	n, err := c.recall(ctx)
	switch {
	case err != nil || n == nil:
		return err
	case n.ReplacedBy != 0:
		return c.errReplaced(n.ReplacedBy)
	}
	if err := c.remember(0); err != nil { // a full disk must not keep the node from starting
		log.Warn("the node cannot write the file that describes it", "reason", err)
	}
	by := c.replacedBy(ctx)
	if by == 0 {
		return nil
	}
	if r, err := c.remains(ctx); err == nil && r.Copies[0].Term == 0 {
		return nil // it has only waited for a cluster, and checkBeginning lets it join
	}
	return errors.Join(c.errReplaced(by), c.remember(by))
}

// peer is a listed node that answers, and is a node of package lockstep. It may belong to any cluster.
type peer struct {
	NodeConfig
	status rpc.NodeStatus
}

// askPeers returns those of the nodes that answer under their numbers before ctx ends.
func (c *Config) askPeers(ctx context.Context, nodes []NodeConfig) []peer {
	all := fromEach(nodes, func(n NodeConfig) peer {
		s, _ := rpc.Status(ctx, n.Address) // after an error, the status has no node
		return peer{n, s}
	})
	return slices.DeleteFunc(all, func(p peer) bool {
		return uint64(p.status.Metadata.Node) != p.ID || p.ID == c.Node || p.setting(stateRules) == ""
	})
}

func (p *peer) setting(key string) string {
	if i := slices.IndexFunc(p.status.Settings, func(s rpc.Setting) bool { return s.Key == key }); i >= 0 {
		return p.status.Settings[i].Value
	}
	return ""
}

// findCluster sets Cluster and FirstNodes of a node without data to those of a cluster that has begun without it, and
// reports whether they have changed. A majority of that cluster must answer. If there are several, it prefers a
// cluster to the one that it has replaced.
func (c *Config) findCluster(ctx context.Context) (changed bool) {
	ctx, cancel := patiently(ctx)
	defer cancel()
	for _, p := range c.askPeers(ctx, c.others()) {
		cluster, first := p.status.Metadata.Cluster, p.setting("firstNodes")
		if !p.status.Begun || cluster < c.Cluster || cluster == c.Cluster && first == idList(c.FirstNodes) {
			continue
		}
		r, err := rpc.Cluster(ctx, p.Address, true, confirmTime)
		// The nodes of one cluster may disagree if the list has got longer under the release 741a8ce1.
		worse := c.states.joins && cluster == c.Cluster && len(r.FirstNodes) >= len(c.FirstNodes)
		if err == nil && r.Err == engine.None && r.State != nil && !worse {
			c.Cluster, c.FirstNodes, c.states.joins, changed = cluster, r.FirstNodes, true, true
		}
	}
	return changed
}

// checkBeginning returns errOtherBeginning if this node, which has not taken part yet, was formatted for the wrong cluster.
func (c Config) checkBeginning(ctx context.Context) error {
	if c.StateTopic != "" && c.findCluster(ctx) {
		return errOtherBeginning
	}
	return nil
}

// checkFirstListed returns an error if the list has got shorter since the directory was formatted. The node then cannot
// ask all first nodes whether the cluster is new.
func (c *Config) checkFirstListed() error {
	for _, id := range c.FirstNodes {
		if c.StateTopic != "" && c.address(id) == "" {
			return inputf("Config.Nodes has no node %d, for which this node has waited since its first start: list all nodes again, "+
				"or remove Config.Dir to begin an empty cluster with the shorter list", id)
		}
	}
	return nil
}

// beganWith reports whether another node with these first nodes is of the same cluster, if its cluster has the same id.
func (c *Config) beganWith(first []uint64) bool {
	return c.StateTopic == "" || idList(first) == idList(c.FirstNodes)
}

// announce does what "adapter node add" would do for this node. If this is not possible yet, it returns the reason.
func (c *Config) announce(ctx context.Context, s *metadata.State) (wait string, err error) {
	me := metadata.RegisterNode{Node: env.NodeID(c.Node), Address: c.address(c.Node)}
	a := Admin{cluster: c.Cluster, statusLimit: statusTimeout}
	for n := range s.Nodes() {
		if n.State != metadata.Gone && n.ID != me.Node && n.Address == me.Address {
			return "", inputf("node %d of the cluster has the address %s, too: keep the order of Config.Nodes, and add new addresses at the end", n.ID, n.Address)
		}
	}
	for _, n := range c.others() {
		a.nodes = append(a.nodes, engine.NodeInfo{ID: env.NodeID(n.ID), Address: n.Address})
	}
	// A listed node that is no member may belong to a cluster that was replaced.
	a.nodes = slices.DeleteFunc(a.nodes, func(n engine.NodeInfo) bool { _, known := s.Node(n.ID); return !known })
	if a.updateNodes(s); len(a.nodes) == 0 {
		return "the cluster has no node yet", nil
	}
	limited, cancel := context.WithTimeout(ctx, adminAttempt)
	defer cancel()
	if _, err := a.Do(limited, me); errors.Is(err, ErrInput) {
		return "", err
	} else if err != nil {
		return fmt.Sprintf("the node cannot announce itself: %v", err), nil
	}
	return "", nil
}

// replacedEvery is how often a node asks whether its cluster was replaced, while it cannot reach one of its peers.
const replacedEvery = time.Second

// replacedBy returns the id of a listed node's cluster if that was restored or recovered in place of this one, or else 0.
// This node must then end, because old nodes that are a majority would serve old states.
//
// The other cluster must name this node's address. So a restore for a trial, on the machine of a stopped node, does no harm.
func (c *Config) replacedBy(ctx context.Context) uint64 {
	ctx, cancel := context.WithTimeout(ctx, askPeers)
	defer cancel()
	own := c.address(c.Node)
	for _, p := range c.askPeers(ctx, c.others()) {
		m := &p.status.Metadata
		named := slices.ContainsFunc(m.Nodes, func(n engine.NodeInfo) bool { return n.Address == own }) ||
			slices.Contains(strings.Fields(p.setting(givenUpKey)), own)
		if m.Cluster > c.Cluster && named {
			return m.Cluster
		}
	}
	return 0
}

func (c *Config) errReplaced(by uint64) error {
	return inputf("data directory %s belongs to cluster %d, which was replaced by cluster %d in a restore or a recovery: "+
		"move the directory away and start the node again, so that it joins the new cluster", c.Data, c.Cluster, by)
}

// tokenEvery is how often a node looks for the token of its cluster, until it has found it.
const tokenEvery = 100 * time.Millisecond

// watchCluster learns the token of the node's cluster, and ends the node when its cluster was replaced.
func (n *Node) watchCluster() {
	c := n.cfg // this goroutine alone writes the note from now on
	every := time.NewTicker(replacedEvery)
	tokens := time.NewTicker(tokenEvery)
	defer every.Stop()
	defer tokens.Stop()
	for dropped := uint64(0); ; {
		select {
		case <-every.C:
		case <-tokens.C:
			if n.learnToken(&c) {
				tokens.Stop()
			}
			continue
		case <-n.ctx.Done():
			return
		}
		before := dropped
		if dropped = n.network.Stats().DroppedDown; dropped == before {
			continue
		}
		begun := false
		if n.loop.Call(func() { begun = n.engine.Begun() }); !begun {
			continue // it has no data, and checkBeginning lets it join
		}
		if by := c.replacedBy(n.ctx); by != 0 {
			n.fail(errors.Join(c.errReplaced(by), c.remember(by)))
			return
		}
	}
}
