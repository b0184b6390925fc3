// Command counter is a server that hands out numbers, and a client that fails if it gets one twice.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"sync"
	"time"
)

var version = "none" // the linker sets it

func main() {
	if os.Args[1] == "serve" {
		serve()
		return
	}
	if _, _, err := net.SplitHostPort(os.Args[2]); err != nil {
		log.Fatal(err)
	}
	got, seen := make(chan string), map[string]bool{}
	for range 2 {
		go ask(os.Args[2], got)
	}
	for range 60 {
		answer := <-got
		if seen[answer] {
			log.Fatal("a number came twice")
		}
		seen[answer] = true
	}
}

func ask(address string, got chan<- string) {
	for ; ; time.Sleep(50 * time.Millisecond) {
		c, err := net.DialTimeout("tcp", address, time.Second)
		if err != nil {
			continue
		}
		c.SetDeadline(time.Now().Add(time.Second))
		if line, err := bufio.NewReader(c).ReadString('\n'); err == nil {
			got <- line
		}
		c.Close()
	}
}

var (
	mu   sync.Mutex
	last int // a crash loses it
)

func serve() {
	greeting, _ := os.ReadFile("/etc/greeting")
	log.Printf("version %s says %s in %s", version, greeting, os.Getenv("PLACE"))
	l, err := net.Listen("tcp", ":80")
	if err != nil {
		log.Fatal(err)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			defer c.Close()
			mu.Lock()
			n := last + 1
			mu.Unlock()
			mu.Lock() // whoever is slow here is overtaken
			last = n
			mu.Unlock()
			fmt.Fprintln(c, n)
		}()
	}
}
