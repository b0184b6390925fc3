// Package api has the messages that the client and the servers exchange with net/rpc.
package api

// Command sets a key of the replicated map.
type Command struct {
	Key, Value string
	Swap       bool // only if the key has the value Old
	Old        string
	Padding    []byte // makes the entry larger
	Server     string // which has given the command to the library; it sets this field
}

// Read asks for the value of a key.
type Read struct {
	Key    string
	Verify bool // confirm the leadership with VerifyLeader instead of Barrier
}

// Change is the way in which a server's membership changes.
type Change int

// The changes are named after the methods of raft.Raft.
const (
	AddVoter Change = iota
	AddNonvoter
	DemoteVoter
	RemoveServer
)

// Membership asks the leader to change the membership of a server.
type Membership struct {
	Change Change
	Server string
}

// Progress says what a state machine has applied.
type Progress struct {
	Index  uint64 // of the last command
	Digest uint32 // of all commands so far, with their indexes
}

// Answer is the result of a request.
type Answer struct {
	Refused  string // why the request certainly had no effect
	Value    string
	Progress Progress
}

// Status describes a server.
type Status struct {
	State    string // Leader, Follower, Candidate or Shutdown
	Term     uint64 // 0 if it changed while the state was read
	Leader   string // as far as the server knows
	Voters   []string
	Progress Progress
	Waiting  []string // the kinds of requests that wait for the library
}
