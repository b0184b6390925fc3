package adapter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine/env"
)

// errLostDisk means that a node was formatted as a new one, but has served the cluster before.
var errLostDisk = errors.New("the cluster knows the node with another disk")

// others returns all nodes of the configuration except this node.
func (c *Config) others() []NodeConfig {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n NodeConfig) bool { return n.ID == c.Node })
}

// confirmFirstStart checks that a node with an empty directory is new, and has not lost its disk.
func (n *Node) confirmFirstStart() error {
	founds := false
	n.loop.Call(func() { founds = n.engine.Founds() })
	if !founds {
		return n.cfg.checkBeginning(n.ctx) // the node joins or replaces a lost disk, so it has no vote yet
	}
	return n.awaitFirstNodes(n.ctx)
}

// progress returns what the node's status says about its first start.
//
// A node that takes part in its cluster counts as new until it has met a leader. Otherwise the other first nodes
// would wait for ever if they were interrupted before their first vote: they are a majority, and they look new.
func (n *Node) progress() rpc.FirstStart {
	progress := rpc.FirstStart(n.firstStart.Load())
	if progress == rpc.NotWaiting && n.cfg.managed() {
		n.loop.Call(func() {
			if n.engine.Unused() {
				progress = rpc.Waiting
			}
		})
	}
	return progress
}

// awaitFirstNodes is called if this node has an empty log and may vote. It returns when the node can
// safely take part in its cluster.
//
// An empty directory looks the same on a new node and on one that has lost its disk. A node that has
// lost its disk must not vote as if it were new, because it may have acknowledged records or voted
// before. If a majority of the cluster answers, the state of the cluster says whether this node is new.
// Otherwise, either the cluster is new or a majority is down. The cluster is new only if all first nodes
// are new. So each first node waits until all other first nodes are waiting, too, and then reports
// rpc.AllWaiting in its status. It takes part in the cluster once each other first node also reports
// rpc.AllWaiting, or one of them already takes part.
func (n *Node) awaitFirstNodes(ctx context.Context) error {
	defer n.firstStart.Store(uint32(rpc.NotWaiting))
	defer n.firstNodes.Store(nil)
	n.firstStart.Store(uint32(rpc.Waiting))
	if err := n.listenForCluster(ctx); err != nil {
		return err
	}
	for logged := ""; ; {
		if s := clusterOf(ctx, &n.cfg, true); s != nil {
			if me, known := s.Node(env.NodeID(n.cfg.Node)); known && me.Disk != 0 {
				return errLostDisk
			}
			return nil
		}
		if err := n.cfg.checkBeginning(ctx); err != nil {
			return err
		}
		if err := n.cfg.checkFirstListed(); err != nil {
			return err
		}
		others := n.askFirstNodes(ctx)
		if i := slices.IndexFunc(others, func(f firstNode) bool { return f.longerList }); i >= 0 {
			return inputf("node %d is new, too, and has more addresses in Config.Nodes: the list must be the same on all nodes when a cluster begins; "+
				"correct it, and remove Config.Dir of these nodes", others[i].id)
		}
		if rpc.FirstStart(n.firstStart.Load()) == rpc.AllWaiting && agree(others) {
			return nil
		}
		if allNew(others) {
			n.firstStart.Store(uint32(rpc.AllWaiting))
			continue
		}
		if why := describeFirst(others); why != logged {
			n.log.Info("the node has an empty directory and waits for the other first nodes", "node", n.cfg.Node, "reason", why)
			n.firstNodes.Store(&why)
			logged = why
		}
		if !pause(ctx) {
			return ctx.Err()
		}
	}
}

// firstNode has the state of one of the other nodes in Config.FirstNodes.
type firstNode struct {
	id      uint64
	silent  bool
	begun   bool // the node takes part in the cluster
	waiting rpc.FirstStart
	// otherList means that the node has other first nodes, and longerList that it also waits for more than this one.
	otherList, longerList bool
}

// agree reports whether a node that has seen that all are new may take part: the others have seen that, too, or one of
// them takes part already and needs a majority.
func agree(others []firstNode) bool {
	return all(others, func(f firstNode) bool { return f.waiting == rpc.AllWaiting }) ||
		slices.ContainsFunc(others, func(f firstNode) bool { return f.begun })
}

func all(nodes []firstNode, is func(firstNode) bool) bool {
	return !slices.ContainsFunc(nodes, func(f firstNode) bool { return !is(f) })
}

// allNew reports whether the answers of the other nodes in Config.FirstNodes prove that the cluster
// is new. Each node must report itself as new: another node's rpc.AllWaiting may be out of date.
func allNew(others []firstNode) bool {
	return all(others, func(f firstNode) bool { return f.waiting != rpc.NotWaiting })
}

// askFirstNodes asks the other first nodes whether they are waiting or already take part in the cluster.
func (n *Node) askFirstNodes(ctx context.Context) []firstNode {
	limited, cancel := patiently(ctx)
	defer cancel()
	first := slices.DeleteFunc(n.cfg.others(), func(o NodeConfig) bool { return !slices.Contains(n.cfg.FirstNodes, o.ID) })
	return fromEach(first, func(o NodeConfig) firstNode {
		s, err := rpc.Status(limited, o.Address)
		if err != nil || s.Metadata.Cluster != n.cfg.Cluster || s.Metadata.Node != env.NodeID(o.ID) {
			return firstNode{id: o.ID, silent: true}
		}
		if d := compare(n.cfg.definition(), definition{settings: s.Settings}); d != nil && n.cfg.StateTopic != "" {
			return firstNode{id: o.ID, otherList: true, longerList: !s.Begun && s.FirstStart != rpc.NotWaiting && len(d.there) > len(d.here)}
		}
		return firstNode{id: o.ID, begun: s.Begun, waiting: s.FirstStart}
	})
}

// describeFirst returns a text for a log message: the state of each node.
func describeFirst(nodes []firstNode) string {
	var texts []string
	for _, f := range nodes {
		what := "is new"
		switch {
		case f.silent:
			what = "does not answer"
		case f.otherList:
			what = "has begun with other nodes"
		case f.begun && f.waiting == rpc.NotWaiting:
			what = "has served this cluster before, and waits for a majority"
		case f.waiting == rpc.NotWaiting:
			what = "is starting"
		}
		texts = append(texts, fmt.Sprintf("node %d %s", f.id, what))
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}
