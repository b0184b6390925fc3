package harness

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/internal/sim/driver/overlay"
	"github.com/lockstep-log/lockstep/internal/sim/programs/bubble"
)

// built returns the test of this process, built with the overlay of package bubble. It is kept for the next time.
func built(ctx context.Context) (string, error) {
	this, err := digest()
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	cache = filepath.Join(cache, "lockstep-simtest")
	binary := filepath.Join(cache, this+".test")
	now := time.Now()
	if os.Chtimes(binary, now, now) == nil {
		return binary, nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	waits := tellAfter(slowBuild, "another test is being compiled; this one is next")
	end, err := turn(ctx, filepath.Join(cache, "building"))
	waits.Stop()
	if err != nil {
		return "", err
	}
	defer end()
	if os.Chtimes(binary, now, now) == nil { // another test of this binary has built it meanwhile
		return binary, nil
	}
	leftovers, _ := filepath.Glob(filepath.Join(cache, "build-*")) // of tests that were killed
	for _, old := range leftovers {
		if info, err := os.Stat(old); err == nil && time.Since(info.ModTime()) > time.Hour {
			_ = os.RemoveAll(old)
		}
	}
	dir, err := os.MkdirTemp(cache, "build-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := build(ctx, dir, filepath.Join(dir, "test")); err != nil {
		return "", err
	}
	trim(cache)
	return binary, os.Rename(filepath.Join(dir, "test"), binary)
}

// turn waits until no other test is being built. Tests that were built at the same time would all compile Go's standard
// library. A file tells others that this process builds. If nobody has touched it for a minute, its process has died.
func turn(ctx context.Context, file string) (end func(), err error) {
	for look := time.Tick(200 * time.Millisecond); ; {
		f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err == nil {
			_ = f.Close() // nothing was written
			building, ended := context.WithCancel(ctx)
			go keep(building, file, 5*time.Second)
			return func() {
				ended()
				_ = os.Remove(file)
			}, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		if info, err := os.Stat(file); err == nil && time.Since(info.ModTime()) > time.Minute {
			_ = os.Remove(file)
		}
		select {
		case <-look:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// digest identifies this binary, and so the sources, the options and the release of Go that it was built from.
func digest() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:16]), nil
}

// Of the tests that were built, the keptBinaries newest ones remain, and those that were in use less than keptFor ago.
// Each takes about 50 MB.
const (
	keptBinaries = 8
	keptFor      = 10 * time.Minute
)

// keep marks a file as used until the context ends. The binary of a test must not vanish while it runs, because it
// starts a process for each seed.
func keep(ctx context.Context, file string, every time.Duration) {
	for ticks := time.Tick(every); ; {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks:
			_ = os.Chtimes(file, now, now)
		}
	}
}

// trim removes the binaries that were not used for longest.
func trim(cache string) {
	all, err := filepath.Glob(filepath.Join(cache, "*.test"))
	if err != nil || len(all) < keptBinaries {
		return
	}
	used := func(path string) time.Time {
		info, err := os.Stat(path)
		if err != nil {
			return time.Time{} // another process has removed it
		}
		return info.ModTime()
	}
	slices.SortFunc(all, func(a, b string) int { return used(a).Compare(used(b)) })
	for _, old := range all[:len(all)-keptBinaries+1] {
		if time.Since(used(old)) > keptFor {
			_ = os.Remove(old)
		}
	}
}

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
