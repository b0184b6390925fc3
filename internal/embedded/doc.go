// Package embedded implements the Node of package lockstep, where the promises of its methods are documented. Its code
// runs on the goroutines of the user's program. What runs on the event loop of a node is in package replicated.
//
// node.go sends requests to a live or simulated host, and repeats them. read.go, leading.go and backup.go build on
// that. copies.go keeps states that were fetched from other nodes, and doubts.go the commands whose outcome is unknown.
//
// The other files are for live nodes: start.go starts one, live.go is its host, serving.go decides whether it can
// serve, and peers.go remembers which commands the other nodes can read.
package embedded
