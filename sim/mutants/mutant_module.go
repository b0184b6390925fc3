package mutants

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
)

// Module is the source tree in which bugs are planted.
//
// The tree itself does not change. Instead, go build gets an overlay, which replaces each changed
// file by a patched copy. A patch may also change a dependency. The paths in the patch then begin
// with the path of that module, as in go.etcd.io/raft/v3/raft.go. An overlay cannot replace files of
// the module cache. The folder of the dependency is therefore copied and patched, and a second
// go.mod replaces the dependency by the copy.
type Module struct {
	Dir  string // root of the module
	Main string // import path of this binary's main package

	builds atomic.Int32 // number of builds that run now
}

// Doing says what takes so long: a build, or the runs after it.
func (m *Module) Doing() string {
	if m.builds.Load() > 0 {
		return "compiling the simulator with the planted bugs"
	}
	return "running seeds"
}

// FindModule returns the module that contains the working directory.
func FindModule(ctx context.Context) (*Module, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" || info.Path == "command-line-arguments" {
		return nil, fmt.Errorf("%w: this binary does not contain the path of its main package; build it by that path, as in go build ./cmd/sim", ErrMutant)
	}
	cmd := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}")
	out, err := cmd.Output()
	dir := strings.TrimSpace(string(out))
	if err != nil || dir == "" || strings.Contains(dir, "\n") {
		return nil, fmt.Errorf("%w: it has to be built from source, so run this command inside the module's folder, with the go command in PATH", ErrMutant)
	}
	return &Module{Dir: dir, Main: info.Path}, nil
}

// Build builds a binary with the planted bug. It writes the binary to dir under the given name, and
// returns its path.
func (m *Module) Build(ctx context.Context, mutant *Mutant, dir, name string) (string, error) {
	t := &tree{module: m}
	changed, err := t.patched(ctx, mutant)
	if err != nil {
		return "", fmt.Errorf("%w %s: %w", ErrMutant, mutant.ID, err)
	}
	binary, err := t.build(ctx, changed, dir, name)
	if err != nil {
		return "", fmt.Errorf("%w %s: %w", ErrMutant, mutant.ID, err)
	}
	return binary, nil
}

// tree reads the source of a module, and builds it with changes.
type tree struct {
	module       *Module
	dependencies []dependency // listed when a patch first changes one of them
}

// dependency is a module that the main module depends on.
type dependency struct{ path, dir string }

// change is a source file with its new text. The path of a file in the main module is relative to the
// root of that module. The path of a file in a dependency begins with the name of the dependency, as in
// "go.etcd.io/raft/v3/raft.go".
type change struct {
	path string
	text []byte
}

// ofDependency reports whether the file belongs to another module. Like the go command, it assumes
// this if the first element of the path contains a dot.
func ofDependency(path string) bool {
	first, _, inFolder := strings.Cut(path, "/")
	return inFolder && strings.Contains(first, ".")
}

// patched returns the files that a planted bug changes.
func (t *tree) patched(ctx context.Context, mutant *Mutant) ([]change, error) {
	changed := make([]change, 0, len(mutant.files))
	for i := range mutant.files {
		f := &mutant.files[i]
		source, err := t.read(ctx, f.Path)
		if err != nil {
			return nil, err
		}
		text, err := f.Apply(source)
		if err != nil {
			return nil, err
		}
		changed = append(changed, change{f.Path, text})
	}
	return changed, nil
}

func (t *tree) read(ctx context.Context, path string) ([]byte, error) {
	if !ofDependency(path) {
		return os.ReadFile(filepath.Join(t.module.Dir, filepath.FromSlash(path)))
	}
	d, err := t.dependency(ctx, path)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(d.file(d.dir, path))
}

// file converts the path of a file in a patch to a path on the disk. The parameter `dir` is the
// folder of the dependency.
func (d dependency) file(dir, path string) string {
	return filepath.Join(dir, filepath.FromSlash(strings.TrimPrefix(path, d.path+"/")))
}

