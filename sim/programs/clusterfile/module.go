package clusterfile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// alone keeps a workspace of the user out of the modules in the cache.
const alone = "GOWORK=off"

// module is a version of a module, as the go command prints it.
type module struct {
	Path, Version string
	Dir, GoMod    string
	Error         string
}

// fetch makes a module in dir that requires the package at its version, unless that is done. Its go.mod begins as a
// copy of the package's own, so that the program gets the dependencies, replacements and settings of its authors.
func (b *build) fetch(ctx context.Context, dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	draft := dir + "-draft"
	if err := errors.Join(os.RemoveAll(draft), os.Mkdir(draft, 0o755)); err != nil {
		return err
	}
	m, err := b.download(ctx, draft)
	if err != nil {
		return err
	}
	for name, from := range map[string]string{"go.mod": m.GoMod, "go.sum": filepath.Join(m.Dir, "go.sum")} {
		text, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(draft, name), text, 0o644)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	edits, err := m.edits(ctx, draft)
	if err != nil {
		return err
	}
	for _, args := range [][]string{append([]string{"mod", "edit"}, edits...), {"get", b.pkg + "@" + m.Version}} {
		if _, err := goCommand(ctx, draft, alone, args...); err != nil {
			return err
		}
	}
	return os.Rename(draft, dir)
}

// download returns the module that has the package. Like the go command, it prefers the one with the longest path.
func (b *build) download(ctx context.Context, dir string) (module, error) {
	var first error
	for prefix := b.pkg; prefix != "." && ctx.Err() == nil; prefix = path.Dir(prefix) {
		out, err := goCommand(ctx, dir, alone, "mod", "download", "-json", prefix+"@"+b.version)
		var m module
		if json.Unmarshal(out, &m) == nil && m.Error != "" {
			err = errors.New(m.Error)
		}
		if err == nil {
			if _, err := os.Stat(filepath.Join(m.Dir, strings.TrimPrefix(b.pkg, prefix))); err != nil {
				return m, fmt.Errorf("the module %s has no package %s in this version", m.Path, b.pkg)
			}
			return m, nil
		}
		first = cmp.Or(first, err)
	}
	return module{}, cmp.Or(ctx.Err(), first)
}

// edits returns the flags of go mod edit that turn the copy of the module's go.mod in dir into one that requires it.
// A replacement by a folder means another module of the same repository, which the download does not have. The
// release that go.mod requires takes its place or, if that is a placeholder, the release with the module's own version.
func (m module) edits(ctx context.Context, dir string) ([]string, error) {
	out, err := goCommand(ctx, dir, alone, "mod", "edit", "-json")
	if err != nil {
		return nil, err
	}
	var mod struct {
		Require []module
		Replace []struct{ Old, New module }
	}
	if err := json.Unmarshal(out, &mod); err != nil {
		return nil, err
	}
	edits := []string{"-module=simulated", "-toolchain=none", "-require=" + m.Path + "@" + m.Version}
	for _, r := range mod.Replace {
		if r.New.Version != "" && r.Old.Path != m.Path {
			continue
		}
		edits = append(edits, "-dropreplace="+strings.TrimSuffix(r.Old.Path+"@"+r.Old.Version, "@"))
		for _, needed := range mod.Require {
			placeholder := strings.HasSuffix(needed.Version, "-000000000000") || needed.Version == "v0.0.0"
			if needed.Path == r.Old.Path && placeholder {
				edits = append(edits, fmt.Sprintf("-replace=%s=%[1]s@%s", needed.Path, m.Version))
			}
		}
	}
	return edits, nil
}
