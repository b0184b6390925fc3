package replicated

import (
	"encoding/binary"
	"time"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// stamp lets a state tell a new id from one that it may have forgotten. Every attempt has one, also the first,
// which may arrive after its own repetition.
//
// Release 74781e88 knows no stamps, and stops its replica at the first entry that has one. So that entry is also the
// switch to the rules for stamps, and it is proposed only once every node knows announce.Stamps.
type stamp struct {
	// since is an index that was committed before the first attempt was sent. No attempt can have it, or a lower one.
	since uint64
	// repeated is true if an earlier attempt may have been applied.
	repeated bool
}

// onto returns the entry of a command with an id, with the stamp.
func (st stamp) onto(entry []byte) []byte {
	stamped := append(make([]byte, 0, len(entry)+1+binary.MaxVarintLen64), stampedCommand)
	stamped = binary.AppendUvarint(appendBool(stamped, st.repeated), st.since)
	return append(stamped, entry[1:]...)
}

func cutStamp(data []byte) (st stamp, rest []byte) {
	since, n := binary.Uvarint(data[1:])
	return stamp{since: since, repeated: data[0] != 0}, data[1+n:]
}

// covers reports whether the state still has each id that was used between the stamp and the entry with the given
// index. Either condition proves that. The second one is needed after a restore, because the indexes in a backup are
// those of another log.
func (o *once) covers(st stamp, index uint64) bool {
	return o.forgotten <= st.since || index-st.since <= RememberedIDs
}

// applyStamped applies a command with a stamp. The result is empty if the entry has had no effect, and needs a newer stamp.
func (s *state[S, C, R]) applyStamped(index uint64, data []byte) []byte {
	if !s.once.stamped {
		s.once.switchToStamps()
	}
	st, data := cutStamp(data)
	id, command := cut(data)
	if u := s.recall(id, command); u != nil {
		s.once.renew(u, index, s.now())
		return u.result
	}
	u := &used{key: KeyOf(string(id)), command: stable.Sum(command), index: index, at: s.now()}
	switch {
	case s.once.covers(st, index):
		u.result = s.apply(command)
	case st.repeated:
		u.result = []byte{idForgotten} // it is remembered, so that a new call does not apply the command either
	default:
		return nil
	}
	s.once.remember(u)
	return u.result
}

// applyUnstamped applies a command with an id as release 74781e88 does. After the switch, such an entry has no effect
// and an empty result, because nobody knows how long it was on its way.
func (s *state[S, C, R]) applyUnstamped(data []byte) []byte {
	if s.once.stamped {
		return nil
	}
	id, command := cut(data)
	u := s.recall(id, command)
	if u == nil {
		u = &used{key: string(id), result: s.apply(command), command: stable.Sum(command), at: s.now()}
		s.once.remember(u)
	}
	return u.result
}

// recall returns what is remembered of an id, or nil. It reports an id that was used for another command.
func (s *state[S, C, R]) recall(id, command []byte) *used {
	u := s.once.find(id)
	if live := s.kind.Live; u != nil && live != nil && live.Reused != nil && u.command != 0 && u.command != stable.Sum(command) {
		live.Reused(string(id))
	}
	return u
}

// now returns the time for the metrics of a live node. Nothing that is replicated depends on it.
func (s *state[S, C, R]) now() time.Duration {
	if s.kind.Live == nil || s.access == nil {
		return 0
	}
	return s.access.clock.Monotonic()
}
