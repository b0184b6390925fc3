package wire

import (
	"encoding/binary"
	"iter"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Heartbeats has the heartbeats of many groups. Its group is 0.
type Heartbeats struct {
	List HeartbeatList
}

func (o *Heartbeats) layout() layout { return layout{kind: kindHeartbeats, data: o.List} }

// Heard answers Heartbeats. It repeats the items whose followers follow the leader. Its group is 0.
type Heard struct {
	List HeartbeatList
}

func (o *Heard) layout() layout { return layout{kind: kindHeard, data: o.List} }

// HeartbeatList is a sequence of heartbeats, as Heartbeat.Append writes them.
type HeartbeatList []byte

// Heartbeat is a leader's heartbeat to one follower.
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

// All yields the items of the list. It stops at a malformed one.
func (list HeartbeatList) All() iter.Seq[Heartbeat] {
	return func(yield func(Heartbeat) bool) {
		for r := (reader{b: list}); r.at < len(list); {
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
