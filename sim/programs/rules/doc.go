// Package rules has the rules for users' programs: which end of a process fails a run, how long a clean stop may
// take, when a run is over, which places are slow, and which faults a seed draws. It does not know how a program runs,
// or in which language it is written. That is the part of its two users: package binaries, which gives each program a
// real process, and simtest/programs, whose programs are functions of a test.
//
// The zero values of Settings and of the options of Search are the rules for whole programs. Each field names a
// difference on which tests of simtest/programs rely.
//
//	run.go       the machines of a run, and when it is over
//	settings.go  the differences between the two users
//	ends.go      which ends of a process fail a run
//	places.go    slow places, and faults that wait for a line of a log
//	search*.go   the faults that a seed draws
//
// The folders below have the rest of what users' programs need:
//
//	buildcache   keeps what was built for the simulator
//	bubble       the changes to Go's runtime for simtest/programs
//	clusterfile  reads the file that describes whole programs, and builds them
//	expected     judges what programs say with package simtest/expect
//	whole        runs whole programs
package rules
