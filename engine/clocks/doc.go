// Package clocks decides what time it is in a cluster whose nodes' wall clocks disagree.
//
// A node compares the timestamps of records with the time. Records with a timestamp far in the
// future are refused, and records that are old enough are deleted on all replicas. If each node
// used its own wall clock for this, a single node with a wrong clock could refuse every record or
// delete young ones. So all nodes use the time that the clocks of a majority show.
//
// A node has one Cluster, which applies the rule (Clocks) and watches the node's own clock.
//
// The package works with differences instead of times: a reading is the time of
// some node's wall clock minus the time of the computing node's monotonic clock. Such a difference
// does not change as time passes, so what a node reported about its clock some time ago is still
// valid.
//
// # The rule
//
// Let n be the number of nodes, and a majority more than half of them. If the clocks of a majority
// are right, the true time is between Earliest and Latest.
//
//   - Earliest is the largest time that a majority of the clocks have already reached. It decides
//     which records are old enough to be deleted.
//   - Latest is the smallest time that a majority of the clocks have not passed yet. It decides
//     which timestamps are too far in the future.
//   - Now is between Earliest and Latest. It advances with the monotonic clock, and is corrected
//     only as much as necessary to stay between them. The node writes it into records.
//
// If all clocks are known and their number is odd, all three are equal to the median. As a result:
//
//	nodes  what decides
//	1      its own clock, because there is no other to compare it with
//	2      both clocks: if they disagree, the one that is behind decides about deletion, and
//	       the one that is ahead about refusal, so a wrong clock does no harm
//	3      any two that agree; if all disagree, the median
//	4      any three that agree; two against two are treated like two nodes
//
// A clock that is not known might show any time. Until a node knows the clocks of a majority,
// Earliest is not valid, and nothing is deleted because of its age. So after its start, a node has
// to wait until enough other nodes have reported their clocks. Nodes wait a day for the clock of a
// silent node. After that they decide without it.
//
// # Promises
//
//   - No record is deleted because of its age before it is old enough by the clocks of a majority.
//     Oracle: retention.
//   - No record is refused because of its timestamp if the timestamp is right by the clocks of a
//     majority. Oracle: honest-timestamps.
//   - A record that gets its timestamp from the leader gets one that the clocks of a majority allow.
//     Oracle: honest-timestamps.
//
// # Steps
//
// The clocks of a majority can be wrong at the same time: in a cluster with one node, on nodes that
// share a machine, or because of one bad time server. So each node watches its own clock. If
// that moves by more than ten seconds, or by more than a minute while the node is down, the old or the
// new time may be the right one. The node announces the step with its clock, and stores it. Earliest
// leaves out the steps forward, and Latest the steps back. That leaves a day to correct the clocks
// before young records are deleted or refused.
//
// A step counts once its node has run for a day, in any number of processes. It counts at once as far
// as the time of a majority confirms it. So a node that was down while the others ran holds nothing back.
//
// # Limits
//
// A node on a new disk believes its clock.
//
// If a majority was down for more than a minute, Earliest continues from where it had stopped, and is
// behind by that long for a day. No clock can tell an outage from a step.
package clocks
