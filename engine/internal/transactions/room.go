package transactions

// The leader forgets transactional ids when they have expired, or when a new one needs their room. In both cases it
// proposes the command `expire`, so the replicas need no clock and no limit of their own.

// mostExpired limits the entries that one call of Expire or makeRoom proposes.
const mostExpired = 1000

// Expire forgets transactional ids that nobody has used for the time Host.Expiry. It must be called from
// time to time. The parameter nowMs is a lower bound for the time of day, or 0 if none is known.
func (c *Coordinator) Expire(nowMs int64) {
	for range mostExpired {
		if nowMs == 0 || !c.forgetOldest(nowMs-c.host.Expiry.Milliseconds()) {
			return
		}
	}
}

// forgetOldest proposes to forget the id that has finished first, if that was before the given time. It reports
// whether the id is on its way out.
func (c *Coordinator) forgetOldest(beforeMs int64) bool {
	s := c.State()
	id, leaves := s.finished.TakeBefore(beforeMs)
	if leaves {
		c.propose(Command{Kind: expire, ID: id, Since: s.Find(id).Since}, func(Answer) {
			if t := s.Find(id); t != nil {
				s.file(t) // the command has failed, or the id was used again
				leaves = false
			}
		})
	}
	return leaves
}

// neededFromMs returns the time since which finished ids must stay: a program such as Flink repeats a commit after
// its own restart, for as long as the transaction could have lasted. `known` is false if the time of day is not.
func (c *Coordinator) neededFromMs() (ms int64, known bool) {
	nowMs := c.host.EarliestMs()
	return nowMs - c.host.MaxTimeout.Milliseconds(), nowMs != 0
}

// makeRoom forgets ids until another one fits, and reports whether that has succeeded.
func (c *Coordinator) makeRoom() bool {
	for left := mostExpired; c.State().staying()+c.creating >= c.host.MaxIDs; left-- {
		if ms, known := c.neededFromMs(); !known || left == 0 || !c.forgetOldest(ms) {
			return false
		}
	}
	return true
}

// full reports whether there is no room for another id, and none can be made.
func (c *Coordinator) full() bool {
	s := c.State()
	ms, known := c.neededFromMs()
	return known && s.staying() >= c.host.MaxIDs && !s.finished.HasBefore(ms)
}

// create proposes the command Init for an id that is not known.
func (c *Coordinator) create(command Command, done func(Answer)) {
	answer := func(a Answer) {
		if (a.Code == PolicyViolation || a.Code == ConcurrentTransactions) && c.State().Find(command.ID) == nil {
			if a.Code = ConcurrentTransactions; c.full() { // otherwise the client's next attempt finds room
				a.Code = PolicyViolation
			}
		}
		done(a)
	}
	if !c.makeRoom() {
		// Without a producer id, the entry creates nothing. It proves that this node still has the newest state.
		c.replicate(command, -1, answer)
		return
	}
	c.creating++
	command.FirstEpoch = c.host.FirstEpoch
	c.replicateWithID(command, func(a Answer) {
		c.creating--
		answer(a)
	})
}

// Needed returns how many ids cannot make room for new ones, because they are in use or have finished recently.
// New ids are refused when this number has reached Host.MaxIDs.
func (c *Coordinator) Needed() int {
	s := c.State()
	needed := s.staying()
	if ms, known := c.neededFromMs(); known {
		needed -= s.finished.CountBefore(ms)
	}
	return needed
}
