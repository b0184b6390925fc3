// Package version says from which source the running program was built, and with which Go release.
package version

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// module is the path of this module. In a program that embeds a node, it is a dependency.
const module = "github.com/lockstep-log/lockstep"

// Text returns two lines: the version of the source, and the Go release with the platform.
func Text() string {
	return fmt.Sprintf("version: %s\nGo: %s %s/%s\n", Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// Version returns the version of this module in the running program, and the commit if it is known.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return version(info)
}

func version(info *debug.BuildInfo) string {
	for _, d := range info.Deps {
		if d.Path == module {
			return cmp.Or(d.Version, "(devel)")
		}
	}
	commit, modified := commitOf(info)
	named := info.Main.Version
	switch {
	case commit == "" && (named == "" || named == "(devel)"):
		return "unknown, because the program was built without -buildvcs=true"
	case commit == "":
		return named
	}
	text := "commit " + commit
	if modified {
		text += ", with changes"
	}
	// For a commit without a tag, the go command uses a version that consists of the commit's time
	// and hash. This version is omitted, because `text` already names the commit.
	if named == "" || named == "(devel)" || strings.Contains(named, commit[:min(12, len(commit))]) {
		return text
	}
	return strings.TrimSuffix(named, "+dirty") + ", " + text
}

// Commit returns the git commit of the main module, which go build -buildvcs=true saves in the
// program, or "" if it is unknown. The result `modified` is true if the source differed from that
// commit.
func Commit() (commit string, modified bool) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", false
	}
	return commitOf(info)
}

func commitOf(info *debug.BuildInfo) (commit string, modified bool) {
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			commit = s.Value
		case "vcs.modified":
			modified = s.Value == "true"
		}
	}
	return commit, modified
}
