//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const page = 4096

// changes has what a program does before the power fails. The files a and d/f have three pages of "o" and are durable.
var changes = map[string]func(){
	"write during sync": func() {
		f := open("a", 0)
		put(f, 0, "n")
		during(f.Sync, func() { put(f, page, "n") })
	},
	"rename during sync": func() {
		check(os.Rename("a", "b"))
		during(must(os.Open(".")).Sync, func() { check(os.Rename("b", "c")) })
	},
	"O_DSYNC": func() {
		put(open("a", 0), 0, "n")
		put(open("a", unix.O_DSYNC), page, "n")
	},
	"RWF_DSYNC": func() {
		put(open("a", 0), 0, "n")
		must(unix.Pwritev2(descriptor("a"), [][]byte{[]byte("n")}, page, unix.RWF_DSYNC))
	},
	"msync": func() {
		f := open("a", 0)
		put(f, 0, "n")
		memory := must(unix.Mmap(int(f.Fd()), 0, 3*page, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
		memory[page], memory[2*page] = 'n', 'n'
		check(unix.Msync(memory[page:2*page], unix.MS_SYNC))
	},
	"rename, sync file": func() {
		check(os.Rename("a", "b"))
		check(open("b", 0).Sync())
	},
	"rename directory, sync file": func() {
		check(os.Rename("d", "e"))
		check(open("e/f", 0).Sync())
	},
	"remove, sync new file": func() {
		check(os.Remove("d/f"))
		check(must(os.Create("b")).Sync())
	},
	"rename, remove": func() {
		check(os.Rename("a", "b"))
		check(os.Remove("d/f"))
	},
	"rename, append": func() {
		check(os.Rename("a", "b"))
		put(open("d/f", 0), 3*page, "n")
	},
	"store, write": func() {
		f := open("a", 0)
		must(unix.Mmap(int(f.Fd()), 0, page, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))[1] = 's'
		put(f, 0, "n")
	},
	"truncate, write": func() { put(open("a", os.O_TRUNC), 0, "n") },
	"append":          func() { put(open("a", 0), 3*page, "n") },
	"replace directory": func() {
		check(os.Mkdir("e", 0o777))
		syscall.Sync()
		check(unix.Rename("d", "e"))
	},
	"sync":             func() { changeBoth(); syscall.Sync() },
	"sync in assembly": func() { changeBoth(); unix.Sync() },
	"syncfs":           func() { changeBoth(); check(unix.Syncfs(descriptor("d/f"))) },
}

func changeBoth() {
	put(open("d/f", 0), 0, "n")
	check(os.Rename("a", "b"))
}

func open(name string, flags int) *os.File { return must(os.OpenFile(name, os.O_RDWR|flags, 0)) }

func put(f *os.File, off int64, text string) { must(f.WriteAt([]byte(text), off)) }

// during calls change while a sync runs, and panics if it has to wait for that.
func during(sync func() error, change func()) {
	synced := make(chan error, 1)
	go func() { synced <- sync() }()
	time.Sleep(10 * time.Microsecond)
	change()
	if len(synced) > 0 {
		panic("the change has waited for the sync")
	}
	check(<-synced)
}

// survives makes one of the changes and waits for a fault. In its next life, it prints the names that are left, each
// with the first byte of each page.
func survives(change string) {
	check(os.Chdir("/var/lib"))
	if os.Mkdir("/started", 0o777) == nil {
		check(os.Mkdir("d", 0o777))
		for _, name := range []string{"a", "d/f"} {
			write(name, strings.Repeat("o", 3*page))
			check(open(name, 0).Sync())
		}
		for _, dir := range []string{"/", ".", "d"} {
			check(must(os.Open(dir)).Sync())
		}
		changes[change]()
		time.Sleep(time.Hour)
	}
	var left []string
	for _, name := range []string{"a", "b", "c", "d/f", "e/f"} {
		if data, err := os.ReadFile(name); err == nil {
			name += "="
			for off := 0; off < len(data); off += page {
				name += string(data[off])
			}
			if bytes.HasPrefix(data[min(1, len(data)):], []byte("s")) {
				name += "+stored"
			}
			left = append(left, name)
		}
	}
	if entries, err := os.ReadDir("e"); err == nil && len(entries) == 0 {
		left = append(left, "e/")
	}
	show(strings.Join(left, " "))
	time.Sleep(time.Hour)
}

// failedSync syncs a file through several descriptors, a second after its start.
func failedSync() {
	first, second := must(os.Create("/var/lib/f")), open("/var/lib/f", 0)
	duplicate := must(unix.Dup(int(first.Fd())))
	put(first, 0, "data")
	time.Sleep(time.Second)
	sync := func(f *os.File) error { return unix.Fsync(int(f.Fd())) }
	show(sync(first), unix.Fsync(duplicate), sync(open("/var/lib/f", 0)), sync(second), sync(second))
	time.Sleep(time.Hour)
}

// failedWrite repeats a write with O_DSYNC whose sync fails, a second after its start.
func failedWrite() {
	fd := must(unix.Open("/var/lib/f", unix.O_CREAT|unix.O_WRONLY|unix.O_DSYNC, 0o666))
	time.Sleep(time.Second)
	show(unix.Write(fd, []byte("data")))
	show(unix.Write(fd, []byte("data")))
	show(unix.Seek(fd, 0, unix.SEEK_CUR))
	time.Sleep(time.Hour)
}

// reserved reserves a page, and writes two a second later.
func reserved() {
	fd := descriptor("/var/lib/f")
	check(unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, page))
	time.Sleep(time.Second)
	show(unix.Write(fd, bytes.Repeat([]byte{1}, page)))
	show(unix.Write(fd, []byte{1}))
	show(unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, 2*page))
	show(unix.Fallocate(fd, unix.FALLOC_FL_ZERO_RANGE, 1, page-1), text("/var/lib/f")[:9])
	time.Sleep(time.Hour)
}

// starts prints the monotonic clock in milliseconds, and whether it could remove a file that the machine was given.
func starts() {
	var now unix.Timespec
	check(unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
	show(now.Nano()/1e6, os.Remove("/etc/first") == nil)
	check(must(os.Open("/etc")).Sync())
	time.Sleep(time.Hour)
}

// order lists a directory twice.
func order() {
	for i := range 8 {
		write(fmt.Sprint("/tmp/", i), "")
	}
	for range 2 {
		show(strings.Join(must(must(os.Open("/tmp")).Readdirnames(-1)), ""))
	}
	time.Sleep(time.Hour)
}
