// Package panics reports the recovered panics that neither fence a replica nor stop the node.
//
// # Promises
//
//   - Such a panic is in the node's events, with its stack. Oracle: crash.
package panics
