// This program counts in a mapped file as a server, and ends after a while as a client.
package main

import (
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

func main() {
	switch os.Args[1] {
	case "server":
		serve()
	case "client":
		client()
	case "once":
		once()
	default:
		unused()
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func serve() {
	_ = os.Symlink("/var/lib/count", "/tmp/link") // it may exist after a restart
	f, err := os.Create("/var/lib/count")
	must(err)
	must(f.Truncate(1))
	must(f.Sync())
	count, err := syscall.Mmap(int(f.Fd()), 0, 1, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	must(err)
	l, err := net.Listen("tcp", ":80")
	must(err)
	go func() { _, _ = l.Accept() }()
	for {
		time.Sleep(time.Second)
		count[0]++
	}
}

// once is a server that cannot start a second time.
func once() {
	must(os.Mkdir("/var/lib/lock", 0o755))
	time.Sleep(2 * time.Second)
	serve()
}

func client() {
	must(os.WriteFile("/tmp/note", []byte("hello"), 0o644))
	time.Sleep(4 * time.Second)
	_, _ = net.Dial("tcp", "server:80") // otherwise a sweep proves nothing
	ready := make(chan int)
	close(ready)
	for range 32 { // the hash of the run depends on the runtime's random numbers
		select {
		case <-ready:
			fmt.Print("a")
		case <-ready:
			fmt.Print("b")
		}
	}
	os.Exit(0)
}

func unused() { time.Sleep(time.Hour) }
