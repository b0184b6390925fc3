package readiness

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

const (
	noQuorum    = "the metadata group has no quorum, or this node cannot reach it"
	diskIsFull  = "the disk is full"
	portWaits   = "the port for Kafka clients is closed until the node knows the other nodes and the leaders"
	waitsAsCopy = "the data directory is a copy, so the node waits until other nodes confirm " +
		"that it is no old one; start the other nodes. If they cannot run, and this node has not run since the copy " +
		"was made, stop it and delete the files journal.peers-0 and journal.peers-1 from the copy"
)

// Why says what is wrong in the present state of the node. It returns "" in the state Serving.
func (t *Tracker) Why() string {
	if t.state.Running() && t.state < Serving && t.env.UnconfirmedCopy() {
		return waitsAsCopy
	}
	switch t.state {
	case Recovering:
		return "the node is still recovering from its directory"
	case Learning:
		return t.explainLearning()
	case CutOff:
		return t.explainCutOff()
	case DiskHangs:
		return t.explainHang()
	case DiskFull:
		return diskIsFull
	case CatchingUp:
		return t.CatchingUp()
	case Hidden:
		if !t.cfg.ServesKafka {
			return "the node has no port for Kafka clients, although other nodes have, " +
				"so it leads only what none of those can lead"
		}
		return "the controller does not hear the node, so the other nodes do not name it to Kafka clients"
	case LinkBroken:
		if slow := t.view.Peers.Slow(); len(slow) > 0 {
			return "large messages of the node do not get through to " + nameNodes(slow) +
				", although those of other nodes do, so it hands over its leadership; " +
				"check the MTU and the bandwidth of its links"
		}
		return "the node has no contact with " + nameNodes(t.view.Peers.Broken()) +
			", although other nodes have, so it hands over its leadership"
	case Removed:
		return "the node was removed from the cluster; stop its process"
	case Stopping, Leaving, Ended:
		return "the node is stopping"
	default:
		return ""
	}
}

func (t *Tracker) explainLearning() string {
	switch {
	case t.metadataLags(t.view.Now() - leaderlessAfter):
		return t.waitsForMetadata()
	case t.syncedAt == 0:
		return "the node waits for the newest metadata, but no controller has answered yet"
	}
	return "the node waits for the addresses of the other nodes and for the leaders of the partitions"
}

func (t *Tracker) explainCutOff() string {
	why := "the node cannot reach a majority of the nodes"
	if t.view.Managed() {
		why = noQuorum
	}
	lost := slices.DeleteFunc(t.view.Nodes(), func(node env.NodeID) bool {
		return t.view.Peers.FramesGoBothWays(node, t.view.Now())
	})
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

// CatchingUp says for what the node waits after its start, or returns "" once all its replicas have caught
// up or cannot. A replica cannot if its group has no leader, or if it is out of service for good. From then
// on the result stays "", whatever happens to other nodes.
func (t *Tracker) CatchingUp() string {
	c := &t.catchUp
	switch {
	case c.ended:
		return ""
	case !c.listed && t.metadataLags(t.view.Now()-leaderlessAfter):
		return t.waitsForMetadata()
	case !c.listed:
		return "the node does not know yet which replicas it should have"
	}
	var names []string
	for _, l := range c.behind {
		if !l.leaderless {
			names = append(names, t.describeLaggard(l))
		}
	}
	return t.waitsFor(metadata.Enumerate(names))
}

func (t *Tracker) describeLaggard(l *laggard) string {
	name := "the metadata"
	r, exists := t.view.Replica(l.group)
	switch s := t.view.Cluster(); {
	case s == nil:
		name = fmt.Sprintf("%s/%d", r.Topic, r.Partition)
	case s.Partition(l.group) != nil:
		name = s.Names([]*metadata.Partition{s.Partition(l.group)})
	case l.group != t.view.MetadataGroup:
		name = "a deleted partition"
	}
	switch {
	case !exists:
		return name + " (not created yet)"
	case !r.Serves:
		return fmt.Sprintf("%s (%s)", name, r.State)
	case l.keepsUp != 0:
		return name + " (not in the in-sync set yet)"
	case l.index > r.Applied:
		return fmt.Sprintf("%s (at entry %d of %d)", name, r.Applied, l.index)
	default:
		return name + " (no answer from a leader yet)"
	}
}

// waitsForMetadata returns the reason why a node is not ready while metadataLags is true.
func (t *Tracker) waitsForMetadata() string {
	return t.waitsFor(fmt.Sprintf("the metadata (at entry %d of %d)", t.view.MetadataReplica().Applied, t.newest))
}

// waitsFor returns the reason why a node is not ready while the named replicas are behind.
func (t *Tracker) waitsFor(replicas string) string {
	why := "the node waits until its replicas have caught up: " + replicas
	if t.Stalled() {
		why += fmt.Sprintf("; they have made no progress for over %v although their leaders answer, "+
			"so waiting may not help: stop no other node, look for a slow disk or dropped messages in the logs "+
			"of this node and of the leaders, and restart this node", stalledAfter)
	}
	return why
}
