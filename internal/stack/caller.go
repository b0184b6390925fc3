package stack

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
)

// Place returns the file and the line of a return address, or "" if it is not in a user's code.
func Place(pc uintptr) string {
	at, _ := runtime.CallersFrames([]uintptr{pc}).Next()
	if f := (frame{at.Function, at.File, at.Line}); f.users() {
		return f.place()
	}
	return ""
}

func (f frame) place() string { return fmt.Sprintf("%s:%d", path.Base(f.file), f.line) }

// Caller says which call of a user's code has led to the first goroutine of a dump, such as "http.Get at main.go:12",
// and returns the stack of this code. If the goroutine runs no user's code, the one that has started it is searched,
// and so on. The results are empty if none is found. The dump has the format of runtime.Stack.
func Caller(dump string) (call, stack string) {
	blocks := strings.Split(dump, "\n\n")
	for i := 0; i >= 0; {
		g := parse(blocks[i])
		if first := slices.IndexFunc(g.calls, frame.users); first > 0 {
			return path.Base(g.calls[first-1].function) + " at " + g.calls[first].place(), text(relevant(g.calls))
		}
		_, parent, _ := strings.Cut(g.creator, " in ")
		i = slices.IndexFunc(blocks, func(b string) bool { return strings.HasPrefix(b, parent+" [") })
	}
	return "", ""
}
