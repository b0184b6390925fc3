// Package replicated turns an ordinary Go type into a replicated state machine, and serves requests to
// it on a node's event loop. Package lockstep runs this code on live nodes, and package simtest runs it on
// simulated ones.
//
// # Reading order
//
// kind.go has what belongs to a user's type: how its values are encoded, and its state machine. state.go
// applies the entries of the log, and once.go remembers the results of commands with an id. machine.go is the
// state machine of a replica, and access.go decides when commands, reads and saves (save.go) use its state.
// requests.go and reads.go serve requests, and refusal.go carries errors of the user's code from one node to
// another. digest.go sums up a state, so that its copies can be compared.
//
// # Entries of the log
//
//	1 byte  kind: 1 command, 2 command with an id, 3 new version of the rules
//	        with an id: uvarint length of the id, id
//	        new version: uvarint version; 0 and then 1 is the switch to the exact encoding (exact.go)
//	rest    the command, as package stable encodes it
//
// # Results
//
//	1 byte  0: the result of Apply follows, as package stable encodes it
//	        1: Apply has returned an error. Its text and those of the errors that it wraps follow, each
//	        with its length as a uvarint
//
// # Saved state
//
//	1 byte   format, 1
//	uvarint  version of the rules; after the switch to the exact encoding, it ends with a needless 0
//	uvarint  number of remembered ids; for each: the id and the result, each with its length as a uvarint
//	rest     the user's state, as package stable or its own method MarshalBinary encodes it
package replicated
