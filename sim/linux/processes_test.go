//go:build linux && (amd64 || arm64)

package linux_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// newMachine returns a machine without processes, and its queue of events. The function gets all reports.
func newMachine(t *testing.T, reported func(what string)) (*linux.Machine, *sim.Scheduler) {
	t.Helper()
	w := world.New(schedule.Schedule{Seed: 1}, runs.Options{})
	disk := diskmodel.New(w.Scheduler, 1, diskmodel.DefaultConfig())
	linux.Furnish(disk, linux.User{}, nil)
	host := linux.Host{Name: "a", IP: netip.MustParseAddr("10.0.0.1"), Addr: 1}
	differs := func(what string, _ func() string) { reported(what) }
	m, err := linux.NewMachine(linux.Config{
		Host: host, Hosts: []linux.Host{host}, Scheduler: w.Scheduler, Net: w.Net, Disk: disk,
		Clock: w.TrueClock(), Started: time.Second,
		Do:         func(f func()) { f() },
		Turn:       func() (time.Duration, bool) { return 0, false },
		Output:     func(*linux.Process, []byte) {},
		Exited:     func(*linux.Process, linux.Exit) {},
		Failed:     func(err error) { t.Error(err) },
		Connection: func(string) {},
		LooksUp:    func(string, []netmodel.Addr) string { return "" },
		Heard:      func(netmodel.Addr) {},
		Changing:   func(string) {},
		Declined:   reported,
		Refused:    differs, Ignored: differs,
	})
	if err != nil {
		t.Fatal(err)
	}
	return m, w.Scheduler
}

// play runs a script as the first process of a machine. The script must return within a virtual minute.
func play(t *testing.T, s script) {
	t.Helper()
	playReporting(t, func(what string) { t.Error("the kernel lacks", what) }, s)
}

func playReporting(t *testing.T, reported func(what string), s script) {
	t.Helper()
	m, events := newMachine(t, reported)
	defer m.Close()
	returned := false
	whole := script(func(a *actor) {
		s(a)
		returned = true
	})
	if _, err := m.Start(whole, linux.Program{}, 0); err != nil {
		t.Fatal(err)
	}
	events.Run(sim.Time(time.Minute))
	if !returned {
		t.Error("the first process has not come to its end")
	}
}

func want[T comparable](t *testing.T, what string, got, wanted T) {
	t.Helper()
	if got != wanted {
		t.Errorf("%s: got %v, want %v", what, got, wanted)
	}
}

func failure(err unix.Errno) int64 { return -int64(err) }

func (a *actor) fork(child script) int {
	a.child = child
	return int(a.syscall(unix.SYS_CLONE, int(unix.SIGCHLD)))
}

func (a *actor) pipe() (r, w int) {
	var fds [2]int32
	a.syscall(unix.SYS_PIPE2, linux.BytesOf(&fds), 0)
	return int(fds[0]), int(fds[1])
}

func timespec(d time.Duration) []byte { return linux.BytesOf(new(unix.NsecToTimespec(int64(d)))) }

func (a *actor) sleep(d time.Duration) { a.syscall(unix.SYS_NANOSLEEP, timespec(d)) }

// poll returns the events of a descriptor.
func (a *actor) poll(fd int, events int16, timeout time.Duration) int16 {
	asked := unix.PollFd{Fd: int32(fd), Events: events}
	a.syscall(unix.SYS_PPOLL, linux.BytesOf(&asked), 1, timespec(timeout))
	return asked.Revents
}

func (a *actor) handle(signal unix.Signal, flags uint64) {
	a.syscall(unix.SYS_RT_SIGACTION, int(signal), linux.BytesOf(&linux.Action{Handler: 0x1000, Flags: flags}))
}

func (a *actor) open(path string) int {
	return int(a.syscall(unix.SYS_OPENAT, unix.AT_FDCWD, path, unix.O_RDWR|unix.O_CREAT, 0o644))
}

