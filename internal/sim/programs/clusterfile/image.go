package clusterfile

import (
	"fmt"
	"os"
	"regexp"
	"strings"
)

// imageUse is the container image of a version.
type imageUse struct {
	HasArgs bool // whether the key args replaces the image's CMD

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
	use := &imageUse{HasArgs: v.keys["args"] != nil, name: r.word(n, "image"), place: fmt.Sprintf("%s:%d", r.path, n.Line)}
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
