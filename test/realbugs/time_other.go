//go:build !linux

package main

import "time"

// childrenTime is never called here, because only Linux runs whole programs.
func childrenTime() time.Duration { return 0 }

func runningTime(int) time.Duration { return 0 }
