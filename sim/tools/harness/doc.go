// Package harness runs a simulation within a Go test. It has what simtest.Replicated and package simtest/programs
// share, and does not import the engine.
//
//	call.go        the simulations of a test, and how another process chooses one
//	simulate.go    runs the usual seeds, or a command of the simulator
//	schedule.go    runs one saved schedule instead
//	sweep.go       runs seeds in other processes, and shrinks a failure; worker.go is the other side
//	assertions.go  turns t.Errorf into a failure of the run; failures.go has the names of failures
//	cleanup.go     calls the functions of t.Cleanup at the end of a run
//	again.go       runs the test in a second build; build*.go makes it, with package bubble
//	modules.go     tells the second build which modules are the user's own
//	children_*.go  ends other processes together with the test
//	inputs.go      tells Go's cache of results what other processes have read
package harness
