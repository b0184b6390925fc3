package ship

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Errors of Stage and Fetch, to be matched with errors.Is. If the disk is full, the error is
// env.ErrNoSpace. The transfer has then removed its staged files, and the caller may try again once
// there is room.
var (
	ErrSuperseded = errors.New("ship: replaced by a newer snapshot")
	ErrCanceled   = errors.New("ship: canceled")
	ErrBusy       = errors.New("ship: too many transfers at once")
	ErrTooLarge   = errors.New("ship: the snapshot exceeds the limit for staged files")
	ErrManifest   = errors.New("ship: bad manifest")
	ErrVersion    = errors.New("ship: unknown version")
	// ErrSources means that no node has sent an intact copy. The error's text gives the answer of
	// each node that was asked.
	ErrSources = errors.New("ship: no node can provide the file")
	// ErrGone means that at least one node has answered that it does not have the file, or has only
	// a part of it. An error that matches ErrGone also matches ErrSources.
	ErrGone = errors.New("gone")
	// ErrDamaged means that at least one node has the file, but cannot read it or has sent a damaged copy. An error
	// that matches ErrDamaged also matches ErrSources.
	ErrDamaged = errors.New("damaged")
	// ErrDisk means that this node's own disk has failed, so the node must stop.
	ErrDisk = errors.New("ship: the disk failed")
)

// asDiskError wraps a failure of this node's disk in ErrDisk. A full disk is not a failure.
func asDiskError(err error) error {
	if err == nil || errors.Is(err, env.ErrNoSpace) || errors.Is(err, ErrDisk) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDisk, err)
}
