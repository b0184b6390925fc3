package image

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
)

// layer returns an archive. Its entries are written as dir/, file=text, pipe|, link->target or name=>other for a hard link.
// Behind a space, the mode and the owner may follow.
func layer(entries ...string) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, e := range entries {
		h, text := &tar.Header{Mode: 0o644}, ""
		e, attributes, _ := strings.Cut(e, " ")
		_, _ = fmt.Sscanf(attributes, "%o %d:%d", &h.Mode, &h.Uid, &h.Gid) // they may be missing
		if name, target, is := strings.Cut(e, "->"); is {
			h.Typeflag, h.Name, h.Linkname = tar.TypeSymlink, name, target
		} else if name, target, is := strings.Cut(e, "=>"); is {
			h.Typeflag, h.Name, h.Linkname = tar.TypeLink, name, target
		} else if name, is := strings.CutSuffix(e, "|"); is {
			h.Typeflag, h.Name = tar.TypeFifo, name
		} else {
			h.Name, text, _ = strings.Cut(e, "=")
			h.Size = int64(len(text))
		}
		if w.WriteHeader(h) == nil {
			_, _ = io.WriteString(w, text) // in memory, nothing fails
		}
	}
	_ = w.Close()
	return out.Bytes()
}

func source(c Config, layers ...[]byte) *Source {
	file := configFile{Config: c}
	for _, l := range layers {
		file.RootFS.DiffIDs = append(file.RootFS.DiffIDs, fmt.Sprintf("sha256:%x", sha256.Sum256(l)))
	}
	config, _ := json.Marshal(file) // it has only texts
	return &Source{Config: config, Layer: func(i int) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(layers[i])), nil }}
}

