package engine

import "github.com/lockstep-log/lockstep/engine/env"

// PeerProgram is what a node knows about the program of another node.
type PeerProgram struct {
	Node env.NodeID
	// Program is the other node's Config.Program. It is empty if that node has announced none since it started, or since
	// this node did.
	Program string
	// Heard is true if the other node is connected, and has announced itself since it started.
	Heard bool
}

// PeerPrograms yields the other nodes of the cluster, except those that have never taken part in it.
func (n *Node) PeerPrograms(yield func(PeerProgram) bool) {
	for id := range n.otherParticipants {
		p := PeerProgram{Node: id}
		if note := n.peers.Note(id); note != nil {
			p.Program = note.Program
			p.Heard = !n.peers.IsDisconnected(id)
		}
		if !yield(p) {
			return
		}
	}
}
