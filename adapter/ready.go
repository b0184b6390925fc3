package adapter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/readiness"
)

// quorumTime is how long /readyz waits for an answer of the metadata group. By default, Kubernetes
// gives up a probe after one second. quorumTime is shorter, so that Kubernetes still receives the
// reason why the node is not ready.
const quorumTime = 800 * time.Millisecond

// hangsAfter is how long /readyz waits for the event loop.
const hangsAfter = 10 * time.Second

// readiness returns status 200 if clients should use this node. Otherwise, it returns status 503 and
// the reason.
func (n *Node) readiness(w http.ResponseWriter, r *http.Request) {
	answerProbe(w, n.whyNotReady(r.Context()))
}

// whyNotReady returns the reason why clients should use other nodes, or "" if there is none.
func (n *Node) whyNotReady(ctx context.Context) string {
	limited, cancel := context.WithTimeout(ctx, hangsAfter)
	defer cancel()
	why, err := osenv.Ask(limited, n.loop, func(done func(string)) {
		if why := n.ownObstacle(); why != "" {
			done(why)
			return
		}
		n.engine.Readiness().Probe(quorumTime, func(why string) {
			if why == "" && n.leaders != nil {
				why = n.leaders.lastObstacle()
			}
			done(why)
		})
	})
	switch {
	case errors.Is(err, osenv.ErrStopped):
		return "the node has stopped"
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("the node has not reacted for %v: it is overloaded, or hangs, perhaps in the program's state machine; look at its log, and restart it if this lasts", hangsAfter)
	case err != nil:
		return "the request was cancelled"
	}
	return why
}

// ownObstacle returns the reason why clients should not use this node, or "" if there is none. It
// uses only what the node knows without asking other nodes. It must be called on the event loop.
func (n *Node) ownObstacle() string {
	switch {
	case !n.hasRecovered():
		if why := n.diskHangs(); why != "" {
			return why
		}
		if n.disk.NoRoom() != nil {
			return "the disk has no room for the files that the node needs to start"
		}
		if others := n.firstNodes.Load(); others != nil {
			return "the node has an empty directory, and waits for the other first nodes or for a majority of its cluster: " + *others + "; start the nodes that do not answer"
		}
		return "the node is still recovering from its directory"
	case n.engine.Readiness().State() >= readiness.Removed:
		return n.engine.Readiness().Why()
	case n.wasRemoved():
		return "the node was removed from the cluster; stop its process"
	}
	if why := cmp.Or(n.engine.Readiness().DiskObstacle(), n.stateObstacle()); why != "" {
		return why
	}
	if s := n.engine.Cluster(); s != nil {
		if me, known := s.Node(env.NodeID(n.cfg.Node)); known && me.State == metadata.Draining {
			return "the node is draining: its replicas move to other nodes"
		}
	}
	return ""
}

func (n *Node) hasRecovered() bool {
	select {
	case <-n.recovered:
		return true
	default:
		return false
	}
}
