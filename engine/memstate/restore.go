package memstate

import (
	"bytes"
	"fmt"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Restore implements machine.StateMachine. It fetches, verifies and loads the state of a snapshot,
// and then stores this state in a checkpoint.
//
// If the snapshot is refused, the state is unchanged. The error is then one of these:
//   - ErrSnapshot, if the snapshot is older than the state, has an invalid manifest, is damaged, or
//     if State.Load returns an error for it
//   - env.ErrNoSpace, if the Machine's disk is full
//   - an error of the source, unchanged
//
// Any other error of the Machine's disk stops the Machine.
func (m *Machine[S]) Restore(man machine.Manifest, from machine.Source, done func(machine.Checkpoint, error)) {
	m.begin("Restore")
	m.put("memstate restore", func(t *env.Task) (refused, failed error) {
		r, err := m.fetch(t, man, from)
		if err != nil {
			return err, nil
		}
		state, err := m.loadAside(t, r)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrSnapshot, err), nil
		}
		if refused, failed := m.commit(t, r); refused != nil || failed != nil {
			return refused, failed
		}
		m.become(state, r)
		return nil, nil
	}, done)
}

// admit checks a snapshot's manifest and returns the only file in it. The error is ErrSnapshot if
// the manifest is invalid, or if the snapshot is older than the Machine's own state.
func (m *Machine[S]) admit(man machine.Manifest) (machine.FileInfo, error) {
	c := man.Checkpoint
	switch {
	case !bytes.Equal(man.Body, encodeBody()):
		return machine.FileInfo{}, fmt.Errorf("%w: body %x, this program knows %x", ErrSnapshot, man.Body, encodeBody())
	case len(man.Files) != 1 || man.Files[0].Name != fileName(c.Index) || man.Files[0].Bytes < 0:
		return machine.FileInfo{}, fmt.Errorf("%w: files %v, want one that is %s", ErrSnapshot, man.Files, fileName(c.Index))
	case c.Index < m.index:
		return machine.FileInfo{}, fmt.Errorf("%w: it is at index %d, the state at %d", ErrSnapshot, c.Index, m.index)
	}
	return man.Files[0], nil
}

// fetch reads a snapshot's state from the source and returns it as a record.
func (m *Machine[S]) fetch(t *env.Task, man machine.Manifest, from machine.Source) (*record, error) {
	info, err := m.admit(man)
	if err != nil {
		return nil, err
	}
	c := man.Checkpoint
	// The length in the manifest may be wrong, so no memory is reserved for the state. The buffer grows
	// as data arrives.
	p := beginRecord(c.Meta, 0)
	for off := int64(0); off < info.Bytes; {
		piece, err := checkpoints.ReadPiece(t, from, info, off, ErrSnapshot)
		if err != nil {
			return nil, err
		}
		p = append(p, piece...)
		off += int64(len(piece))
	}
	if sum := crc32.Checksum(p[headerBytes+len(c.Meta):], castagnoli); sum != info.Sum {
		return nil, fmt.Errorf("%w: %s has sum %08x, want %08x", ErrSnapshot, info.Name, sum, info.Sum)
	}
	return sealRecord(p, header{id: m.store.NextID(), index: c.Index, term: c.Term, installed: true}, len(c.Meta)), nil
}
