package metadata

// judge decides whether the changes of a command may take effect. It compares each partition that the command has
// touched with the same partition in the state before. A partition may come no further below its topic's
// min.insync.replicas than it was, so one that has too few replicas can still be moved and repaired.
func (t *transaction) judge(before *State) *Error {
	for _, g := range t.touched {
		p := t.Partition(g)
		was := before.Partition(g)
		if t.lacks(p) > before.lacks(was) {
			return t.tooFewReplicas(p, was, before.TopicByID(p.Topic))
		}
	}
	return nil
}

// lacks returns how many more replicas a partition needs to reach its topic's min.insync.replicas. It is 0 for nil.
func (s *State) lacks(p *Partition) int {
	if p == nil {
		return 0
	}
	return max(0, s.TopicByID(p.Topic).minISR()-p.fewestReplicas())
}

// tooFewReplicas explains a refusal by what the command has changed. The partition and the topic from before the
// command are nil if it has created them.
func (s *State) tooFewReplicas(p, was *Partition, topicWas *Topic) *Error {
	topic := s.TopicByID(p.Topic)
	has := p.fewestReplicas()
	least := topic.minISR()
	switch {
	case topicWas == nil:
		return reject(InvalidConfig, "topic %s: %s is %d, but a partition has only %d replicas: "+
			"lower it, or raise the replication factor", topic.Name, MinISR, least, has)
	case was == nil:
		return reject(InvalidReplicationFactor, "topic %s: %s is %d, but new partitions would have only %d replicas, "+
			"like partition 0: reassign that partition to more nodes first", topic.Name, MinISR, least, has)
	case p != was:
		return s.tooFewNodes(p, has)
	case p.Moving():
		return reject(InvalidConfig, "topic %s: %s is %d, but partition %d has only %d replicas "+
			"until its reassignment is done: lower it, or reassign the partition to more nodes",
			topic.Name, MinISR, least, p.Number, has)
	default:
		return reject(InvalidConfig, "topic %s: %s is %d, but partition %d has only %d replicas: "+
			"lower it, or reassign the partition to more nodes", topic.Name, MinISR, least, p.Number, has)
	}
}

// tooFewNodes refuses the move of a partition to so many nodes.
func (s *State) tooFewNodes(p *Partition, nodes int) *Error {
	return reject(InvalidReplicaAssignment, "%s: %d nodes, but %s is %d: name at least as many nodes, "+
		"or lower the setting first", s.describe(p), nodes, MinISR, s.TopicByID(p.Topic).minISR())
}
