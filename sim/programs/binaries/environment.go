//go:build linux && (amd64 || arm64)

package binaries

import (
	"debug/buildinfo"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/programs/expected"
)

// antithesisFolder is where a traced program finds expected.AntithesisFile, unless its environment names another folder.
const antithesisFolder = "/run/antithesis"

// environment adds the usual variables to those of a program, unless it has them. The variable for Antithesis's SDK
// replaces the program's own, because its assertions would otherwise be lost.
func (m *Machine) environment(v *Program, traced bool) []string {
	user, home, folders := "root", "/root", "/usr/bin:/bin"
	if traced {
		folders = UsualPath
		if u := m.user(v); u.UID != 0 {
			user, home = u.Name, "/home/"+u.Name
		}
	}
	defaults := []string{"HOME=" + home, "USER=" + user}
	if v.Image != nil {
		defaults = append(slices.Clone(v.Image.Config.Env), "HOME="+v.Image.Account.Home)
		defaults = slices.DeleteFunc(defaults, sets(expected.AntithesisVariable))
	}
	if traced { // most languages have no SDK, and write the assertions to this folder themselves
		defaults = append(defaults, expected.AntithesisFolderVariable+"="+antithesisFolder)
	}
	all := slices.DeleteFunc(slices.Clone(v.Env), sets(expected.AntithesisVariable))
	for _, usual := range append(defaults, "HOSTNAME="+m.Name, "PATH="+folders, expected.AntithesisVariable+"="+expected.Device) {
		name, _, _ := strings.Cut(usual, "=")
		if !slices.ContainsFunc(all, sets(name)) {
			all = append(all, usual)
		}
	}
	return all
}

// sets returns a function that reports whether an entry of an environment has the name.
func sets(name string) func(string) bool {
	return func(entry string) bool { return strings.HasPrefix(entry, name+"=") }
}

// checkDevices returns the paths at which a program reaches the checks, and the folders that its disk needs for them.
// If the environment names a folder for Antithesis, the SDK prefers a file there. The program may use that folder, too.
func checkDevices(environment []string) (paths []string, folders []linux.File) {
	paths = []string{expected.Device}
	i := slices.IndexFunc(environment, sets(expected.AntithesisFolderVariable))
	if i < 0 {
		return paths, nil
	}
	_, value, _ := strings.Cut(environment[i], "=")
	folder := path.Join("/", value)
	if top, _, _ := strings.Cut(folder[1:], "/"); !slices.Contains([]string{"", "dev", "proc"}, top) { // the others are not on the disk
		folders = []linux.File{{Path: folder, Perm: fs.ModeDir | fs.ModeSticky | 0o777}}
	}
	return append(paths, path.Join(folder, expected.AntithesisFile)), folders
}

// built returns a function that says how a binary was built, or returns nil. Few runs need it, so it reads on demand.
func built(binary string) func() *buildinfo.BuildInfo {
	return sync.OnceValue(func() *buildinfo.BuildInfo {
		info, _ := buildinfo.ReadFile(binary) // a script has none
		return info
	})
}
