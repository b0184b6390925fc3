// Package transactions is what the workloads postgres, mysql and redis share. Each of them only supplies a [Conn].
//
// During the faults, workers run short transactions over lists and registers on a server that accepts writes. If there
// are several servers, one more worker reads from the standbys. After the faults, each server must catch up, and then a
// final read must find every acknowledged write.
//
//	flags.go      the common flags, and the promises
//	conn.go       what a workload supplies
//	steps.go      draws transactions, and their keys and values
//	session.go    finds a server, and runs and records one transaction
//	workers.go    the load during the faults
//	lifecycle.go  one more worker, which creates, changes and drops tables
//	table.go      what these tables must hold
//	final.go      the checks after the faults
package transactions
