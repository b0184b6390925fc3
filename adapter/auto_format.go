package adapter

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// ServeFormatted is like Serve, but first formats the data directory if it is absent or empty. It
// is for orchestrators. They start nodes automatically, and do not know whether an empty disk
// belongs to a new node or replaces a lost disk. The cluster must be managed (see
// Config.FirstNodes).
//
// ServeFormatted asks the other nodes whether this node has served the cluster before. If it has
// not, it joins as a new node. In this case, it must be one of the first nodes or have been
// announced with "adapter node add". ServeFormatted waits for the announcement. If the node has
// served the cluster before, its disk was lost, and the directory is formatted as a replacement.
// But some partitions of the lost disk may have no copy on any node that answers. ServeFormatted
// then first waits until a node with a copy is back, or until the topic is deleted.
//
// If no majority of the cluster answers, the cluster may be new. If the node is one of the first
// nodes, it starts, and waits for the other first nodes (see awaitFirstNodes). Otherwise, it waits
// for a majority. The only first node of a cluster waits a second, and ends if a node of an existing cluster
// calls it, then or later.
func ServeFormatted(ctx context.Context, c Config, logTo io.Writer) error {
	w := newLogWriter(logTo)
	defer w.Close()
	log, err := c.logger(w)
	if err != nil {
		return err
	}
	return RunFormatted(ctx, c, log, nil)
}

// RunFormatted is like ServeFormatted, but is for programs that embed a node: it passes the node to the
// function `started` as soon as its ports are open. This may happen several times, because a node starts
// again after some failures. The node that was passed before has then stopped. The function may be nil.
//
// If ctx ends before the directory is formatted, the error is the reason for which the node was waiting.
func RunFormatted(ctx context.Context, c Config, log *slog.Logger, started func(*Node)) error {
	if !c.managed() {
		return inputf("firstNodes is missing: the directory of a static cluster's node can only be formatted with \"adapter format\"")
	}
	asNode, err := c.asNode(ctx)
	if err != nil {
		return err
	}
	c.awaitFirst = true
	if started != nil {
		// A port in use may be that of the same node, which formatMode would wait for.
		var p ports
		if err := p.open(&c); err != nil {
			return err
		}
		p.close()
	}
	if err := c.giveWay(asNode); err != nil {
		return err
	}
	if c.StateTopic != "" {
		if err := c.openStates(asNode, log); err != nil {
			return err
		}
		pass := started
		started = func(n *Node) {
			if n.serves.Go(n.watchCluster); pass != nil {
				pass(n)
			}
		}
	}
	return untilBroken(ctx, log, func() error {
		for {
			if err := formatted(asNode, &c, log); err != nil {
				if ctx.Err() != nil && started == nil {
					return nil
				}
				return err
			}
			err := serveOnce(ctx, c, log, started)
			switch {
			case errors.Is(err, errLostDisk):
				log.Warn("the node was formatted as a new one, but the cluster knows it: it has lost its disk")
			case errors.Is(err, errOtherBeginning):
				log.Info("the node was formatted for a new cluster, but the other nodes have one: it joins them")
			default:
				return err
			}
			// The node has not taken part in the cluster since it was formatted, so the directory
			// contains no data yet.
			if err := os.RemoveAll(c.Data); err != nil {
				return fmt.Errorf("format %s: %w", c.Data, err)
			}
		}
	})
}

// formatted formats the data directory if it is empty. If this is not possible yet, it waits and
// tries again. Meanwhile the log and the admin port give the reason.
func formatted(ctx context.Context, c *Config, log *slog.Logger) error {
	var admin waitingAdmin
	defer admin.close()
	for logged := ""; ; {
		why, err := formatIfEmpty(ctx, c)
		if err != nil || why == "" {
			return err
		}
		admin.say(c, log, why)
		if why != logged {
			log.Warn("the node waits before it formats its data directory", "node", c.Node, "data", c.Data, "reason", why)
			logged = why
		}
		if !pause(ctx) {
			return fmt.Errorf("the node was waiting before it formats its data directory: %s", why)
		}
	}
}

