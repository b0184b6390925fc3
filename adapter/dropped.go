package adapter

import (
	"context"
	"log/slog"
	"time"

	"github.com/lockstep-log/lockstep/internal/drops"
)

// logDropsEvery is the minimum time between two log lines about one reason.
const logDropsEvery = time.Minute

// dropped counts what all parts of the node have dropped. ok is false if the node has stopped. It must not be
// called on the event loop.
func (n *Node) dropped() (all drops.Counts, ok bool) {
	if !n.loop.Call(func() { all = n.engine.Dropped() }) {
		return drops.Counts{}, false
	}
	all.Merge(n.network.Dropped())
	all.Merge(n.budgets.Dropped())
	if n.kafka != nil {
		all.Merge(n.kafka.connections.Dropped())
	}
	all[drops.ConnectionEvicted].Total += n.adminConns.evicted.Load()
	all[drops.LineQueueFull].Total += droppedLines.Load()
	return all, true
}

// watchDrops starts to log what the node drops.
func (n *Node) watchDrops() {
	var logged dropLog
	n.repeat(time.Second, func() {
		if all, ok := n.dropped(); ok {
			logged.update(n.log, all, time.Now())
		}
	})
}

// dropLog has the total and the time of the last log line for each reason.
type dropLog [drops.Reasons]struct {
	total uint64
	at    time.Time
}

// update logs how much each count has risen, unless its last line is too recent.
func (d *dropLog) update(log *slog.Logger, all drops.Counts, now time.Time) {
	for r := range drops.Reasons {
		last := &d[r]
		if all[r].Total == last.total || now.Sub(last.at) < logDropsEvery {
			continue
		}
		words := r.Describe()
		level := slog.LevelInfo
		text := "dropped " + words.What + ": " + words.Cause
		if words.Advice != "" {
			level = slog.LevelWarn
			text += "; " + words.Advice
		}
		args := []any{"reason", words.Label, "count", all[r].Total - last.total}
		if all[r].Peer != 0 {
			args = append(args, "lastPeer", all[r].Peer)
		}
		log.Log(context.Background(), level, text, args...)
		last.total = all[r].Total
		last.at = now
	}
}
