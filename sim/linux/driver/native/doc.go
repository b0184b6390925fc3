// Package native is a driver of package linux. It runs an unchanged Go program as a real process that does nothing
// unless the simulator lets it.
//
// Build compiles the program with changes to Go's runtime (patch.go and the folder guest). It then has one thread, a
// clock that only the simulator and its own work move, and random numbers from a seed. Its system calls go to the
// simulator, and a seccomp filter traps those that are made directly in assembly.
//
// # Turns
//
// The program runs in turns, while the simulator waits. A goroutine that makes a system call leaves it in the outbox
// and waits, and the others go on. The turn ends when none can run, or when they have worked for a while and either the
// outbox has something or the horizon has passed. The answers wait in the inbox for the next turn. Both boxes are in
// shared memory (shared.go), so a turn costs two switches between processes however many calls it has. A stream saves
// most calls on connections altogether.
//
// The package does not know what the calls mean: see package linux.
package native
