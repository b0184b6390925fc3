package clusterfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/binaries"
	"github.com/lockstep-log/lockstep/sim/programs/buildcache"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// builtVariable is the environment variable that tells a worker the folder of its cluster in the cache. The folder has
// the binaries and the file trialName, so a worker needs neither the go command nor the cluster file, and changes to
// the sources do not reach a sweep that has begun.
const (
	builtVariable = "SIM_BUILT_CLUSTER"
	trialName     = "cluster.json"
)

// Open reads a cluster file, builds its programs, and returns what the tools need to run them. It tells log what it
// does. The programs stay in the cache at least until release is called.
func Open(ctx context.Context, path string, log io.Writer) (r *sweep.Registry, release func(), err error) {
	return open(ctx, path, "", log)
}

// open is Open. Unless coverage is empty, it is the folder of a binaries.Coverage.
func open(ctx context.Context, path, coverage string, log io.Writer) (r *sweep.Registry, release func(), err error) {
	f, err := read(path)
	if err != nil {
		return nil, nil, err
	}
	for _, warning := range f.warnings {
		fmt.Fprintln(log, "sim:", warning)
	}
	list, err := ReadKnown(KnownPath(path))
	if err != nil {
		return nil, nil, err
	}
	if err := binaries.Supported(); err != nil {
		return nil, nil, err
	}
	c, err := buildcache.Open()
	if err != nil {
		return nil, nil, err
	}
	began := time.Now()
	releaseImages, err := f.openImages(ctx, c, log)
	if err != nil {
		releaseImages()
		return nil, nil, err
	}
	folder, changed, err := f.build(ctx, c, coverage != "", log)
	if err != nil {
		releaseImages()
		return nil, nil, err
	}
	release = func() {
		folder.Leave()
		releaseImages()
	}
	c.Trim()
	fmt.Fprintf(log, "sim: %s is ready after %.1f s; %d of %d programs came from the cache\n", path, time.Since(began).Seconds(), len(f.builds)-changed, len(f.builds))
	if r, err = load(folder.Path, coverage, log); err != nil {
		release()
		return nil, nil, err
	}
	r.Known, r.KnownFor = list, path
	r.Accepted = f.accepted
	r.GoTest = func(test sweep.GoTest) ([]byte, error) { return goTest(path, test) }
	return r, release, nil
}

// Inherited returns the cluster that another process has opened for this worker, or nil if there is none.
func Inherited() (*sweep.Registry, error) {
	if dir := os.Getenv(builtVariable); dir != "" {
		return load(dir, os.Getenv(coverVariable), nil)
	}
	return nil, nil
}

// build builds all programs, and returns the cluster's folder in the cache with a shared lock, and how many binaries
// have changed. The name of the folder depends only on its contents.
func (f *file) build(ctx context.Context, c buildcache.Cache, cover bool, log io.Writer) (folder *buildcache.Folder, changed int, err error) {
	sums := map[string]string{}
	paths := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(f.builds)) { // all processes lock in this order
		b := f.builds[key]
		b.cover = cover && b.workload == ""
		locked, err := c.Enter(ctx, b.key(), buildcache.Exclusive, func() { fmt.Fprintf(log, "sim: waiting for another process that builds %s\n", b.name) })
		if err != nil {
			return nil, 0, err
		}
		defer locked.Leave()
		before := intact(locked.Path)
		done := b.announce(log, before != "")
		sums[key], err = b.run(ctx, locked.Path)
		if done(); err != nil {
			return nil, 0, err
		}
		if b.traced {
			fmt.Fprintf(log, "sim: %s uses cgo, so it is built as usual, and runs more slowly, like a program with run\n", b.name)
		}
		if paths[sums[key]] = filepath.Join(locked.Path, binaryName); before != sums[key] {
			changed++
		}
	}
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for i, v := range g.Versions {
			g.Versions[i].Traced = v.Traced || f.builds[v.Binary].traced
		}
	}
	if f.RealFiles, err = f.digestsOfRealFiles(); err != nil {
		return nil, 0, err
	}
	f.renameBinaries(func(key string) string { return sums[key] })
	text, err := json.Marshal(f)
	if err != nil {
		return nil, 0, err
	}
	if folder, err = c.Enter(ctx, buildcache.Cluster+buildcache.Digest(text), buildcache.Shared, func() {}); err != nil {
		return nil, 0, err
	}
	if len(f.Secrets) > 0 {
		err = os.Chmod(folder.Path, 0o700)
	}
	if err == nil {
		err = sweep.WriteBytes(filepath.Join(folder.Path, trialName), text)
	}
	for sum, binary := range paths {
		// The go command replaces a binary by a new file, so the next build does not change this one.
		if failed := os.Link(binary, filepath.Join(folder.Path, sum)); !errors.Is(failed, fs.ErrExist) {
			err = errors.Join(err, failed)
		}
	}
	if err != nil {
		folder.Leave()
		return nil, 0, err
	}
	return folder, changed, nil
}

// load returns the registry of a cluster's folder in the cache. Unless log is nil, it first runs the commands prepare for
// the first settings, so that a mistake in one shows at once, and the workers find their results.
func load(dir, coverage string, log io.Writer) (*sweep.Registry, error) {
	text, err := os.ReadFile(filepath.Join(dir, trialName))
	if err != nil {
		return nil, err
	}
	var f file
	if err := json.Unmarshal(text, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	digest := f.digest(text)
	f.Trial.Digests = f.digests(coverage != "")
	f.renameBinaries(func(sum string) string { return filepath.Join(dir, sum) })
	for _, v := range f.withImages {
		v.Image.Container.Cache = buildcache.Cache(filepath.Dir(dir))
	}
	t := &f.Trial
	t.Apply = f.apply
	if err := f.apply(t, t.FirstSettings()); err != nil {
		return nil, err
	}
	t.Cluster.Cache = dir
	t.Cluster.Disks = buildcache.Cache(filepath.Dir(dir))
	if log != nil {
		if err := t.Cluster.Prepare(func(machine string) { fmt.Fprintf(log, "sim: preparing %s\n", machine) }); err != nil {
			return nil, err
		}
		if err := checkSuites(t, dir, log); err != nil {
			return nil, err
		}
	}
	if coverage != "" {
		t.Cluster.Coverage = &binaries.Coverage{Folder: coverage}
	}
	r := t.Registry()
	f.hideSecrets(r)
	r.Digest, r.WorkerEnv = digest, []string{builtVariable + "=" + dir, coverVariable + "=" + coverage}
	return r, nil
}

// digest identifies the cluster that has this text. The real paths of mounts do not count, so that reports from two
// checkouts can be merged.
func (f *file) digest(text []byte) string {
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for _, m := range g.Mounts {
			quoted, _ := json.Marshal(m.From) // a string has no error
			text = bytes.ReplaceAll(text, append([]byte(`"From":`), quoted...), nil)
		}
	}
	return buildcache.Digest(text)
}

func (f *file) renameBinaries(rename func(string) string) {
	for _, g := range slices.Concat(f.Servers, f.Clients) {
		for i := range g.Versions {
			if v := &g.Versions[i]; v.Binary != "" {
				v.Binary = rename(v.Binary)
			}
		}
	}
}
