// Package kernel answers the system calls of a simulated program as Linux would, from a diskmodel.Disk and a
// netmodel.Net. No call reaches the real machine. One that the package does not know is refused and reported.
// docs/simulate/linux.md says what programs get.
//
// Each file adds its calls with define. A handler need not end its call at once: the goroutine that has made it waits,
// and the program's other goroutines go on.
package kernel
