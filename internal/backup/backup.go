// Package backup writes and reads the backups of package lockstep. Their format is a promise to users, and
// docs/replicate/recovery.md describes it. The files in testdata must stay readable.
package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"time"
)

// Magic is the beginning of every backup.
const Magic = "LKBACKUP"

const (
	version     = 1
	prefixBytes = 16 // magic, version and their checksum, which all versions have
	headerBytes = 48
)

// Backup has the states of a cluster as they were at one moment.
type Backup struct {
	Cluster uint64 // id of the cluster
	Term    uint64 // highest term of any partition
	Time    time.Time
	States  [][]byte // of each partition, as package replicated saves them
}

// ErrDamaged means that a backup was cut off or changed.
var ErrDamaged = errors.New("the backup is damaged")

var le = binary.LittleEndian

func checksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// Write writes the backup.
func (b *Backup) Write(w io.Writer) error {
	header := le.AppendUint32([]byte(Magic), version)
	header = le.AppendUint32(header, checksum(header))
	for _, v := range []uint64{b.Cluster, b.Term, uint64(b.Time.UnixNano()), uint64(len(b.States))} {
		header = le.AppendUint64(header, v)
	}
	parts := [][]byte{header}
	for _, s := range b.States {
		parts = append(parts, le.AppendUint64(nil, uint64(len(s))), s)
	}
	sum := sha256.New()
	for _, p := range parts {
		if _, err := io.MultiWriter(w, sum).Write(p); err != nil {
			return err
		}
	}
	_, err := io.MultiWriter(w).Write(sum.Sum(nil)) // unlike w itself, this certainly reports a short write
	return err
}

// Read reads r to its end, and returns the backup only if it is whole.
func Read(r io.Reader) (*Backup, error) {
	sum := sha256.New()
	summed := io.TeeReader(r, sum)
	if err := readPrefix(summed); err != nil {
		return nil, err
	}
	h, err := read(summed, headerBytes-prefixBytes)
	if err != nil {
		return nil, err
	}
	b := &Backup{Cluster: le.Uint64(h), Term: le.Uint64(h[8:]), Time: time.Unix(0, int64(le.Uint64(h[16:])))}
	most := sizeOf(r)
	for range le.Uint64(h[24:]) {
		size, err := read(summed, 8)
		if err != nil {
			return nil, err
		}
		if le.Uint64(size) == 0 {
			return nil, fmt.Errorf("%w: a state is empty", ErrDamaged)
		}
		if le.Uint64(size) > most {
			return nil, errCut
		}
		s, err := read(summed, le.Uint64(size))
		if err != nil {
			return nil, err
		}
		b.States = append(b.States, s)
	}
	switch end, err := io.ReadAll(io.LimitReader(r, sha256.Size+1)); {
	case err != nil:
		return nil, err
	case len(end) < sha256.Size:
		return nil, errCut
	case !bytes.Equal(end[:sha256.Size], sum.Sum(nil)):
		return nil, fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	case len(end) > sha256.Size:
		return nil, fmt.Errorf("%w: other bytes follow its end", ErrDamaged)
	}
	return b, nil
}

// sizeOf returns the size of r if it is a regular file, and otherwise the largest number.
func sizeOf(r io.Reader) uint64 {
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return uint64(info.Size())
		}
	}
	return math.MaxUint64
}

var errCut = fmt.Errorf("%w: it ends too early", ErrDamaged)

func readPrefix(r io.Reader) error {
	p, err := read(r, prefixBytes)
	switch {
	case err != nil:
		return err
	case string(p[:8]) != Magic:
		return errors.New("this is not a backup of package lockstep, or its beginning is damaged")
	case le.Uint32(p[12:]) != checksum(p[:12]):
		return fmt.Errorf("%w: the checksum of its version is wrong", ErrDamaged)
	case le.Uint32(p[8:]) != version:
		return fmt.Errorf("the backup has format %d, and this program knows format %d: build it with a newer Lockstep", le.Uint32(p[8:]), version)
	}
	return nil
}

// read returns the next bytes. A size may be damaged, so memory is taken only for what arrives.
func read(r io.Reader, size uint64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, int64(min(size, math.MaxInt64))))
	if err == nil && uint64(len(b)) < size {
		err = errCut
	}
	return b, err
}