// waitFor returns how a child has ended.
func (a *actor) waitFor(child int) (status unix.WaitStatus) {
	a.syscall(unix.SYS_WAIT4, child, linux.BytesOf(&status), 0)
	return status
}

// seconds returns the time since the first process began.
func (a *actor) seconds() int { return int((a.now - time.Second).Round(time.Second) / time.Second) }

func TestTwoProcessesShareAPipeAndALock(t *testing.T) {
	play(t, func(a *actor) {
		r, w := a.pipe()
		a.handle(unix.SIGUSR1, 0)
		child := a.fork(func(a *actor) {
			want(t, "the first lock", a.syscall(unix.SYS_FLOCK, a.open("/tmp/lock"), unix.LOCK_EX), 0)
			a.sleep(2 * time.Second)
			a.syscall(unix.SYS_WRITE, w, "hello", 5)
			a.sleep(time.Second)
			a.syscall(unix.SYS_KILL, int(a.syscall(unix.SYS_GETPPID)), int(unix.SIGUSR1))
			a.sleep(time.Second)
			a.syscall(unix.SYS_EXIT_GROUP, 7)
		})
		a.syscall(unix.SYS_CLOSE, w)

		want(t, "poll until its timeout", a.poll(r, unix.POLLIN, time.Second), 0)
		want(t, "the time of the timeout", a.seconds(), 1)
		want(t, "poll until the write", a.poll(r, unix.POLLIN, time.Hour), unix.POLLIN)
		want(t, "the time of the write", a.seconds(), 2)
		data := make([]byte, 5)
		a.syscall(unix.SYS_READ, r, data, len(data))
		want(t, "the data", string(data), "hello")

		want(t, "a read until the signal", a.syscall(unix.SYS_READ, r, data, len(data)), failure(unix.EINTR))
		want(t, "the time of the signal", a.seconds(), 3)
		want(t, "the handler has run", slices.Equal(a.handled, []int32{int32(unix.SIGUSR1)}), true)

		lock := a.open("/tmp/lock")
		want(t, "the lock of the child", a.syscall(unix.SYS_FLOCK, lock, unix.LOCK_EX|unix.LOCK_NB), failure(unix.EWOULDBLOCK))
		want(t, "the lock after its exit", a.syscall(unix.SYS_FLOCK, lock, unix.LOCK_EX), 0)
		want(t, "the time of the exit", a.seconds(), 4)
		want(t, "a pipe without a writer", a.poll(r, unix.POLLIN, 0), unix.POLLHUP)
		want(t, "the exit code", a.waitFor(child).ExitStatus(), 7)
		want(t, "a second wait", a.syscall(unix.SYS_WAIT4, -1, 0, 0), failure(unix.ECHILD))
	})
}

func TestAKilledReaderTakesNothingFromThePipe(t *testing.T) {
	play(t, func(a *actor) {
		r, w := a.pipe()
		child := a.fork(func(a *actor) {
			a.syscall(unix.SYS_READ, r, make([]byte, 1), 1)
			t.Error("the child has survived")
		})
		a.sleep(time.Second)
		a.syscall(unix.SYS_KILL, child, int(unix.SIGTERM))
		want(t, "the signal", a.waitFor(child).Signal(), unix.SIGTERM)
		a.syscall(unix.SYS_WRITE, w, "x", 1)
		want(t, "the read", a.syscall(unix.SYS_READ, r, make([]byte, 1), 1), 1)
	})
}

