package engine

import (
	"fmt"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// refuseForStates returns an error for the commands that would ruin the states in Config.StateTopic.
func (m *managed) refuseForStates(c metadata.Command) *metadata.Error {
	states, text := m.n.cfg.StateTopic, ""
	if states == "" {
		return nil
	}
	switch c := c.(type) {
	case metadata.AddPartitions:
		if c.Name == states {
			text = "its partitions are the states of a program, and their number decides which state has a key: with more of them, " +
				"keys would be looked up in the wrong state; start a new cluster with more partitions, and copy the keys"
		}
	case metadata.DeleteTopic:
		if c.Name == states {
			text = "its partitions are the states of a program, which would lose everything; to begin anew, stop all nodes and remove their directories"
		}
	case metadata.CreateTopic:
		if c.Name == states && (c.Unreplicated || c.Groups) {
			text = "its partitions are the states of a program, which creates the topic by itself"
		}
	}
	if text == "" {
		return nil
	}
	return &metadata.Error{Code: metadata.PolicyViolation, Text: fmt.Sprintf("topic %s: %s", states, text)}
}

// growing returns the topic that gets more replicas when the cluster has grown, and how many it should have now.
// The topic is nil if there is none.
//
// GroupTopic keeps its single replica in a cluster of two nodes. With two replicas, the loss of either node would stop
// it. States get the second one, as they do in a cluster that begins with two nodes.
func (m *managed) growing(s *metadata.State) (t *metadata.Topic, factor int) {
	if name := m.n.cfg.StateTopic; name != "" {
		return s.Topic(name), min(len(s.Capacity(nil).Active), metadata.UsualFactor)
	}
	if t = s.Topic(GroupTopic); t == nil || !t.Groups {
		return nil, 0
	}
	if len(s.Capacity(nil).Active) < metadata.UsualFactor {
		return t, 1
	}
	return t, metadata.UsualFactor
}