func unpacked(t *testing.T, s *Source) *Image {
	t.Helper()
	i, release, err := enter(t.Context(), buildcache.Cache(t.TempDir()), s, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return i
}

// listing describes the files of an image, except the empty folders that all have.
func listing(t *testing.T, i *Image) (lines []string) {
	t.Helper()
	root, err := i.Files()
	if err != nil {
		t.Fatal(err)
	}
	var list func(name string, f *File)
	list = func(name string, f *File) {
		line := name
		switch {
		case f.Mode.IsDir():
			line += "/"
		case f.Link != "":
			line += "->" + f.Link
		default:
			text, err := os.ReadFile(i.Content(f))
			if err != nil || int64(len(text)) != f.Size {
				t.Errorf("%s has %d bytes, and its content is %q: %v", name, f.Size, text, err)
			}
			line += "=" + string(text) + strings.Repeat("+", f.Links-1)
		}
		if f.UID != 0 {
			line += fmt.Sprintf(" %v %d:%d", f.Mode, f.UID, f.GID)
		}
		if !slices.Contains([]string{"/", "etc/", "tmp/"}, line) {
			lines = append(lines, line)
		}
		for _, child := range slices.Sorted(maps.Keys(f.Children)) {
			list(path.Join(name, child), f.Children[child])
		}
	}
	list("", root)
	return lines
}

func TestLayersAreApplied(t *testing.T) {
	for name, c := range map[string]struct {
		first, second []string
		want          string // a plus stands for one more hard link
	}{
		"a file is replaced":         {[]string{"./a=1", "b=2"}, []string{"/a=3"}, "a=3, b=2"},
		"a whiteout":                 {[]string{"d/a=1", "d/b=2", "e/f=3"}, []string{"d/.wh.a", ".wh.e"}, "d/, d/b=2"},
		"a whiteout in its layer":    {[]string{"d/old=1"}, []string{"d/new=2", ".wh.d", "a=3", ".wh.a"}, "a=3, d/, d/new=2"},
		"an opaque folder":           {[]string{"d/a=1", "d/e/b=2", "f=3"}, []string{"d/.wh..wh..opq", "d/c=4"}, "d/, d/c=4, f=3"},
		"a late opaque folder":       {[]string{"d/a=1", "d/e/b=2"}, []string{"d/e/", "d/e/c=4", "d/.wh..wh..opq"}, "d/, d/e/, d/e/c=4"},
		"a folder keeps its files":   {[]string{"d/ 755 1:1", "d/a=1"}, []string{"d/ 2770 9:8"}, "d/ dgrwxrwx--- 9:8, d/a=1"},
		"a folder keeps its owner":   {[]string{"d/ 500 7:7"}, []string{"d/a=1 4000 3:4"}, "d/ dr-x------ 7:7, d/a=1 u--------- 3:4"},
		"the type changes":           {[]string{"d/a=1", "f=2", "l->d"}, []string{"d=3", "f/", "l/"}, "d=3, f/, l/"},
		"hard links":                 {[]string{"a=1", "b=>a"}, []string{"c=>./b"}, "a=1++, b=1++, c=1++"},
		"a hard link keeps the file": {[]string{"a=1", "b=>a", "c=>a"}, []string{"a=2", ".wh.c"}, "a=2, b=1"},
		"a hard link to a pipe":      {[]string{"p|", "q=>p", "r=>./q"}, []string{"p=1", "s=>p"}, "p=1+, s=1+"},
		"a link is followed":         {[]string{"usr/lib/", "lib->usr/lib"}, []string{"lib/a=1"}, "lib->usr/lib, usr/, usr/lib/, usr/lib/a=1"},
		"a link is not written to":   {[]string{"a=1", "l->a"}, []string{"l=2"}, "a=1, l=2"},
		"paths end at the root":      {[]string{"../../a=1", "up->../../.."}, []string{"up/b=2"}, "a=1, b=2, up->../../.."},
		"the kernel's folders":       {[]string{"dev/null=1", "proc/1/", "sys/"}, []string{"a=1"}, "a=1"},
	} {
		i := unpacked(t, source(Config{}, layer(c.first...), layer(c.second...)))
		if got := strings.Join(listing(t, i), ", "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestVolumesAndTheWorkingDirectoryExist(t *testing.T) {
	c := Config{WorkingDir: "/w", Volumes: map[string]struct{}{"/data": {}, "/v": {}}}
	got := strings.Join(listing(t, unpacked(t, source(c, layer("data/ 700 9:9")))), ", ")
	if want := "data/ drwx------ 9:9, v/, w/"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDamagedImagesAreRefusedAndNotKept(t *testing.T) {
	changed := source(Config{}, layer("a=1"))
	changed.Layer = source(Config{}, layer("a=2")).Layer
	for want, s := range map[string]*Source{
		"layer 1 of 1: it is damaged":           changed,
		"unexpected EOF":                        source(Config{}, layer("a=1")[:300]),
		`hard link to "b", which is no file`:    source(Config{}, layer("a=>b")),
		"too many levels of symbolic links":     source(Config{}, layer("a->a", "a/b=1")),
		"is for linux/arm64; build or save it ": {Config: []byte(`{"os":"linux","architecture":"arm64"}`)},
	} {
		cache := buildcache.Cache(t.TempDir())
		for range 2 {
			if _, _, err := enter(t.Context(), cache, s, func(string) {}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
}

// TestNothingLeavesTheCache unpacks random layers whose names and links aim at a folder beside the cache.
func TestNothingLeavesTheCache(t *testing.T) {
	top := t.TempDir()
	outside, cache := filepath.Join(top, "outside"), filepath.Join(top, "cache")
	canary := filepath.Join(outside, "canary")
	if err := errors.Join(os.Mkdir(outside, 0o755), os.WriteFile(canary, []byte("secret"), 0o644)); err != nil {
		t.Fatal(err)
	}
	starts := []string{"a", "b", "a/b", "..", "../../../outside", "../../../../outside", filepath.ToSlash(outside)}
	name := rapid.Custom(func(t *rapid.T) string {
		return rapid.SampledFrom(starts).Draw(t, "start") + rapid.SampledFrom([]string{"", "/canary", "/new", "/.wh.canary", "/.wh..wh..opq"}).Draw(t, "end")
	})
	entry := rapid.Custom(func(t *rapid.T) string {
		other := name.Draw(t, "other")
		return name.Draw(t, "name") + rapid.SampledFrom([]string{"/", "=x", "=y", "->" + other, "->" + outside, "=>" + other}).Draw(t, "kind")
	})
	rapid.Check(t, func(r *rapid.T) {
		entries := rapid.SliceOfN(entry, 1, 5)
		s := source(Config{}, layer(entries.Draw(r, "first")...), layer(entries.Draw(r, "second")...))
		if i, release, err := enter(t.Context(), buildcache.Cache(cache), s, func(string) {}); err == nil {
			release()
			if lines := strings.Join(listing(t, i), " "); strings.Contains(lines, "secret") {
				r.Fatalf("the image has %s", lines)
			}
		}
		_ = filepath.WalkDir(top, func(path string, e fs.DirEntry, _ error) error {
			if e.Type() == fs.ModeSymlink || !strings.HasPrefix(path, cache) && !slices.Contains([]string{top, outside, canary}, path) {
				r.Fatalf("%s was made", path)
			}
			return nil
		})
		if text, err := os.ReadFile(canary); string(text) != "secret" || os.RemoveAll(cache) != nil {
			r.Fatalf("the canary has %q: %v", text, err)
		}
	})
}

func TestUsersAreFoundAsDockerDoes(t *testing.T) {
	i := unpacked(t, source(Config{User: "db"}, layer(
		"etc/passwd->../users", "users=#\nroot:x:0:0::/root:/bin/sh\r\n\ndb:x:999:998::/var/db:/bin/sh",
		"etc/group=db:x:998:\nssl:x:101:other,db\nstaff:x:50:other\n")))
	own := Account{UID: 999, GID: 998, Groups: []uint32{101}, Home: "/var/db"}
	for user, want := range map[string]Account{
		"": own, "db": own, "999": own, "root": {Home: "/root"}, "1001": {UID: 1001, Home: "/"},
		"db:staff": {UID: 999, GID: 50, Home: "/var/db"}, "5:6": {UID: 5, GID: 6, Home: "/"},
	} {
		if got, err := i.Account(user); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q is %+v, %v; want %+v", user, got, err, want)
		}
	}
	for user, want := range map[string]string{"web": `no user "web"`, "db:web": `no group "web"`, "-1": `no user "-1"`} {
		if _, err := i.Account(user); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", user, err, want)
		}
	}
}

func TestAnUnpackedRootIsAnImage(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need privileges")
	}
	dir, cache := t.TempDir(), buildcache.Cache(t.TempDir())
	at := func(name string) string { return filepath.Join(dir, name) }
	err := errors.Join(os.WriteFile(at("a"), []byte("1"), 0o644), os.Link(at("a"), at("b")), os.Symlink("/usr", at("l")), os.MkdirAll(at("proc/1"), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	var said []string
	for _, text := range []string{"1", "1", "2"} {
		if old, _ := os.ReadFile(at("a")); string(old) != text && os.WriteFile(at("a"), []byte(text), 0o644) != nil {
			t.Fatal("the file cannot be changed")
		}
		i, release, err := Open(t.Context(), cache, Name{Path: dir}, func(text string) { said = append(said, text) })
		if err != nil {
			t.Fatal(err)
		}
		release()
		if got, want := strings.Join(listing(t, i), ", "), fmt.Sprintf("a=%s+, b=%[1]s+, l->/usr", text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if len(said) != 2 {
		t.Errorf("it should be unpacked twice: %q", said)
	}
}

func TestImagesShareTheirLayers(t *testing.T) {
	cache := buildcache.Cache(t.TempDir())
	base := layer("a=1", "b=2")
	second := source(Config{}, base, layer("c=3"))
	second.Layer = source(Config{}, []byte("must not be read"), layer("c=3")).Layer
	var images []*Image
	var contents []fs.FileInfo
	for _, s := range []*Source{source(Config{}, base, layer("b=changed")), second} {
		i, release, err := enter(t.Context(), cache, s, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(release)
		info, err := os.Stat(i.Content(&File{Number: 1}))
		if err != nil {
			t.Fatal(err)
		}
		images = append(images, i)
		contents = append(contents, info)
	}
	layers, _ := filepath.Glob(filepath.Join(string(cache), buildcache.Layer+"*", unpackedName))
	if len(layers) != 3 || !os.SameFile(contents[0], contents[1]) {
		t.Errorf("the images do not share a file; the layers are %q", layers)
	}
	for _, dir := range layers { // as when the cache is trimmed
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}
	if got := fmt.Sprint(listing(t, images[0]), listing(t, images[1])); got != "[a=1 b=changed] [a=1 b=2 c=3]" {
		t.Errorf("got %s", got)
	}
}
