package harness

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockstep-log/lockstep/sim/linux/driver/overlay"
	"github.com/lockstep-log/lockstep/sim/programs/bubble"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

// built returns the test of this process, built with the overlay of package bubble. It stays in the cache at least until
// release is called: the binary must not vanish while it runs, because it starts a process for each seed.
func built(ctx context.Context) (binary string, release func(), err error) {
	this, err := digest()
	if err != nil {
		return "", nil, err
	}
	cache, err := buildcache.Open()
	if err != nil && os.Getenv(buildcache.Variable) == "" { // tests also run for users without a home
		cache = buildcache.Cache(filepath.Join(os.TempDir(), "lockstep-programs"))
	} else if err != nil {
		return "", nil, err
	}
	folder, err := cache.Enter(ctx, buildcache.Test+this, buildcache.Shared, func() {})
	if err != nil {
		return "", nil, err
	}
	binary = filepath.Join(folder.Path, "simulation.test")
	if !exists(binary) {
		if err := buildInTurn(ctx, cache, binary); err != nil {
			folder.Leave()
			return "", nil, err
		}
		cache.Trim()
	}
	return binary, folder.Leave, nil
}

// workshop is the folder of the cache in which tests are built.
const workshop = "lockstep-simtest"

// buildInTurn builds the test when no other one is being built. Tests that were built at the same time would all compile
// Go's standard library.
func buildInTurn(ctx context.Context, cache buildcache.Cache, binary string) error {
	waits := tellAfter(slowBuild, "another test is being compiled; this one is next")
	turn, err := cache.Enter(ctx, workshop, buildcache.Exclusive, func() {})
	waits.Stop()
	if err != nil {
		return err
	}
	defer turn.Leave()
	if exists(binary) { // another test of this binary has built it meanwhile
		return nil
	}
	leftovers, _ := filepath.Glob(filepath.Join(turn.Path, "build-*")) // of tests that were killed
	for _, old := range leftovers {
		_ = os.RemoveAll(old)
	}
	dir, err := os.MkdirTemp(turn.Path, "build-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := build(ctx, dir, filepath.Join(dir, "test")); err != nil {
		return err
	}
	return os.Rename(filepath.Join(dir, "test"), binary)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// digest identifies this binary, and so the sources, the options and the release of Go that it was built from.
var digest = sync.OnceValues(func() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	binary, err := os.ReadFile(path)
	return buildcache.Digest(binary), err
})

// slowBuild is after which time a message says what takes so long.
const slowBuild = 15 * time.Second

// tellAfter prints what this process does, unless the timer is stopped before the time is over.
func tellAfter(d time.Duration, doing string) *time.Timer {
	return time.AfterFunc(d, func() { fmt.Fprintln(os.Stderr, "simtest:", doing) })
}

// build builds the test with the overlay of package bubble.
func build(ctx context.Context, dir, binary string) error {
	ask := exec.CommandContext(ctx, "go", "env", "GOROOT", "GOMODCACHE", "GOVERSION")
	ask.Dir = startDir
	env, err := ask.Output()
	if err != nil {
		return fmt.Errorf("a simulation builds the test again, so it needs the go command: %w", err)
	}
	values := strings.Split(strings.TrimSpace(string(env)), "\n")
	goroot, command, err := overlay.Installation(values[0], values[1], filepath.Join(filepath.Dir(dir), values[2]))
	if err != nil {
		return err
	}
	changes, err := bubble.Overlay(goroot, dir)
	if err != nil {
		return err
	}
	defer tellAfter(slowBuild, "compiling the test for the simulation, together with Go's standard library; this takes some minutes the first time").Stop()
	flags, settings := buildSettings()
	c := exec.CommandContext(ctx, command, slices.Concat([]string{"test", "-c", "-vet=off", "-overlay", changes, "-o", binary}, flags, []string{"."})...)
	c.Env = slices.Concat(os.Environ(), settings, []string{"GOROOT=" + goroot, "GOTOOLCHAIN=local", "GOTMPDIR=" + dir})
	var out bytes.Buffer
	c.Dir, c.Stdout, c.Stderr = startDir, &out, &out
	if err := runGroup(c); err != nil {
		return fmt.Errorf("the test cannot be built for the simulation: %w\n%s", err, bytes.TrimSpace(out.Bytes()))
	}
	return nil
}
