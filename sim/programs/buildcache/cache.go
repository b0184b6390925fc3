// Package buildcache keeps what was built for the simulator: whole programs, and the second builds of tests. Several
// processes can use it at once.
package buildcache

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// Variable is the environment variable that chooses another folder for the cache.
const Variable = "SIM_CACHE"

// mostBytes is the size to which the cache is trimmed. The binary of a large server or of a test has about 50 MB.
const mostBytes = 2 << 30

// mostImageBytes is the same for images, which are larger and may need the network to come back.
const mostImageBytes = 8 << 30

// linkBytes is what each further name of a file counts for. An image that shares its layers needs almost no space, but Trim
// reads all its names. Without this, each rebuild of an application would make every later start slower.
const linkBytes = 16 << 10

// Cache is a folder with a folder for each thing that was built. A process locks the folders that it uses, and only
// folders without a lock are removed.
type Cache string

// Open returns the user's cache.
func Open() (Cache, error) {
	dir := os.Getenv(Variable)
	if dir == "" {
		all, err := os.UserCacheDir()
		if err != nil {
			return "", errors.New("there is no folder for the built programs; set HOME or " + Variable)
		}
		dir = filepath.Join(all, "lockstep-programs")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	return Cache(dir), os.MkdirAll(dir, 0o755)
}

// The beginnings of the names of folders. A Digest follows.
const (
	Build    = "build-"    // a whole program
	Cluster  = "cluster-"  // a cluster of them that is ready to run
	Test     = "test-"     // the second build of a test
	Image    = "image-"    // an unpacked container image
	Layer    = "layer-"    // a layer that images share
	Prepared = "prepared-" // the disk that a command prepare has left
)

// These match the names. Other folders are never removed, because a user may choose a folder that has some.
var (
	builtFolder = regexp.MustCompile(`^(` + Build + `|` + Cluster + `|` + Test + `|` + Prepared + `)[0-9a-f]{24}$`)
	imageFolder = regexp.MustCompile(`^(` + Image + `|` + Layer + `)[0-9a-f]{24}$`)
)

// Digest returns a short name for a content.
func Digest(b []byte) string {
	sum := sha256.Sum256(b)
	return fmt.Sprintf("%x", sum[:12])
}

// Enter creates a folder of the cache if necessary, and locks it. If it has to wait for another process, it calls
// waits once.
func (c Cache) Enter(ctx context.Context, name string, access Access, waits func()) (*Folder, error) {
	dir := filepath.Join(string(c), name)
	for look := time.Tick(100 * time.Millisecond); ; waits = func() {} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
		if f, err := lock(dir, access); err == nil {
			now := time.Now()
			_ = os.Chtimes(dir, now, now) // at worst, the folder is removed earlier
			return f, nil
		} else if !errors.Is(err, errLocked) && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		waits()
		select {
		case <-look:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Trim removes the folders that were not used for longest, until the others have at most 2 GiB, and images 8 GiB more.
// What it cannot read or remove stays for the next time.
func (c Cache) Trim() {
	c.trim(builtFolder, mostBytes)
	c.trim(imageFolder, mostImageBytes)
}

func (c Cache) trim(names *regexp.Regexp, limit int64) {
	entries, _ := os.ReadDir(string(c))
	var folders []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && names.MatchString(e.Name()) {
			folders = append(folders, info)
		}
	}
	slices.SortFunc(folders, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	counted := map[[2]int64][]fs.FileInfo{} // by size and time
	for _, info := range folders {
		dir := filepath.Join(string(c), info.Name())
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			// Builds and clusters share their binaries by hard links, and so do images and layers their files.
			if file, err := os.Lstat(path); err == nil {
				like := [2]int64{file.Size(), file.ModTime().UnixNano()}
				if slices.ContainsFunc(counted[like], func(o fs.FileInfo) bool { return os.SameFile(o, file) }) {
					limit -= linkBytes
				} else {
					limit -= file.Size()
					counted[like] = append(counted[like], file)
				}
			}
			return nil
		})
		if limit >= 0 {
			continue
		}
		if f, err := lock(dir, Exclusive); err == nil {
			_ = os.RemoveAll(dir)
			f.Leave()
		}
	}
}
