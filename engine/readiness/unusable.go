package readiness

import "fmt"

// Unusable lists the partitions of a node that clients cannot use, by the reason. Their names have the form
// topic/number.
type Unusable struct {
	Leaderless []string // the replica on this node knows no leader
	TooFew     []string // this node leads them, but fewer replicas are in sync than min.insync.replicas
	Hidden     []string // this node leads them, but Kafka clients cannot find it
}

// Unusable returns the partitions of this node that clients cannot use now. A partition is in this list during each
// election, too.
func (t *Tracker) Unusable() (u Unusable) {
	if !t.state.Running() {
		return u
	}
	peers := t.view.Peers
	hidden := peers.HasKafkaPorts() && (!t.portOpen || peers.IsHidden(t.view.Self, t.view.Now()))
	for r := range t.view.Replicas {
		var list *[]string
		switch {
		case r.Topic == "" || r.Removed:
			continue
		case r.Leads && hidden:
			list = &u.Hidden
		case r.Leads && !r.Unreplicated && r.ISRSize < r.MinISR:
			list = &u.TooFew
		case r.Serves && r.Leader == 0 && r.Target:
			list = &u.Leaderless
		default:
			continue
		}
		*list = append(*list, fmt.Sprintf("%s/%d", r.Topic, r.Partition))
	}
	return u
}
