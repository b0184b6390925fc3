//go:build linux

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// conformance prints only what does not depend on the user, the type of file system or the working directory.
func conformance() {
	unix.Umask(0o022)
	for _, part := range []struct {
		name string
		run  func()
	}{
		{"content", content}, {"paths", paths}, {"renames", renames}, {"directories", directories},
		{"attributes", attributes}, {"locks", locks}, {"mappings", mappings}, {"races", races},
		{"vectors", vectors}, {"arguments", arguments}, {"room", room}, {"large", large}, {"clocks", clocks}, {"links", links},
		{"pipes", namedPipes}, {"watches", watches},
	} {
		show("#", part.name)
		check(os.Mkdir("conformance-"+part.name, 0o777))
		check(os.Chdir("conformance-" + part.name))
		part.run()
		check(os.Chdir(".."))
		show(os.RemoveAll("conformance-" + part.name))
	}
	show("end")
}

func write(name, data string) { check(os.WriteFile(name, []byte(data), 0o666)) }

func describe(info fs.FileInfo, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case info.IsDir():
		return fmt.Sprint(info.Name(), " ", info.Mode()&^fs.ModeSetgid)
	}
	return fmt.Sprint(info.Name(), " ", info.Mode(), " ", info.Size())
}

func opening(name string, flags int) error {
	f, err := os.OpenFile(name, flags, 0o666)
	if err == nil {
		check(f.Close())
	}
	return err
}

// descriptor opens or creates a file, without an os.File whose finalizer could close it.
func descriptor(name string) int { return must(unix.Open(name, unix.O_RDWR|unix.O_CREAT, 0o666)) }

func content() {
	_, second, _ := unix.Syscall(unix.SYS_GETPID, 1, 2, 3)
	show(second)
	f := must(os.Create("f"))
	fd, buffer := int(f.Fd()), make([]byte, 8)
	show(f.WriteString("hello"))
	show(f.WriteAt([]byte("far"), 9))
	show(f.Read(buffer))
	show(f.Read(buffer))
	show(f.ReadAt(buffer, 7))
	show(f.Seek(-2, io.SeekEnd))
	show(f.Seek(-20, io.SeekCurrent))
	show(unix.Writev(fd, [][]byte{[]byte("ab"), []byte("cd")}))
	show(unix.Pwritev(fd, [][]byte{[]byte("x"), []byte("y")}, 1))
	show(unix.Preadv(fd, [][]byte{buffer[:2], buffer[4:]}, 0))
	show(unix.Pread(fd, buffer, -1))
	show(buffer, text("f"), f.Sync(), unix.Fdatasync(fd), unix.Fadvise(fd, 0, 0, unix.FADV_RANDOM))
	show(f.Truncate(3), f.Truncate(6), f.Truncate(-1), text("f"), os.Truncate("f", 2), os.Truncate(".", 0), os.Truncate("no", 0))
	show(unix.Fallocate(fd, 0, 0, 5), unix.Fallocate(fd, 0, 0, 1), unix.Fallocate(fd, 0, 0, 0), text("f"))
	show(unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 0, 99), unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE|unix.FALLOC_FL_PUNCH_HOLE, 1, 99), text("f"))
	show(f.SetDeadline(time.Now()))

	appending := must(os.OpenFile("f", os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0))
	show(appending.WriteString("end"))
	show(appending.Seek(0, io.SeekCurrent))
	show(appending.Read(buffer))
	reading := must(os.Open("f"))
	show(reading.WriteString("no"))
	show(reading.Truncate(0), reading.Sync(), text("f"))
	show(io.Copy(must(os.Create("copy")), reading))
	show(text("copy"), opening("copy", os.O_WRONLY|os.O_TRUNC), text("copy"))

	show(os.Remove("f"), text("f"))
	show(f.WriteAt([]byte("removed"), 0))
	show(reading.ReadAt(buffer, 0))
	show(buffer, describe(f.Stat()), f.Sync())
	write("large", strings.Repeat("0123456789", 300_000))
	show(string(must(os.ReadFile("large"))) == strings.Repeat("0123456789", 300_000))
}

