package engine

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
)

// roomWait is the state of a replica whose snapshot does not fit on the disk. The leader offers it again and again, and the
// replica declines without touching the disk until there is a chance.
type roomWait struct {
	neededBytes int64         // free space for which the replica waits; 0 if it does not wait
	retryAt     time.Duration // when it tries again in any case, because the snapshot may have become smaller
	declinedAt  time.Duration // when it last declined a snapshot
	filled      int           // transfers in a row that have filled the disk
	freeBefore  int64         // free space when the last transfer began
}

const (
	// roomRecheck is the time after which a replica asks for the size of a snapshot again.
	roomRecheck = time.Second
	// longestRoomWait limits the pause after transfers that have filled the disk, although its free space seemed to be enough.
	longestRoomWait = 10 * time.Minute
	// mostDoublings keeps that pause from overflowing.
	mostDoublings = 16
)

// declinesSnapshot reports whether the replica still waits for room.
func (p *partition) declinesSnapshot() bool {
	w := &p.staging.room
	now := p.node.env.Clock.Monotonic()
	free, known := p.node.env.Disk.FreeBytes()
	if now >= w.retryAt || (known && free >= w.neededBytes) {
		w.freeBefore = free
		return false
	}
	w.declinedAt = now
	return true
}

// transferEnded is called with the result of a snapshot's transfer, which began at the given time.
func (p *partition) transferEnded(began time.Duration, err error) {
	w := &p.staging.room
	now := p.node.env.Clock.Monotonic()
	refused, foreseen := errors.AsType[*ship.RoomError](err)
	switch {
	case foreseen:
		*w = roomWait{neededBytes: refused.NeededBytes, retryAt: now + roomRecheck, declinedAt: now}
		p.node.lackedRoom()
	case errors.Is(err, env.ErrNoSpace):
		// The longer the transfer has run in vain, the longer the pause. One that has failed at once has done no harm.
		pause := min((now-began)<<min(w.filled, mostDoublings), longestRoomWait)
		*w = roomWait{neededBytes: 1, retryAt: now + pause, declinedAt: now, filled: w.filled + 1, freeBefore: w.freeBefore}
		switch free, known := p.node.env.Disk.FreeBytes(); {
		case known && free == 0:
			w.filled = 0 // the free space will tell when there is room
		case w.filled > 1: // this much has seemed enough before, so only clearly more ends the pause
			w.neededBytes = max(free, w.freeBefore)*5/4 + 1
		}
	case err == nil:
		*w = roomWait{}
	}
}

// lacksBytes returns how much more room the replica's snapshot needs, or 0 if it does not wait for room. The result is 1 if the
// amount is not known.
func (p *partition) lacksBytes() int64 {
	w := &p.staging.room
	if w.neededBytes == 0 || p.node.env.Clock.Monotonic()-w.declinedAt > 3*roomRecheck {
		return 0
	}
	if w.filled > 0 {
		return 1
	}
	free, _ := p.node.env.Disk.FreeBytes()
	return max(w.neededBytes-free, 0)
}
