package replicated

import (
	"encoding/binary"
	"time"

	"github.com/lockstep-log/lockstep/internal/stable"
)

// stamp lets a state tell a new id from one that it may have forgotten. Every attempt has one, also the first,
// which may arrive after its own repetition.
//
// The states and journals of release 74781e88 have no stamps. So the first entry that has one is also the switch to
// the rules for stamps.
type stamp struct {
	// since is an index that was committed before the first attempt was sent. No attempt can have it, or a lower one.
	since uint64
	// repeated is true if an earlier attempt may have been applied.
	repeated bool
}

// onto returns the entry of a command with an id, with the stamp.
func (st stamp) onto(entry []byte) []byte {
	stamped := append(make([]byte, 0, len(entry)+1+binary.MaxVarintLen64), stampedCommand)
	return append(st.appendTo(stamped), entry[1:]...)
}

func (st stamp) appendTo(dst []byte) []byte {
	return binary.AppendUvarint(appendBool(dst, st.repeated), st.since)
}

func cutStamp(data []byte) (st stamp, rest []byte) {
	since, n := binary.Uvarint(data[1:])
	return stamp{since: since, repeated: data[0] != 0}, data[1+n:]
}

// covers reports whether the state still has each id that was used between the stamp and the entry with the given
// index. Either condition proves that. The second one is needed after a restore, because the indexes in a backup are
// those of another log.
func (o *once) covers(st stamp, index uint64) bool {
	return o.forgotten <= st.since || index-st.since <= uint64(max(RememberedIDs, o.order.Len()))
}

// applyTimed applies a timed command. The first one is the switch to the rules of ageing.go and reuse.go, so it is
// proposed only once every node knows announce.TimedIDs. The ids from before begin to age at the switch.
func (s *state[S, C, R]) applyTimed(index uint64, data []byte) []byte {
	if !s.once.stamped {
		s.once.switchToStamps()
	}
	s.once.timed = true
	return s.applyOnce(index, data[8:], binary.LittleEndian.Uint64(data))
}

// applyStamped applies a command with a stamp as release 0.8.0 does, unless the state has switched to timed commands.
func (s *state[S, C, R]) applyStamped(index uint64, data []byte) []byte {
	if s.once.timed {
		return []byte{notTimed}
	}
	if !s.once.stamped {
		s.once.switchToStamps()
	}
	return s.applyOnce(index, data, 0)
}

// applyOnce applies a stamp, an id and a command. The result is empty if the entry has had no effect, and needs a newer
// stamp.
func (s *state[S, C, R]) applyOnce(index uint64, data []byte, content uint64) []byte {
	st, data := cutStamp(data)
	id, command := cut(data)
	if u := s.once.find(id); u != nil {
		s.once.renew(u, index, s.now())
		return s.repeat(u, id, command, content)
	}
	if s.hasNoRoom() {
		return []byte{noRoom}
	}
	u := &used{
		key: KeyOf(string(id)), command: stable.Sum(command), content: content,
		tick: s.once.ticks, index: index, at: s.now(),
	}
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
	if u := s.once.find(id); u != nil {
		return s.repeat(u, id, command, 0)
	}
	u := &used{key: string(id), result: s.apply(command), command: stable.Sum(command), at: s.now()}
	s.once.remember(u)
	return u.result
}

// repeat returns the result for a command whose id is known. Before the switch to timed commands, another command gets
// the first result too, because its proposer may not know idReused.
func (s *state[S, C, R]) repeat(u *used, id, command []byte, content uint64) []byte {
	if !s.kind.isOther(u, command, content) {
		return u.result
	}
	s.kind.reportReuse(id)
	if s.once.timed {
		return []byte{idReused}
	}
	return u.result
}

// now returns the time of this node, for its metrics and for when it proposes a tick. Nothing that Apply changes on all
// replicas depends on it.
func (s *state[S, C, R]) now() time.Duration {
	if s.access == nil {
		return 0
	}
	return s.access.clock.Monotonic()
}
