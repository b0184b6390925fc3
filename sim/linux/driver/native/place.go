//go:build linux && (amd64 || arm64)

package native

import (
	"path"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Place implements linux.Debugger. It is empty for a posted call.
func (p *process) Place(c *linux.Call) string {
	known := p.places[c.Tag[callersTag]]
	if known.callers != "" {
		known = place{name: placeOf(known.callers)}
		p.places[c.Tag[callersTag]] = known
	}
	return known.name
}

// Caller implements linux.Debugger. It names the first function that does more than to pass the call on.
func (p *process) Caller(c *linux.Call) string {
	var lines []string
	if !c.Posted {
		lines = strings.Split(p.show(simShowStack, c.Tag[goroutineTag]), "\n")
	}
	for i := 0; i+1 < len(lines); i += 2 {
		function := lines[i][:max(strings.LastIndexByte(lines[i], '('), 0)]
		passesOn := false
		for _, prefix := range []string{"runtime.", "syscall.", "internal/", "os.", "os/exec.", "net.", "golang.org/x/sys/"} {
			passesOn = passesOn || strings.HasPrefix(function, prefix)
		}
		if place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " "); !passesOn && function != "" {
			return function + " at " + place
		}
	}
	return "the standard library"
}

// place has the callers of a system call until its name is needed, which for most calls is never.
type place struct{ callers, name string }

// placeFiles is how many files a place names. Storage libraries make all their calls in a few functions, so only their
// callers tell a commit from a compaction.
const placeFiles = 4

// passingOn has the beginnings of the files that only pass calls on.
var passingOn = []string{"runtime/", "syscall/", "internal/", "os/", "io/", "bufio/", "sync/", "path/", "golang.org/x/sys", "<"}

// placeOf returns the place for lines of the form "file:line", which begin with the innermost caller. It has the first
// line of each file, with the last element of its folder.
func placeOf(callers string) string {
	var files, names []string
	for line := range strings.Lines(callers) {
		line = strings.TrimSpace(line)
		file := line[:max(strings.LastIndexByte(line, ':'), 0)]
		if slices.Contains(files, file) || slices.ContainsFunc(passingOn, func(p string) bool { return strings.HasPrefix(file, p) }) {
			continue
		}
		folder, _, _ := strings.Cut(path.Base(path.Dir(file)), "@")
		files, names = append(files, file), append(names, folder+"/"+path.Base(line))
		if len(names) == placeFiles {
			break
		}
	}
	return strings.Join(names, " from ")
}
