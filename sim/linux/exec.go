//go:build linux && (amd64 || arm64)

package linux

import (
	"bytes"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// Executable is a file that a driver loads.
type Executable struct {
	io.ReaderAt

	Name string // its path for the process
	Real string // its path on the real machine; empty for a file of the disk
}

// Executable opens a program or its dynamic loader. That takes no time.
func (p *Process) Executable(name string) (Executable, error) {
	e, err := p.existing(p.pathOf([]byte(name)), 0)
	if absolute, reachable := p.pathTo(e.name); reachable {
		name = absolute
	}
	switch {
	case err != 0:
		return Executable{}, err
	case e.kind() != unix.S_IFREG || p.may(e, unix.X_OK) != 0:
		return Executable{}, unix.EACCES
	case e.ram != nil && e.size() > 0:
		return Executable{ReaderAt: io.NewSectionReader(e.ram.files[e.inode].mirror, 0, e.size()), Name: name}, nil
	case e.onDisk:
		if f := p.files.open[e.inode]; f != nil {
			f.collect(0, FileBytes)
		}
		return Executable{ReaderAt: inodeReader{e.inode}, Name: name}, nil
	case !e.isOfHost():
		return Executable{}, unix.ENOEXEC
	}
	content, failed := e.special.host.content()
	if failed != nil {
		return Executable{}, unix.EACCES
	}
	return Executable{ReaderAt: content, Name: name, Real: e.special.host.path}, nil
}

type inodeReader struct{ inode diskmodel.Inode }

func (r inodeReader) ReadAt(into []byte, off int64) (int, error) {
	n, readable := r.inode.Load(into, off)
	switch {
	case !readable:
		return 0, unix.EIO
	case n < len(into):
		return n, io.EOF
	}
	return n, nil
}

// lookPath returns the path of a program as a shell finds it.
func lookPath(p *Process, program Program) (string, error) {
	if strings.Contains(program.Path, "/") {
		return program.Path, nil
	}
	var folders string
	for _, variable := range program.Env {
		if value, is := strings.CutPrefix(variable, "PATH="); is {
			folders = value
		}
	}
	for folder := range strings.SplitSeq(folders, ":") {
		if _, err := p.Executable(path.Join(folder, program.Path)); err == nil {
			return path.Join(folder, program.Path), nil
		}
	}
	return "", fmt.Errorf("there is no such program in PATH, which is %s: %w", folders, unix.ENOENT)
}

// interpreted returns the program that really runs: for a script, its interpreter. Its Path has no links.
func interpreted(p *Process, program Program) (Program, error) {
	const mostScripts = 5
	for range mostScripts {
		file, err := p.Executable(program.Path)
		if err != nil {
			return program, err
		}
		start := make([]byte, 256)
		n, _ := file.ReadAt(start, 0) // the driver refuses a file that is too short
		line, _, _ := bytes.Cut(start[:n], []byte("\n"))
		line, isScript := bytes.CutPrefix(line, []byte("#!"))
		if !isScript {
			program.Path = file.Name
			return program, nil
		}
		words := strings.Fields(string(line))
		if len(words) == 0 {
			return program, unix.ENOEXEC
		}
		if len(words) > 2 { // Linux passes the rest of the line as one argument
			words = []string{words[0], strings.Join(words[1:], " ")}
		}
		program.Args = slices.Concat(words, []string{program.Path}, program.Args[min(1, len(program.Args)):])
		program.Path = words[0]
	}
	return program, unix.ELOOP
}

// mostArgumentBytes limits the arguments of a program, and also its environment.
const mostArgumentBytes = 1 << 20

// loadTexts reads an array of strings that ends with a null pointer.
func loadTexts(p *Process, address uint64) (texts []string, err unix.Errno) {
	for left := mostArgumentBytes; address != 0; address += 8 {
		var at uint64
		if !p.task.Read(address, BytesOf(&at)) {
			return nil, unix.EFAULT
		}
		if at == 0 {
			break
		}
		text, ok := readText(p.task, at, left)
		if !ok {
			return nil, unix.EFAULT
		}
		left -= len(text) + 9
		if left <= 0 {
			return nil, unix.E2BIG
		}
		texts = append(texts, string(text))
	}
	return texts, 0
}

func sysExecve(p *Process, c *Call) {
	if p.program.Root == nil {
		c.refuse(fmt.Sprintf("starting the program %s (a simulated machine has one process)", c.In[0]), unix.ENOSYS)
		return
	}
	program := p.program
	program.Path = string(c.In[0])
	var argsErr, envErr unix.Errno
	program.Args, argsErr = loadTexts(p, c.Args[1])
	program.Env, envErr = loadTexts(p, c.Args[2])
	if argsErr != 0 || envErr != 0 {
		c.Fail(max(argsErr, envErr))
		return
	}
	name := path.Base(program.Path)
	program, err := interpreted(p, program)
	var task Task
	if err == nil {
		task, err = p.driver.Start(c.thread, program)
	}
	if errno, is := err.(syscall.Errno); is { //nolint:errorlint // a wrapped number comes from the real machine
		c.Fail(errno)
		return
	} else if err != nil {
		p.Failed(fmt.Errorf("%s cannot be started: %w", program.Path, err))
		return
	}
	p.name, p.keepsCapabilities = name, false
	p.replace(c.thread, program, task)
}

// replace lets the process go on with another program, in one of its threads.
func (p *Process) replace(t *Thread, program Program, task Task) {
	for _, other := range p.threads {
		if other != t {
			other.stop()
		}
	}
	p.abandonMutexes()
	p.threads, t.ID, t.clearID = []*Thread{t}, p.ID, 0
	t.attributes.name = ""
	t.attributes.undumpable = false
	old := p.task
	old.Kill()
	p.removeMappings(0, allAddresses)
	p.task, p.program, p.specials = task, program, nil
	p.tasks[slices.Index(p.tasks, old)] = task
	old.Close()
	for number, fd := range p.descriptors {
		if fd != nil && fd.closeOnExec {
			p.release(number)
		}
	}
	for i, action := range p.signals.actions {
		if action.Handler != ignoreSignal {
			p.signals.actions[i] = Action{}
		}
	}
	deleteTimers(p)
	p.releaseParent()
	t.Wake()
}

func init() { define(unix.SYS_EXECVE, sysExecve, String) }
