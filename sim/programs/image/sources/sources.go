// Package sources lets package image read registries, archives of docker save and OCI folders. Import it for that effect.
// It is apart because go-containerregistry is much to download and to compile for those who run no cluster files.
package sources

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"sync"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/lockstep-log/lockstep/sim/programs/image"
)

func init() { image.Find = find }

var platform = v1.Platform{OS: image.OS, Architecture: image.Architecture}

func find(ctx context.Context, n image.Name) (*image.Source, error) {
	found, err := open(ctx, n)
	if err != nil {
		return nil, err
	}
	config, err := found.RawConfigFile()
	if err != nil {
		return nil, err
	}
	layers := sync.OnceValues(found.Layers)
	layer := func(i int) (io.ReadCloser, error) {
		all, err := layers()
		if err != nil {
			return nil, err
		}
		if i >= len(all) {
			return nil, errors.New("the manifest lacks it")
		}
		return all[i].Uncompressed()
	}
	return &image.Source{Config: config, Layer: layer}, nil
}

func open(ctx context.Context, n image.Name) (v1.Image, error) {
	if n.Path == "" {
		return fromRegistry(ctx, n.Reference)
	}
	if info, err := os.Stat(n.Path); err == nil && info.IsDir() {
		return fromLayout(n.Path)
	}
	return fromArchive(n.Path)
}

func fromRegistry(ctx context.Context, text string) (v1.Image, error) {
	reference, err := name.ParseReference(text)
	if err != nil {
		return nil, errors.New("it is no reference such as postgres:16; begin a path with ./")
	}
	found, err := remote.Image(reference, remote.WithContext(ctx), remote.WithPlatform(platform), remote.WithAuthFromKeychain(authn.DefaultKeychain))
	if err == nil {
		return found, nil
	}
	remedy := "for an image that only Docker has, name an archive of docker save"
	if refusal, is := errors.AsType[*transport.Error](err); is && slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden}, refusal.StatusCode) {
		remedy = "check its name, or use docker login; " + remedy
	}
	return nil, fmt.Errorf("it cannot be pulled from %s; %s: %w", reference.Context().RegistryStr(), remedy, err)
}

func fromArchive(path string) (v1.Image, error) {
	opener := func() (io.ReadCloser, error) { return openArchive(path) }
	manifest, err := tarball.LoadManifest(opener)
	if err != nil {
		return nil, fmt.Errorf("it is no archive of docker save; if it has a root or an OCI layout, unpack it and name the folder: %w", err)
	}
	if len(manifest) != 1 {
		return nil, fmt.Errorf("the archive has %d images; save only one", len(manifest))
	}
	return tarball.Image(opener, nil)
}

// openArchive opens a file that may be compressed with gzip.
func openArchive(path string) (io.ReadCloser, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if plain, err := gzip.NewReader(f); err == nil {
		return struct {
			io.Reader
			io.Closer
		}{plain, f}, nil
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func fromLayout(dir string) (v1.Image, error) {
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, err
	}
	found := map[v1.Hash]v1.Image{}
	if err := collect(index, found, 0); err != nil {
		return nil, err
	}
	for _, only := range found {
		if len(found) == 1 {
			return only, nil
		}
	}
	return nil, fmt.Errorf("the folder has %d images for %s; it needs exactly one", len(found), platform)
}

// collect adds the images for our platform that an index leads to.
func collect(index v1.ImageIndex, found map[v1.Hash]v1.Image, depth int) error {
	const deepest = 4
	manifest, err := index.IndexManifest()
	if err != nil {
		return err
	}
	for _, d := range manifest.Manifests {
		switch {
		case d.Platform != nil && !d.Platform.Satisfies(platform):
		case d.MediaType.IsImage():
			found[d.Digest], err = index.Image(d.Digest)
		case d.MediaType.IsIndex() && depth < deepest:
			var inner v1.ImageIndex
			if inner, err = index.ImageIndex(d.Digest); err == nil {
				err = collect(inner, found, depth+1)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
