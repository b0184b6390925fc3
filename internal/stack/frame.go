package stack

import (
	"fmt"
	"path"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// frame is one call of a function.
type frame struct {
	function string // with the path of its package
	file     string
	line     int
}

const (
	module = "github.com/lockstep-log/lockstep/"
	root   = "github.com/lockstep-log/lockstep." // the beginning of functions in the root package
)

// own identifies the functions that do not count as a user's code: their names begin with one of
// these strings. They belong to this module or to libraries that the engine calls.
var own = []string{module, root, "go.etcd.io/raft/", "google.golang.org/protobuf/", "google.golang.org/grpc"}

// loops identifies the functions that run event loops: their names begin with one of these strings.
// A printed stack ends there, because the callers of an event loop do not explain what happens in
// an event.
var loops = []string{module + "sim.(*Scheduler)", module + "sim/eventloop.", module + "adapter/osenv."}

func (f frame) begins(with []string) bool {
	return slices.ContainsFunc(with, func(start string) bool { return strings.HasPrefix(f.function, start) })
}

// owned reports whether the function belongs to the engine, the simulator or a library that they
// use. The examples and all tests count as a user's code.
func (f frame) owned() bool {
	return f.begins(own) && !strings.HasPrefix(f.function, module+"examples/") && !strings.HasSuffix(f.file, "_test.go")
}

// standard reports whether the function belongs to Go's standard library.
func (f frame) standard() bool {
	if standardRoot != "" {
		return strings.HasPrefix(f.file, standardRoot)
	}
	// With -trimpath, the names of files do not show which of them belong to the standard library.
	// But the path of a package outside the standard library usually begins with a domain.
	if strings.HasSuffix(f.file, "_test.go") || mainModule != "" && strings.HasPrefix(f.file, mainModule+"/") {
		return false
	}
	first, _, nested := strings.Cut(f.function, "/")
	return !strings.HasPrefix(f.function, "main.") && (!nested || !strings.Contains(first, "."))
}

// standardRoot is the directory of the standard library's sources, with a slash at its end. It is
// empty if the program was built with -trimpath.
var standardRoot = func() string {
	pc := reflect.ValueOf(strings.Repeat).Pointer()
	file, _ := runtime.FuncForPC(pc).FileLine(pc)
	return strings.TrimSuffix(file, "strings/strings.go")
}()

// mainModule is the path of the program's own module, which need not have a domain.
var mainModule = func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Path
	}
	return ""
}()

func (f frame) users() bool { return !f.owned() && !f.standard() }

// relevant returns the frames of the user's code that the engine called, the innermost one first.
// If there are none, it returns the frames of the engine.
func relevant(all []frame) []frame {
	if loop := slices.IndexFunc(all, func(f frame) bool { return f.begins(loops) }); loop > 0 {
		all = all[:loop]
	}
	first := slices.IndexFunc(all, frame.users)
	if first < 0 {
		return all
	}
	all = all[first:]
	if engine := slices.IndexFunc(all, frame.owned); engine > 0 {
		all = all[:engine]
	}
	for !all[len(all)-1].users() {
		all = all[:len(all)-1]
	}
	return all
}

// maxFrames limits how many frames of a stack are printed. A recursive function may have thousands.
const maxFrames = 24

// text returns one line for each frame, with the file, the line number and the function.
func text(all []frame) string {
	var b strings.Builder
	for i, f := range all {
		if i == maxFrames {
			fmt.Fprintf(&b, "\n... and %d further calls", len(all)-i)
			break
		}
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s:%d  %s", f.file, f.line, path.Base(f.function))
	}
	return b.String()
}
