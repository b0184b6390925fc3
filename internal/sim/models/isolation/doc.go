// Package isolation judges a history of transactions over lists and registers.
//
// The anomalies and levels are those of Adya's thesis, "Weak Consistency" (1999). As in Kingsbury and Alvaro's "Elle"
// (2020), each value is written only once to a key, so a read tells whose write it has seen, and the read of a list also
// tells the order of the writes. That gives a graph, with an edge from T1 to T2 if
//
//	ww         T2 has written after T1
//	wr         T2 has read what T1 has written
//	rw         T1 has read something that T2 has changed later (an anti-dependency)
//	session    T1 was acknowledged before T2 began, in the same session
//	realtime   T1 was acknowledged before T2 began
//
// A level forbids some cycles. Snapshot isolation allows only those with two rw edges in a row (Cerone and Gotsman,
// "Analysing Snapshot Isolation", 2016).
//
// # Promises
//
//   - Each anomaly that is reported has happened, whatever became of the transactions of unknown outcome. Such a
//     transaction counts only if one that counts has read its write. The reads of all others are ignored.
//   - If all keys are lists, and all committed appends are read, a history without anomalies is valid. With read
//     uncommitted, only the appends of acknowledged transactions are compared.
//   - The same history gives the same anomalies, in the same words. Time and memory are linear in its size.
//
// # Limits
//
//   - A register does not tell the order of its writes. One value is known to follow another only if its writer has read
//     the other, or if the level promises the order of their sessions or of real time. So two blind writes have no
//     order otherwise, and neither G0 nor the loss of the later one shows.
//   - There are no reads by predicate, so no phantoms, and repeatable read is the same as serializable.
//   - An anomaly may hide others. A key whose reads contradict each other gives no edges, and transactions that are in a
//     cycle are left out of the search for weaker kinds of cycles.
//
// # Files
//
//	level.go, history.go     what is promised, and what has happened
//	check.go, reads.go       the analysis, and the anomalies that need no graph
//	durability.go            what final transactions must see
//	dependencies.go          the edges
//	cycles.go                the search for cycles
//	anomaly.go, explain.go   the kinds of anomalies, and the words for them
package isolation
