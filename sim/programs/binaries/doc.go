// Package binaries is the guest of package world that runs unchanged programs, such as etcd. A driver gives each a real
// process: package native for Go, and package ptrace for all others. Package linux answers their system calls. Package
// rules says how a run is drawn and judged. docs/simulate/whole-programs.md is the manual.
//
//	cluster.go   the machines and their programs
//	run.go       a run, and its machines
//	process.go   starts a program on a machine of package linux
//	traced.go    programs of any language, and what they see of the real machine
//	prepare.go   the command that makes a machine's first disk; ready.go has the one that a run waits for
//	log.go       what it prints
//	warnings.go  what the simulator refuses or ignores
//	remarks.go   what a run has not tested
//	retries.go   what it keeps trying in vain
//	files.go     what the timeline says about its files
//	ends.go      how a process has ended
//	uncaught.go  panics and exceptions in its log; uncaught_words.go knows the runtimes
//	faults.go    slow places, upgrades, killed children and faults at calls
//	schedule.go  what the search needs to know
//	registry.go  what the tools need
//	inspect.go   stops a run to look at it
//	cover.go     what the programs have executed
//	difference.go  where a repeated run differs
package binaries
