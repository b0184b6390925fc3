// Command phases is a server with the planted bug that its first argument names. Each needs a fault in a short phase.
package main

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

const startTime = 5 * time.Millisecond

var cases = map[string]func(){"none": func() {}, "stop": stop, "pause": pause, "lease": lease, "manifest": manifest}

func main() {
	cases[os.Args[1]]()
	time.Sleep(time.Hour)
}

// stop handles SIGTERM before it has opened what it closes then.
func stop() {
	var store *bytes.Buffer
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM)
	go func() {
		<-stopped
		store.Reset()
		os.Exit(0)
	}()
	fmt.Println("opening the store")
	time.Sleep(startTime)
	store = new(bytes.Buffer)
}

// pause takes its first start to be fast.
func pause() {
	began := time.Now()
	fmt.Println("joining")
	time.Sleep(startTime)
	if time.Since(began) > 10*startTime {
		panic("the registration has expired")
	}
}

// lease relies on a lease that it has checked before it takes a lock.
func lease() {
	var mu sync.Mutex
	for {
		checked := time.Now()
		mu.Lock()
		if time.Since(checked) > 1500*time.Millisecond {
			panic("it writes without a lease")
		}
		mu.Unlock()
		time.Sleep(100 * time.Millisecond)
	}
}

// manifest has many segments, and one manifest that it trusts without a checksum.
func manifest() {
	const text = "segments: 100"
	if saved, err := os.ReadFile("/manifest"); err == nil {
		if string(saved) != text {
			fmt.Println("it serves with a wrong manifest")
		}
		return
	}
	for i := range 100 {
		_ = os.WriteFile(fmt.Sprintf("/segment-%d.log", i), []byte("records"), 0o644)
	}
	_ = os.WriteFile("/manifest", []byte(text), 0o644)
	syscall.Sync()
}
