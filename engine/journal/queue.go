package journal

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// request is a call of Append, Restart, Adopt, Fence or Drained that waits to be written.
type request struct {
	group       *group
	hs          HardState
	changed     bool // term or vote differ from the previous ones
	entries     []*raftpb.Entry
	sums        []uint32 // for each entry, the checksum of its data if that is large; nil if there is none
	taken       int      // number of entries that are in an earlier batch already
	truncations uint64
	special     recordKind // kind of record for a Restart, Adopt or Fence; otherwise 0
	checkpoint  checkpoint
	replica     env.ReplicaID // id of the new replica; only for recordAdopt
	reason      error         // why the replica is fenced; only for recordFence
	turn        int64         // see queue
	done        func()
	onlyOwn     bool // see GroupDrained
}

// empty reports whether the request has nothing to write. Such a request only waits until earlier
// requests are durable.
func (r *request) empty() bool { return len(r.entries) == 0 && !r.changed && r.special == 0 }

// baseBytes returns the length of the request's first record, without the entries in it.
func (r *request) baseBytes() int {
	switch r.special {
	case recordRestart:
		return recordHeaderBytes + restartBytes
	case recordFence:
		return recordHeaderBytes + len(reasonText(r.reason))
	default:
		return recordHeaderBytes
	}
}

// bytes returns the approximate length of the request's records in a file.
func (r *request) bytes() int64 {
	if r.empty() {
		return 0
	}
	n := r.baseBytes()
	for _, e := range r.entries {
		n += entryBytes(e)
	}
	return int64(n)
}

// queue holds the requests that wait for a batch, and reuses its memory. Journal.Pressure, Journal.Backlogged
// and Journal.Congested limit it.
//
// If the requests need several batches, the groups get equal shares of the bytes, so that a vote or a quiet topic
// does not wait for the backlog of other groups. This is self-clocked fair queueing: the turn of a request is its
// length, added to the turn of the group's previous request or to the last turn served, whichever is later. The
// requests of one group therefore keep their order, and none waits for ever.
type queue struct {
	items []request
	head  int
	bytes int64 // length of all waiting requests; one that is partly written counts in full

	served int64 // the latest turn of a request that has left the queue
}

func (q *queue) waiting() []request    { return q.items[q.head:] }
func (q *queue) len() int              { return len(q.items) - q.head }
func (q *queue) clear()                { clear(q.items); q.items, q.head, q.bytes = q.items[:0], 0, 0 }
func (q *queue) front(n int) []request { return q.items[q.head : q.head+n] }

func (q *queue) push(r request) {
	bytes := r.bytes()
	r.turn = max(r.group.lastTurn, q.served) + max(bytes, 1)
	r.group.lastTurn = r.turn
	r.group.waiting++
	q.items = append(q.items, r)
	q.bytes += bytes
}

// pushBehindAll adds a request that passes none of those that wait.
func (q *queue) pushBehindAll(r request) {
	for i := range q.waiting() {
		r.group.lastTurn = max(r.group.lastTurn, q.items[q.head+i].turn)
	}
	q.push(r)
}

// share puts the requests into the order of their turns.
func (q *queue) share() {
	slices.SortFunc(q.waiting(), func(a, b request) int {
		return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(a.group.id, b.group.id))
	})
}

// remove removes the requests of a group. It must not be called while a batch is built, because the
// plan of the batch counts the requests at the front of the queue.
func (q *queue) remove(g *group) {
	kept := slices.DeleteFunc(q.items[q.head:], func(r request) bool {
		if r.group == g {
			q.bytes -= r.bytes()
		}
		return r.group == g
	})
	q.items = q.items[:q.head+len(kept)]
}

// drop removes the first n requests.
func (q *queue) drop(n int) {
	for i := range q.front(n) {
		r := &q.items[q.head+i]
		q.bytes -= r.bytes()
		q.served = max(q.served, r.turn)
		r.group.waiting--
	}
	clear(q.items[q.head : q.head+n])
	q.head += n
	if q.head == len(q.items) {
		q.items, q.head = q.items[:0], 0
	} else if q.head > len(q.items)/2 {
		kept := copy(q.items, q.items[q.head:])
		clear(q.items[kept:])
		q.items, q.head = q.items[:kept], 0
	}
}
