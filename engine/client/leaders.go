package client

import "github.com/lockstep-log/lockstep/engine/env"

type partitionKey struct {
	topic     string
	partition int32
}

// leader is what the client knows about the leader of a partition. The leader is in doubt if it did
// not answer the last attempt, or if it answered that it does not lead. While the leader is in
// doubt, the client asks the other nodes first. The doubt ends when any node answers as the leader,
// when an answer names a leader with a newer epoch, or when a node that was asked during the doubt
// names another leader (see hintInDoubt).
type leader struct {
	node  env.NodeID
	epoch int32
	doubt bool
	next  env.NodeID // during the doubt, the node that a failed operation would have asked next; 0 if there is none

	// The fields `past` and `pastEpoch` are the previous leader and its epoch. They are set only if
	// hintInDoubt has replaced this leader by one whose epoch is not newer. A late answer that
	// names the previous leader may then have the higher epoch, and would seem to be newer. So an
	// answer that contains these two values does not count as newer.
	past      env.NodeID
	pastEpoch int32
}

// leaders remembers the leaders of a limited number of partitions. The partition that was added
// first is forgotten first.
type leaders struct {
	known map[partitionKey]leader
	order []partitionKey // the keys of the map; once it is full, a new key replaces the oldest
	next  int            // index in `order` of the oldest key, which is replaced next
	limit int
}

func newLeaders(limit int) leaders {
	return leaders{known: make(map[partitionKey]leader), limit: limit}
}

// of returns the leader of a partition. It returns 0 if no leader is known or the leader is in
// doubt.
func (l *leaders) of(key partitionKey) env.NodeID {
	if at := l.known[key]; !at.doubt {
		return at.node
	}
	return 0
}

// hint handles an answer that names a leader. It reports whether the client should ask this leader
// at once. This is the case if no leader was known, or if the answer has a larger epoch than the
// known leader (as in KIP-951). An answer with the same epoch names the same leader, and an answer
// with a smaller epoch is out of date. An answer that names the previous leader is ignored, too
// (see leader.past).
func (l *leaders) hint(key partitionKey, node env.NodeID, epoch int32) bool {
	old, have := l.known[key]
	if node == 0 || have && (epoch <= old.epoch || node == old.past && epoch == old.pastEpoch) {
		return false
	}
	l.put(key, leader{node: node, epoch: epoch})
	return true
}

// hintInDoubt handles an answer that names a leader whose epoch is not larger than that of the
// known leader. Such an answer is usually out of date, so it is ignored unless the known leader is
// in doubt. If the known leader is in doubt, hintInDoubt replaces it by the named one: the topic
// may have been deleted and created again, so that its epochs started from the beginning. The
// client asks the new leader only after a pause, because the answer may still be out of date.
func (l *leaders) hintInDoubt(key partitionKey, node env.NodeID, epoch int32) {
	if at := l.known[key]; at.doubt && node != 0 && node != at.node {
		l.put(key, leader{node: node, epoch: epoch, past: at.node, pastEpoch: at.epoch})
	}
}

// serves is called when a node has answered as the leader. It lowers the stored epoch only if the
// known leader is in doubt. In this case, the topic may have been deleted and created again, so
// that its epochs started from the beginning.
func (l *leaders) serves(key partitionKey, node env.NodeID, epoch int32) {
	if at := l.known[key]; !at.doubt {
		epoch = max(epoch, at.epoch)
	}
	l.put(key, leader{node: node, epoch: epoch})
}

// doubts is called when a node did not answer, or denied that it leads the partition. If this node
// is the known leader, the leader is in doubt from then on.
func (l *leaders) doubts(key partitionKey, node env.NodeID) {
	if at, have := l.known[key]; have && at.node == node {
		at.doubt = true
		l.known[key] = at
	}
}

// interrupt notes where a failed operation has left the search for a leader that is in doubt. If the next one began
// elsewhere, a dead node could end each of them before the node behind it is asked.
func (l *leaders) interrupt(key partitionKey, next env.NodeID) {
	if at := l.known[key]; at.doubt {
		at.next = next
		l.known[key] = at
	}
}

// resume returns the node with which an interrupted search goes on, or 0. Only one operation gets it.
func (l *leaders) resume(key partitionKey) env.NodeID {
	next := l.known[key].next
	l.interrupt(key, 0)
	return next
}

func (l *leaders) put(key partitionKey, to leader) {
	if _, have := l.known[key]; !have {
		if len(l.order) < l.limit {
			l.order = append(l.order, key)
		} else {
			delete(l.known, l.order[l.next])
			l.order[l.next] = key
			l.next = (l.next + 1) % l.limit
		}
	}
	l.known[key] = to
}
