// Package judge has the oracles that judge simulated nodes by what only a simulator sees: all of their events, disks and
// clocks. The oracles that need less than that are in package checker, because they also judge live clusters.
//
// Oracles read the cluster through package view, and write nothing but their own state and their findings. Package
// sim/cluster calls them at the right moments. Where a run waits for something, an oracle only says whether it has
// happened. An oracle is a declaration, and a struct with its state and its rules, in one file. docs/reference/oracles.md lists them.
//
//	judge.go          all oracles of a run: who gets which event, and the periodic checks;
//	                  excuses_shared.go has the excuses that oracles of several files use
//	tables.go         the state of oracles about groups, processes and replicas; timer.go has their time limits
//
//	nodes.go          what single nodes report and store; also crash*.go, events.go, alarm.go and state.go
//	leaders.go        elections and leases; outages.go measures elections and failovers
//	quiescence.go     idle groups
//	voters.go         changes of members
//	insync*.go        which replicas are really in sync, whatever their leader reports
//	readiness.go      when a node says that it has caught up
//	differences.go    replicas that differ; old_copy.go has what old copies of disks excuse
//	limits.go         nodes whose size limits differ
//	backpressure.go   memory, leaders and a quiet topic under overload
//
//	files*.go         each operation that changes a disk; rehearsal.go judges copies of journals after a power loss
//	messages.go       what raft sends; reads.go has the rounds that confirm reads
//	published.go      metadata that changes after it was shown; saved.go has states that a checkpoint would change
//
//	answers.go        the answers of nodes; honest.go has their error codes, kafka.go their Kafka form
//	searches.go       the client library
//	service.go        how long the producers of Kafka's libraries wait; service_excuses.go has when they may
//	passed_on.go      commands and reads that any node takes
//	logs.go           compares logs with their model; also segments.go and transactions.go
//	retention.go      timestamps and deletions; clocks.go has what time nodes may believe
//	history*.go       what is judged at the end of a run; tombstones.go has how long these must stay
//	coordinators.go   tells the model of consumer groups what happens
//
//	background*.go    retention and compaction that are late; also checkpoints.go
//	deadlines.go      other work of the cluster that is stuck; also preferred.go, stops*.go and, on full disks, reserve.go
//	placement.go      where partitions are; topics.go has which topics exist
//	recovery*.go      whether the cluster recovers; lost.go has proofs that it cannot
//	leftovers*.go     work that idle nodes still have in progress; unused.go has files that nobody needs
//
//	ledger*.go        the records, offsets and epochs of a run in which an operator tries anything
//
// The packages in checker/models are simple models of a log, of consumer groups, and of access rules and quotas.
package judge
