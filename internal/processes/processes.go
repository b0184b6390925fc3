// Package processes tells how much processor time and memory processes have used, pauses them, and writes their
// programs. A value that the system does not tell is 0.
package processes
