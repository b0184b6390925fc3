package main

import (
	"syscall"
	"time"
)

// childrenTime returns the processor time of all processes that this one has waited for, and of their descendants.
func childrenTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // fails only for wrong arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
