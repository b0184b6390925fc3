package replica

import (
	"errors"
	"math"
	"time"
)

// Terms are Kafka's leader epochs, and the fencing tokens of package lockstep. So the term after a takeover must be
// above every term that clients have seen. That includes the terms after another takeover from the same state, of
// which this disk knows nothing. Only the time of day orders the two, so the new term is a reading of the wall clock.
// The clock counts two terms a second, which is faster than a group elects leaders.
//
// If that reading is not above the known terms, or too high for 31 bits, a clock is or was wrong. The term then
// continues in the next lap after the known terms, and the clock only gives the position in that lap. So even a clock
// that is wrong by years orders two takeovers, unless a lap ends between them. Nothing can order them if the clock is
// set back in between.
const (
	termOrigin    = 1_672_531_200 * int64(time.Second) // 1 January 2023; the clock passes lastClockTerm in 2052
	termEvery     = time.Second / 2
	lastClockTerm = 1<<31 - 1<<28 // leaves room for 500 further takeovers
	termLap       = 1 << 18
	unseenTerms   = 1 << 16 // more elections than a replica is assumed to have missed

	// TakeOverPause is the least time from ReadAll until TakeOver reads the clock. The clock then has passed the terms
	// of a takeover that has only just happened.
	TakeOverPause = time.Second
)

var errTermsUsedUp = errors.New("replica: the leader epochs, which have 31 bits, are used up")

// termAfter returns the first term after a takeover, given the highest known term and the time of day.
func termAfter(known uint64, wallNs int64) (uint64, error) {
	clock := (wallNs - termOrigin) / int64(termEvery)
	if clock >= max(int64(known)+int64(TakeOverPause/termEvery), unseenTerms) && clock <= lastClockTerm {
		return uint64(clock), nil
	}
	lap := ((known+unseenTerms)/termLap + 1) * termLap
	if lap+2*termLap > math.MaxInt32 {
		return 0, errTermsUsedUp
	}
	return lap + uint64(clock)%termLap, nil
}

// TakeOverTerm returns the term with which the group has continued after its last takeover, or 0. All members know it,
// because the replica ids since then are counted from that term.
func (r *Replica) TakeOverTerm() uint64 {
	if term := uint64(r.members.Next / takeOverIDs); term >= unseenTerms {
		return term
	}
	return 0 // the ids of release 0.8.0 do not tell the term
}
