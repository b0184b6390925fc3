package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
)

// staleName is the file that lists the stale schedules of its folder, one on a line. A stale schedule has shown its bug
// with an earlier simulator, and does not any more. It is kept, because it tells which faults the bug needs.
const staleName = "stale.txt"

// staleList returns the list of the folder that has a schedule, and the names in it.
func staleList(schedulePath string) (path string, names []string, err error) {
	path = filepath.Join(filepath.Dir(schedulePath), staleName)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return path, strings.Fields(string(text)), err
}

func isStale(schedulePath string) (bool, error) {
	_, names, err := staleList(schedulePath)
	return slices.Contains(names, filepath.Base(schedulePath)), err
}

// setStale adds a schedule to the list, or removes it.
func setStale(schedulePath string, stale bool) error {
	path, names, err := staleList(schedulePath)
	name := filepath.Base(schedulePath)
	if err != nil || slices.Contains(names, name) == stale {
		return err
	}
	names = slices.DeleteFunc(names, func(other string) bool { return other == name })
	if stale {
		names = append(names, name)
	}
	if len(names) == 0 {
		return os.Remove(path)
	}
	slices.Sort(names)
	return explore.WriteBytes(path, []byte(strings.Join(names, "\n")+"\n"))
}
