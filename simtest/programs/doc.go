// Package programs simulates ordinary Go programs, such as HTTP servers, on machines that fail, within an ordinary
// test. Machines crash and lose power, the network is cut, disks lose what was not synced, and the same seed always
// gives the same run. A test that imports this package does not compile Lockstep's engine.
//
//	func TestCounter(t *testing.T) {
//		programs.Run(t, func(w *programs.World) {
//			w.Machine("server", serve) // func(m *programs.Machine) error, which calls m.Listen
//			w.Client("visitor", visit) // calls m.Dial
//			w.Finally("each visit has an answer", check)
//		})
//	}
//
// docs/simulate/simulating.md has a whole test, and says what is simulated.
//
// # Seeds
//
// A test runs ten seeds, or three with -short. These commands run more, or show one of them:
//
//	SIM_SEEDS=1..2000 go test -run TestCounter
//	go test -v -run TestCounter . -args explain --seed 7
//
// After -args, the test takes the commands of the simulator that are not about the engine, such as run, explain, shrink
// and sweep: docs/simulate/simulator.md describes them. The message of a failed test has the commands for its seed.
package programs
