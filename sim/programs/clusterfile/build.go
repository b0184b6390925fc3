package clusterfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/programs/workloads"
)

// build is a program that must be built.
type build struct {
	name  string // as the cluster file writes it
	place string // file and line of that name

	workload string // the name of a ready client, whose sources are in sim

	dir     string // where the go command runs; empty for a workload, and if the package has a version
	pkg     string
	version string
	tags    []string
	ldflags string
	cover   bool
	traced  bool // it needs cgo, so run has built it as usual
}

// key names the folder of the build in the cache.
func (b *build) key() string {
	if b.workload != "" {
		return buildcache.Build + buildcache.Digest([]byte(b.workload+" "+workloads.Digest()))
	}
	return buildcache.Build + buildcache.Digest(fmt.Appendf(nil, "%q %q %q %q %q %t", b.dir, b.pkg, b.version, b.tags, b.ldflags, b.cover))
}

// patience is how long the go command may take for a program that is in the cache, before the user is told of it.
const patience = 5 * time.Second

// announce tells log that the program is built. If it is in the cache, there is mostly nothing to do, so announce only
// speaks if done is not called soon.
func (b *build) announce(log io.Writer, cached bool) (done func()) {
	if b.compiled() {
		return func() {}
	}
	if !cached {
		fmt.Fprintf(log, "sim: building %s\n", b.name)
		return func() {}
	}
	told := make(chan struct{})
	late := time.AfterFunc(patience, func() {
		fmt.Fprintf(log, "sim: bringing %s up to date\n", b.name)
		close(told)
	})
	return func() {
		if !late.Stop() {
			<-told
		}
	}
}

// run builds the program in its folder of the cache, which the caller has locked. The go command decides whether the
// binary that is there is up to date. The result changes whenever the binary does.
func (b *build) run(ctx context.Context, folder string) (sum string, err error) {
	if b.compiled() {
		return b.extract(folder)
	}
	job := native.Build{Dir: b.dir, Package: b.pkg, Output: filepath.Join(folder, binaryName), Tags: b.tags}
	if b.ldflags != "" {
		job.Flags = []string{"-ldflags=" + b.ldflags}
	}
	if b.dir == "" { // the module is in the cache, and the user's workspace and vendor folder do not concern it
		job.Dir, job.Flags, job.Env = filepath.Join(folder, "module"), append(job.Flags, "-mod=readonly"), []string{alone}
	}
	if b.workload != "" {
		if job.Dir, err = workloads.Unpack(b.workload, job.Dir); err != nil {
			return "", err
		}
	}
	if b.version != "" {
		if err := b.fetch(ctx, job.Dir); err != nil {
			return "", fmt.Errorf("%s: %s cannot be fetched; check the package and its version: %w", b.place, b.name, err)
		}
	}
	if b.cover {
		job.Flags = append(job.Flags, b.coverFlags(ctx, job.Dir)...)
	}
	err = job.Run(ctx)
	if err != nil && !b.cover && len(b.usersOfC(ctx, job.Dir)) > 0 {
		b.traced = true
		args := []string{"build", "-trimpath", "-buildvcs=false", "-o", job.Output, "-tags", strings.Join(b.tags, ",")}
		_, err = goCommand(ctx, job.Dir, "CGO_ENABLED=1", slices.Concat(args, job.Flags, []string{b.pkg})...)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", b.place, b.name, b.explain(ctx, job.Dir, err))
	}
	binary, err := os.ReadFile(job.Output)
	if err != nil {
		return "", err
	}
	if !bytes.HasPrefix(binary, []byte("\x7fELF")) {
		return "", fmt.Errorf("%s: %s is not a main package; name the one that has func main, which is often below cmd", b.place, b.name)
	}
	sum = buildcache.Digest(binary)
	return sum, os.WriteFile(filepath.Join(folder, sumName), []byte(sum), 0o644)
}

// compiled reports whether sim contains the binary, so that nothing has to be built.
func (b *build) compiled() bool { return b.workload != "" && workloads.Compiled() }

// extract does what run does, with the binary that sim contains.
func (b *build) extract(folder string) (sum string, err error) {
	binary, err := workloads.Binary(b.workload)
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", b.place, b.name, err)
	}
	sum = buildcache.Digest(binary)
	if intact(folder) == sum {
		return sum, nil
	}
	path := filepath.Join(folder, binaryName)
	if err := os.RemoveAll(path); err != nil { // clusters of another sim may have hard links to it
		return "", err
	}
	if err := os.WriteFile(path, binary, 0o755); err != nil {
		return "", err
	}
	return sum, os.WriteFile(filepath.Join(folder, sumName), []byte(sum), 0o644)
}

// The files in the folder of a build.
const (
	binaryName = "program"
	sumName    = "digest" // of the binary
)

// intact returns the digest of the binary in the folder of a build, or "" if there is none. It removes one that an
// interrupted build has left, because the go command reads only its beginning and would take it to be up to date.
func intact(folder string) string {
	path := filepath.Join(folder, binaryName)
	binary, _ := os.ReadFile(path) // without it, the digests differ
	if sum, err := os.ReadFile(filepath.Join(folder, sumName)); err == nil && string(sum) == buildcache.Digest(binary) {
		return string(sum)
	}
	_ = os.Remove(path)
	return ""
}

// usersOfC returns the packages of the program that use cgo, without those of Go itself.
func (b *build) usersOfC(ctx context.Context, dir string) []string {
	packages, _ := b.list(ctx, dir, "1", "{{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}") // without an answer, none is known
	return packages
}

// explain adds the likely cause and a remedy to the error of a build.
func (b *build) explain(ctx context.Context, dir string, failed error) error {
	switch text, cgo := failed.Error(), b.usersOfC(ctx, dir); {
	case len(cgo) > 0 && b.cover:
		return fmt.Errorf("%s uses cgo, and the coverage of such a program cannot be measured: %w", strings.Join(cgo, " and "), failed)
	case len(cgo) > 0:
		return fmt.Errorf("%s uses cgo, which needs a C compiler: %w", strings.Join(cgo, " and "), failed)
	case b.pkg != "." && b.version == "" && (strings.Contains(text, "go.mod file not found") || strings.Contains(text, "no required module provides package "+b.pkg)):
		return fmt.Errorf("no module around this file requires it; add a version, as in %s@v1.2.0: %w", b.name, failed)
	default:
		return failed
	}
}

// list returns the lines that a template of go list prints for the package and all that it imports.
func (b *build) list(ctx context.Context, dir, cgo, template string) ([]string, error) {
	out, err := goCommand(ctx, dir, "CGO_ENABLED="+cgo, "list", "-e", "-deps", "-tags="+strings.Join(b.tags, ","), "-f", template, b.pkg)
	return strings.FieldsFunc(string(out), func(c rune) bool { return c == '\n' }), err
}

// goCommand runs the go command with one more environment variable. It returns the output also if the command fails.
func goCommand(ctx context.Context, dir, variable string, args ...string) ([]byte, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	c.Env = append(c.Environ(), variable)
	out, err := c.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		err = errors.New(string(bytes.TrimSpace(exit.Stderr)))
	}
	return out, err
}
