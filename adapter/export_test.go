package adapter

import (
	"context"
	"time"
)

// SeesNoUsers asks the controller for the users, and reports whether the node has seen the cluster without any.
func (n *Node) SeesNoUsers(ctx context.Context) bool {
	_, err := n.askForUsers(ctx)
	return err == nil && n.withoutUsers.Load() != nil
}

// CreateFirstUser does what a node with security.firstPassword does at its start.
func (n *Node) CreateFirstUser(password string) { n.createFirstUser(password) }

// SetStuckAfter sets how long a record may wait before the console calls its consumer stuck.
func (n *Node) SetStuckAfter(d time.Duration) {
	n.console.mu.Lock()
	defer n.console.mu.Unlock()
	n.console.stuckAfter = d
}

// LeaderlessChecks is how many checks must find a state without a leader until the node is not ready.
const LeaderlessChecks = leaderlessChecks

// NextLeaderCheck returns a function that reports whether the node has checked its states for leaders since this call.
func (n *Node) NextLeaderCheck() (made func() bool) {
	const pending = "the next check is awaited"
	n.loop.Call(func() { n.leaders.lasting = pending })
	return func() (made bool) {
		n.loop.Call(func() { made = n.leaders.lasting != pending })
		return made
	}
}

// ForgetLeaderChecks makes the node count its checks for leaders from the start.
func (n *Node) ForgetLeaderChecks() {
	n.loop.Call(func() {
		n.leaders.checks = nil
		n.leaders.lasting = ""
	})
}
