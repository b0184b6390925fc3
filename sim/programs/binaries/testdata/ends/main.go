// Command ends does what its first argument names.
package main

import (
	"fmt"
	"log"
	"os"
	"reflect"
	"runtime"
	"strings"
	"syscall"
	"time"
)

var cases = map[string]func(){
	"later":   func() { time.Sleep(5 * time.Second); log.Fatal("no peer has answered") },
	"once":    once,
	"trap":    func() { time.Sleep(time.Second); runtime.Breakpoint() },
	"mention": func() { println("panic: only a word") },
	"table":   table,
	"mapping": mapping,
	"seldom":  seldom,
	"quits":   func() { whenRefused(func(_ os.FileInfo, err error) { panic(err) }) },
	"slips":   func() { whenRefused(func(info os.FileInfo, _ error) { println(info.Size()) }) },
}

func main() { cases[os.Args[1]]() }

// once gives up after a long time, but only in its first process.
func once() {
	if _, err := os.Stat("/once"); err == nil {
		select {}
	}
	if err := os.WriteFile("/once", nil, 0o644); err != nil {
		panic(err)
	}
	time.Sleep(15 * time.Second)
	os.Exit(1)
}

// whenRefused creates files until that fails.
func whenRefused(react func(os.FileInfo, error)) {
	for i := 0; ; i++ {
		time.Sleep(100 * time.Millisecond)
		name := fmt.Sprint("/file-", i)
		if err := os.WriteFile(name, []byte("data"), 0o644); err != nil {
			react(nil, err)
		}
	}
}

var reader any = strings.NewReader("")

// table prints the address of a method table that the runtime makes outside of the heap. Stacks have such addresses.
func table() {
	sized := reader.(interface{ Size() int64 })
	fmt.Printf("%#x\n", *(*uintptr)(reflect.ValueOf(&sized).UnsafePointer()))
}

// mapping touches twice as much mapped memory as a machine has.
func mapping() {
	memory, err := syscall.Mmap(-1, 0, 8<<30, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		panic(err)
	}
	for i := 0; i < len(memory); i += 4096 {
		memory[i] = 1
	}
}

// seldom writes all the time, and once a second replaces a file in two steps. It cannot start if that file is empty.
func seldom() {
	if state, err := os.ReadFile("/state"); err == nil && len(state) == 0 {
		panic("the state is empty")
	}
	journal, _ := os.Create("/journal")
	for i := 1; ; i++ {
		time.Sleep(time.Millisecond)
		_, _ = journal.WriteAt([]byte("entry"), 0)
		if i%1000 != 0 {
			continue
		}
		fmt.Println("saving state", i)
		state, err := os.Create("/state")
		if err != nil {
			continue
		}
		if _, err := state.WriteString("state"); err != nil {
			fmt.Println("not saved:", err)
		}
		_ = state.Close()
	}
}
