package clusterfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/programs/image"
)

// imageUse is the container image of a version.
type imageUse struct {
	Container *binaries.Container // empty until the image is in the cache

	name  string // as the cluster file writes it
	path  string // of an archive or a folder; empty for a reference to a registry
	place string // file and line of the name
}

// imagePath matches the names of images that are not references. A folder needs its dot, because many projects have one
// with the name of an image, such as redis.
var imagePath = regexp.MustCompile(`(?i)^[./~]|^[^:@]*\.(tar|tar\.gz|tgz)$`)

// image reads the image of a version.
func (r *reader) image(v version) *imageUse {
	for _, key := range []string{"build", "tags", "ldflags"} {
		if n := v.keys[key]; n != nil {
			r.fail(n, "%s belongs to a Go program that is built, and an image has its own programs; remove one of them", key)
		}
	}
	if n := v.keys["args"]; n != nil && v.keys["run"] != nil {
		r.fail(n, "args goes to the entry point of the image, and run replaces that with a whole command; remove one of them")
	}
	n := v.keys["image"]
	use := &imageUse{Container: &binaries.Container{}, name: r.word(n, "image"), place: fmt.Sprintf("%s:%d", r.path, n.Line)}
	switch {
	case use.name == "":
		r.fail(n, "image is empty; write a reference such as postgres:16, or a path such as ./db.tar")
	case strings.Contains(use.name, "${"):
		r.fail(n, "image cannot have variables, because all machines and seeds share it")
	case imagePath.MatchString(use.name):
		use.path = r.beside(n, use.name)
		if _, err := os.Stat(use.path); err != nil {
			r.fail(n, "there is no archive or folder %s; give its path as seen from this file", use.path)
		}
	}
	return use
}

// command returns the entry point with arguments. Without any, it gets those of the image.
func (use *imageUse) command(args []string) []string {
	if use.Container.Image == nil { // the file is only being checked
		return args
	}
	config := use.Container.Config
	if len(args) == 0 {
		args = config.Cmd
	}
	if slices.Equal(config.Entrypoint, []string{""}) { // a Dockerfile removes the entry point of its base so
		return args
	}
	return slices.Concat(config.Entrypoint, args)
}

// sources returns the archive or the folders whose listings change when the image does.
func (use *imageUse) sources() (paths []string) {
	if use.path != "" {
		_ = filepath.WalkDir(use.path+string(filepath.Separator), func(path string, entry fs.DirEntry, err error) error { // a folder that cannot be read has none
			if err == nil && entry.IsDir() {
				paths = append(paths, path)
			}
			return nil
		})
		paths = append(paths, use.path)
	}
	return paths
}

// withImages yields each version that has an image, and its group.
func (f *file) withImages(yield func(*group, program) bool) {
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for _, v := range g.Versions {
			if v.Image != nil && !yield(g, v) {
				return
			}
		}
	}
}

// openImages puts all images into the cache. They stay there until release is called, which is also due after an error.
func (f *file) openImages(ctx context.Context, c buildcache.Cache, log io.Writer) (release func(), err error) {
	var releases []func()
	release = func() {
		for _, one := range releases {
			one()
		}
	}
	opened := map[image.Name]*image.Image{}
	for g, v := range f.withImages {
		use, name := v.Image, image.Name{Path: v.Image.path}
		if use.path == "" {
			name.Reference = use.name
		}
		if opened[name] == nil {
			i, leave, err := image.Open(ctx, c, name, func(text string) { fmt.Fprintf(log, "sim: %s: %s\n", use.name, text) })
			if err != nil {
				return release, fmt.Errorf("%s: %s: %w", use.place, use.name, err)
			}
			opened[name], releases = i, append(releases, leave)
		}
		use.Container.Image = opened[name]
		use.Container.Account, err = opened[name].Account(g.User)
		if err == nil && v.Run == nil && v.Line == nil && len(v.Args) == 0 && len(use.command(nil)) == 0 {
			err = errors.New("it has no entry point and no command; give one with run")
		}
		if err != nil {
			return release, fmt.Errorf("%s: %s: %w", use.place, use.name, err)
		}
	}
	return release, nil
}
