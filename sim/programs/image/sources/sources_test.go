package sources

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/programs/image"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// some returns an image with a file in each of three layers.
func some() v1.Image { return must(random.Image(100, 3)) }

// forPlatforms returns an index with the image for our platform, and another one.
func forPlatforms(ours v1.Image) v1.ImageIndex {
	return mutate.AppendManifests(empty.Index,
		mutate.IndexAddendum{Add: some(), Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: "arm64"}}},
		mutate.IndexAddendum{Add: ours, Descriptor: v1.Descriptor{Platform: &platform}})
}

// opens checks that a name leads to an image, and returns what the user is told.
func opens(t *testing.T, c buildcache.Cache, n image.Name, want v1.Image) (said string) {
	t.Helper()
	i, release, err := image.Open(t.Context(), c, n, func(text string) { said += text })
	if err != nil {
		t.Fatalf("%v: %v", n, err)
	}
	defer release()
	if id := must(want.ConfigName()).String(); i.Digest != id {
		t.Errorf("%v has the digest %s, want %s", n, i.Digest, id)
	}
	if files := must(i.Files()).Children; len(files) != 3+len([]string{"etc", "tmp"}) {
		t.Errorf("%v has the files %v", n, files)
	}
	return said
}

func fails(t *testing.T, c buildcache.Cache, n image.Name, want string) {
	t.Helper()
	if _, _, err := image.Open(t.Context(), c, n, func(string) {}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v: got %v, want %s", n, err, want)
	}
}

func TestArchivesAndFoldersAreRead(t *testing.T) {
	t.Chdir(t.TempDir())
	ours, tag := some(), must(name.NewTag("localhost:1/db:1"))
	var saved, compressed bytes.Buffer
	z := gzip.NewWriter(&compressed)
	err := errors.Join(
		tarball.Write(tag, ours, io.MultiWriter(&saved, z)), z.Close(),
		os.WriteFile("db.tar", saved.Bytes(), 0o644), os.WriteFile("db.tgz", compressed.Bytes(), 0o644), os.WriteFile("text", []byte("text"), 0o644),
		tarball.MultiWriteToFile("two.tar", map[name.Tag]v1.Image{tag: ours, tag.Tag("2"): some()}),
		must(layout.Write("oci", empty.Index)).AppendIndex(forPlatforms(ours)),
		must(layout.Write("two", forPlatforms(ours))).AppendImage(some()))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"db.tar", "db.tgz", "oci"} {
		opens(t, buildcache.Cache(t.TempDir()), image.Name{Path: path}, ours)
	}
	for path, want := range map[string]string{"two.tar": "has 2 images", "two": "has 2 images", "text": "no archive of docker save"} {
		fails(t, buildcache.Cache(t.TempDir()), image.Name{Path: path}, want)
	}
}

func TestARegistryIsAskedOnceWithDockersCredentials(t *testing.T) {
	home, cache := t.TempDir(), buildcache.Cache(t.TempDir())
	for _, variable := range []string{"HOME", "DOCKER_CONFIG", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR", "REGISTRY_AUTH_FILE"} {
		t.Setenv(variable, home)
	}
	t.Setenv(image.PullVariable, "")
	images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "me" || password != "word" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		images.ServeHTTP(w, r)
	}))
	defer server.Close()
	host := server.Listener.Addr().String()
	push := func(i v1.Image) string {
		index, login := forPlatforms(i), remote.WithAuth(&authn.Basic{Username: "me", Password: "word"})
		if err := remote.WriteIndex(must(name.NewTag(host+"/db:1")), index, login); err != nil {
			t.Fatal(err)
		}
		return host + "/db@" + must(index.Digest()).String()
	}
	first, second := some(), some()
	tagged, pinned := image.Name{Reference: host + "/db:1"}, image.Name{Reference: push(first)}

	fails(t, cache, tagged, "docker login")
	login := fmt.Appendf(nil, `{"auths": {%q: {"username": "me", "password": "word"}}}`, host)
	if err := os.WriteFile(filepath.Join(home, "config.json"), login, 0o600); err != nil {
		t.Fatal(err)
	}
	fails(t, cache, image.Name{Reference: host + "/db:2"}, "cannot be pulled from "+host)
	fails(t, cache, image.Name{Reference: host + "/D B"}, "no reference")
	opens(t, cache, tagged, first)

	push(second)
	if said := opens(t, cache, tagged, first); !strings.Contains(said, image.PullVariable) {
		t.Errorf("the user is only told %q", said)
	}
	t.Setenv(image.PullVariable, "1")
	opens(t, cache, tagged, second)
	t.Setenv(image.PullVariable, "")
	for _, folder := range must(filepath.Glob(filepath.Join(string(cache), buildcache.Image+"*"))) {
		if err := os.RemoveAll(folder); err != nil {
			t.Fatal(err)
		}
	}
	opens(t, cache, tagged, second)
	opens(t, cache, pinned, first)

	server.Close()
	opens(t, cache, tagged, second)
	opens(t, cache, pinned, first)
}
