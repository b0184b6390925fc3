// Package oracles judges simulated nodes by what only a simulator sees: all of their events, disks and clocks. The
// oracles that need less than that are in package checker, because they also judge live clusters.
//
// An oracle is a record (checker.Declare) and a function beside it. The function gets what it judges as plain values,
// and returns what is wrong, or "". Package sim/cluster calls it at the right moment and reports the violation. A few
// oracles are in sim/cluster itself, because they need most of what it knows about machines and links.
//
//	events.go      what nodes report must be complete
//	hang.go        finds runs that would never end
//	state.go       what replicas derive from their log, for the oracle group-state
//	tombstones.go  how long compaction must keep tombstones
//	progress.go    whether anything succeeded while faults lasted
//	alarm.go       reports of damaged files, which must be true
//	insync.go      which replicas are really in sync, whatever their leader reports
//	unused.go      files that nobody needs any more
//	leftovers.go   work that idle nodes still have in progress
//	lost.go        proofs that a group cannot recover
package oracles
