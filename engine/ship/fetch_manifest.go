package ship

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// getManifest gets the manifest that x.ref identifies. If an earlier transfer has staged it,
// getManifest reads it from the disk. Otherwise it fetches the manifest from a node that offered
// it, and makes it durable before any file of the snapshot is fetched.
func (x *transfer) getManifest(t *env.Task) error {
	b, err := x.stagedManifest(t)
	if err != nil {
		return err
	}
	if b == nil {
		if b, err = x.fetchManifest(t); err != nil {
			return err
		}
	}
	g, m, err := DecodeManifest(b)
	switch {
	case err != nil:
		return err
	case g != x.group || m.Checkpoint.Index != x.ref.Index || m.Checkpoint.Term != x.ref.Term:
		return fmt.Errorf("%w: it is of group %d at index %d, not of group %d at %d", ErrManifest, g, m.Checkpoint.Index, x.group, x.ref.Index)
	}
	x.manifest = m
	return x.writeManifest(t, b) // also a staged one, because an earlier process may have failed to sync its name
}

// stagedManifest returns the manifest that an earlier transfer has staged. It returns nil if there
// is none, or if it belongs to another snapshot.
func (x *transfer) stagedManifest(t *env.Task) ([]byte, error) {
	b, err := x.readManifest(t)
	if err != nil || int64(len(b)) != x.ref.Bytes || checksum(b) != x.ref.Sum {
		return nil, err
	}
	return b, nil
}

// readManifest returns the content of the staged manifest. It returns nil if the file does not
// exist, is too large or cannot be read completely.
func (x *transfer) readManifest(t *env.Task) ([]byte, error) {
	f, err := t.Open(x.s.env.Disk, x.at.path(manifestName), env.OpenExisting)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := t.Size(f)
	if err != nil || size > MaxManifestBytes {
		return nil, err
	}
	b := make([]byte, size)
	if n, _ := t.ReadAt(f, b, 0); int64(n) < size {
		return nil, nil
	}
	return b, nil
}

// errOffered means that another node has offered the same snapshot while the manifest was being
// fetched. The manifest is then requested from that node, because the node that was asked first may
// be gone.
var errOffered = errors.New("ship: another node offers it")

// fetchManifest fetches the manifest from the nodes that offered the snapshot. Other nodes do not
// have it. If one more node offers the same snapshot in the meantime, that node is asked at once.
func (x *transfer) fetchManifest(t *env.Task) ([]byte, error) {
	for {
		b, err := x.fetchManifestOf(t, slices.Clone(x.offered))
		if !errors.Is(err, errOffered) {
			return b, err
		}
	}
}

func (x *transfer) fetchManifestOf(t *env.Task, nodes []env.NodeID) ([]byte, error) {
	d := x.download(x.ref, machine.FileInfo{Bytes: x.ref.Bytes, Sum: x.ref.Sum}, nodes, 0)
	defer d.close()
	check := func() error {
		if x.stopped == nil && x.offered[0] != nodes[0] {
			return errOffered
		}
		return x.stopped
	}
	for {
		var b bytes.Buffer
		for int64(b.Len()) < x.ref.Bytes {
			data, err := d.take(t, check)
			if err != nil {
				return nil, err
			}
			b.Write(data)
		}
		if checksum(b.Bytes()) == x.ref.Sum {
			return b.Bytes(), nil
		}
		if err := d.restart(); err != nil {
			return nil, err
		}
	}
}

func (x *transfer) writeManifest(t *env.Task, b []byte) error {
	temporary := x.at.path(temporaryName)
	f, err := t.Open(x.s.env.Disk, temporary, env.OpenCreate)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := t.Truncate(f, 0); err != nil {
		return err
	}
	if err := t.WriteAt(f, b, 0); err != nil {
		return err
	}
	if err := t.Sync(f); err != nil {
		return err
	}
	if err := x.s.registry.rename(t, temporary, x.at.path(manifestName)); err != nil {
		return err
	}
	return t.SyncDir(x.s.env.Disk, x.at.dir)
}
