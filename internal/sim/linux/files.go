//go:build linux && (amd64 || arm64)

package linux

import (
	"io/fs"

	"github.com/lockstep-log/lockstep/diskmodel"
)

type fileSystem struct{}

// File is a file that a machine has from the beginning.
type File struct {
	Path string
	Data []byte
	Perm fs.FileMode
}

// Furnish puts files on a disk.
func Furnish(*diskmodel.Disk, []File) {}

func (p *Process) mount()   {}
func (p *Process) unmount() {}
