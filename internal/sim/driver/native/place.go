//go:build linux && (amd64 || arm64)

package native

import (
	"path"
	"slices"
	"strings"
)

// Place says where in its code the program has made the call, as "a.go:1 from b.go:2". It is empty for a posted call.
func (c *Call) Place() string {
	p := c.process.places[c.callers]
	if p.callers != "" {
		p = place{name: placeOf(p.callers)}
		c.process.places[c.callers] = p
	}
	return p.name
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
