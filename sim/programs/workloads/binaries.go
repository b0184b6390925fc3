package workloads

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"io/fs"
)

// binaries has a program for each workload. The file is empty in the source, and deploy/build-program.sh replaces it
// with an overlay. So a released sim is a single file, whose workloads always match its kernel.
//
//go:embed binaries.zip
var binaries []byte

// Compiled reports whether this program contains the binaries of the workloads, as a released sim does.
func Compiled() bool { return len(binaries) > 0 }

// Binary returns the program of a workload. It fails unless Compiled is true.
func Binary(name string) ([]byte, error) {
	r, err := zip.NewReader(bytes.NewReader(binaries), int64(len(binaries)))
	if err != nil {
		return nil, err
	}
	return fs.ReadFile(r, name)
}
