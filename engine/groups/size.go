package groups

// noteSize remembers the size of a classic group that is about to be stored, if it comes near Host.MaxBytes.
// All its subscriptions and assignments have to fit into one entry.
func (c *Coordinator) noteSize(group string, change command) {
	if _, whole := change.(put); !whole {
		return
	}
	var w writer
	if change.write(&w); len(w.b) <= c.host.MaxBytes()/2 {
		delete(c.large, group)
		return
	}
	if c.large == nil {
		c.large = map[string]int{}
	}
	c.large[group] = len(w.b)
}

// LargestBytes returns the size of the largest classic group that this coordinator has stored or refused at
// the group's last rebalance. It returns 0 if no group has more than half of Host.MaxBytes.
func (c *Coordinator) LargestBytes() (most int) {
	for _, bytes := range c.large { //lockstep:unordered the largest value does not depend on the order
		most = max(most, bytes)
	}
	return most
}
