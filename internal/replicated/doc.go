// Package replicated turns an ordinary Go type into a replicated state machine, and serves requests to
// it on a node's event loop. Package lockstep runs this code on live nodes, and package simtest runs it on
// simulated ones.
//
// # Reading order
//
// kind.go has what belongs to a user's type: how its values are encoded, and its state machine. state.go
// applies the entries of the log. once.go remembers the results of commands with an id, stamp.go decides whether
// such a command is applied, and attempts.go proposes and repeats it. ageing.go decides when an id is forgotten, and
// reuse.go whether it was used for another command. machine.go is the
// state machine of a replica, and access.go decides when commands, reads and saves (save.go) use its state.
// requests.go and reads.go serve requests, and refusal.go carries errors of the user's code from one node to
// another. digest.go sums up a state, so that its copies can be compared.
//
// # Entries of the log
//
//	1 byte  kind: 1 command, 2 command with an id, 3 new version of the rules, 4 command with a stamp and an id,
//	        5 timed command, which has a stamp and an id too, 6 tick
//	        timed: 8 bytes, little-endian: the checksum of the command's content (reuse.go)
//	        tick: uvarint number of the ticks before it (ageing.go)
//	        with a stamp: 1 byte, which is 1 if an earlier attempt may have been applied; uvarint index (stamp.go)
//	        with an id: uvarint length of the id, id
//	        new version: uvarint version; 0 and then 1 is the switch to the exact encoding (exact.go)
//	rest    the command, as package stable encodes it
//
// # Results
//
//	1 byte  0: the result of Apply follows, as package stable encodes it
//	        1: Apply has returned an error. Its text and those of the errors that it wraps follow, each
//	        with its length as a uvarint
//	        2: the command was applied, and its result is not kept any more
//	        3: the command is a repetition, and its id may have been forgotten
//	        4: the id was used for another command
//	        5: the command has had no effect, because there is no room for its id
//	        6: the command has had no effect, because it is not timed
//
// An empty result means that a command with an id has had no effect, because its stamp is too old or missing.
//
// # Saved state
//
//	1 byte   format: 1; 2 after the first command with a stamp; 3 after the first timed one, which extends 2
//	uvarint  version of the rules; after the switch to the exact encoding, it ends with a needless 0
//	         in format 2: 1 byte, which is 1 if an id may have been forgotten; uvarint index of the id that was forgotten last
//	         in format 3: uvarint number of ticks
//	uvarint  number of remembered ids; for each: the id and the result, each with its length as a uvarint
//	         in format 2, long ids are hashed, and two uvarints follow each result: a checksum of the command, and its index
//	         in format 3, two more follow: the checksum of the content, and the number of ticks at the last use
//	rest     the user's state, as package stable or its own method MarshalBinary encodes it
package replicated
