package adapter

import (
	"context"
	"errors"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Recover is the last resort for a cluster that has permanently lost a majority of its nodes. The
// configured node must be stopped. After Recover, it continues the cluster alone, with the contents
// of its data directory. All other nodes are given up (see engine.TakeOver). Recover returns an
// error if one of the other nodes answers. Before it changes anything, it calls the function
// `confirm` with a description of the node's data. If this function returns an error, nothing is
// changed.
//
// A node of package lockstep (see LoadDirectory) carries the recovery out when its program starts it next.
func Recover(ctx context.Context, c Config, confirm func(engine.Remains) error) error {
	ctx, err := c.asNode(ctx)
	if err != nil {
		return err
	}
	if c.StateTopic != "" {
		return c.explainRecovery(c.recoverStates(ctx, confirm))
	}
	if err := othersAnswer(ctx, &c, c.topology().Nodes); err != nil {
		return err
	}
	check := func(r engine.Remains) error {
		if err := othersAnswer(ctx, &c, r.Others); err != nil { // the directory may name further nodes
			return err
		}
		return confirm(r)
	}
	err = onDisk(c.Data, func(e env.Env, done func(error)) {
		cfg := c.Engine()
		cfg.MaxOpenFiles, _ = shareDescriptors(osenv.Descriptors(), &cfg)
		engine.TakeOver(e, cfg, check, func(_ engine.Remains, err error) { done(err) })
	})
	return c.explainRecovery(err)
}

func (c *Config) explainRecovery(err error) error {
	switch {
	case errors.Is(err, ErrInput):
		return err
	case errors.Is(err, engine.ErrNoCopy):
		return inputf("data directory %s: %w", c.Data, err)
	case err != nil:
		return (&Node{cfg: *c}).explain(err)
	}
	return nil
}

// othersAnswer returns an error if one of the other nodes answers.
func othersAnswer(ctx context.Context, c *Config, nodes []engine.NodeInfo) error {
	if err := checkAccess(ctx, nodes); err != nil {
		return err
	}
	for id, s := range upStatus(ctx, nodes) { //lockstep:unordered any of them will do
		if uint64(id) != c.Node && s.Metadata.Cluster == c.Cluster && s.Metadata.Node == id {
			return errAnswers(uint64(id))
		}
	}
	return nil
}

func errAnswers(node uint64) error {
	return inputf("recover: node %d answers, so it is not lost. Start this node and the other remaining ones: a majority of the nodes works without this command. "+
		"If there is no majority, choose the node that has the most data, and stop all others first: they are given up", node)
}

// warnOfTakeover checks whether the cluster was ever continued from a single node with Recover. If
// so, it logs a warning that records may be missing. It is called at each start.
func (n *Node) warnOfTakeover() {
	switch groups := n.engine.TakenOver(); {
	case groups == 0:
	case n.cfg.StateTopic != "":
		n.log.Info("the states were once restored, recovered or continued from a single copy: commands from before may be missing", "states", groups)
	default:
		n.log.Warn("this cluster has once been recovered from a single node after it lost a majority: records may be missing", "groups", groups)
	}
}
