package livetest

import (
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
)

// TestAddressesAreFreeWhileProgramsStart checks that a port can be used at once, although new processes inherit the
// socket with which it was tried.
func TestAddressesAreFreeWhileProgramsStart(t *testing.T) {
	var starter sync.WaitGroup
	var done atomic.Bool
	defer starter.Wait()
	defer done.Store(true)
	starter.Go(func() {
		for !done.Load() {
			_ = exec.Command(os.DevNull).Run() // this is no program, but a process is made before that shows
		}
	})
	for range 300 {
		l, err := net.Listen("tcp", Address(t))
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}
