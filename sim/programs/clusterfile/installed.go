package clusterfile

import (
	"bytes"
	"debug/elf"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
)

// installedProgram returns the path at which a shell finds the installed program that a word names, or "".
func installedProgram(word string, env []string) string {
	folders := binaries.UsualPath
	for _, variable := range env {
		if value, is := strings.CutPrefix(variable, "PATH="); is {
			folders = value
		}
	}
	if path.IsAbs(word) {
		folders = "/"
	}
	return firstInstalled(strings.Split(folders, ":"), word, 0o5)
}

// firstInstalled returns the path of a file in the first folder that has it with these permissions, or "". Only files that
// a machine sees count.
func firstInstalled(folders []string, name string, perm os.FileMode) string {
	for _, folder := range folders {
		file := path.Join("/", folder, name)
		resolved, err := filepath.EvalSymlinks(file)
		if err != nil || !slices.ContainsFunc([]string{"/usr/", "/bin/", "/sbin/", "/lib/", "/lib64/"}, func(top string) bool { return strings.HasPrefix(resolved, top) }) {
			continue
		}
		if info, err := os.Stat(resolved); err == nil && info.Mode().IsRegular() && info.Mode()&perm == perm {
			return file
		}
	}
	return ""
}

// withNeeded returns the real paths of a program and of all that it needs to start.
func withNeeded(program string) (all []string) {
	for next := []string{program}; len(next) > 0; next = next[1:] {
		if file, err := filepath.EvalSymlinks(next[0]); err == nil && !slices.Contains(all, file) {
			all, next = append(all, file), append(next, needed(file)...)
		}
	}
	return all
}

// libraryFolders has the places where the usual distributions keep libraries.
var libraryFolders = []string{"/usr/local/lib", "/lib/x86_64-linux-gnu", "/usr/lib/x86_64-linux-gnu", "/lib64", "/usr/lib64", "/lib", "/usr/lib"}

// needed returns the installed libraries that a file is linked with, or the interpreter of a script. It leaves out what it
// cannot read or find, because the program reports that when it starts.
func needed(file string) (paths []string) {
	f, err := os.Open(file)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	if binary, err := elf.NewFile(f); err == nil {
		old, _ := binary.DynString(elf.DT_RPATH)
		own, _ := binary.DynString(elf.DT_RUNPATH)
		origin := strings.NewReplacer("$ORIGIN", path.Dir(file), "${ORIGIN}", path.Dir(file))
		folders := append(strings.Split(origin.Replace(strings.Join(append(old, own...), ":")), ":"), libraryFolders...)
		libraries, _ := binary.ImportedLibraries()
		for _, name := range libraries {
			paths = append(paths, firstInstalled(folders, name, 0o4))
		}
	}
	start := make([]byte, 256)
	n, _ := f.ReadAt(start, 0)
	line, _, _ := bytes.Cut(start[:n], []byte("\n"))
	if line, isScript := bytes.CutPrefix(line, []byte("#!")); isScript {
		for word := range strings.FieldsSeq(string(line)) { // the first may be env
			paths = append(paths, installedProgram(word, nil))
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" })
}
