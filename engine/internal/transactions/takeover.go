package transactions

// A takeover (engine.TakeOver) may set the state back. The next epochs of a producer id may then have been given out
// before, to an instance that still runs. So the first new instance after a takeover gets a new producer id instead of
// a new epoch. To tell which ids are new, their highest bits count the takeovers of the coordinator's group.
const (
	takenOverBit  = 1 << 62 // Host.NewProducerID never sets it
	takeOverShift = 56
)

// stamped returns a new producer id with the number of takeovers in it.
func (c *Coordinator) stamped(id int64) int64 {
	if c.host.Takeovers == 0 {
		return id
	}
	return takenOverBit | int64(c.host.Takeovers)<<takeOverShift&(takenOverBit-1) | id&(1<<takeOverShift-1)
}

// forgetsOutdated is called when a command has succeeded. If the command has given a new instance a producer id from
// before the last takeover, the coordinator forgets the transactional id and returns true. The client's next attempt
// then creates the transactional id anew.
func (c *Coordinator) forgetsOutdated(command *Command, a Answer) bool {
	if command.Kind != Init || command.Producer != Nobody || c.stamped(a.Producer.ID) == a.Producer.ID {
		return false
	}
	if t := c.State().Find(command.ID); t != nil && t.Producer == a.Producer {
		c.propose(Command{Kind: expire, ID: command.ID, Since: t.Since}, func(Answer) {})
	}
	return true
}
