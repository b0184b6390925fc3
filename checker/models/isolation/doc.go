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
// No read shows the order of the writes to a register, or of unread appends. From snapshot isolation upwards, it is
// inferred: if the graph puts a read or write of one value before that of another, the key had them in this order. That
// gives more edges, and so more orders. From read committed upwards, a final read also orders the writes that it must see.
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
//   - An order of two writes is only inferred from a short path. If both orders are possible, neither is tried, so a
//     history with registers or unread appends may be invalid without an anomaly.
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
//	infer.go, infer_past.go  the order of writes that no read shows
//	cycles.go                the search for cycles
//	anomaly.go, explain.go   the kinds of anomalies, and the words for them
package isolation
