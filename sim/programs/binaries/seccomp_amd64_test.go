//go:build linux

package binaries

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// confinedRun is a run in a process for which some system calls fail, as in a container.
type confinedRun struct {
	Client Program
	Denied map[uint32]unix.Errno
}

// confinedVariable gives a confinedRun to a child of the test.
const confinedVariable = "WHOLE_CONFINED_RUN"

// outcome returns the hash and the output of the run, or the error that prevents it.
func (c confinedRun) outcome(t *testing.T) string {
	t.Helper()
	text, _ := json.Marshal(c) // it has only plain values
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestARunIsTheSameInAContainer$")
	child.Env = append(os.Environ(), confinedVariable+"="+string(text))
	out, err := child.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	outcome, _, _ := strings.Cut(string(out), "\nPASS\n")
	return outcome
}

func deny(t *testing.T, calls map[uint32]unix.Errno) {
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}}
	for number, errno := range calls {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: number, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if err != nil || errno != 0 {
		t.Fatal(err, errno)
	}
}

func runConfined(t *testing.T, text string) {
	var c confinedRun
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		t.Fatal(err)
	}
	if len(c.Denied) > 0 {
		deny(t, c.Denied)
	}
	cl := cluster(idle, c.Client)
	if err := cl.Prepare(func(string) {}); err != nil {
		fmt.Println(err)
		return
	}
	r := simulate(t, cl, 1, time.Millisecond)
	fmt.Println("passed:", r.Passed, r.Hash, printed(r, "client-1"))
}

func TestARunIsTheSameInAContainer(t *testing.T) {
	if text := os.Getenv(confinedVariable); text != "" {
		runConfined(t, text)
		return
	}
	// Docker denies the first four. The others stand for any call that only programs make.
	denied := map[uint32]unix.Errno{
		unix.SYS_CLONE3: unix.ENOSYS, unix.SYS_PERSONALITY: unix.EPERM, unix.SYS_UNSHARE: unix.EPERM, unix.SYS_IO_URING_SETUP: unix.EPERM,
		unix.SYS_SOCKET: unix.EPERM, unix.SYS_FSYNC: unix.EPERM,
	}
	same := func(t *testing.T, client Program) {
		want := confinedRun{Client: client}.outcome(t)
		got := confinedRun{Client: client, Denied: denied}.outcome(t)
		if got != want || !strings.HasPrefix(got, "passed: true") {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
	t.Run("C", func(t *testing.T) { same(t, inC(t, "conformance")) })
	withEachLibrary(t, func(t *testing.T, compiler string) { same(t, compiled(t, compiler, "frequent")) })
	t.Run("shell", func(t *testing.T) { same(t, shell("unshare -U true; setarch -R true; sync /tmp")) })
	t.Run("Go", func(t *testing.T) { same(t, program(t, "./testdata/addresses")) })
}

func TestFrequentCallsAreRedirected(t *testing.T) {
	if mode, err := unix.PrctlRetInt(unix.PR_GET_SECCOMP, 0, 0, 0, 0); err != nil || mode != unix.SECCOMP_MODE_DISABLED {
		t.Skip("no call is redirected in a container")
	}
	if got, _ := succeeds(t, cluster(idle, inC(t, "frequent", "tell")), 1); got != "redirected\n" {
		t.Errorf("got %q", got)
	}
}

func TestADeniedCallOfTheSimulatorIsNamed(t *testing.T) {
	for name, number := range map[string]uint32{
		"process_vm_readv": unix.SYS_PROCESS_VM_READV, "process_vm_writev": unix.SYS_PROCESS_VM_WRITEV, "ptrace": unix.SYS_PTRACE,
		"memfd_create": unix.SYS_MEMFD_CREATE, "fallocate": unix.SYS_FALLOCATE, "mremap": unix.SYS_MREMAP, "dup3": unix.SYS_DUP3, "setitimer": unix.SYS_SETITIMER,
	} {
		got := confinedRun{Client: shell("true"), Denied: map[uint32]unix.Errno{number: unix.EPERM}}.outcome(t)
		if !strings.Contains(got, "denies the system call "+name+",") {
			t.Errorf("%s: %s", name, got)
		}
	}
}
