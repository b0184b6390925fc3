package engine

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

const (
	noQuorum   = "the metadata group has no quorum, or this node cannot reach it"
	diskIsFull = "the disk is full"
	portWaits  = "the port for Kafka clients is closed until the node knows the other nodes and the leaders"
)

// explainService says what is wrong in the present state of the node.
func (n *Node) explainService() string {
	if n.marks.origin.copied && n.Ready() && n.service.state < ServiceServing {
		return waitsAsCopy
	}
	switch n.service.state {
	case ServiceRecovering:
		return "the node is still recovering from its directory"
	case ServiceLearning:
		return n.explainLearning()
	case ServiceCutOff:
		return n.explainCutOff()
	case ServiceDiskHangs:
		return n.describeStall()
	case ServiceDiskFull:
		return diskIsFull
	case ServiceCatchingUp:
		return n.CatchingUp()
	case ServiceHidden:
		if !n.servesKafka() {
			return "the node has no port for Kafka clients, although other nodes have, so it leads only what none of those can lead"
		}
		return "the controller does not hear the node, so the other nodes do not name it to Kafka clients"
	case ServiceLinkBroken:
		if slow := n.peers.Slow(); len(slow) > 0 {
			return "large messages of the node do not get through to " + nameNodes(slow) +
				", although those of other nodes do, so it hands over its leadership; " +
				"check the MTU and the bandwidth of its links"
		}
		return "the node has no contact with " + nameNodes(n.peers.Broken()) +
			", although other nodes have, so it hands over its leadership"
	case ServiceRemoved:
		return "the node was removed from the cluster; stop its process"
	case ServiceStopping, ServiceLeaving, ServiceEnded:
		return "the node is stopping"
	default:
		return ""
	}
}

func (n *Node) explainLearning() string {
	switch {
	case n.metadataLags(n.env.Clock.Monotonic() - leaderlessAfter):
		return n.waitsFor(n.describeMetadata())
	case n.knows.current == 0:
		return "the node waits for the newest metadata, but no controller has answered yet"
	}
	return "the node waits for the addresses of the other nodes and for the leaders of the partitions"
}

func (n *Node) explainCutOff() string {
	now := n.env.Clock.Monotonic()
	var lost []env.NodeID
	for _, other := range n.nodes() {
		if !n.peers.FramesGoBothWays(other.ID, now) {
			lost = append(lost, other.ID)
		}
	}
	why := "the node cannot reach a majority of the nodes"
	if n.managed != nil {
		why = noQuorum
	}
	if len(lost) == 0 { // the contact has returned since the last tick
		return why
	}
	return why + ": it has no contact with " + nameNodes(lost)
}

func nameNodes(ids []env.NodeID) string {
	if len(ids) == 1 {
		return fmt.Sprintf("node %d", ids[0])
	}
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = strconv.FormatUint(uint64(id), 10)
	}
	return "nodes " + metadata.Enumerate(names)
}

// Unusable lists the partitions of a node that clients cannot use, by the reason. Their names have the form topic/number.
type Unusable struct {
	Leaderless []string // the replica on this node knows no leader
	TooFew     []string // this node leads them, but fewer replicas are in sync than min.insync.replicas
	Hidden     []string // this node leads them, but Kafka clients cannot find it
}

// Unusable returns the partitions of this node that clients cannot use now. A partition is in this list during each
// election, too.
func (n *Node) Unusable() (u Unusable) {
	if !n.Ready() {
		return u
	}
	hidden := n.peers.HasKafkaPorts() && (!n.service.open || n.peers.IsHidden(n.cfg.Node, n.env.Clock.Monotonic()))
	var inSync []env.NodeID
	for p := range n.hosted() {
		if p.spec.Topic == "" || p.ended {
			continue
		}
		leads := p.leads()
		if leads && p.replica != nil {
			inSync = p.replica.InSync(inSync[:0])
		}
		var list *[]string
		switch {
		case leads && hidden:
			list = &u.Hidden
		case leads && p.replica != nil && len(inSync) < p.spec.MinISR:
			list = &u.TooFew
		case p.serves() && p.leader() == 0 && (p.placed == nil || slices.Contains(p.placed.Wish, n.cfg.Node)):
			list = &u.Leaderless
		default:
			continue
		}
		*list = append(*list, fmt.Sprintf("%s/%d", p.spec.Topic, p.spec.Partition))
	}
	return u
}