func tree() {
	check(os.MkdirAll("d/sub", 0o777))
	check(os.Mkdir("empty", 0o777))
	write("f", "file")
	write("d/g", "inner")
	for _, link := range [][2]string{{"f", "lf"}, {"d/sub", "ld"}, {"nothing", "dangling"}, {"loop", "loop"}} {
		check(os.Symlink(link[0], link[1]))
	}
}

// afresh runs a function in a directory of its own that has the tree.
func afresh(run func()) {
	check(os.Mkdir("fresh", 0o777))
	check(os.Chdir("fresh"))
	tree()
	run()
	check(os.Chdir(".."))
	check(os.RemoveAll("fresh"))
}

func paths() {
	for _, name := range []string{
		"", ".", "f", "f/", "f/x", "f/..", "d", "d/", "d/.", "d/sub/..", "d//g", "empty", "no", "no/", "no/x", "no/../f",
		"lf", "ld", "ld/", "ld/../g", "dangling", "loop", "loop/x", strings.Repeat("n", 256),
	} {
		show("##", len(name), name[:min(len(name), 10)])
		afresh(func() {
			show(describe(os.Stat(name)), describe(os.Lstat(name)), text(name), unix.Access(name, unix.R_OK), unix.Access(name, unix.X_OK))
			show(os.Readlink(name))
			for _, flags := range []int{os.O_WRONLY, unix.O_DIRECTORY, unix.O_NOFOLLOW, unix.O_NOFOLLOW | unix.O_DIRECTORY, os.O_CREATE | os.O_EXCL} {
				show(flags, opening(name, flags))
			}
		})
		afresh(func() { show(opening(name, os.O_CREATE|os.O_RDWR), text("nothing")) })
		afresh(func() { show(os.Mkdir(name, 0o777)) })
		afresh(func() { show(os.Symlink("f", name)) })
		afresh(func() { show("unlink", unix.Unlink(name)) })
		afresh(func() { show("rmdir", unix.Rmdir(name)) })
	}
}

func renames() {
	names := []string{"f", "f/", "d", "d/g", "d/sub", "empty", "lf", "no", "no/", "no/x"}
	for _, from := range names {
		for _, to := range names {
			afresh(func() { show(from, to, unix.Rename(from, to), describe(os.Lstat(from)), describe(os.Lstat(to))) })
		}
	}
}

func links() {
	count := func(name string) uint64 { return uint64(must(os.Lstat(name)).Sys().(*syscall.Stat_t).Nlink) }
	tree()
	check(os.Symlink("f", "soft"))
	for _, pair := range [][2]string{
		{"f", "d/second"}, {"d/second", "third"}, {"f", "third"}, {"f", "d"}, {"d", "new"}, {"no", "new"}, {"f", "no/new"},
		{"f", "new/"}, {"f/", "new"}, {"f", "f/new"}, {"f", ""}, {"soft", "soft2"}, {"/dev/null", "new"},
	} {
		show(os.Link(pair[0], pair[1]))
	}
	show(unix.Linkat(unix.AT_FDCWD, "soft", unix.AT_FDCWD, "followed", unix.AT_SYMLINK_FOLLOW), unix.Linkat(unix.AT_FDCWD, "f", unix.AT_FDCWD, "new", 1))
	show(count("f"), count("soft"), describe(os.Lstat("soft2")), os.SameFile(must(os.Stat("f")), must(os.Stat("third"))))
	write("third", "shared")
	show(os.Chmod("d/second", 0o600), describe(os.Stat("f")), text("f"))
	show(unix.Flock(descriptor("f"), unix.LOCK_EX), unix.Flock(descriptor("third"), unix.LOCK_EX|unix.LOCK_NB))
	show(os.Rename("f", "third"), text("f"), count("third"))
	show(os.Remove("f"), count("third"), text("third"))
	show(os.Rename("d/g", "third"), text("third"), count("third"), count("d/second"))
	show(os.Rename("d", "moved"), os.Rename("followed", "third"), text("moved/second"), text("third"))
	open := must(os.Open("third"))
	show(os.Remove("third"), os.Remove("moved/second"), must(open.Stat()).Sys().(*syscall.Stat_t).Nlink, string(must(io.ReadAll(open))))
}

