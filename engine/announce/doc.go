// Package announce defines what a node tells all other nodes about itself: which features its
// program supports, what its wall clock shows, and the settings that all nodes should have in
// common. The package contains only the data and its encoding. Package engine sends the data and
// stores what other nodes have sent.
//
// # Why it exists
//
// During a rolling upgrade, nodes of this version and of the previous release serve together. If a frame contains an
// unknown kind of control message (a message of the engine, not of raft), or an unknown field of a
// message, the receiver drops the whole frame (package wire). If a node applies an unknown metadata
// command, it panics. So a new message or command may be sent only after every node has announced
// that it supports the feature.
//
// What the previous release knows needs no such care. Nodes of earlier releases are refused when they
// connect (package adapter/rpc), so the engine never hears them. Until such a node has tried to connect, it may get
// frames, which it may drop.
//
// # Promises
//
//   - A node of this or the previous release is sent nothing that its program does not know. Oracle: crash.
//
// # How to add something that older nodes do not know
//
//  1. Add a Feature after the others. Its number is fixed from the first release that has it.
//  2. Write the code that understands the new message or command. Every node that announces the
//     feature must have this code.
//  3. Before you send the message or propose the command, call engine.Node.EveryNodeKnows. As long as
//     it returns false, do what the release does. It returns false until every node has sent its
//     announcement to this one. An announcement is forgotten when its node restarts, because the node
//     may return with an older program. Nodes that have never started do not count. After the release,
//     raise LastReleased, and delete the feature with all code that waits for it. Keep the code that
//     applies what was written without it, because old journals have such entries.
//  4. Use the feature in newFeatures (cmd/adapter/released_features_test.go), where it has to wait for
//     the last node, and then to work. This replaces the nodes of a released cluster one by one:
//     LOCKSTEP_E2E=1 go test ./cmd/adapter -run 'Upgrade|ReleasedNode'
//
// A message needs no more than that, because a lost message is sent again. A metadata command stays in
// the log: a node that does not know it panics at each start. So after the first one, no older program can
// join or return, which CHANGELOG.md has to say. A value that needs no message of its own goes into a
// new field of the announcement.
//
// # Encoding
//
// An encoded announcement (type Note) is a list of fields, in ascending order of their keys:
//
//	uvarint  key
//	uvarint  length of the value in bytes
//	bytes    value
//
//	key  value
//	  1  the sender's wall clock in nanoseconds since 1970 (8 bytes, little-endian)
//	  2  the features, a bit each (8 bytes, little-endian)
//	  3  settings: for each a uvarint key and a uvarint value, in ascending order of the keys
//	  4  the sender's address for Kafka clients (host:port), if it serves them
//	  5  from the controller: its term and the ids of the nodes that are offline (uvarints)
//	  6  what a program with its own state machine says about itself (engine.Config.Program)
//	  7  further listeners for Kafka clients: for each a name and an address, both with a uvarint length
//	  8  no value; present while the sender's disk stalls
//	  9  Service: the flags, the number of broken links, a count, so many pairs of a node and AgoMs, and
//	     Received unless it is 0 (uvarints)
//	 10  relayed addresses: for each node its id, and the values of its fields 4 and 7, both with a uvarint length
//	 11  the step of the wall clock that does not count yet, in nanoseconds (8 bytes, little-endian), unless it is 0
//	 12  progress of third nodes: for each the node, a disk, an incarnation, an era and a position (uvarints)
//
// A reader skips fields with unknown keys, and ignores additional bytes at the end of fields 1, 2
// and 9. So a later version may add fields and extend these three, and every version can read the
// fields that it supports.
//
// A note is the data of the control message node-status (package wire).
package announce
