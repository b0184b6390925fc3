package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
)

// directories has the bytes of the files in each directory.
type directories map[string]int64

func (d directories) bytes() (sum int64) {
	for _, n := range d {
		sum += n
	}
	return sum
}

func (d directories) without(other directories) directories {
	rest := maps.Clone(d)
	for dir := range other {
		delete(rest, dir)
	}
	return rest
}

// eachFile visits the files of the nodes, except for Lockstep's journal and Apache Kafka's metadata, which belong to no
// topic. It skips what it cannot read, because the nodes remove files at any time.
func (s *servers) eachFile(visit func(path string, size int64)) {
	for _, root := range s.data {
		_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil {
				return nil
			}
			if entry.Name() == "journal" || entry.Name() == "__cluster_metadata-0" {
				return fs.SkipDir
			}
			if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
				visit(path, info.Size())
			}
			return nil
		})
	}
}

// stored returns the bytes that the topics take on the disk. Indexes do not count, because those of Apache Kafka are
// large sparse files.
func (s *servers) stored() directories {
	all := directories{}
	s.eachFile(func(path string, size int64) {
		if !strings.Contains(filepath.Base(path), "index") {
			all[filepath.Dir(path)] += size
		}
	})
	if n := s.unlinked(); n > 0 {
		all["unlinked"] = n
	}
	return all
}

// unlinked returns the bytes of the files that were removed but are still open, so that their space is not yet free.
// It returns 0 if the system is not Linux.
func (s *servers) unlinked() (sum int64) {
	for _, p := range s.running {
		open, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.Pid)) // the pattern is valid
		for _, link := range open {
			if target, err := os.Readlink(link); err != nil || !strings.HasSuffix(target, " (deleted)") {
				continue
			}
			if info, err := os.Stat(link); err == nil {
				sum += info.Size()
			}
		}
	}
	return sum
}

// evict drops the files of the topics from the page cache.
func (s *servers) evict() (failed error) {
	syncDisks() // dirty pages would stay
	s.eachFile(func(path string, _ int64) {
		if err := evictFile(path); failed == nil && !errors.Is(err, fs.ErrNotExist) {
			failed = err
		}
	})
	return failed
}
