package replica

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/isr"
	"github.com/lockstep-log/lockstep/engine/membership"
)

// The first byte of an entry's data is the kind of its command. Three kinds of entries have no data:
// the entry that raft proposes at the start of a term, a configuration change that raft has refused,
// and the entry that a leader proposes after a removal (removal.go).
const (
	commandMachine = 0x00 // a command of the state machine follows
	commandISR     = 0x80 // the new in-sync set follows
)

const metaVersion = 2

// ErrMeta means that the in-sync set and the membership in a checkpoint cannot be read.
var ErrMeta = errors.New("replica: unreadable engine state in the checkpoint")

// AppendCommand appends a command of the state machine to `dst`, in the form that Propose expects.
// The parts of `data` are concatenated.
func AppendCommand(dst []byte, data ...[]byte) []byte {
	dst = append(dst, commandMachine)
	for _, part := range data {
		dst = append(dst, part...)
	}
	return dst
}

func isrCommand(members []env.ReplicaID) []byte {
	return isr.AppendMembers([]byte{commandISR}, members)
}

// GenesisMeta returns the encoded in-sync set and membership for the first checkpoint of a new
// group. All voters are in the in-sync set.
func GenesisMeta(members []membership.Member) []byte {
	m := meta{members: membership.Genesis(members)}
	m.insync.Members, _ = splitIDs(m.members.Members)
	return m.encode()
}

// meta is the engine's part of a checkpoint: the in-sync set and the membership at the checkpoint's
// index.
type meta struct {
	insync  isr.State
	members membership.State
}

func (m meta) encode() []byte {
	return m.members.Append(m.insync.Append([]byte{metaVersion}))
}

func decodeMeta(b []byte) (m meta, err error) {
	_, _, b = cutStop(b)
	if len(b) == 0 || b[0] != metaVersion {
		return meta{}, fmt.Errorf("%w: version missing or unknown", ErrMeta)
	}
	rest := b[1:]
	if m.insync, rest, err = isr.DecodeState(rest); err != nil {
		return meta{}, fmt.Errorf("%w: %w", ErrMeta, err)
	}
	if m.members, rest, err = membership.Decode(rest); err != nil {
		return meta{}, fmt.Errorf("%w: %w", ErrMeta, err)
	}
	if len(rest) != 0 {
		return meta{}, fmt.Errorf("%w: %d bytes left over", ErrMeta, len(rest))
	}
	return m, nil
}
