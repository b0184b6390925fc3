// Package world simulates machines with their processes, clocks and disks, the links between them, the faults of
// all these, and the phases of a run. It does not know what runs on the machines. That is a Guest: the engine's
// node (sim/cluster), the goroutines of a test (simtest/programs), or anything else that uses the ports of package env.
// The same schedule and the same guest always give exactly the same run.
//
// # Guests
//
// A guest has three methods: Start, Stop and Kill. Func turns it into a runs.Func, which is all that the tools need to
// sweep, shrink and explain its runs. echo_test.go has a complete guest, and gossip_test.go one whose machines
// talk to each other.
//
// A guest that needs more sets functions in three fields of the World, which all have defaults: Load has its clients
// and its part in the phases, Watch tells it what happens to the machines, and Rules has the decisions that need
// knowledge of the guest, such as which machine is the leader. None of them changes what a kind of fault means.
//
// # Phases
//
// The machines boot. Then the load runs under the faults of the schedule. Then the machines are healed, the load
// closes, and the guest has Schedule.HealNs to settle.
//
// # Reading and writing
//
// World, Machine and Process embed State, MachineState and ProcessState, whose methods only read. Oracles get
// only these, so they cannot change the run.
//
// # Files
//
//	guest.go              what a guest must and may provide
//	world.go, state.go    the world, and what can be read of it
//	machine.go            a machine; machine_state.go has what can be read of it
//	client.go             a machine that never fails
//	process.go            a process; its event loop is in package sim/eventloop
//	clock.go, entropy.go  the clocks of a machine, and crypto/rand
//	link.go               the links between machines and clients
//	phases.go, heal.go    the phases of a run
//	fault.go              the kinds of faults; fault_*.go has what each does
//	fault_fire.go         when they strike, and whom
//	fault_effect.go       whether they have hit anything
//	hang.go               finds runs that would never end
//	progress.go           whether anything succeeded while faults lasted
//	timeline.go           what happened, for people; observe.go tells the tools more
//	result.go             the result of a run
//
// # Limits
//
// Only one run at a time is possible in a process, because each run replaces crypto/rand.Reader.
package world
