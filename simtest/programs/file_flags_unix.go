//go:build linux || darwin

package programs

import (
	"syscall"
)

// syncFlags has the flags with which a write returns only when it is durable.
const syncFlags = syscall.O_SYNC | syscall.O_DSYNC
