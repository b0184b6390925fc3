// Package readiness decides whether a node can serve clients, and says why not. The node's ports for Kafka clients,
// the answers to their Metadata requests, the probes, the status and the right to lead all follow from its State.
//
// A node that starts passes these steps:
//
//	Recovering   It reads its directory.
//	Learning     It waits for what clients will ask: the metadata, the addresses and the leaders (learning.go).
//	CatchingUp   Its ports are open, and it waits for its replicas, so that it can stand in for the next node of a
//	             rolling restart (catch_up.go). If they make no progress, it says so (stall.go).
//	Serving      Nothing is wrong.
//
// The node itself enters the states of its start and its end. In between, the Tracker chooses the state at each tick
// (tracker.go), from a read-only view of the node. The rules of all states are one table (state.go).
//
// # Promises
//
//   - Ports that have opened close only when the node ends, or was removed from the cluster. Oracle: readiness.
//   - A node waits for its replicas only once after each start, so the loss of one node leaves the others ready.
//     Oracle: readiness.
//   - A disk that hangs or is full makes a node unready only while clients would be better off on another node.
package readiness
