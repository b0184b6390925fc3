//go:build unix

package harness

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// runBound runs a command that ends with its context, and with this process, however that ends. The command gets the
// signals of the terminal, and a moment to save its results.
func runBound(c *exec.Cmd) error {
	c.Cancel, c.WaitDelay = func() error { return c.Process.Signal(os.Interrupt) }, time.Second/2
	if err := c.Start(); err != nil {
		return err
	}
	defer guard(c.Process.Pid, 2)()
	return c.Wait()
}

// runGroup is like runBound, but ends the command at once, together with all processes that it has started.
func runGroup(c *exec.Cmd) error {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	if err := c.Start(); err != nil {
		return err
	}
	defer guard(-c.Process.Pid, 0)()
	return c.Wait()
}

// guard starts a shell that kills a process, or a group if pid is negative, some seconds after this process has ended.
func guard(pid, seconds int) (release func()) {
	c := exec.Command("/bin/sh", "-c", fmt.Sprintf("read line || { sleep %d; kill -9 %d; }", seconds, pid))
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not end it
	in, err := c.StdinPipe()
	if err != nil || c.Start() != nil {
		return func() {} // the test can do without
	}
	return func() {
		fmt.Fprintln(in)
		_ = c.Wait()
	}
}
