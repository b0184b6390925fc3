package main

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"
)

// childrenTime returns the processor time of all processes that this one has waited for, and of their descendants.
func childrenTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage) // fails only for wrong arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// runningTime returns what childrenTime lacks of a child that still runs, and 0 if it has ended.
func runningTime(pid int) (used time.Duration) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	const tick = 10 * time.Millisecond
	afterName := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	for _, field := range afterName[11:15] { // utime, stime, cutime and cstime
		ticks, _ := strconv.Atoi(string(field)) // they are numbers
		used += time.Duration(ticks) * tick
	}
	return used
}
