//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// special prints what only a simulated machine promises.
func special() {
	show("hosts", strings.Contains(text("/etc/hosts"), " "+must(os.Hostname())+`\n`))
	show("user", must(user.LookupId("0")).HomeDir)
	show("executable", must(os.Stat(must(os.Executable()))).Mode())
	show("stat", len(bytes.Fields(must(os.ReadFile("/proc/self/stat")))))
	show("null", os.WriteFile("/dev/null", []byte("x"), 0), text("/dev/null"))
	show("proc", os.Mkdir("/proc/new", 0o777))

	before := len(must(os.ReadDir("/proc/self/fd")))
	random, a, b := must(os.Open("/dev/urandom")), make([]byte, 16), make([]byte, 16)
	show("descriptors", len(must(os.ReadDir("/proc/self/fd")))-before)
	show("random", must(random.Read(a)), must(random.Read(b)), bytes.Equal(a, b))

	direct := must(os.OpenFile("/tmp/direct", os.O_CREATE|os.O_RDWR|unix.O_DIRECT, 0o666))
	aligned := must(unix.Mmap(-1, 0, 8192, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	writing := func(data []byte, off int64) error {
		_, err := unix.Pwrite(int(direct.Fd()), data, off)
		return err
	}
	show("direct", writing(aligned[:512], 512), writing(aligned[:512], 1), writing(aligned[:100], 0), writing(aligned[1:513], 0))
	show("limit", direct.Truncate(17<<30))
	check(os.WriteFile("/dev/stdout", []byte("end\n"), 0))
}

// fill writes more than a disk holds, and removes it again.
func fill() {
	f, data := must(os.Create("/tmp/large")), bytes.Repeat([]byte{1}, 1<<20)
	var err error
	for i := 0; i < 1100 && err == nil; i++ {
		_, err = f.Write(data)
	}
	show("full", err)
	check(f.Close())
	check(os.Remove("/tmp/large"))
	show("room again", os.WriteFile("/tmp/small", data, 0o666))
}

// remove makes a directory with the path of a real one, and removes it by several ways.
func remove(dir string) {
	check(os.Symlink("/", "/tmp/root"))
	check(os.Symlink("../../../../..", "/tmp/up"))
	for _, way := range []string{dir, "../../.." + dir, "/tmp/root" + dir, "/tmp/up" + dir, "/proc/self/cwd/../.." + dir} {
		canary := filepath.Join(dir, "canary")
		_, before := os.Stat(canary)
		check(os.MkdirAll(way, 0o777))
		write(way+"/canary", "simulated")
		seen := text(canary)
		check(os.RemoveAll(way))
		_, after := os.Stat(dir)
		show(os.IsNotExist(before), seen, os.IsNotExist(after))
	}
}

// durability writes to files in several ways and waits for a fault. In its next life, it prints what is left.
func durability() {
	names := []string{"write", "fsync", "osync", "store", "msync", "store-fsync", "munmap"}
	check(os.Chdir("/var/lib"))
	if _, err := os.Stat(names[0]); err == nil {
		var found []string
		for _, name := range append(names, "unnamed") {
			data, _ := os.ReadFile(name)
			found = append(found, name+"="+string(data))
		}
		show(strings.Join(found, " "))
		time.Sleep(time.Hour)
	}
	for _, name := range names {
		write(name, "old")
		check(must(os.Open(name)).Sync())
	}
	check(must(os.Open(".")).Sync())
	write("unnamed", "new")
	check(must(os.Open("unnamed")).Sync())

	overwrite := func(name string, flags int) *os.File {
		f := must(os.OpenFile(name, os.O_RDWR|flags, 0))
		must(f.WriteString("new"))
		return f
	}
	store := func(name string) []byte {
		f := must(os.OpenFile(name, os.O_RDWR, 0))
		defer f.Close()
		memory := must(unix.Mmap(int(f.Fd()), 0, 3, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
		copy(memory, "new")
		return memory
	}
	overwrite("write", 0)
	check(overwrite("fsync", 0).Sync())
	overwrite("osync", os.O_SYNC)
	store("store")
	check(unix.Msync(store("msync"), unix.MS_SYNC))
	store("store-fsync")
	check(must(os.Open("store-fsync")).Sync())
	check(unix.Munmap(store("munmap")))
	time.Sleep(time.Hour)
}

// syncedWrites appends to a new file with O_SYNC for ever. If the file exists, it prints its size instead.
func syncedWrites() {
	if info, err := os.Stat("/var/lib/log"); err == nil {
		show(fmt.Sprint(info.Size()))
		time.Sleep(time.Hour)
	}
	f := must(os.OpenFile("/var/lib/log", os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0o644))
	for {
		must(f.WriteString("x"))
	}
}

// faults appends to a file for ever, and prints the results whenever they change.
func faults() {
	f, before := must(os.Create("/var/lib/log")), ""
	for range time.Tick(100 * time.Millisecond) {
		var space unix.Statfs_t
		check(unix.Statfs("/var/lib", &space))
		_, err := unix.Write(int(f.Fd()), []byte{1})
		if now := fmt.Sprint("room: ", space.Bavail > 0, ", write: ", err, ", sync: ", unix.Fdatasync(int(f.Fd()))); now != before {
			before = now
			show(now)
		}
	}
}
