// Command process does what its first argument names.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

var cases = map[string]func(){
	"wait":    func() { fmt.Println("began", os.Args[2:]); select {} },
	"exit":    func() { fmt.Println("no more luck"); os.Exit(3) },
	"panic":   func() { time.Sleep(time.Second); var m *sync.Mutex; m.Lock() },
	"stop":    stop,
	"spin":    spin,
	"hang":    hang,
	"chance":  chance,
	"refused": refused,
	"update":  update,
	"memory":  memory,
	"abort":   abort,
	"append":  appendData,
	"atomics": atomics,
	"measure": measure,
	"poll":    poll,
}

func main() { cases[os.Args[1]]() }

// appendData changes a file that the machine was given.
func appendData() {
	if f, err := os.OpenFile("/var/lib/data", os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0); err == nil {
		_, _ = f.WriteString("new")
	}
	time.Sleep(time.Hour)
}

func stop() {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	<-ctx.Done()
	time.Sleep(3 * time.Second)
	fmt.Println("stopped cleanly")
}

func spin() {
	var mu sync.Mutex
	for _, step := range []func(){runtime.Gosched, func() { mu.Lock(); mu.Unlock() }, func() { time.Now() }, func() {}} {
		var over atomic.Bool
		time.AfterFunc(10*time.Millisecond, func() { over.Store(true) })
		for !over.Load() {
			step()
		}
		fmt.Println("over")
	}
	var lock atomic.Int32
	time.AfterFunc(time.Millisecond, func() { lock.Store(1) })
	for !lock.CompareAndSwap(1, 2) {
	}
}

// measure doubles its work until that takes a millisecond.
func measure() {
	for rounds := 16; rounds < 1<<26; rounds *= 2 {
		began := time.Now()
		for range rounds {
		}
		if time.Since(began) > time.Millisecond {
			fmt.Println("calibrated")
			return
		}
	}
}

func hang() {
	for {
	}
}

// chance prints what differs between real runs.
func chance() {
	runtime.SetBlockProfileRate(10_000) // its samples depend on a clock
	var wg sync.WaitGroup
	keys := map[*int]int{}
	for i := range 20 {
		keys[new(int)] = i
	}
	for key, i := range keys {
		wg.Go(func() {
			var garbage [][]byte
			for range 200 {
				garbage = append(garbage, make([]byte, 10_000))
				runtime.Gosched()
			}
			fmt.Println(i, key, len(garbage), rand.Text(), time.Now(), os.Getpid(), unix.Getpid(), runtime.NumCPU())
		})
	}
	wg.Wait()
}

func refused() {
	for range 2 {
		_, _, errno := unix.Syscall(unix.SYS_KEYCTL, 0, 0, 0)
		fmt.Println(errno)
	}
	fmt.Println(syscall.Setgid(1000))
	fmt.Println(exec.Command("/bin/true").Run())
	result, _ := unix.RawSyscallNoError(unix.SYS_TIMES, 0, 0, 0)
	fmt.Println(int64(result))
}

// update loses an update if a goroutine is delayed between its two locked sections.
func update() {
	var mu sync.Mutex
	total, added := 0, 0
	for i := range 2 {
		go func() {
			time.Sleep(time.Duration(i) * 10 * time.Millisecond)
			for range time.Tick(20 * time.Millisecond) {
				mu.Lock()
				seen := total
				mu.Unlock()
				mu.Lock() // the place that matters
				total, added = seen+1, added+1
				if total != added {
					panic("an update is lost")
				}
				mu.Unlock()
			}
		}()
	}
	select {}
}

func abort() {
	if err := syscall.Setuid(1000); err == nil {
		_ = syscall.Kill(os.Getpid(), syscall.SIGABRT)
	}
	select {}
}

func memory() {
	var all [][]byte
	for range 100 {
		all = append(all, make([]byte, 1<<30))
	}
	fmt.Println(len(all))
}
