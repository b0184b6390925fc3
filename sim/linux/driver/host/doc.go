// Package host finds out whether the real machine allows the system calls that the simulator makes itself. Without
// this check, a denied call would look like a crash of a simulated program.
package host
