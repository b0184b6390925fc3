//go:build !unix

package harness

import (
	"os/exec"
)

// runBound runs a command that ends with its context.
func runBound(c *exec.Cmd) error { return c.Run() }

// runGroup does the same, because there are no groups of processes here.
func runGroup(c *exec.Cmd) error { return c.Run() }
