package rpc

import (
	"context"
	"errors"
	"strconv"
	"sync"

	"google.golang.org/grpc/metadata"

	"github.com/lockstep-log/lockstep/engine/announce"
)

// The engine relies on every peer to have at least the previous release. So a node names its features when it opens a
// stream, and one that is too old is refused before any of its frames is read. That node cannot refuse this one in
// turn, so this one also ends its own session with it, and sends it nothing more.

const featuresHeader = "lockstep-features"

var errTooOld = errors.New("the peer runs a release before " + announce.PreviousRelease)

// withFeatures adds the features of this program to the streams that are opened with a context.
func withFeatures(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, featuresHeader, strconv.FormatUint(uint64(announce.Known), 16))
}

// isTooOld reports whether the node that has opened a stream runs a release before the previous one.
func isTooOld(stream context.Context) bool {
	given := metadata.ValueFromIncomingContext(stream, featuresHeader)
	if len(given) == 0 { // release 0.8.0 names no features, and is the first that names a token, even if that is 0
		return len(metadata.ValueFromIncomingContext(stream, tokenHeader)) == 0
	}
	features, _ := strconv.ParseUint(given[0], 16, 64) // no node sends anything else
	return !announce.Features(features).Has(announce.LastReleased)
}

// oldProcess keeps this node from having a session with a process of a peer that is too old. A later process of the
// peer may be upgraded, and is not affected.
type oldProcess struct {
	mu      sync.Mutex
	refused uint64                  // the last process that was too old; 0 if there was none
	partner uint64                  // the process that has accepted the newest session
	end     context.CancelCauseFunc // ends that session; nil before the first one
}

// refuse notes that a process is too old, and ends the session with it.
func (o *oldProcess) refuse(process uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.refused = process
	if o.end != nil && o.partner == process {
		o.end(errTooOld)
	}
}

// admit is called when a process has accepted a session. It returns errTooOld if the session must not be used.
func (o *oldProcess) admit(process uint64, end context.CancelCauseFunc) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refused == process {
		return errTooOld
	}
	o.partner = process
	o.end = end
	return nil
}
