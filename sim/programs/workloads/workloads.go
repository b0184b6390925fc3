// Package workloads lets sim build the ready clients of simtest/workloads outside of a checkout.
//
// Those clients and package expect are modules of their own, and go:embed does not reach into another module. So their
// sources are embedded as an archive. After a change to them, run
//
//	go generate ./sim/programs/workloads
package workloads

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

//go:generate go run ./pack ../../../simtest sources.zip

//go:embed sources.zip
var archive []byte

// sources returns the folders expect and workloads.
func sources() fs.FS {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		panic(err) // a test reads the archive
	}
	return r
}

// Names returns the names of the workloads, in alphabetical order.
func Names() (names []string) {
	mains, _ := fs.Glob(sources(), "workloads/*/main.go") // the pattern is valid
	for _, file := range mains {
		names = append(names, path.Base(path.Dir(file)))
	}
	return names
}

// Digest changes whenever the sources do.
func Digest() string { return fmt.Sprintf("%x", sha256.Sum256(archive)) }

// Unpack writes the sources to dir unless that exists, and returns the folder of a workload in it.
func Unpack(name, dir string) (string, error) {
	module := filepath.Join(dir, "workloads", name)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return module, err
	}
	draft := dir + "-draft" // an interruption must not leave half of the files
	if err := errors.Join(os.RemoveAll(draft), os.CopyFS(draft, sources())); err != nil {
		return "", err
	}
	return module, os.Rename(draft, dir)
}

// Files returns the paths of what belongs into the archive, given the folder simtest.
func Files(simtest fs.FS) (paths []string, err error) {
	for _, root := range []string{"expect", "workloads"} {
		err = errors.Join(err, fs.WalkDir(simtest, root, func(file string, entry fs.DirEntry, err error) error {
			switch name := path.Base(file); {
			case err != nil:
				return err
			case name == "testdata":
				return fs.SkipDir
			case !entry.IsDir() && (name == "go.mod" || name == "go.sum" || path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go")):
				paths = append(paths, file)
			}
			return nil
		}))
	}
	return paths, err
}
