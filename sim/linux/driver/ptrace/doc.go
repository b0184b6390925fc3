// Package ptrace is a driver of package linux. It runs any program for linux/amd64, unchanged and without privileges.
//
// Each simulated thread is a real one that is stopped under ptrace, and only one runs at a time. A turn lasts until the
// thread's next system call, at which a seccomp filter stops it. Where Linux itself must act, as for mmap and clone, the
// thread makes a real call from the stub, a page of code that each process has and that the filter lets through.
// Frequent calls of the C library go to the stub instead of the filter, which is cheaper and gives the same run.
//
// # What makes a run repeat
//
//   - A real process begins with nothing but the stub. The driver loads the program, and chooses the address of each
//     mapping. So Linux's randomization of addresses does not matter.
//   - The stub is also the vDSO, so reading the virtual clock needs no stop. The instruction rdtsc is trapped.
//   - rdrand, rdseed and cpuid cannot be trapped on all processors, so they are replaced when code is mapped.
//   - Linux knows no signal handler and no mask of the program. The driver builds the frames.
//   - A real timer interrupts a thread that makes no call, but leaves no trace unless the thread provably waits for
//     another one (spin.go).
//
// # Limits
//
// It is no sandbox for hostile code. Code that a program writes itself, or maps from its simulated disk, keeps its
// rdrand and cpuid. cpuid shows the real model of processor, so a run may differ on another one. A program that reads
// the code of its C library sees the redirected calls, except in a container.
//
// # Files
//
//	tracer.go, stub.go     a run's use of ptrace; the stub and the filter
//	container.go           running below another seccomp filter
//	thread.go, process.go  real threads and processes
//	turn.go, polling.go    a turn, and the calls that the driver answers itself; the delay of busy loops
//	park.go, redirect.go   calls without a stop under ptrace
//	memory.go              reading and writing the memory of a process
//	clock.go, limits.go    what a reading of the clock costs; the limits of memory
//	loader.go, space.go    loading a program; its addresses
//	frames.go              signal handlers
//	code.go, functions.go, instructions.go, cpuid.go, spin.go, slow.go, stacks.go   all that looks at machine code
package ptrace
