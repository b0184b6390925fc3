// Package bench measures a live node on this machine's disk, and compares it with simpler ways to
// write the same records. Each measured way to write is called a contender. In each round, every
// contender has its turn. If other programs use the same disk, its speed changes from one second to
// the next, so absolute speeds have little meaning. Look at the ratio between two contenders within
// each round, and at the median of this ratio over many rounds.
//
// # Tour
//
// [Compare] produces record batches to two partitions of a node in this process: one has a raft
// group with a single replica, the other one is unreplicated. For comparison, it writes and syncs
// the same bytes in a plain loop (contender.go, plain.go, node.go). rounds.go alternates between
// the contenders, and figures.go computes ratios and compares them with targets. [Start] creates a
// node with much data, kills it, and measures how long it takes until the node acknowledges records
// again (start.go).
//
// The other benchmarks use clusters of three nodes. [Cluster] measures how fast the nodes
// acknowledge records, and [TLS] how much slower they are with TLS. [Groups] measures many idle
// partitions, and [Consumers] many consumer groups. [Failover] measures how long a partition has no
// leader after its leader has failed.
//
// # What is measured
//
// The plain loop writes one batch after the other, and calls fdatasync after each. Before the
// measurement, its file was filled with zeros and synced. The loop overwrites this file again and
// again, so it keeps only the newest PlainBytes. No program with one request in flight can be
// faster on this disk. The contender in bare.go shows the cost of a node's event loop and disk
// without the engine: it copies each batch once, and writes it to a journal and to the log of a
// partition. So it shows what two writes allow. The node appends all records to
// logs, and deletes the oldest ones when a log exceeds its retention. The node writes a replicated
// batch twice, to the journal and to the log. A turn takes longer if the node also writes to the
// log, syncs checkpoints or creates files during the turn.
//
// Before each turn, the node's disk is idle. For each turn, the package measures the duration, and
// counts CPU time, syncs and written bytes. These counts do not depend on other programs.
//
// Requests are made on the node's event loop, as in a program that embeds the node. With
// Config.RPC, two more contenders send the same requests over gRPC and loopback. Their client uses
// the same processors as the node. So does franz-go, which Config.Partitions adds (franz.go). It
// makes its own batches, so its costs "per batch" are those of Config.BatchBytes of values.
package bench
