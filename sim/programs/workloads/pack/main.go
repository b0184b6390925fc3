// Pack writes the archive that package workloads embeds. The same files always give the same archive.
//
// Usage: pack SIMTEST ARCHIVE
package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"log"
	"os"

	"github.com/lockstep-log/lockstep/sim/programs/workloads"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: pack SIMTEST ARCHIVE")
	}
	if err := pack(os.DirFS(os.Args[1]), os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func pack(simtest fs.FS, output string) error {
	paths, err := workloads.Files(simtest)
	if err != nil {
		return err
	}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, path := range paths {
		text, err := fs.ReadFile(simtest, path)
		if err != nil {
			return err
		}
		// Without compression, git stores only what has changed.
		file, err := w.CreateHeader(&zip.FileHeader{Name: path, Method: zip.Store})
		if err != nil {
			return err
		}
		if _, err := file.Write(text); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	return os.WriteFile(output, archive.Bytes(), 0o644)
}
