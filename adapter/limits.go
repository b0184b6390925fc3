package adapter

import (
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// watchEvery is the time between two looks at the node's disk and limits.
	watchEvery = 250 * time.Millisecond
	// lowDiskBytes is the free space below which the topic of consumer groups is created ahead of its first use.
	lowDiskBytes = 2 << 30

	nearPercent = 80               // of a limit, from which the log warns
	nearFor     = 5 * time.Second  // how long the use must stay that high
	warnEvery   = 10 * time.Minute // time between two warnings about the same limit
)

// beyondLimit says what happens at the limits that make clients fail or wait, and what to do. The other
// limits are those of caches and of background work, which are meant to be reached.
var beyondLimit = map[string]string{
	"Journal.MaxBytes":     "records are refused; look for a slow disk, or raise tuning.journalMaxBytes",
	"Journal.PendingBytes": "records are refused; look for slow followers, or raise tuning.journalMaxBytes",
	"BacklogBytes":         "records are refused; the disk is slower than the producers",
	"RequestBytes":         "large requests wait; raise tuning.requestBytes",
	"IncomingBytes":        "large gRPC requests wait, and those that hardly advance are canceled; look for slow clients, or raise tuning.requestBytes",
	"AnswerBytes":          "consumers get less; look for slow ones, or raise tuning.answerBytes",
	"Connections":          "new clients are refused; raise the limit of open files of the process",
	"KafkaConnections":     "new clients are refused; raise the limit of open files of the process",
	"GroupBytes":           "a consumer group cannot rebalance; raise tuning.maxBatchBytes on all nodes, or use group.protocol=consumer",
	"Partitions":           "new topics and partitions are refused; delete topics",
	"Users":                "new users are refused; remove some",
	"AccessRules":          "new access rules are refused; use prefixed rules",
	"Quotas":               "new quotas are refused; use the defaults for users and clients",
}

// watchLimits looks at the free space, at the limits and at the progress of a start until the node stops.
func (n *Node) watchLimits() {
	every, warnings := time.NewTicker(watchEvery), limitWarnings{}
	defer every.Stop()
	var stallLogged time.Time
	for {
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
		room := n.room.Load()
		var all []engine.Bound
		n.loop.Call(func() {
			all = n.engine.Bounds()
			if room.known && room.freeBytes < lowDiskBytes {
				n.prepareGroups()
			}
			if n.engine.Readiness().Stalled() && time.Since(stallLogged) >= warnEvery {
				stallLogged = time.Now()
				n.log.Warn("the node does not become ready", "reason", n.engine.Readiness().CatchingUp())
			}
		})
		for _, b := range append(all, n.bounds()...) {
			if warnings.due(b, time.Now()) {
				n.log.Warn("a limit is almost reached", "bound", b.Name, "used", b.Used, "limit", b.Limit, "unit", b.Unit, "beyond", beyondLimit[b.Name])
			}
		}
	}
}

// limitWarnings has the time of the next warning for each limit that is almost reached, or was so lately.
type limitWarnings map[string]time.Time

// due reports whether the log has to warn about a limit now.
func (w limitWarnings) due(b engine.Bound, now time.Time) bool {
	next, watched := w[b.Name]
	switch near := b.Used*100 > b.Limit*nearPercent; {
	case beyondLimit[b.Name] == "" || b.Limit <= 0:
	case !near && next.Sub(now) <= nearFor:
		delete(w, b.Name)
	case !watched:
		w[b.Name] = now.Add(nearFor)
	case near && !now.Before(next):
		w[b.Name] = now.Add(warnEvery)
		return true
	}
	return false
}

// prepareGroups creates the topic of consumer groups, because the disk may be full soon. Its files cannot be
// made on a full disk, so the first consumer group of the cluster could read nothing then. It must be called
// on the event loop.
func (n *Node) prepareGroups() {
	s := n.engine.Cluster()
	if n.cfg.servesKafka() && s != nil && s.PartitionCount() > 0 && s.Topic(engine.GroupTopic) == nil {
		n.engine.FindCoordinator("", watchEvery, func(env.NodeID) {})
	}
}
