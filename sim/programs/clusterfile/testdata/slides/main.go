// Command slides has bugs that a careless shrinker would take for each other. Its argument chooses them. Every 200 ms it
// stores the time in two files.
package main

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var (
	bug   = os.Args[1]
	epoch = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC) // when a run begins
)

func main() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	last := load("/a")
	if last != 0 {
		restart(last)
	}
	for {
		now := time.Since(epoch) + 1
		if bug == "lease" && last != 0 && now-last > time.Second {
			die("the lease has run out")
		}
		last = now
		store("/a", now)
		time.Sleep(150 * time.Millisecond)
		store("/b", now)
		select {
		case <-stop:
			return
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func restart(last time.Duration) {
	young := last < 2*time.Second
	switch {
	case bug == "pair" && last != load("/b"):
		die("the files differ")
	case bug == "stacks" && young:
		openYoung()
	case bug == "stacks":
		openOld()
	case bug == "restart":
		fmt.Println("young:", young)
		die("cannot restart")
	case bug == "two" && load("/once") == 0 && young, bug == "always two" && load("/once") == 0:
		store("/once", 1)
		panic("the header is missing")
	case bug == "two", bug == "always two":
		die("cannot restart")
	}
}

func openYoung() { open() }
func openOld()   { open() }
func open()      { die("no index") }

// die panics, so that the next process begins anew.
func die(why string) {
	_ = os.Remove("/a")
	panic(why)
}

func load(name string) (d time.Duration) {
	b, _ := os.ReadFile(name)
	_, _ = fmt.Sscan(string(b), &d)
	return d
}

func store(name string, d time.Duration) {
	f, _ := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	_, _ = fmt.Fprintf(f, "%20d", d)
	_ = f.Sync()
	_ = f.Close()
}
