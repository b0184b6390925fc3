// Package simtest simulates distributed systems within an ordinary test. Machines crash and lose power, the network is
// cut, disks lose what was not synced, and the same seed always gives the same run.
//
// Package simtest/whole runs unchanged main packages. Package simtest/programs runs functions of a test, such as HTTP
// servers, and Programs is another name for it. The rest of this text is about Replicated, which runs a replicated Go
// type (see package lockstep) and the programs that use it:
//
//	func TestBank(t *testing.T) {
//		simtest.Replicated(t, newBank, func(run *simtest.Run[*Bank, Transfer, int]) {
//			run.Program(customer) // the code that also runs live: func(ctx, node)
//			run.Always(func(b *Bank) error { ... })
//		})
//	}
//
// # Seeds
//
// A test runs ten seeds, or three with -short. These commands run more, or show one of them:
//
//	SIM_SEEDS=1..2000 go test -run TestBank
//	go test -v -run TestBank . -args explain --seed 7
//
// The first one makes as many runs at a time as there are processors. After -args, the test takes each command
// of the simulator, such as run, explain, shrink and sweep: docs/simulate/simulator.md describes them. The message of a
// failed test has the commands for its seed.
//
// # Programs
//
// A program is ordinary Go: goroutines, channels, time.Sleep, context.WithTimeout. It runs on the machine of
// each node, and uses this node. Its time is that of the simulation, and passes quickly. If the machine
// crashes, the program ends in the middle of whatever it does, and begins again when the node is back. If
// the machine is paused, its goroutines stand still; afterwards its clock is right, and the timers that were due fire
// at once. If the machine is suspended, its clock stands still, too, and is behind afterwards. A clean stop of the
// node ends the program as a crash does.
//
// Variables that are declared in the function passed to Replicated, outside of the program, belong to the world
// around the machines, such as a database or a printer. They outlive crashes, and each run begins with new ones.
// Protect them by a mutex, but do not hold it while you wait for something, and do not use channels that were
// made outside of the program. A variable from before the call of Replicated would carry one run into the next.
//
// A run repeats exactly if the program decides nothing by chance. Use Run.Rand in place of math/rand. A
// select with several ready cases, and the order of a map, are also chance.
//
// # Checks
//
// Every run also checks without your help that all copies of the state are equal, that no acknowledged command
// is lost, that a read sees each command that was acknowledged before it, and that Apply gives the same result
// when it is repeated. The last check names a clock, random numbers and the order of maps as the likely cause.
//
// [Upgrade] takes a run to the next version of the type, with a rollback, and checks that the change is safe.
//
// Programs and checks may use the methods of testing.T, and libraries that call them. Such a failure fails its seed.
package simtest
