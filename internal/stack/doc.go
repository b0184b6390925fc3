// Package stack shortens the stack of a panic, or of a simulation that hangs, to the part that a
// user can act on: the user's own code.
//
// A program can use the engine to replicate a state machine of its own. If the state machine
// panics, the whole stack has about thirty frames, and usually only one of them matters. The stacks
// that this package returns begin with the innermost frame of the user's code and end where the
// engine called it. If no user's code is involved, they have the frames of the engine up to its
// event loop.
//
// # Limits
//
// Stacks differ between builds and machines, because they have line numbers and the paths of files.
// They must therefore not get into anything that is replicated, compared or hashed. The message of
// an error that Recovered returns contains no full path, so it is the same on all machines.
package stack
