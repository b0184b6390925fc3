package clusterfile

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

// installedFolder stands for the installed programs and all that they load.
const installedFolder = "/usr"

// Sources returns the absolute paths of the folders and files that the runs of a cluster file depend on, except those
// of Go and of released modules.
func Sources(ctx context.Context, path string) (paths []string, err error) {
	f, err := read(path)
	if err != nil {
		return nil, err
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	paths = []string{path}
	for _, b := range f.builds {
		more, err := b.sources(ctx)
		if err != nil {
			return nil, err
		}
		paths = append(paths, more...)
	}
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		paths = append(paths, g.sources()...)
	}
	for _, v := range f.withImages {
		paths = append(paths, v.Image.sources()...)
		if v.Image.path == "" && !strings.Contains(v.Image.name, "@") { // the cache knows what a tag stands for
			c, err := buildcache.Open()
			if err != nil {
				return nil, err
			}
			paths = append(paths, string(c))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// sources returns the real files that the machines of a group see or get, apart from images.
func (g *group) sources() (paths []string) {
	for _, m := range g.Mounts {
		paths = append(paths, m.From)
	}
	for _, s := range g.Files {
		if from := cmp.Or(s.copyOf, s.template); from != "" {
			paths = append(paths, from)
		}
	}
	for _, v := range g.Versions {
		if v.Image == nil && (v.Traced || g.Prepare != nil || g.Ready != nil) {
			paths = append(paths, installedFolder)
		}
	}
	return paths
}

// sources returns the folders and files that the program is built from, except those that never change. A module that
// has no folder of its own is in the folder vendor.
func (b *build) sources(ctx context.Context) ([]string, error) {
	if b.dir == "" {
		return nil, nil
	}
	const local = `or .Main (not .Dir) (and .Replace (not .Replace.Version))`
	paths, err := b.list(ctx, b.dir, "0", `{{with .Module}}{{if `+local+`}}{{.GoMod}}
{{$.Dir}}{{range $.EmbedFiles}}
{{$.Dir}}/{{.}}{{end}}{{end}}{{end}}`)
	if err != nil {
		return nil, err
	}
	out, err := goCommand(ctx, b.dir, "CGO_ENABLED=0", "env", "GOWORK")
	if workspace := strings.TrimSpace(string(out)); filepath.IsAbs(workspace) {
		paths = append(paths, workspace)
	}
	return paths, err
}
