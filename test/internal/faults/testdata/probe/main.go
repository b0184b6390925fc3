// Command probe runs faults.Probe as a whole program. It prints its arguments after the machine's name.
package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/test/internal/faults"
)

var mu sync.Mutex

var lock = func() {
	mu.Lock()
	defer mu.Unlock()
}

func main() {
	for _, arg := range os.Args[2:] {
		fmt.Println(arg)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go openPipes()
	p := faults.Probe{Disk: files.Dir("/"), Listen: net.Listen, Dial: net.Dial, Lock: lock}
	p.Run(os.Args[1], ctx.Done())
}

func openPipes() {
	for range time.Tick(400 * time.Millisecond) {
		if _, _, err := os.Pipe(); err != nil {
			fmt.Println(err)
		}
	}
}
