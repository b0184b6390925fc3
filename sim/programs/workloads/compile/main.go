// Compile builds the ready workloads for a release of sim. It writes them to DIR, together with overlay.json, which
// makes "go build -overlay" embed them. Run it and the go command at the root of the repository.
//
// Usage: compile ARCHITECTURE DIR
package main

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"path/filepath"

	"github.com/lockstep-log/lockstep/sim/linux/driver/native"
	"github.com/lockstep-log/lockstep/sim/programs/workloads"
)

const embedded = "sim/programs/workloads/binaries.zip"

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: compile ARCHITECTURE DIR")
	}
	if err := compile(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func compile(arch, dir string) error {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, name := range workloads.Names() {
		binary, err := build(name, arch, dir)
		if err != nil {
			return err
		}
		file, err := w.Create(name)
		if err != nil {
			return err
		}
		if _, err := file.Write(binary); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	path := filepath.Join(dir, "binaries.zip")
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{embedded: path}})
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(path, archive.Bytes(), 0o644), os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o644))
}

// build returns the binary that a sim without compiled workloads would build, so that schedules fit both.
func build(name, arch, dir string) ([]byte, error) {
	module, err := workloads.Unpack(name, filepath.Join(dir, workloads.Digest()))
	if err != nil {
		return nil, err
	}
	job := native.Build{
		Dir:     module,
		Package: ".",
		Output:  filepath.Join(dir, name),
		Arch:    arch,
		Flags:   []string{"-mod=readonly"},
		Env:     []string{"GOWORK=off"},
	}
	if err := job.Run(context.Background()); err != nil {
		return nil, err
	}
	return os.ReadFile(job.Output)
}
