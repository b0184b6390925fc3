//go:build linux && (amd64 || arm64)

package binaries

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// preparedIndex begins the file of a prepared disk, as a gob. The data of the disk's files follows it.
type preparedIndex struct {
	Disk  preparedDisk // without its files
	Files []preparedFile
}

type preparedFile struct {
	File  linux.File // without its data
	Bytes uint
}

func (d *preparedDisk) store(path string) error {
	index := preparedIndex{Disk: *d, Files: make([]preparedFile, len(d.Files))}
	index.Disk.Files = nil
	for i, f := range d.Files {
		index.Files[i] = preparedFile{File: f, Bytes: uint(len(f.Data))}
		index.Files[i].File.Data = nil
	}
	var head bytes.Buffer
	if err := gob.NewEncoder(&head).Encode(index); err != nil {
		return err
	}
	parts := [][]byte{head.Bytes()}
	for _, f := range d.Files {
		parts = append(parts, f.Data)
	}
	return sweep.WriteBytes(path, bytes.Join(parts, nil))
}

// readPrepared maps the data for the life of the process. So the workers of a sweep share it, and it does not count towards
// their heaps. The data must not be changed.
func readPrepared(path string) (*preparedDisk, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	stored, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_PRIVATE)
	if err != nil {
		return nil, err
	}
	disk, err := decodePrepared(bytes.NewBuffer(stored))
	if err != nil {
		return nil, errors.Join(err, unix.Munmap(stored))
	}
	return disk, nil
}

func decodePrepared(stored *bytes.Buffer) (*preparedDisk, error) {
	var index preparedIndex
	if err := gob.NewDecoder(stored).Decode(&index); err != nil {
		return nil, err
	}
	for _, one := range index.Files {
		if one.Bytes > uint(stored.Len()) {
			return nil, io.ErrUnexpectedEOF
		}
		one.File.Data = stored.Next(int(one.Bytes))[:one.Bytes:one.Bytes]
		index.Disk.Files = append(index.Disk.Files, one.File)
	}
	return &index.Disk, nil
}
