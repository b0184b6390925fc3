//go:build linux && (amd64 || arm64)

package binaries

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/linux/driver/ptrace"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/world"
)

// installed has patterns for what a machine sees of the real one: its programs and libraries, and the few files in /etc
// without which these do not start.
var installed = []string{
	"/bin", "/sbin", "/lib", "/lib32", "/lib64", "/usr",
	"/etc/alternatives", "/etc/ld.so.cache", "/etc/ld-musl-*", "/etc/os-release", "/etc/protocols", "/etc/services", "/etc/mime.types",
	"/etc/java-*", "/etc/python3*", "/etc/ssl/openssl.cnf",
}

// roots has each linux.Root by its mounts and by Cluster.Cache, which is another folder when they have other contents. So the runs of this process read the real files only once.
var roots sync.Map

// builtFolder has the program of a Traced build.
const builtFolder = "/opt/lockstep"

// root returns the real files that the machine sees.
func (p *process) root() (*linux.Root, error) {
	m, v := p.m, p.program
	own := m.Mounts
	if v.Traced && v.Binary != "" {
		own = append(slices.Clone(own), Mount{At: builtFolder + "/" + v.Args[0], From: v.Binary})
	}
	key := fmt.Sprintf("%q %q %q %q", p.r.cache, v.ImageDigest(), m.User, own)
	if known, is := roots.Load(key); is {
		return known.(*linux.Root), nil
	}
	made, err := m.newRoot(v, own)
	if err != nil {
		return nil, err
	}
	root, _ := roots.LoadOrStore(key, made)
	return root.(*linux.Root), nil
}

// newRoot returns the real files of a program, with some mounts on top.
func (m *Machine) newRoot(v *Program, own []Mount) (*linux.Root, error) {
	mounts, err := v.baseMounts()
	if err != nil {
		return nil, err
	}
	for _, one := range own {
		mounts = append(mounts, linux.Mount{At: one.At, From: one.From, Owner: new(m.user(v))})
	}
	return linux.NewRoot(mounts), nil
}

// isCopy reports whether a file of a server's disk has the same content as the real file that it hides.
func (r *run) isCopy(m *world.Machine, file string) bool {
	return r.of(m).root.IsCopied(m.Device(), file)
}

// baseMounts returns the image of the program, or else what is installed.
func (v *Program) baseMounts() (mounts []linux.Mount, err error) {
	if v.Image != nil {
		mount, err := v.Image.mount()
		return []linux.Mount{mount}, err
	}
	for _, pattern := range installed {
		paths, _ := filepath.Glob(pattern) // the patterns are valid
		for _, path := range paths {
			mounts = append(mounts, linux.Mount{At: path, From: path})
		}
	}
	return mounts, nil
}

// user returns whom a version of the machine's program runs as.
func (m *Machine) user(v *Program) linux.User {
	if v.Image != nil {
		return linux.User{Name: "user", UID: v.Image.Account.UID, GID: v.Image.Account.GID}
	}
	switch m.User {
	case "", "root":
		return linux.User{Name: "root"}
	case "nobody":
		return linux.User{Name: m.User, UID: 65534, GID: 65534}
	}
	return linux.User{Name: m.User, UID: 1000, GID: 1000}
}

// command returns a command of the machine for the driver ptrace.
func (p *process) command(args []string) linux.Program {
	v := p.program
	program := linux.Program{Path: args[0], Args: args, Env: p.m.environment(v, true), Root: p.m.root, User: p.m.user(v)}
	if v.Image != nil {
		program.Groups, program.Dir = v.Image.Account.Groups, v.Image.Config.WorkingDir
	}
	program.Dir = cmp.Or(p.m.Workdir, program.Dir)
	return program
}

// tracing returns the driver for the Traced programs and the commands of this start of the machine.
func (p *process) tracing() (linux.Driver, error) {
	r := p.r
	if r.tracer == nil {
		var err error
		if r.tracer, err = ptrace.NewTracer(); err != nil {
			return nil, err
		}
		r.tracer.SlowClock = r.slowClock
	}
	if p.traced == nil {
		p.traced = r.tracer.Driver(p.seed, r.rules.Delayed)
	}
	return p.traced, nil
}

// tracedEnd tells the end of a process that ptrace has run, unless it has exited with a code.
func tracedEnd(how linux.Exit) (e rules.End, told bool) {
	signal := how.Status.Signal()
	name := unix.SignalName(signal)
	switch {
	case how.Hang != "":
		what, stacks, _ := strings.Cut(how.Hang, "\n")
		return rules.End{Kind: rules.Hung, How: "hangs: " + what, Details: stacks}, true
	case how.Overflows:
		return rules.End{Kind: rules.Killed, How: fmt.Sprintf("has run out of memory: its machine has more than %d GiB of shared memory and mapped files", linux.MemoryBytes>>30)}, true
	case how.Lost:
		return rules.End{Kind: rules.Killed, How: "was killed by the real machine, which may lack memory"}, true
	case !how.Status.Signaled():
		return e, false
	case signal == syscall.SIGABRT:
		return rules.End{Kind: rules.Aborted, How: "has crashed with " + name, Details: how.Stack}, true
	case how.Stack != "":
		return rules.End{Kind: rules.Broke, How: "has crashed with " + name, Details: how.Stack}, true
	}
	return rules.End{Kind: rules.Failed, How: fmt.Sprintf("is ended by the signal %d (%v)", signal, signal)}, true
}

// childEnded is called at the end of a process that another one has started. A crash counts as one of the machine, although
// that goes on. How else a child ends is the business of its parent.
func (p *process) childEnded(child *linux.Process, how linux.Exit) {
	e, told := tracedEnd(how)
	if !told || e.Kind == rules.Failed {
		return
	}
	if p.m.suite != nil && (e.Kind == rules.Aborted || e.Kind == rules.Broke) { // that is one way in which tests fail
		return
	}
	p.flush()
	e.How += " in its process " + child.Name()
	e.Details = strings.TrimSpace(p.log.lastLines() + "\n" + e.Details)
	p.m.rules.Judge(e)
}

// isMissing reports whether an exit code is that of a shell or a dynamic loader which cannot start a program.
func isMissing(status syscall.WaitStatus) bool {
	return status.ExitStatus() == 126 || status.ExitStatus() == 127
}
