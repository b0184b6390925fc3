package bubble

import (
	"fmt"
	"runtime"
)

// Call is a kind of call with which a program reaches beyond its bubble. The function of OnCall gets a name and an
// argument with it.
type Call = string

// These are the calls. The comments say what their names and arguments are.
const (
	Dial    Call = "dial"    // the address
	Listen  Call = "listen"  // the address
	Socket  Call = "socket"  // the argument has the local and the remote net.Addr; also follows Dial and Listen
	Open    Call = "open"    // the path, and the flags
	Change  Call = "change"  // the path that is created, removed, renamed or cut
	Write   Call = "write"   // the argument has the *os.File and, if they are known, the bytes
	Inquire Call = "inquire" // what the program asks the system for
	Exit    Call = "exit"    // the argument is the exit code
	Kill    Call = "kill"    // the argument is the signal that the process sends to itself
	Notify  Call = "notify"  // the argument has the channel and the signals
	Stop    Call = "stop"    // the argument is the channel
	Ignore  Call = "ignore"  // the argument has the signals
	Reset   Call = "reset"   // the argument has the signals
)

// callEdits returns the edits that call the function of OnCall.
func callEdits() []edit {
	// ask begins a function with the call. If that is taken, the function returns the results.
	ask := func(file, signature string, call Call, args, results string) edit {
		return first(file, signature, fmt.Sprintf("if taken, err := lockstepRuntime.LockstepCall(%q, %s); taken { _ = err; return %s }", call, args, results))
	}
	all := []edit{
		{"runtime/synctest.go", "", `
var lockstepCalls func(call, name string, args []any) (bool, error)

//go:linkname lockstepOnCall
func lockstepOnCall(f func(string, string, []any) (bool, error)) { lockstepCalls = f }

func LockstepCall(call, name string, args ...any) (taken bool, err error) {
	if lockstepCalls == nil || getg().bubble == nil {
		return false, nil
	}
	return lockstepCalls(call, name, args)
}

var lockstepDevice func() any

//go:linkname lockstepOnDevice
func lockstepOnDevice(f func() any) { lockstepDevice = f }

func LockstepDevice() any {
	if lockstepDevice == nil {
		return nil
	}
	return lockstepDevice()
}
`},
		ask("net/dial.go", "func (d *Dialer) DialContext(ctx context.Context, network, address string) (Conn, error) {", Dial, "address", "nil, err"),
		ask("net/dial.go", "func (lc *ListenConfig) Listen(ctx context.Context, network, address string) (Listener, error) {", Listen, "address", "nil, err"),
		ask("net/dial.go", "func (lc *ListenConfig) ListenPacket(ctx context.Context, network, address string) (PacketConn, error) {", Listen, "address", "nil, err"),
		ask("net/sock_posix.go", "func socket(ctx context.Context, net string, family, sotype, proto int, ipv6only bool, laddr, raddr sockaddr, ctrlCtxFn func(context.Context, string, string, syscall.RawConn) error) (fd *netFD, err error) {", Socket, `"", laddr, raddr`, "nil, err"),

		ask("os/file.go", "func OpenFile(name string, flag int, perm FileMode) (*File, error) {", Open, "name, flag", "nil, err"),
		ask("os/root.go", "func (r *Root) OpenFile(name string, flag int, perm FileMode) (*File, error) {", Open, "joinPath(r.Name(), name), flag", "nil, err"),
		ask("os/file.go", "func Mkdir(name string, perm FileMode) error {", Change, "name", "err"),
		ask("os/file.go", "func Rename(oldpath, newpath string) error {", Change, "newpath", "err"),
		ask("os/path.go", "func RemoveAll(path string) error {", Change, "path", "err"),
		ask("os/file_*.go", "func Remove(name string) error {", Change, "name", "err"),
		ask("os/file_*.go", "func Truncate(name string, size int64) error {", Change, "name", "err"),
		ask("os/file_*.go", "func Link(oldname, newname string) error {", Change, "newname", "err"),
		ask("os/file_*.go", "func Symlink(oldname, newname string) error {", Change, "newname", "err"),
		ask("os/file.go", "func (f *File) Write(b []byte) (n int, err error) {", Write, `"", f, b`, "0, err"),
		ask("os/file.go", "func (f *File) WriteAt(b []byte, off int64) (n int, err error) {", Write, `"", f, b`, "0, err"),
		ask("os/file.go", "func (f *File) ReadFrom(r io.Reader) (n int64, err error) {", Write, `"", f, nil`, "0, err"),
		ask("os/file_posix.go", "func (f *File) Truncate(size int64) error {", Write, `"", f, nil`, "err"),

		ask("os/exec.go", "func Getpid() int {", Inquire, `"the id of the real process"`, "0"),
		ask("os/exec.go", "func StartProcess(name string, argv []string, attr *ProcAttr) (*Process, error) {", Inquire, `"a real process of "+name`, "nil, err"),
		ask("os/proc.go", "func Exit(code int) {", Exit, `"", code`, ""),
		ask("os/signal/signal.go", "func Notify(c chan<- os.Signal, sig ...os.Signal) {", Notify, `"", c, sig`, ""),
		ask("os/signal/signal.go", "func Stop(c chan<- os.Signal) {", Stop, `"", c`, ""),
		ask("os/signal/signal.go", "func Ignore(sig ...os.Signal) {", Ignore, `"", sig`, ""),
		ask("os/signal/signal.go", "func Reset(sig ...os.Signal) {", Reset, `"", sig`, ""),
	}
	toItself := func(file, signature, condition string) edit {
		return first(file, signature, fmt.Sprintf(`if %s { if taken, err := lockstepRuntime.LockstepCall(%q, "", sig); taken { return err } }`, condition, Kill))
	}
	all = append(all, toItself("os/exec.go", "func (p *Process) Signal(sig Signal) error {", "p.Pid == lockstepPID"))
	if runtime.GOOS == "linux" {
		all = append(all, toItself("syscall/zsyscall_linux_*.go", "func Kill(pid int, sig Signal) (err error) {", "pid == Getpid()"))
	}
	return all
}