// formatIfEmpty formats the data directory if it is absent or empty. If this is not possible yet, it
// returns the reason.
func formatIfEmpty(ctx context.Context, c *Config) (wait string, err error) {
	switch names, err := os.ReadDir(c.Data); {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", inputf("data: %w", err)
	case len(names) > 0:
		return "", nil
	}
	if c.StateTopic != "" {
		c.findCluster(ctx)
	}
	mode, wait, err := formatMode(ctx, c)
	if err != nil || wait != "" {
		return wait, err
	}
	return "", c.createWhole(newEnding, func(made Config) error { return format(made, mode) })
}

// formatMode returns how an empty directory has to be formatted, or a reason to wait.
func formatMode(ctx context.Context, c *Config) (mode engine.FormatMode, wait string, err error) {
	s := clusterOf(ctx, c, true)
	if s == nil {
		if err := checkAccess(ctx, c.topology().Nodes); err != nil {
			return 0, err.Error(), nil
		}
		if c.isFirstNode() && !c.states.joins {
			return engine.FormatFirst, "", nil
		}
		return 0, "no other node answers, or they have no majority", nil
	}
	if err := checkNotRemoved(c, s); err != nil {
		return 0, "", err
	}
	switch me, known := s.Node(env.NodeID(c.Node)); {
	case known && me.Disk != 0:
		answers, only := surveyDisk(ctx, c, s)
		if answers {
			return 0, "another process of this node answers", nil
		}
		if only != "" {
			return 0, "the lost disk had the only copy that is left of " + only + ": " + c.adviceForOnlyCopies(), nil
		}
		return engine.FormatReplace, "", nil
	case c.isFirstNode():
		return engine.FormatFirst, "", nil
	case !known && c.states.listed:
		wait, err = c.announce(ctx, s)
		return engine.FormatJoin, wait, err
	case !known:
		return 0, fmt.Sprintf("the cluster does not expect the node: announce it with \"adapter node add --id %d %s\"", c.Node, c.address(c.Node)), nil
	}
	return engine.FormatJoin, "", nil
}

// adviceForOnlyCopies says how the wait of a node ends whose lost disk had the only copies of partitions.
func (c *Config) adviceForOnlyCopies() string {
	const keep = "bring that disk back, or start the nodes that have other copies; if neither is possible, "
	if c.StateTopic != "" {
		return keep + "restore a backup"
	}
	return keep + `delete these topics with "adapter topic delete", and the node starts by itself`
}

// newEnding is the usual ending of the temporary directory of createWhole.
const newEnding = ".new"

// createWhole creates the data directory completely or not at all, even if the process is killed. The function
// `create` fills a temporary directory next to the data directory, which is renamed when it is complete.
func (c *Config) createWhole(ending string, create func(Config) error) error {
	if target, err := os.Readlink(c.Data); err == nil { // the new directory would take the place of the link
		return inputf("format: %s is a symbolic link to %s; choose a directory below it", c.Data, target)
	}
	made := *c
	made.Data += ending
	// If this directory exists, an earlier attempt was interrupted.
	if err := os.RemoveAll(made.Data); err != nil {
		return fmt.Errorf("format %s: %w", made.Data, err)
	}
	if err := create(made); err != nil {
		return err
	}
	if c.StateTopic != "" {
		if err := c.remember(0); err != nil {
			return fmt.Errorf("format: %w", err)
		}
	}
	// An empty directory must be removed, because os.Rename replaces none.
	if err := os.Remove(c.Data); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return inputf("format: %w; if a disk is mounted there, choose a directory below it", err)
	}
	if err := rename(made.Data, c.Data); err != nil {
		return fmt.Errorf("format: %w", err)
	}
	return nil
}
