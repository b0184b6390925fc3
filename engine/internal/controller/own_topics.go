package controller

import "github.com/lockstep-log/lockstep/engine/metadata"

// The cluster manages two topics by itself: Config.GroupTopic, and Config.StateTopic if the partitions are the states
// of a program.

// checkOwnTopics refuses the commands that would ruin one of these topics.
func (c *Controller) checkOwnTopics(cmd metadata.Command) *metadata.Error {
	states := c.cfg.StateTopic
	if harm := harmToStates(cmd, states); states != "" && harm != "" {
		return refusal(metadata.PolicyViolation, "topic %s: its partitions are the states of a program, %s",
			states, harm)
	}
	create, ok := cmd.(metadata.CreateTopic)
	if ok && create.Name == c.cfg.GroupTopic && !create.Groups && c.env.State().Topic(create.Name) == nil {
		return refusal(metadata.InvalidTopic, "topic %s stores consumer groups: "+
			"the cluster creates it by itself when a client uses the first group", create.Name)
	}
	return nil
}

// harmToStates returns the end of the sentence that says why a command is wrong for the topic of states, or "".
func harmToStates(cmd metadata.Command, states string) string {
	switch cmd := cmd.(type) {
	case metadata.AddPartitions:
		if cmd.Name == states {
			return "and their number decides which state has a key: with more of them, keys would be looked up " +
				"in the wrong state; start a new cluster with more partitions, and copy the keys"
		}
	case metadata.DeleteTopic:
		if cmd.Name == states {
			return "which would lose everything; to begin anew, stop all nodes and remove their directories"
		}
	case metadata.CreateTopic:
		if cmd.Name == states && (cmd.Unreplicated || cmd.Groups) {
			return "which creates the topic by itself"
		}
	}
	return ""
}

// growing returns the topic that gets more replicas when the cluster has grown, and how many it should have now.
// The topic is nil if there is none.
//
// The topic of groups keeps its single replica in a cluster of two nodes. With two replicas, the loss of either node
// would stop it. States get the second one, as they do in a cluster that begins with two nodes.
func (c *Controller) growing(s *metadata.State) (t *metadata.Topic, factor int) {
	if name := c.cfg.StateTopic; name != "" {
		return s.Topic(name), min(len(s.Capacity(nil).Active), metadata.UsualFactor)
	}
	if t = s.Topic(c.cfg.GroupTopic); t == nil || !t.Groups {
		return nil, 0
	}
	if len(s.Capacity(nil).Active) < metadata.UsualFactor {
		return t, 1
	}
	return t, metadata.UsualFactor
}