func namedPipes() {
	show(unix.Mkfifo("pipe", 0o666), describe(os.Stat("pipe")), opening("pipe", os.O_WRONLY|unix.O_NONBLOCK))
	long := strings.Repeat("0123456789", 30_000)
	go write("pipe", long)
	show(string(must(os.ReadFile("pipe"))) == long)
	both := must(os.OpenFile("pipe", os.O_RDWR, 0))
	show(both.SetReadDeadline(time.Now().Add(time.Millisecond)))
	show(both.Read(make([]byte, 1)))
}

func directories() {
	tree()
	check(filepath.WalkDir(".", func(name string, e fs.DirEntry, err error) error {
		show(name, e.Type())
		return err
	}))
	for i := range 500 {
		write(fmt.Sprintf("empty/a-file-with-a-long-name-%d", i), "")
	}
	many := must(os.Open("empty"))
	show(len(must(many.Readdirnames(-1))), len(must(many.Readdirnames(-1))), must(many.Seek(0, 0)), len(must(many.ReadDir(-1))), many.Sync())
	show(os.ReadDir("f"))

	root := must(os.OpenRoot("d"))
	show(os.Rename("d", "moved"), root.WriteFile("new", []byte("by descriptor"), 0o666), text("moved/new"), describe(root.Stat("../f")))
	back := must(os.Open("."))
	show(os.Chdir("f"), os.Chdir("ld"), os.Chdir("moved/sub"), filepath.Base(must(unix.Getwd())), text("../g"))
	show(os.Remove("../sub"), opening("x", os.O_CREATE))
	show(unix.Getwd())
	show(back.Chdir(), text("f"))
}

func attributes() {
	tree()
	show(os.Chmod("lf", 0o751), describe(os.Stat("f")), os.Chmod("d", 0o700|fs.ModeSticky), describe(os.Stat("d")), os.Chmod("no", 0))
	f := must(os.OpenFile("f", os.O_RDWR, 0))
	show(f.Chmod(0o600), describe(f.Stat()), f.Chown(-1, -1), os.Chown("no", -1, -1), os.Lchown("dangling", -1, -1))
	long := time.Unix(1_000_000, 0)
	show(os.Chtimes("f", long, long), os.Chtimes("f", long, time.Time{}), must(f.Stat()).ModTime().Unix())
	must(f.WriteString("x"))
	show(time.Since(must(f.Stat()).ModTime()).Abs() < time.Minute)
	show(os.SameFile(must(f.Stat()), must(os.Stat("lf"))), os.SameFile(must(f.Stat()), must(os.Stat("d/g"))))
	var space unix.Statfs_t
	show(unix.Statfs("no", &space), unix.Statfs(".", &space), space.Bavail > 0, space.Bavail <= space.Blocks)
}

func locks() {
	a, b := must(os.Create("f")), must(os.Create("f"))
	lock := func(f *os.File, how int) error { return unix.Flock(int(f.Fd()), how|unix.LOCK_NB) }
	show(lock(a, unix.LOCK_SH), lock(b, unix.LOCK_SH), lock(b, unix.LOCK_EX), lock(a, unix.LOCK_EX), lock(b, unix.LOCK_SH), lock(a, 0))
	var closed atomic.Bool
	time.AfterFunc(10*time.Millisecond, func() {
		closed.Store(true)
		check(a.Close())
	})
	show(unix.Flock(int(b.Fd()), unix.LOCK_EX), closed.Load())
	show(lock(must(os.Open(".")), unix.LOCK_EX), lock(must(os.Open(".")), unix.LOCK_EX))
	record := unix.Flock_t{Type: unix.F_WRLCK}
	show(unix.FcntlFlock(b.Fd(), unix.F_SETLK, &record), unix.FcntlFlock(b.Fd(), unix.F_GETLK, &record), record.Type)
}

