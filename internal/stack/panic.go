package stack

import (
	"errors"
	"fmt"
	"path"
	"runtime"
	"strings"
)

// Panic is the error for a panic that was recovered.
type Panic struct {
	message string
	stack   string
}

// Error returns the value of the panic, the line that panicked, and the lines that called it. File
// names contain only the last directory, so that the text is the same on all machines.
func (p *Panic) Error() string { return p.message }

// Of returns the stack of the panic that caused an error. The stack begins with the user's code.
// The result is "" if no panic caused the error.
func Of(err error) string {
	if p, ok := errors.AsType[*Panic](err); ok {
		return p.stack
	}
	return ""
}

// maxPanicLines limits the number of source lines in the message of a panic.
const maxPanicLines = 4

// Recovered returns an error that describes a panic. v is the result of Go's function recover. The
// message names the line that panicked and the lines that called it, up to the engine. So if a state
// machine has a bug, the message names a line of the user's own code, even if the panic comes from a
// library. Recovered must be called by the deferred function, while the stack of the panic still
// exists.
func Recovered(v any) *Panic {
	all := panicking()
	return &Panic{
		message: fmt.Sprintf("panic: %v, at %s", v, strings.Join(linesBeforeEngine(all), ", called at ")),
		stack:   text(relevant(all)),
	}
}

// panicking returns the frames of the panic that the current deferred function handles.
func panicking() (all []frame) {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		switch {
		case f.Function == "runtime.gopanic":
			all = all[:0] // the frames before gopanic belong to the handling of the panic
		case strings.HasPrefix(f.Function, "runtime."), f.File == "":
		default:
			all = append(all, frame{f.Function, f.File, f.Line})
		}
	}
	return all
}

// linesBeforeEngine returns the file and line number of each frame before the first function of the
// engine. It returns at least the first frame, and at most maxPanicLines frames.
func linesBeforeEngine(all []frame) (lines []string) {
	for i, f := range all {
		if i > 0 && strings.HasPrefix(f.function, module+"engine/") || i == maxPanicLines {
			break
		}
		lines = append(lines, path.Join(path.Base(path.Dir(f.file)), fmt.Sprintf("%s:%d", path.Base(f.file), f.line)))
	}
	return lines
}