// dependency returns the module that contains a file.
func (t *tree) dependency(ctx context.Context, file string) (dependency, error) {
	if t.dependencies == nil {
		cmd := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Path}}\t{{.Dir}}", "all")
		cmd.Dir = t.module.Dir
		out, err := cmd.Output()
		if err != nil {
			return dependency{}, fmt.Errorf("cannot list the modules: %w", err)
		}
		for line := range strings.Lines(string(out)) {
			path, dir, _ := strings.Cut(strings.TrimSpace(line), "\t")
			t.dependencies = append(t.dependencies, dependency{path, dir})
		}
	}
	var found dependency
	for _, d := range t.dependencies {
		if strings.HasPrefix(file, d.path+"/") && len(d.path) > len(found.path) {
			found = d
		}
	}
	if found.dir == "" {
		return found, fmt.Errorf("%s is not in any module that this one depends on", file)
	}
	return found, nil
}

// build builds the program from source with the changed files. It writes the binary to dir under the
// given name, and returns the path of the binary.
func (t *tree) build(ctx context.Context, changed []change, dir, name string) (string, error) {
	overlay, err := t.overlay(changed, dir, name)
	if err != nil {
		return "", err
	}
	modfile, err := t.replaceModules(ctx, changed, dir, name)
	if err != nil {
		return "", err
	}
	binary := filepath.Join(dir, name)
	// Omit the debugging tables, which take half of the build time.
	args := []string{"build", "-ldflags=-s -w", "-overlay", overlay, "-o", binary}
	if modfile != "" {
		args = append(args, "-modfile", modfile)
	}
	t.module.builds.Add(1)
	defer t.module.builds.Add(-1)
	cmd := exec.CommandContext(ctx, "go", append(args, t.module.Main)...)
	cmd.Dir = t.module.Dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("it does not build: %w\n%s", err, strings.TrimSpace(string(out)))
	}
	return binary, nil
}

// overlay writes the changed files of this module to dir. It returns the path of the overlay file,
// which makes go build use the changed files.
func (t *tree) overlay(changed []change, dir, name string) (string, error) {
	replace := make(map[string]string)
	for i, c := range changed {
		if ofDependency(c.path) {
			continue
		}
		source := filepath.Join(t.module.Dir, filepath.FromSlash(c.path))
		replace[source] = filepath.Join(dir, fmt.Sprintf("%s-%d-%s", name, i, filepath.Base(source)))
		if err := os.WriteFile(replace[source], c.text, 0o644); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name+".json")
	return path, os.WriteFile(path, overlay, 0o644)
}

// replaceModules makes a patched copy of each dependency that has changed files. It also writes the
// files name.mod and name.sum. With these files, the command `go build` uses the copies.
// replaceModules returns the path of name.mod, or "" if no dependency has changed files.
func (t *tree) replaceModules(ctx context.Context, changed []change, dir, name string) (string, error) {
	var copied []dependency
	var replaced strings.Builder
	for _, c := range changed {
		if !ofDependency(c.path) {
			continue
		}
		d, err := t.dependency(ctx, c.path)
		if err != nil {
			return "", err
		}
		i := slices.Index(copied, d)
		isNew := i < 0
		if isNew {
			i, copied = len(copied), append(copied, d)
		}
		target := filepath.Join(dir, fmt.Sprintf("%s-module-%d", name, i))
		if isNew {
			if err := os.CopyFS(target, os.DirFS(d.dir)); err != nil {
				return "", err
			}
			fmt.Fprintf(&replaced, "\nreplace %s => %s\n", d.path, target)
		}
		if err := os.WriteFile(d.file(target, c.path), c.text, 0o644); err != nil {
			return "", err
		}
	}
	if len(copied) == 0 {
		return "", nil
	}
	modfile := filepath.Join(dir, name+".mod")
	return modfile, errors.Join(
		copyAppend(modfile, filepath.Join(t.module.Dir, "go.mod"), replaced.String()),
		copyAppend(filepath.Join(dir, name+".sum"), filepath.Join(t.module.Dir, "go.sum"), ""),
	)
}

func copyAppend(target, source, tail string) error {
	content, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	return os.WriteFile(target, append(content, tail...), 0o644)
}