func mappings() {
	const both = unix.PROT_READ | unix.PROT_WRITE
	page := os.Getpagesize()
	write("f", "0123456789")
	f, reading := must(os.OpenFile("f", os.O_RDWR, 0)), must(os.Open("f"))
	view := must(unix.Mmap(int(reading.Fd()), 0, 10<<30, unix.PROT_READ, unix.MAP_SHARED))
	shared := must(unix.Mmap(int(f.Fd()), 0, page, both, unix.MAP_SHARED))
	private := must(unix.Mmap(int(reading.Fd()), 0, page, both, unix.MAP_PRIVATE))
	shared[0], private[1] = 'S', 'P'
	must(f.WriteAt([]byte("W"), 2))
	show(view[:12], private[:2], text("f"), unix.Msync(shared, unix.MS_SYNC), unix.Mprotect(view, both))
	show(f.Truncate(4), f.Truncate(2<<30), view[:12], view[1<<30])
	must(f.WriteAt([]byte("far"), 1<<30))
	show(view[1<<30:][:4], unix.Madvise(view, unix.MADV_RANDOM))

	shared = must(unix.Mremap(shared, 2<<30, unix.MREMAP_MAYMOVE))
	copy(shared[1<<29:], "grown")
	show(f.Close(), shared[:3])
	shared[3] = 'C'
	show(unix.Munmap(shared), unix.Munmap(private), unix.Munmap(view), reading.Close())
	f, buffer := must(os.Open("f")), make([]byte, 5)
	show(must(f.ReadAt(buffer, 1<<29)), string(buffer), must(f.ReadAt(buffer, 0)), buffer)
	show(must(unix.Mmap(int(f.Fd()), 1<<30, page, unix.PROT_READ, unix.MAP_SHARED))[:4])
	show(unix.Mmap(int(f.Fd()), 0, page, both, unix.MAP_SHARED))
	show(unix.Mmap(int(f.Fd()), 1, page, unix.PROT_READ, unix.MAP_SHARED))
	show(unix.Mmap(-1, 0, page, unix.PROT_READ, unix.MAP_SHARED))

	memory := must(unix.Mmap(-1, 0, 2*page, both, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	memory[0], memory[page] = 1, 2
	memory = must(unix.Mremap(memory, 100*page, unix.MREMAP_MAYMOVE))
	show(unix.Madvise(memory[:page], unix.MADV_DONTNEED), memory[0], memory[page], memory[99*page])
	show(unix.Mprotect(memory[:page], 0x7000))
	show(unix.Mprotect(memory[:page], unix.PROT_READ), unix.Munmap(memory))
	show(must(unix.Mmap(-1, 0, 2*page, both, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))[page])
}

func races() {
	var all sync.WaitGroup
	var directories, files atomic.Int32
	for range 8 {
		all.Go(func() {
			if os.Mkdir("d", 0o777) == nil {
				directories.Add(1)
			}
			if opening("once", os.O_CREATE|os.O_EXCL) == nil {
				files.Add(1)
			}
			must(must(os.OpenFile("log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)).WriteString("line\n"))
		})
	}
	all.Wait()
	show(directories.Load(), files.Load(), text("log"))
}

func vectors() {
	f := must(os.Create("f"))
	defer f.Close()
	fd, ab, buffer := int(f.Fd()), [][]byte{[]byte("a"), []byte("b")}, make([]byte, 4)
	show(unix.Pwritev2(fd, ab, 3, unix.RWF_DSYNC))
	show(unix.Pwritev2(fd, ab, -1, unix.RWF_SYNC))
	show(unix.Pwritev2(fd, ab, 0, unix.RWF_APPEND))
	show(unix.Pwritev2(fd, ab, -2, 0))
	show(text("f"), must(f.Seek(0, io.SeekCurrent)))
	show(unix.Preadv2(fd, [][]byte{buffer[:1], buffer[2:]}, -1, 0))
	show(buffer, must(f.Seek(0, io.SeekCurrent)))
	show(unix.Preadv2(fd, [][]byte{buffer}, 5, 0))
	show(buffer, must(f.Seek(0, io.SeekCurrent)))
	show(unix.Writev(fd, slices.Repeat(ab, 513)))
	show(unix.Readv(fd, slices.Repeat([][]byte{buffer}, 1025)))
}

// arguments makes calls that the manual pages declare wrong.
func arguments() {
	write("f", "file")
	fd, path := descriptor("f"), must(unix.Open("f", unix.O_PATH, 0))
	show(unix.Fsync(path), unix.Fchmod(path, 0o600), unix.Flock(path, unix.LOCK_SH), unix.Ftruncate(path, 0), unix.Syncfs(path), unix.Syncfs(-1))
	show(unix.Seek(path, 0, 0))
	var pipe [2]int
	check(unix.Pipe(pipe[:]))
	show(unix.Fsync(pipe[1]), unix.Fadvise(pipe[0], 0, 0, 0), unix.SyncFileRange(pipe[1], 0, 0, 0), unix.Syncfs(pipe[0]))
	show(unix.Fadvise(fd, 0, 0, 99), unix.Fadvise(fd, 0, -1, 0), unix.SyncFileRange(fd, -1, 0, 0), unix.SyncFileRange(fd, 0, 0, 99))
	show(unix.Unlinkat(unix.AT_FDCWD, "f", 1), unix.Access("f", 8), unix.Dup3(fd, 99, 1), unix.Dup3(fd, 1<<30, 0))
	show(unix.FcntlInt(uintptr(fd), unix.F_DUPFD, 1<<30))
	memory := must(unix.Mmap(fd, 0, 4, unix.PROT_READ, unix.MAP_SHARED))
	show(unix.Msync(memory, unix.MS_SYNC|unix.MS_ASYNC), unix.Msync(memory, 64), unix.Msync(memory, unix.MS_ASYNC), unix.Munmap(memory))
}

func room() {
	f := must(os.Create("f"))
	state := func() string {
		var stat unix.Stat_t
		check(unix.Fstat(int(f.Fd()), &stat))
		return fmt.Sprint(stat.Size, " ", stat.Blocks*512 >= 1<<20)
	}
	show(unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, 1<<20), state())
	must(f.WriteString("data"))
	show(unix.Fallocate(int(f.Fd()), 0, 0, 2), state(), f.Truncate(1), state())
}

// large transfers more in one call than the simulator passes at once.
func large() {
	fd, data := descriptor("f"), bytes.Repeat([]byte("0123456789!"), 3<<20)
	buffer := make([]byte, len(data)+100)
	show(must(unix.Write(fd, data)), must(unix.Pwrite(fd, data, 7)))
	show(must(unix.Pread(fd, buffer, 0)), bytes.Equal(buffer[7:][:len(data)], data))
	clear(buffer)
	show(must(unix.Preadv(fd, [][]byte{buffer[:20<<20], buffer[20<<20:]}, 7)), bytes.Equal(buffer[:len(data)], data))
	check(unix.Close(fd))
}

func clocks() {
	read := func(clock int32) time.Duration {
		var t unix.Timespec
		check(unix.ClockGettime(clock, &t))
		return time.Duration(t.Nano())
	}
	var t unix.Timespec
	show(unix.ClockGettime(99, &t), unix.ClockGetres(99, &t), unix.ClockGetres(unix.CLOCK_MONOTONIC, &t), t.Sec)
	show(unix.Nanosleep(&unix.Timespec{Nsec: 1e9}, nil), unix.Nanosleep(&unix.Timespec{Sec: -1}, nil))
	show(read(unix.CLOCK_MONOTONIC) <= read(unix.CLOCK_BOOTTIME), read(unix.CLOCK_MONOTONIC) > time.Second)
	for _, clock := range []int32{unix.CLOCK_MONOTONIC, unix.CLOCK_REALTIME} {
		until := read(clock) + 5*time.Millisecond
		err := error(unix.EINTR)
		for errors.Is(err, unix.EINTR) {
			err = unix.ClockNanosleep(clock, unix.TIMER_ABSTIME, new(unix.NsecToTimespec(int64(until))), nil)
		}
		late := read(clock) - until
		show(err, late >= 0 && late < time.Minute)
	}
}

// watches waits in Go's poller, as fsnotify does.
func watches() {
	fd := must(unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC))
	f := os.NewFile(uintptr(fd), "inotify")
	event := make([]byte, 64)
	show(unix.InotifyAddWatch(fd, ".", unix.IN_CLOSE_WRITE))
	for _, name := range []string{"first", "second"} {
		time.AfterFunc(10*time.Millisecond, func() { write(name, "text") })
		show(event[:must(f.Read(event))])
	}
	show(f.Close())
}
