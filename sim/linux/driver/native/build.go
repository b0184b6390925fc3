package native

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/linux/driver/overlay"
)

// Build says how to build a program for the simulator. The result runs nowhere else.
type Build struct {
	Dir, Package string // where the go command runs, and the main package
	Output       string
	Arch         string // the value of GOARCH, if it is not that of this program
	Tags, Flags  []string
	Env          []string  // further variables for the go command
	Log          io.Writer // gets what the go command prints, unless it is nil
}

// Run builds the program with the overlay and without cgo. The result does not depend on the folders.
func (b Build) Run(ctx context.Context) error {
	ask := exec.CommandContext(ctx, "go", "env", "GOROOT", "GOMODCACHE", "GOVERSION")
	ask.Dir = b.Dir
	env, err := ask.Output()
	if err != nil {
		return fmt.Errorf("programs are built for the simulator, which needs the go command: %w", err)
	}
	dir, err := os.MkdirTemp("", "lockstep-build-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	values := strings.Split(strings.TrimSpace(string(env)), "\n")
	goroot, command, err := overlay.Installation(values[0], values[1], filepath.Join(dir, "go"))
	if err != nil {
		return err
	}
	arch := cmp.Or(b.Arch, runtime.GOARCH)
	changes, err := overlay.Write(goroot, dir, edits(arch))
	if err != nil {
		return err
	}
	output, err := filepath.Abs(b.Output)
	if err != nil {
		return err
	}
	args := []string{"build", "-trimpath", "-buildvcs=false", "-overlay", changes, "-o", output, "-tags", strings.Join(slices.Concat(b.Tags, []string{"faketime"}), ",")}
	c := exec.CommandContext(ctx, command, slices.Concat(args, overlay.CompilerFlags(""), b.Flags, []string{b.Package})...)
	c.Env = append(slices.Concat(os.Environ(), b.Env), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch, "GOROOT="+goroot, "GOTOOLCHAIN=local")
	var out bytes.Buffer
	c.Dir, c.Stdout = b.Dir, &out
	if b.Log != nil {
		c.Stdout = io.MultiWriter(&out, b.Log)
	}
	c.Stderr = c.Stdout
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s cannot be built for the simulator: %w\n%s", b.Package, err, bytes.TrimSpace(out.Bytes()))
	}
	return nil
}