func TestHowASignalEndsACall(t *testing.T) {
	const restart = 0x10000000
	play(t, func(a *actor) {
		r, w := a.pipe()
		a.handle(unix.SIGUSR1, restart)
		a.fork(func(a *actor) {
			for range 5 {
				a.sleep(time.Second)
				a.syscall(unix.SYS_KILL, linux.FirstID, int(unix.SIGUSR1))
			}
		})
		want(t, "a read", a.syscall(unix.SYS_READ, r, make([]byte, 1), 1), linux.Restart)
		want(t, "a poll", a.syscall(unix.SYS_PPOLL, 0, 0, 0), failure(unix.EINTR))
		var left unix.Timespec
		want(t, "a sleep", a.syscall(unix.SYS_NANOSLEEP, timespec(5500*time.Millisecond), linux.BytesOf(&left)), failure(unix.EINTR))
		want(t, "the rest of the sleep", left.Sec, 4)
		want(t, "a write of more than fits", a.syscall(unix.SYS_WRITE, w, make([]byte, 100_000), 100_000), 64<<10)

		blocked := linux.BytesOf(new(uint64(1) << (unix.SIGUSR1 - 1)))
		a.syscall(unix.SYS_RT_SIGPROCMASK, unix.SIG_BLOCK, blocked)
		want(t, "a sleep with a blocked signal", a.syscall(unix.SYS_NANOSLEEP, timespec(2*time.Second)), 0)
		want(t, "handlers while it is blocked", len(a.handled), 4)
		a.syscall(unix.SYS_RT_SIGPROCMASK, unix.SIG_UNBLOCK, blocked)
		want(t, "handlers afterwards", len(a.handled), 5)
	})
}

func TestATimeoutEndsAReceive(t *testing.T) {
	play(t, func(a *actor) {
		var fds [2]int32
		a.syscall(unix.SYS_SOCKETPAIR, unix.AF_UNIX, unix.SOCK_STREAM, 0, linux.BytesOf(&fds))
		a.syscall(unix.SYS_SETSOCKOPT, int(fds[0]), unix.SOL_SOCKET, unix.SO_RCVTIMEO, linux.BytesOf(&unix.Timeval{Sec: 3}), 16)
		want(t, "the read", a.syscall(unix.SYS_READ, int(fds[0]), make([]byte, 1), 1), failure(unix.EAGAIN))
		want(t, "its end", a.seconds(), 3)
		a.syscall(unix.SYS_WRITE, int(fds[1]), "x", 1)
		want(t, "the next read", a.syscall(unix.SYS_READ, int(fds[0]), make([]byte, 1), 1), 1)
	})
}

func TestLocksOfRangesBelongToAProcess(t *testing.T) {
	lock := func(a *actor, fd, command int, kind int16, start, length int64) (int64, unix.Flock_t) {
		l := unix.Flock_t{Type: kind, Start: start, Len: length}
		return a.syscall(unix.SYS_FCNTL, fd, command, linux.BytesOf(&l)), l
	}
	play(t, func(a *actor) {
		fd := a.open("/tmp/db")
		lock(a, fd, unix.F_SETLK, unix.F_WRLCK, 0, 100)
		lock(a, fd, unix.F_SETLK, unix.F_UNLCK, 10, 10)
		child := a.fork(func(a *actor) {
			result, _ := lock(a, fd, unix.F_SETLK, unix.F_WRLCK, 10, 10)
			want(t, "the gap", result, 0)
			result, _ = lock(a, fd, unix.F_SETLK, unix.F_RDLCK, 19, 2)
			want(t, "beyond the gap", result, failure(unix.EAGAIN))
			_, found := lock(a, fd, unix.F_GETLK, unix.F_RDLCK, 50, 0)
			want(t, "the holder", found, unix.Flock_t{Type: unix.F_WRLCK, Start: 20, Len: 80, Pid: linux.FirstID})
			lock(a, fd, unix.F_SETLKW, unix.F_WRLCK, 0, 0)
			a.syscall(unix.SYS_EXIT_GROUP, a.seconds())
		})
		a.sleep(2 * time.Second)
		a.syscall(unix.SYS_CLOSE, a.open("/tmp/db"))
		want(t, "when the child has got the lock", a.waitFor(child).ExitStatus(), 2)
	})
}
