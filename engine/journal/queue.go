package journal

import (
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
	done        func()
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

// queue is a first-in, first-out list that reuses its memory. Journal.Pressure and
// Journal.Congested limit it.
type queue struct {
	items []request
	head  int
	bytes int64 // length of all waiting requests; one that is partly written counts in full
}

func (q *queue) waiting() []request    { return q.items[q.head:] }
func (q *queue) len() int              { return len(q.items) - q.head }
func (q *queue) clear()                { clear(q.items); q.items, q.head, q.bytes = q.items[:0], 0, 0 }
func (q *queue) front(n int) []request { return q.items[q.head : q.head+n] }

func (q *queue) push(r request) {
	q.items = append(q.items, r)
	q.bytes += r.bytes()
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
		q.bytes -= q.items[q.head+i].bytes()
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
