package lockstep

import "github.com/lockstep-log/lockstep/internal/replicated"

// Through returns a node whose requests reach this one through the host that wrap returns.
func (n *Node[S, C, R]) Through(wrap func(replicated.Host) replicated.Host) *Node[S, C, R] {
	return Attach(n.kind, wrap(n.host))
}
