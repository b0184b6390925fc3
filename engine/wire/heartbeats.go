package wire

import (
	"encoding/binary"
	"iter"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Heartbeat is a leader's heartbeat to one follower, as an item in the data of ControlHeartbeats.
// ControlHeard repeats the items whose followers follow this leader.
type Heartbeat struct {
	Group            env.GroupID
	Leader, Follower env.ReplicaID
	Term             uint64
	Commit           uint64 // as in raft, at most the last index that the follower has acknowledged
	RetainFrom       uint64 // see Message.RetainFrom
}

// Append appends the fields to dst as uvarints.
func (h Heartbeat) Append(dst []byte) []byte {
	for _, v := range [...]uint64{uint64(h.Group), uint64(h.Leader), uint64(h.Follower), h.Term, h.Commit, h.RetainFrom} {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// Heartbeats yields the items of a list. It stops at a malformed one.
func Heartbeats(data []byte) iter.Seq[Heartbeat] {
	return func(yield func(Heartbeat) bool) {
		for r := (reader{b: data}); r.at < len(data); {
			h := Heartbeat{
				Group: env.GroupID(r.uvarint()), Leader: env.ReplicaID(r.uvarint()), Follower: env.ReplicaID(r.uvarint()),
				Term: r.uvarint(), Commit: r.uvarint(), RetainFrom: r.uvarint(),
			}
			if r.bad != "" || h.Term == 0 || !yield(h) {
				return
			}
		}
	}
}
