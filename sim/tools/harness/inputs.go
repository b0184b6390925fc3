package harness

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The go command repeats the result of a test from its cache unless an environment variable or a file has changed that
// the test has used. It only learns what the process has used that it has started itself. So the other processes of a
// simulation write the same kind of log, and that process then uses everything in their logs once more.

// inputsVariable is an environment variable with the folder for these logs.
const inputsVariable = "SIM_INPUTS"

// inputLogs limits the number of logs, because a sweep has a process for each seed.
const inputLogs = 4096

func init() {
	if dir := os.Getenv(inputsVariable); dir != "" && testing.Testing() {
		os.Args = slices.Insert(os.Args, 1, "-test.testlogfile="+filepath.Join(dir, fmt.Sprint(os.Getpid()%inputLogs)))
	}
}

// flushInputs must be called by a process that ends without package testing. The log has a buffer of 4 KiB, and no way
// to flush it but to fill it.
func flushInputs() { os.Getenv(strings.Repeat("-", 4<<10)) }

// DependOn keeps the go command from repeating the test's result after one of these files or folders has changed. It
// does not look outside the test's module, so a result that depends on anything there is not cached at all.
func DependOn(t *testing.T, paths []string) {
	t.Helper()
	log := flag.Lookup("test.testlogfile")
	if log == nil || log.Value.String() == "" {
		return
	}
	module := moduleAround(startDir)
	for _, path := range paths {
		if inside, err := filepath.Rel(module, path); err == nil && filepath.IsLocal(inside) {
			useInput("open", path)
			continue
		}
		// Without the log of a test's inputs, the go command does not keep its result.
		if err := os.Remove(log.Value.String()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatalf("go test would not notice a change of %s; run it with -count=1: %v", path, err)
		}
		return
	}
}

// moduleAround returns the folder of the module that dir belongs to, or "".
func moduleAround(dir string) string {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	return ""
}

// collectInputs returns the value of inputsVariable for other processes. The function `done` must be called when they
// have ended.
func collectInputs(t *testing.T) (dir string, done func()) {
	t.Helper()
	dir = os.Getenv(inputsVariable)
	if log := flag.Lookup("test.testlogfile"); log == nil || log.Value.String() == "" || dir != "" && filepath.Dir(log.Value.String()) == dir {
		return dir, func() {} // the result is not cached, or another process collects
	}
	dir, err := os.MkdirTemp("", "simtest-inputs-") //nolint:usetesting // a folder of the test would be the same for all calls
	if err != nil {
		t.Fatal(err)
	}
	return dir, func() {
		defer func() { _ = os.RemoveAll(dir) }()
		if err := useInputs(dir); err != nil {
			t.Errorf("what the simulation has read is unknown, so its result must not be cached: %v", err)
		}
	}
}

// useInputs uses each variable and file that is in the logs of a folder.
func useInputs(dir string) error {
	logs, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	used := map[[2]string]bool{}
	for _, log := range logs {
		b, err := os.ReadFile(filepath.Join(dir, log.Name()))
		if err != nil {
			return err
		}
		working := startDir
		for line := range strings.Lines(string(b)) {
			line, whole := strings.CutSuffix(line, "\n")
			use, name, _ := strings.Cut(line, " ")
			if use != "getenv" && !filepath.IsAbs(name) {
				name = filepath.Join(working, name)
			}
			if use == "chdir" {
				working = name
			} else if key := [2]string{use, name}; whole && !used[key] {
				used[key] = true
				useInput(use, name)
			}
		}
	}
	return nil
}

func useInput(use, name string) {
	if use == "getenv" {
		os.Getenv(name)
		return
	}
	// To open anything else, such as a pipe, may have an effect.
	if info, err := os.Stat(name); err == nil && use == "open" && (info.Mode().IsRegular() || info.IsDir()) {
		if f, err := os.Open(name); err == nil {
			_ = f.Close() // nothing was written
		}
	}
}
