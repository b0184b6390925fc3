package adapter

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"runtime"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/buildinfo"
)

// stopTime is the maximum duration of a clean stop. After it, the node is killed.
const stopTime = 30 * time.Second

// Serve runs the configured node until ctx ends, and then stops it cleanly. If the node stops
// itself, Serve returns the cause. There is one exception: if a sync failed for lack of disk space,
// Serve starts the node again. The process ignores SIGPIPE from the first call of Serve on, so the
// node keeps running if the reader of its log exits.
func Serve(ctx context.Context, c Config, logTo io.Writer) error {
	w := newLogWriter(logTo)
	defer w.Close()
	log, err := c.logger(w)
	if err != nil {
		return err
	}
	return untilBroken(ctx, log, func() error { return serveOnce(ctx, c, log, nil) })
}

// roomPause is the pause before a node restarts after a sync failed for lack of space.
const roomPause = time.Second

// untilBroken runs a node, and restarts it whenever it ends for lack of disk space. This only
// happens on file systems such as NFS, which accept writes and detect at the next sync that they
// have no space for them. The writes before that sync are lost, so the node has to recover from its
// directory as after a crash, but the disk is not broken.
func untilBroken(ctx context.Context, log *slog.Logger, once func() error) error {
	for {
		err := once()
		if !errors.Is(err, env.ErrNoSpace) || ctx.Err() != nil { // a node that was told to stop does not restart
			return err
		}
		log.Warn("the disk had no room for data that it had accepted: the node restarts and recovers from its directory", "reason", err)
		select {
		case <-time.After(roomPause):
		case <-ctx.Done():
			return nil
		}
	}
}

// serveOnce runs the node until ctx ends or the node stops itself. It passes the node to the function
// `started`, which may be nil.
func serveOnce(ctx context.Context, c Config, log *slog.Logger, started func(*Node)) error {
	n, err := Start(c, log)
	if err != nil {
		return err
	}
	if started != nil {
		started(n)
	}
	if err := n.watch(ctx); err != nil {
		n.Kill()
		return err
	}
	log.Info("node is stopping")
	notify(log, daemon.SdNotifyStopping)
	if errors.Is(n.CannotServe(), memstate.ErrLoad) {
		// A clean stop would save the other states in a form that the right program may be unable to read.
		n.Kill()
		return nil
	}
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTime)
	defer cancel()
	return n.Stop(limited)
}

const (
	// recoveryTime is how long a start may take before the node logs why the start is not finished.
	recoveryTime = 2 * time.Second
	// noRoomEvery is the time between two log messages while a start takes long or waits for disk
	// space.
	noRoomEvery = 10 * time.Second
)

// watch logs the progress of a node until ctx ends or the node stops itself. If the node fails at
// once, the method logs nothing, because the returned error is sufficient.
func (n *Node) watch(ctx context.Context) error {
	log := n.log.With("node", n.cfg.Node, "listen", n.cfg.Listen, "admin", n.cfg.Admin, "data", n.cfg.Data,
		"version", buildinfo.Version(), "go", runtime.Version(), "logFiles", wal.FileVersion)
	timer := time.NewTimer(recoveryTime)
	defer timer.Stop()
	for ready := n.ready; ; {
		select {
		case <-ready:
			log.Info("node is serving")
			notify(log, daemon.SdNotifyReady)
			ready = nil
			timer.Stop()
		case <-timer.C:
			if err := n.disk.NoRoom(); err != nil {
				log.Warn("the disk has no room for the files that the node needs to start: it waits until there is room",
					"reason", err, "journalFileBytes", n.cfg.Engine().Journal.FileBytes)
			} else {
				select {
				case <-n.recovered:
					log.Info("node waits for the others before Kafka clients can connect")
				default:
					log.Info("node is recovering from its directory")
				}
			}
			timer.Reset(noRoomEvery)
		case err := <-n.Failed():
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

// logger returns a logger that writes lines of key=value pairs.
func (c *Config) logger(to io.Writer) (*slog.Logger, error) {
	level, err := c.logLevel()
	if err != nil {
		return nil, err
	}
	return slog.New(slog.NewTextHandler(to, &slog.HandlerOptions{Level: level})), nil
}
