package programs

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// AllowReal lets programs use the real network and write to real files, which otherwise fails the run. Each argument is
// an address as the programs write it, a host, a file, or a folder with all that is in it. Without arguments, everything
// is allowed. No fault strikes what is real, and a run that depends on it may not repeat.
func (w *World) AllowReal(what ...string) {
	w.real.all = w.real.all || len(what) == 0
	w.real.allowed = append(w.real.allowed, what...)
}

// reality is what programs may use outside of the simulation, and what they have used.
type reality struct {
	all       bool
	allowed   []string
	connected bool              // a dial or a listen was allowed
	seen      map[string]bool   // what was used or refused
	logs      map[string]string // the calls that have opened files which may be logs, by their paths
	used      []string          // the first things that were used, in words; they may keep the run from repeating
}

func (r *reality) allowsAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return r.all || slices.Contains(r.allowed, address) || host != "" && slices.Contains(r.allowed, host)
}

func (r *reality) allowsPath(path string) bool {
	path, _ = filepath.Abs(path)
	return r.all || slices.ContainsFunc(r.allowed, func(allowed string) bool {
		allowed, _ = filepath.Abs(allowed)
		below, err := filepath.Rel(allowed, path)
		return err == nil && filepath.IsLocal(below)
	})
}

// loggers are the beginnings of the names of functions that may write to any file. The trace of a run is written by its
// scheduler.
var loggers = []string{
	"log.", "log/slog.", "testing.(*common)", "testing/internal/", "github.com/lockstep-log/lockstep/sim.(*Scheduler)",
	"go.uber.org/zap", "github.com/sirupsen/logrus", "github.com/rs/zerolog", "github.com/hashicorp/go-hclog",
	"k8s.io/klog", "github.com/golang/glog", "github.com/go-kit/log", "gopkg.in/natefinch/lumberjack",
}

// calledBy reports whether a function whose name has one of the beginnings is on the stack.
func calledBy(beginnings ...string) bool {
	var pcs [64]uintptr
	for frames, more := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs[:])]), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); slices.ContainsFunc(beginnings, func(b string) bool { return strings.HasPrefix(f.Function, b) }) {
			return true
		}
	}
	return false
}

// called is called when a program reaches beyond its machine. It returns whether the call must not be carried out, and
// its error.
func (w *World) called(call bubble.Call, name string, args []any) (taken bool, err error) {
	const writing = os.O_WRONLY | os.O_RDWR | os.O_CREATE | os.O_TRUNC
	switch call {
	case bubble.Dial, bubble.Listen:
		err = w.usesNetwork(call, name, calledBy("net.(*Resolver)"))
	case bubble.Socket:
		if args[1] != nil {
			err = w.usesNetwork(bubble.Dial, fmt.Sprint(args[1]), true)
		} else {
			err = w.usesNetwork(bubble.Listen, fmt.Sprint(args[0]), true)
		}
	case bubble.Open:
		if args[0].(int)&writing == 0 {
			err = w.uses("reads the real file "+name, true, "")
		} else if info, _ := os.Stat(name); info == nil || info.Mode().IsRegular() && !isOutput(info) {
			err = w.opens(name, args[0].(int))
		}
	case bubble.Change:
		err = w.changesFile(name)
	case bubble.Write:
		b, _ := args[1].([]byte)
		err = w.writes(args[0].(*os.File), b)
	case bubble.Inquire:
		err = w.uses("uses "+name, true, "")
	default:
		w.current().signalled(call, args)
		return true, nil
	}
	return err != nil, err
}

// current returns the process that calls it.
func (w *World) current() *process {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.running
}

// usesNetwork judges a dial or a listen. A call that follows from another one is allowed if such a one was.
func (w *World) usesNetwork(call bubble.Call, address string, follows bool) error {
	w.mu.Lock()
	allowed, known := w.real.allowsAddress(address), follows && w.real.connected
	w.real.connected = w.real.connected || allowed
	w.mu.Unlock()
	switch {
	case known:
		return nil
	case call == bubble.Dial:
		return w.uses("dials "+address+" on the real network", allowed, "Use Machine.Dial, or give Machine.DialContext to the library")
	default:
		return w.uses("listens at "+address+" on the real network", allowed, "Use Machine.Listen or Machine.ListenPacket")
	}
}

// opens judges the opening of a file for writing. If it may be a log, only the writes tell.
func (w *World) opens(path string, flags int) error {
	mayBeLog := flags&os.O_APPEND != 0 || filepath.Ext(path) == ".log"
	if !mayBeLog || flags&os.O_EXCL != 0 || calledBy("os.WriteFile") {
		return w.changesFile(path)
	}
	call, _ := stack.Caller(dump(false))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.real.logs[path] = call
	return nil
}

func (w *World) changesFile(path string) error {
	if calledBy(loggers...) {
		return nil
	}
	what := "writes to the real file " + path
	w.mu.Lock()
	if call := w.real.logs[path]; call != "" {
		what += " (opened with " + call + ")"
	}
	w.mu.Unlock()
	return w.uses(what, w.real.allowsPath(path), "Use Machine.FS")
}

// writes judges a write to a file that is open, perhaps since before the run. What a program prints becomes part of the
// explanation.
func (w *World) writes(f *os.File, b []byte) error {
	if f == os.Stdout || f == os.Stderr {
		if len(b) > 0 && !calledBy("github.com/lockstep-log/lockstep/sim.(*Scheduler)") {
			p := w.current()
			w.mu.Lock()
			defer w.mu.Unlock()
			p.says(string(b))
		}
		return nil
	}
	if f.Name() == os.DevNull && bytes.HasPrefix(b, []byte(expected.AntithesisPrefix)) {
		_, err := w.device().(*device).Write(b)
		return err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || isOutput(info) {
		return nil
	}
	return w.changesFile(f.Name())
}

// isOutput reports whether the output of this process goes to a file.
func isOutput(file os.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		info, err := f.Stat()
		return err == nil && os.SameFile(info, file)
	})
}

var errReal = errors.New("simtest: a simulated program must not use the real network or write to real files")

// mostUsed is how many uses of real things the message about a run that does not repeat names.
const mostUsed = 5

// uses notes that the present program does something real. If that is not allowed, the run fails.
func (w *World) uses(what string, allowed bool, remedy string) (err error) {
	if !allowed {
		err = errReal
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.real.seen[what] || allowed && len(w.real.used) == mostUsed || len(w.reported) == harness.MostFailures {
		return err
	}
	w.real.seen[what] = true
	what = w.running.m.name + " " + what
	call, where := stack.Caller(dump(false))
	if call == "" && !allowed { // package http, for example, dials on another goroutine
		call, where = stack.Caller(dump(true))
	}
	if call != "" {
		what += ", with " + call
	}
	if allowed {
		w.real.used = append(w.real.used, what)
		return nil
	}
	w.failWith(harness.Program, what+". No fault is injected there. "+remedy+", or allow it with World.AllowReal", where)
	return err
}

// dump returns the stack of this goroutine, and with `all` those of the others after it.
func dump(all bool) string {
	for b := make([]byte, 64<<10); ; b = make([]byte, 4*len(b)) {
		if n := runtime.Stack(b, all); n < len(b) {
			return string(b[:n])
		}
	}
}

// says adds what the program has logged or printed to the timeline.
func (p *process) says(text string) {
	if line := strings.TrimSpace(text); line != "" {
		p.w.said[p.m.addr], p.saidIn = line, p.turns
		p.m.tell(timeline.MarkLogged, text)
		p.w.rules.Says(p.m.addr, line)
	}
}
