package replicated

const (
	// Topic is the name under which the commands of package adapter show the states.
	Topic = "state"
	// DataDir is the data directory within lockstep.Config.Dir.
	DataDir = "data"
)
