package clusterfile

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// cacheVariable is the environment variable that chooses another folder for the cache.
const cacheVariable = "SIM_CACHE"

// cacheBytes is the size to which the cache is trimmed. The binary of a large server has about 50 MB.
const cacheBytes = 2 << 30

// cache is a folder with a folder for each build, and one for each cluster that is ready to run. A process locks the
// folders that it uses, and only folders without a lock are removed.
type cache string

func openCache() (cache, error) {
	dir := os.Getenv(cacheVariable)
	if dir == "" {
		all, err := os.UserCacheDir()
		if err != nil {
			return "", errors.New("there is no folder for the built programs; set HOME or " + cacheVariable)
		}
		dir = filepath.Join(all, "lockstep-programs")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	return cache(dir), os.MkdirAll(dir, 0o755)
}

// enter creates a folder of the cache if necessary, and locks it until the result is closed. If it has to wait for
// another process, it calls waits once.
func (c cache) enter(ctx context.Context, name string, exclusive bool, waits func()) (*os.File, error) {
	dir := filepath.Join(string(c), name)
	for look := time.Tick(100 * time.Millisecond); ; waits = func() {} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
		if f, err := lock(dir, exclusive); err == nil {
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

var errLocked = errors.New("another process uses it")

// trim removes the folders that were not used for longest, until the others have at most limit bytes. What it cannot
// read or remove stays for the next time.
func (c cache) trim(limit int64) {
	entries, _ := os.ReadDir(string(c))
	var folders []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && ownFolder.MatchString(e.Name()) {
			folders = append(folders, info)
		}
	}
	slices.SortFunc(folders, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var counted []fs.FileInfo
	for _, info := range folders {
		dir := filepath.Join(string(c), info.Name())
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			// Builds and clusters share their binaries by hard links.
			if file, err := os.Lstat(path); err == nil && !slices.ContainsFunc(counted, func(o fs.FileInfo) bool { return os.SameFile(o, file) }) {
				if limit -= file.Size(); file.Size() > 1<<20 {
					counted = append(counted, file)
				}
			}
			return nil
		})
		if limit >= 0 {
			continue
		}
		if f, err := lock(dir, true); err == nil {
			_ = os.RemoveAll(dir)
			_ = f.Close()
		}
	}
}

// ownFolder matches the names that the cache gives its folders. A user may choose a folder that has others, too.
var ownFolder = regexp.MustCompile(`^(build|cluster)-[0-9a-f]{24}$`)
