package version

import (
	"runtime/debug"
	"testing"
)

// TestVersion checks the text for each way to build a program, for example from a tagged commit, or
// with this module as a dependency.
func TestVersion(t *testing.T) {
	const commit = "0f100cdeb0ffd0a1c2e3f405162738495a6b7c8d"
	built := func(named, revision, modified string) debug.BuildInfo {
		info := debug.BuildInfo{Main: debug.Module{Path: module, Version: named}}
		if revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs", Value: "git"}, {Key: "vcs.revision", Value: revision}, {Key: "vcs.modified", Value: modified}}
		}
		return info
	}
	embedded := built("v9.9.9", commit, "true")
	embedded.Main.Path = "example.com/app"
	embedded.Deps = []*debug.Module{{Path: "example.com/other", Version: "v7.0.0"}, {Path: module, Version: "v1.2.0"}}
	for name, test := range map[string]struct {
		info debug.BuildInfo
		want string
	}{
		"without version control": {built("(devel)", "", ""), "unknown, because the program was built without -buildvcs=true"},
		"go install of a version": {built("v1.2.0", "", ""), "v1.2.0"},
		"a tagged commit":         {built("v1.2.0", commit, "false"), "v1.2.0, commit " + commit},
		"changes after a tag":     {built("v1.2.0+dirty", commit, "true"), "v1.2.0, commit " + commit + ", with changes"},
		"a commit without a tag":  {built("v0.0.0-20261222173000-0f100cdeb0ff", commit, "false"), "commit " + commit},
		"embedded":                {embedded, "v1.2.0"},
	} {
		if got := version(&test.info); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
