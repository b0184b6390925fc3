// Package whole is the guest of package world that runs unchanged Go programs, such as etcd. Package native gives each
// a real process, and package kernel answers its system calls. docs/simulate/whole-programs.md is the manual.
//
//	cluster.go   the machines and their programs
//	run.go       a run and its phases
//	process.go   starts a program on a machine of package kernel
//	log.go       what it prints
//	files.go     what the timeline says about its files
//	ends.go      which ends of a process fail a run
//	faults.go    slow places and upgrades
//	schedule.go  the faults that a seed draws
//	registry.go  what the tools need
//	oracles.go   the oracle for exits, and the excuses
//	inspect.go   stops a run to look at it
//	cover.go     what the programs have executed
//	difference.go  where a repeated run differs
package whole
