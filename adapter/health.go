package adapter

import (
	"net/http"
	"slices"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// health answers with status 200 if the node works and takes part in its cluster, and otherwise with
// the reason why it does not.
func (n *Node) health(w http.ResponseWriter, _ *http.Request) {
	why := "not ready"
	n.loop.Call(func() {
		switch {
		case !n.engine.Ready():
		case n.wasRemoved():
			why = "the node was removed from the cluster; stop its process"
		default:
			why = ""
		}
	})
	answerProbe(w, why)
}

// answerProbe answers with status 503 and the reason `why`. If `why` is empty, it answers with
// status 200.
func answerProbe(w http.ResponseWriter, why string) {
	if why != "" {
		http.Error(w, why, http.StatusServiceUnavailable)
		return
	}
	_, _ = w.Write([]byte("ok\n")) // an error means that the client has disconnected
}

// wasRemoved reports whether the node is known to have been removed from its cluster. It must
// be called on the event loop.
//
// The other nodes do not contact a removed node, so a node that was down when it was removed is not
// notified. Therefore, a node that knows no controller requests the list of nodes from the others in
// the background. Later calls use the result.
func (n *Node) wasRemoved() bool {
	s := n.engine.Cluster()
	if s == nil {
		return false
	}
	if me, known := s.Node(env.NodeID(n.cfg.Node)); known && me.State == metadata.Gone {
		return true
	}
	m := n.engine.Metadata([]string{})
	// If this node is the controller, no other node could correct an outdated list.
	n.unlisted = n.unlisted && m.Controller != env.NodeID(n.cfg.Node)
	if m.Controller != 0 && !n.unlisted { // a removed node may still hear who the controller is
		return false
	}
	if !n.checkingList {
		n.checkingList = true
		n.serves.Go(func() { n.checkList(m.Nodes) })
	}
	return n.unlisted
}

// checkList requests the controller's list of nodes and checks whether it contains this node.
func (n *Node) checkList(nodes []engine.NodeInfo) {
	self := func(one engine.NodeInfo) bool { return one.ID == env.NodeID(n.cfg.Node) }
	nodes = slices.DeleteFunc(slices.Clone(nodes), self)
	listed := controllersNodes(n.cfg.Cluster, nodes, ClusterStatus(n.ctx, nodes))
	n.loop.Submit(func() {
		n.checkingList = false
		if listed != nil { // without an answer, the last one still holds
			n.unlisted = !slices.ContainsFunc(listed, self)
		}
	})
}
