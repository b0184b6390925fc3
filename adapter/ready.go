package adapter

import (
	"context"
	"net/http"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// quorumTime is how long /readyz waits for an answer of the metadata group. By default, Kubernetes
// gives up a probe after one second. quorumTime is shorter, so that Kubernetes still receives the
// reason why the node is not ready.
const quorumTime = 800 * time.Millisecond

// readiness returns status 200 if clients should use this node. Otherwise, it returns status 503 and
// the reason.
func (n *Node) readiness(w http.ResponseWriter, r *http.Request) {
	answerProbe(w, n.whyNotReady(r.Context()))
}

// whyNotReady returns the reason why clients should use other nodes, or "" if there is none.
func (n *Node) whyNotReady(ctx context.Context) string {
	why, answer := "the node has stopped", make(chan string, 1)
	n.loop.Call(func() {
		if why = n.ownObstacle(); why == "" {
			n.engine.Readiness(quorumTime, func(why string) {
				if why == "" && n.cfg.servesKafka() && (n.kafka == nil || n.kafka.sockets == nil) {
					why = "the port for Kafka clients is closed until the node knows the other nodes and the leaders"
				}
				answer <- why
			})
		}
	})
	if why != "" {
		return why
	}
	select {
	case why = <-answer:
		return why
	case <-n.loop.Done():
		return "the node has stopped"
	case <-ctx.Done():
		return "the request was cancelled"
	}
}

// ownObstacle returns the reason why clients should not use this node, or "" if there is none. It
// uses only what the node knows without asking other nodes. It must be called on the event loop.
func (n *Node) ownObstacle() string {
	switch {
	case n.stopping:
		return "the node is stopping"
	case !n.engine.Ready():
		if n.disk.NoRoom() != nil {
			return "the disk has no room for the files that the node needs to start"
		}
		return "the node is still recovering from its directory"
	case n.wasRemoved():
		return "the node was removed from the cluster; stop its process"
	}
	if why := n.stateObstacle(); why != "" {
		return why
	}
	if s := n.engine.Cluster(); s != nil {
		if me, known := s.Node(env.NodeID(n.cfg.Node)); known && me.State == metadata.Draining {
			return "the node is draining: its replicas move to other nodes"
		}
	}
	return ""
}
