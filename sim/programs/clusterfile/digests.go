package clusterfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// digests returns the value of Schedule.Digests. The binaries must still have their sums for names. Builds that count
// coverage have no digest, because they differ from the usual builds of the same sources.
func (f *file) digests(covered bool) map[string]string {
	all := map[string]string{}
	maps.Copy(all, f.RealFiles)
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for _, v := range g.Versions {
			of := " of " + g.Name
			if v.Version != "" {
				of += " version " + v.Version
			}
			if v.Image != nil {
				all["image"+of] = v.Image.Container.Digest
			} else if v.Binary != "" && covered {
				all["build"+of] = sweep.UnknownDigest
			} else if v.Binary != "" {
				all["build"+of] = v.Binary
			}
		}
	}
	return all
}

// digestsOfRealFiles identifies each mount, and each installed program that a command names, together with what it needs
// to start. Only the process that opens the cluster file calls it, so workers read nothing.
func (f *file) digestsOfRealFiles() (map[string]string, error) {
	paths := map[string][]string{} // by the name of their digest
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for _, m := range g.Mounts {
			paths["mount "+m.At+" of "+g.Name] = []string{m.From}
		}
	}
	for _, m := range slices.Concat(f.Trial.Cluster.Servers, f.Trial.Cluster.Clients) {
		for _, v := range m.Versions {
			for _, word := range f.commandWords(&m, &v) {
				if program := installedProgram(word, v.Env); program != "" && paths[program] == nil {
					paths[program] = withNeeded(program)
				}
			}
		}
	}
	all, sums := map[string]string{}, map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		var together []byte
		for _, path := range paths[name] {
			if sums[path] == nil {
				sum := sha256.New()
				if err := hashTree(sum, path); err != nil {
					return nil, err
				}
				sums[path] = sum.Sum(nil)
			}
			together = append(together, sums[path]...)
		}
		all[name] = buildcache.Digest(together)
	}
	return all, nil
}

// commandWords returns the words that may name an installed program which a version of a machine runs.
func (f *file) commandWords(m *binaries.Machine, v *binaries.Program) []string {
	texts := slices.Concat(m.Prepare, m.Ready)
	if m.Suite != nil {
		texts = append(texts, m.Suite.Reset...)
	}
	if v.Traced && v.Binary == "" {
		texts = append(texts, v.Args...)
	}
	if len(texts) == 0 || v.Image != nil {
		return nil
	}
	for _, s := range f.Trial.Settings { // the machine has only their first values
		texts = append(texts, s.Values...)
	}
	return strings.FieldsFunc(strings.Join(texts, " "), endsWord)
}

func endsWord(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(";|&()<>`'\"", c) }

// mostMountedFiles limits a mount, all of which is read to find out whether it has changed.
const mostMountedFiles = 200_000

// hashMode writes the mode that a machine sees. The usual ones are left out, as in the digests of older schedules.
func hashMode(sum io.Writer, mode fs.FileMode) {
	if mode.IsRegular() {
		fmt.Fprintln(sum, mode&0o100)
	}
	if seen := linux.MountedMode(mode); seen != 0o644 && seen != 0o755 {
		fmt.Fprintln(sum, seen)
	}
}

// hashTree writes the names and the contents of a file or a folder, as a machine sees them.
func hashTree(sum io.Writer, root string) error {
	files := 0
	return filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		files++
		if files > mostMountedFiles {
			return fmt.Errorf("%s has more than %d files; mount only what the program needs", root, mostMountedFiles)
		}
		if err != nil {
			return err
		}
		target, _ := os.Readlink(name) // empty unless it is a link
		fmt.Fprintf(sum, "%q %q\n", name[len(root):], target)
		if info, err := entry.Info(); err == nil && target == "" {
			hashMode(sum, info.Mode())
		}
		if !entry.Type().IsRegular() {
			return nil
		}
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(sum, f)
		return errors.Join(err, f.Close())
	})
}
