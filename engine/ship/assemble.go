package ship

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Assembler is implemented by state machines that can verify the parts of a file. wal.Log.Assemble
// describes the method.
type Assembler interface {
	Assemble(t *env.Task, file machine.FileInfo, others []func(t *env.Task, off int64, n int) ([]byte, error), write func([]byte) error) error
}

// Repair is like Fetch. But if every copy of the file is damaged, it lets the state machine put the
// file together from the good parts of all copies.
func (s *Ship) Repair(g env.GroupID, dir string, f machine.FileInfo, parts Assembler, done func(*Staged, error)) {
	s.fetch(&transfer{s: s, group: g, at: repairPlace(dir, f.Name), file: f, parts: parts, done: []func(*Staged, error){done}})
}

// assemble puts the file of a repair together from damaged copies. The parameter whole says why no node
// has sent an undamaged one.
func (x *transfer) assemble(t *env.Task, whole error) error {
	p, err := x.openPart(t, x.file)
	if p == nil || err != nil {
		return err
	}
	defer p.close()
	if err := p.restart(t); err != nil {
		return err
	}
	var others []func(*env.Task, int64, int) ([]byte, error)
	for _, node := range x.holders {
		others = append(others, x.readFrom(node))
	}
	var failed error // an error of this node's disk
	err = x.parts.Assemble(t, x.file, others, func(b []byte) error {
		failed = p.append(t, b)
		return failed
	})
	switch stopped := x.check(); {
	case stopped != nil:
		return stopped
	case failed != nil:
		return failed
	case err == nil && p.have == x.file.Bytes && p.sum == x.file.Sum:
		return p.finish(t)
	case err == nil:
		err = errors.New("the good parts of all copies do not fit together")
	}
	return fmt.Errorf("%w; %w", whole, err)
}

// readFrom returns a function that reads a part of the file from one node. If the node fails to answer, it
// is not asked again. One that lacks a part or cannot read it may still have others.
func (x *transfer) readFrom(node env.NodeID) func(*env.Task, int64, int) ([]byte, error) {
	var gone error
	most := x.file.Bytes // the node's copy is no longer than this
	return func(t *env.Task, off int64, n int) ([]byte, error) {
		if gone != nil {
			return nil, gone
		}
		piece := x.file
		piece.Bytes = off + int64(n)
		if piece.Bytes > most {
			return nil, fmt.Errorf("node %d: %w", node, ErrGone)
		}
		d := x.download(Ref{}, piece, []env.NodeID{node}, off)
		defer d.close()
		b := make([]byte, 0, n)
		for len(b) < n {
			data, err := d.take(t, x.check)
			if err != nil {
				if errors.Is(err, ErrGone) {
					most = piece.Bytes - 1
				} else if !errors.Is(err, ErrDamaged) {
					gone = err
				}
				return nil, err
			}
			b = append(b, data...)
		}
		return b, nil
	}
}
