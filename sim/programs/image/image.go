package image

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

// PullVariable is the environment variable that makes Open ask the registry about a tag that is in the cache.
const PullVariable = "SIM_PULL"

// The platform whose programs the simulator runs.
const (
	OS           = "linux"
	Architecture = "amd64"
)

// Image is an image in the cache.
type Image struct {
	// Digest is that of the configuration, which Docker calls the image ID. It covers the files, and is the same for
	// a registry, an archive and an OCI folder.
	Digest string
	Config Config
	Cache  buildcache.Cache `json:"-"`
}

// Config says how the program of an image is started. The names are those of the OCI's specification.
type Config struct {
	Entrypoint, Cmd, Env         []string
	User, WorkingDir, StopSignal string
	Volumes                      map[string]struct{}
	ExposedPorts                 map[string]struct{} `json:",omitempty"`
}

// TCPPorts returns the TCP ports among some that are written as for EXPOSE, such as 80, 53/udp or 7000-7005/tcp. They
// are sorted.
func TCPPorts(exposed []string) (ports []uint16) {
	for _, text := range exposed {
		from, to, _ := strings.Cut(strings.TrimSuffix(strings.ToLower(text), "/tcp"), "-")
		first, errOfFirst := strconv.ParseUint(from, 10, 16)
		last, errOfLast := strconv.ParseUint(cmp.Or(to, from), 10, 16)
		if errOfFirst != nil || errOfLast != nil {
			continue
		}
		for port := max(first, 1); port <= last; port++ {
			ports = append(ports, uint16(port))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// configFile is what this package needs of the configuration of an image.
type configFile struct {
	OS, Architecture string
	Config           Config
	RootFS           struct {
		DiffIDs []string `json:"diff_ids"` // the digests of the uncompressed layers
	}
}

// Name says where an image comes from. One of the fields is set.
type Name struct {
	Reference string // to a registry
	Path      string // of an archive of docker save, an OCI folder or an unpacked root
}

// Source is an image that is not unpacked yet.
type Source struct {
	Config []byte // as JSON
	// Layer returns the uncompressed layer with an index.
	Layer func(i int) (io.ReadCloser, error)
}

// Find returns the Source for all names but that of an unpacked root. Importing package sources replaces it.
var Find = func(context.Context, Name) (*Source, error) {
	return nil, errors.New("this program can only read unpacked roots; use the command sim, or package simtest/whole")
}

// Open returns an image, which stays in the cache at least until release is called. A reference that it has opened before
// needs no network. It calls say with each thing that the user should know.
func Open(ctx context.Context, c buildcache.Cache, name Name, say func(string)) (i *Image, release func(), err error) {
	if i, release := openKnown(ctx, c, name.Reference); i != nil {
		if !strings.Contains(name.Reference, "@") {
			say(fmt.Sprintf("the cache has it as %.19s; set %s=1 to ask the registry again", i.Digest, PullVariable))
		}
		return i, release, nil
	}
	var source *Source
	if isRoot(name.Path) {
		source, err = readRoot(name.Path, say)
	} else {
		source, err = Find(ctx, name)
	}
	if err != nil {
		return nil, nil, err
	}
	i, release, err = enter(ctx, c, source, say)
	if err != nil || name.Reference == "" {
		return i, release, err
	}
	if err := remember(c, name.Reference, source.Config); err != nil {
		release()
		return nil, nil, err
	}
	return i, release, nil
}

// referencePath returns the file that has the configuration which a reference has led to.
func referencePath(c buildcache.Cache, reference string) string {
	return filepath.Join(string(c), "references", buildcache.Digest([]byte(reference)))
}

// remember need not write atomically, because openKnown ignores a file that is no whole configuration.
func remember(c buildcache.Cache, reference string, config []byte) error {
	path := referencePath(c, reference)
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, config, 0o600))
}

// openKnown returns nil unless the reference has been pulled, and the cache still has its image.
func openKnown(ctx context.Context, c buildcache.Cache, reference string) (i *Image, release func()) {
	if pull, _ := strconv.ParseBool(os.Getenv(PullVariable)); pull || reference == "" {
		return nil, nil
	}
	config, err := os.ReadFile(referencePath(c, reference))
	if err != nil {
		return nil, nil
	}
	i, release, _ = enter(ctx, c, &Source{Config: config}, nil) // after an error, the registry is asked
	return i, release
}

// enter locks the folder of an image, and unpacks the image unless it is there. A source without layers must be there.
func enter(ctx context.Context, c buildcache.Cache, source *Source, say func(string)) (*Image, func(), error) {
	var file configFile
	if err := json.Unmarshal(source.Config, &file); err != nil {
		return nil, nil, fmt.Errorf("its configuration is damaged: %w", err)
	}
	if platform := cmp.Or(file.OS, OS) + "/" + cmp.Or(file.Architecture, Architecture); platform != OS+"/"+Architecture {
		return nil, nil, fmt.Errorf("it is for %s; build or save it with --platform %s/%s", platform, OS, Architecture)
	}
	i := &Image{Digest: fmt.Sprintf("sha256:%x", sha256.Sum256(source.Config)), Config: file.Config, Cache: c}
	folder, err := c.Enter(ctx, i.folderName(), buildcache.Shared, func() {})
	if err != nil {
		return nil, nil, err
	}
	if _, err = os.Stat(i.path(indexName)); err != nil && source.Layer != nil {
		say(fmt.Sprintf("unpacking %.19s", i.Digest))
		err = i.unpack(ctx, source, file.RootFS.DiffIDs)
	}
	if err != nil {
		folder.Leave()
		return nil, nil, err
	}
	return i, folder.Leave, nil
}

func (i *Image) folderName() string { return buildcache.Image + buildcache.Digest([]byte(i.Digest)) }

func (i *Image) path(name string) string {
	return filepath.Join(string(i.Cache), i.folderName(), unpackedName, name)
}

// unpack makes the image's folder. Its contents are hard links to those of the layers, so each folder of the cache can be
// removed without the others.
func (i *Image) unpack(ctx context.Context, source *Source, digests []string) error {
	return fillOnce(i.path(""), func(dir string) (any, error) {
		u := newUnpacker(dir)
		for n, digest := range digests {
			if err := i.addLayer(ctx, u, digest, func() (io.ReadCloser, error) { return source.Layer(n) }); err != nil {
				return nil, fmt.Errorf("layer %d of %d: %w", n+1, len(digests), err)
			}
		}
		return u.root, u.finish(i.Config)
	})
}

// addLayer applies a layer from the cache. It calls open only if the cache lacks the layer.
func (i *Image) addLayer(ctx context.Context, u *unpacker, digest string, open func() (io.ReadCloser, error)) error {
	folder, err := i.Cache.Enter(ctx, buildcache.Layer+buildcache.Digest([]byte(digest)), buildcache.Shared, func() {})
	if err != nil {
		return err
	}
	defer folder.Leave()
	extracted := filepath.Join(folder.Path, unpackedName)
	err = fillOnce(extracted, func(dir string) (any, error) {
		layer, err := open()
		if err != nil {
			return nil, err
		}
		entries, err := extract(ctx, layer, digest, dir)
		return entries, cmp.Or(err, layer.Close())
	})
	if err != nil {
		return err
	}
	return u.apply(ctx, extracted)
}

// Files returns the root folder of the image.
func (i *Image) Files() (root *File, err error) {
	err = readIndex(i.path(""), &root)
	return root, err
}

// Content returns the real path of the content of a regular file.
func (i *Image) Content(f *File) string { return i.path(f.contentName()) }
